package io.milena.metadata.balance;

import io.milena.metadata.balance.NodeModel.Role;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Plans the moves that even out the available nodes. The goals are, in order of priority: no disk
 * above the limit, partitions spread over racks, fair shares of bytes, of replicas, and of
 * preferred leaders. Every move improves one goal without harming an earlier one, so the moves end
 * and never repeat.
 */
final class Rebalancing {

  /**
   * A node receives data only up to this many percentage points below the disk limit, so that it
   * does not have to pass the data on soon.
   */
  static final int DISK_HEADROOM_PERCENT = 5;

  /** How far below the mean load of its rack a node must be to receive from within the rack. */
  private static final double RACK_GAP = 0.03;

  /** The difference in load above which any two nodes outside the fair range are evened out. */
  private static final double PAIR_GAP = 0.2;

  /** Selects the next partition of a group to move between two nodes. */
  private interface Goal {
    /** Returns the partition's index in the group, or -1 if no move serves the goal. */
    int next(PartitionGroup group, NodeModel from, NodeModel to);
  }

  private record Route(PartitionGroup group, NodeModel from, NodeModel to, List<Integer> target) {}

  private final ClusterModel model;
  private final Batches batches;
  private final List<NodeModel> available;
  private boolean isPostponed;

  Rebalancing(ClusterModel model, Batches batches) {
    this.model = model;
    this.batches = batches;
    this.available = model.nodes(Role.AVAILABLE);
    model.setFairShares(available);
  }

  /** Plans moves off the disks that are above the limit. */
  void relieveDisks() {
    for (NodeModel from : model.nodes(Role.AVAILABLE, Role.CORDONED, Role.FAILING)) {
      boolean isMoving = true;
      while (isMoving && from.bytesAbove(model.policy.diskMaxPercent()) > 0) {
        isMoving =
            add(
                receivers(node -> node.bytes).stream()
                    .flatMap(to -> bestRoute(from, to, this::nextForDisk, false).stream())
                    .findFirst(),
                this::nextForDisk);
      }
    }
  }

  /** Plans moves toward the fair shares. */
  void spread() {
    int before;
    do {
      before = batches.plannedMoves();
      spread(node -> node.bytes, size -> size, this::nextForBytes);
      spread(node -> node.replicas, _ -> 1, this::nextForReplicas);
      spreadOverRacks();
      // Moving data also moves leaders, so they are corrected last.
      if (batches.areComplete()) {
        spread(node -> node.preferredLeaders, _ -> 1, Rebalancing::nextForLeaders);
      }
    } while (batches.plannedMoves() > before && !isPostponed);
  }

  /**
   * Plans the moves that only spread a partition over more racks. They follow those for the shares,
   * which prefer such partitions anyway. A node that is above its share receives nothing, so that a
   * small rack does not get a replica of every partition.
   */
  private void spreadOverRacks() {
    // A node without a rack may be in the same failure domain as any other node.
    boolean isMoving = !isPostponed && available.stream().noneMatch(node -> node.rack.isEmpty());
    while (isMoving) {
      isMoving = add(findRackRoute(true).or(() -> findRackRoute(false)), this::nextForRacks);
    }
  }

  private Optional<Route> findRackRoute(boolean isListInUse) {
    List<NodeModel> senders =
        byLoad(node -> node.replicas).reversed().stream()
            .filter(from ->
                from.groups.stream()
                    .anyMatch(group -> model.replicasInRack(group.replicas, from) > 1))
            .toList();
    for (NodeModel to : receivers(node -> node.replicas)) {
      for (NodeModel from : senders) {
        Optional<Route> route =
            from.rack.equals(to.rack)
                ? Optional.empty()
                : bestRoute(from, to, this::nextForRacks, isListInUse);
        if (route.isPresent()) {
          return route;
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Evens out one resource. Direct moves from above the fair range to below it come first, so that
   * little data is moved twice. The last two steps serve the nodes that racks or large partitions
   * keep outside the range.
   *
   * @param amount converts the size of a partition to its amount of the resource
   */
  private void spread(Function<NodeModel, Share> share, LongUnaryOperator amount, Goal goal) {
    Goal withinRange =
        (group, from, to) -> {
          int index = goal.next(group, from, to);
          long moved = index < 0 ? 0 : amount.applyAsLong(group.sizeBytes(index));
          return share.apply(from).excess(-moved) >= 0 && share.apply(to).excess(moved) <= 0
              ? index
              : -1;
        };
    planAll(
        share,
        (from, to) -> share.apply(from).excess(0) > 0 && share.apply(to).excess(0) < 0,
        withinRange);
    planAll(
        share,
        (from, to) -> share.apply(from).excess(0) >= 0 && share.apply(to).excess(0) <= 0,
        withinRange);
    planAll(share, unevenInRack(share), goal);
    planAll(
        share, (from, to) -> share.apply(from).load() - share.apply(to).load() > PAIR_GAP, goal);
  }

  private BiPredicate<NodeModel, NodeModel> unevenInRack(Function<NodeModel, Share> share) {
    Map<String, Double> meanLoads =
        available.stream()
            .collect(
                Collectors.groupingBy(
                    node -> node.rack,
                    Collectors.averagingDouble(node -> share.apply(node).load())));
    return (from, to) -> {
      double mean = meanLoads.getOrDefault(from.rack, 0.0);
      return from.rack.equals(to.rack)
          && share.apply(from).load() > mean
          && share.apply(to).load() < mean - RACK_GAP;
    };
  }

  /** Plans batches for as long as there are senders and receivers that match a filter. */
  private void planAll(
      Function<NodeModel, Share> share, BiPredicate<NodeModel, NodeModel> pairs, Goal goal) {
    Goal whileMatching =
        (group, from, to) -> pairs.test(from, to) ? goal.next(group, from, to) : -1;
    boolean isMoving = !isPostponed;
    while (isMoving) {
      List<NodeModel> receivers = receivers(share);
      isMoving =
          add(
              findRoute(share, receivers, pairs, whileMatching, true)
                  .or(() -> findRoute(share, receivers, pairs, whileMatching, false)),
              whileMatching);
    }
    // If these moves wait for a busy receiver, the moves of later steps would be detours.
    List<NodeModel> busy = available.stream().filter(node -> !batches.accepts(node)).toList();
    isPostponed = isPostponed || findRoute(share, busy, pairs, whileMatching, false).isPresent();
  }

  private boolean add(Optional<Route> found, Goal goal) {
    found.ifPresent(route ->
        batches.add(
            route.group,
            route.target,
            route.to,
            () -> goal.next(route.group, route.from, route.to)));
    return found.isPresent();
  }

  /**
   * Finds a route from a highly loaded node to a lightly loaded one.
   *
   * @param isListInUse whether the target must be a replica list that is already in use
   */
  private Optional<Route> findRoute(
      Function<NodeModel, Share> share,
      List<NodeModel> receivers,
      BiPredicate<NodeModel, NodeModel> pairs,
      Goal goal,
      boolean isListInUse) {
    List<NodeModel> senders = byLoad(share).reversed();
    for (NodeModel to : receivers) {
      for (NodeModel from : senders) {
        if (share.apply(from).excess(0) > share.apply(to).excess(0) && pairs.test(from, to)) {
          Optional<Route> route = bestRoute(from, to, goal, isListInUse);
          if (route.isPresent()) {
            return route;
          }
        }
      }
    }
    return Optional.empty();
  }

  private List<NodeModel> byLoad(Function<NodeModel, Share> share) {
    return available.stream()
        .sorted(Comparator.comparingDouble(node -> share.apply(node).load()))
        .toList();
  }

  private List<NodeModel> receivers(Function<NodeModel, Share> share) {
    return byLoad(share).stream().filter(batches::accepts).toList();
  }

  private Optional<Route> bestRoute(NodeModel from, NodeModel to, Goal goal, boolean isListInUse) {
    List<Route> routes = new ArrayList<>();
    for (PartitionGroup group : from.id == to.id ? List.<PartitionGroup>of() : from.groups) {
      if (group.isStable && group.size() > 0) {
        List<Integer> target = target(group, from, to, isListInUse);
        if (target != null
            && !model.withLongLocks.contains(target)
            && goal.next(group, from, to) >= 0) {
          routes.add(new Route(group, from, to, target));
        }
      }
    }
    return routes.stream()
        .max(
            Comparator.<Route>comparingInt(route -> model.rackGain(route.group.replicas, from, to))
                .thenComparingInt(route -> model.leaderGain(route.group.replicas, route.target))
                .thenComparingInt(route -> route.group.size()));
  }

  /**
   * Returns the replicas after a move, or null if it is not allowed. If the receiver already has a
   * replica, it becomes the preferred leader.
   */
  private @Nullable List<Integer> target(
      PartitionGroup group, NodeModel from, NodeModel to, boolean isListInUse) {
    List<Integer> replicas = group.replicas;
    if (replicas.contains(to.id)) {
      return model.lists.find(replicas, to.id, to.id).stream()
          .filter(list -> list.getFirst() == to.id)
          .findFirst()
          .orElseGet(() -> isListInUse ? null : ReplicaLists.replaced(replicas, from.id, to.id));
    }
    boolean isAllowed =
        (!isListInUse || !model.lists.find(replicas, from.id, to.id).isEmpty())
            && model.rackGain(replicas, from, to) >= 0;
    return isAllowed ? model.target(replicas, from, to) : null;
  }

  private int nextForDisk(PartitionGroup group, NodeModel from, NodeModel to) {
    long excess = from.bytesAbove(model.policy.diskMaxPercent());
    int index = excess > 0 ? nonEmpty(group, to, size -> size <= excess) : -1;
    return fits(group, index, to) ? index : -1;
  }

  /**
   * Selects the largest partition that does not overshoot. For a node that also lacks replicas, the
   * size is limited so that it reaches both shares together.
   */
  private int nextForBytes(PartitionGroup group, NodeModel from, NodeModel to) {
    double sizeMax = to.bytes.missing() / Math.max(1, to.replicas.missing());
    int index =
        nonEmpty(
            group,
            to,
            size -> size <= sizeMax && from.bytes.excess(-size) >= to.bytes.excess(size));
    return fits(group, index, to) && from.bytes.gain(to.bytes, group.sizeBytes(index)) > 0
        ? index
        : -1;
  }

  private int nextForReplicas(PartitionGroup group, NodeModel from, NodeModel to) {
    boolean isUseful =
        fits(group, 0, to)
            && from.replicas.gain(to.replicas, 1) > 0
            && from.bytes.gain(to.bytes, group.sizeBytes(0)) >= 0;
    return isUseful ? 0 : -1;
  }

  private int nextForRacks(PartitionGroup group, NodeModel from, NodeModel to) {
    boolean isUseful =
        fits(group, 0, to)
            && model.rackGain(group.replicas, from, to) > 0
            && !to.replicas.exceedsWith(0)
            && !to.bytes.exceedsWith(0);
    return isUseful ? 0 : -1;
  }

  private static int nextForLeaders(PartitionGroup group, NodeModel from, NodeModel to) {
    boolean isUseful =
        group.replicas.getFirst() == from.id
            && group.replicas.contains(to.id)
            && from.preferredLeaders.gain(to.preferredLeaders, 1) > 0;
    return isUseful ? group.size() - 1 : -1;
  }

  /**
   * Returns the index of the largest preferred partition that fits on a node, but at least that of
   * the smallest partition that is not empty.
   */
  private int nonEmpty(PartitionGroup group, NodeModel to, LongPredicate isPreferred) {
    long room = room(to);
    return Math.max(
        group.largest(size -> size == 0) + 1,
        group.largest(size -> size <= room && isPreferred.test(size)));
  }

  private boolean fits(PartitionGroup group, int index, NodeModel to) {
    return index >= 0
        && index < group.size()
        && !group.replicas.contains(to.id)
        && to.partitionHeadroom > 0
        && group.sizeBytes(index) <= room(to);
  }

  private long room(NodeModel node) {
    return node.room(model.policy.diskMaxPercent() - DISK_HEADROOM_PERCENT);
  }
}
