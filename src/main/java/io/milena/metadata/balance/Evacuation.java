package io.milena.metadata.balance;

import io.milena.metadata.balance.NodeModel.Role;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Plans the moves off the nodes that are leaving. It replaces one replica of a partition at a time.
 */
final class Evacuation {

  private final ClusterModel model;
  private final Batches batches;
  private final Set<String> blockers = new LinkedHashSet<>();
  private final Set<Integer> withoutCapacity = new HashSet<>();
  private final Set<Integer> blockedNodes = new HashSet<>();
  private boolean isPostponed;

  Evacuation(ClusterModel model, Batches batches) {
    this.model = model;
    this.batches = batches;
  }

  void plan() {
    model.setFairShares(model.nodes(Role.AVAILABLE, Role.LEAVING));
    for (NodeModel node : model.nodes(Role.LEAVING)) {
      for (PartitionGroup group : List.copyOf(node.groups)) {
        group.unpin();
        boolean isMoving = true;
        while (isMoving && group.size() > 0) {
          isMoving = planBatch(group, node);
        }
      }
    }
  }

  /** Returns whether some moves have to wait for the batches before them. */
  boolean isPostponed() {
    return isPostponed;
  }

  /** Returns the reasons why some replicas cannot move. */
  Set<String> blockers() {
    return blockers;
  }

  /** Returns the leaving nodes that have replicas which cannot move. */
  Set<Integer> blockedNodes() {
    return blockedNodes;
  }

  /** Returns whether the other nodes are live, but too full for the replicas of a node. */
  boolean lacksCapacityFor(int nodeId) {
    return withoutCapacity.contains(nodeId);
  }

  private boolean planBatch(PartitionGroup group, NodeModel from) {
    if (group.leader == ReplicaSetImage.NO_LEADER) {
      RemovalCheck.leaderlessPartitions(model.image, from.id).ifPresent(blockers::add);
      blockedNodes.add(from.id);
      return false;
    }
    List<NodeModel> candidates = candidates(group, from);
    List<NodeModel> receivers =
        candidates.stream()
            .filter(node -> node.role == Role.AVAILABLE && largestFitting(group, node) >= 0)
            .toList();
    if (receivers.isEmpty()) {
      explain(from, candidates);
      blockedNodes.add(from.id);
      return false;
    }
    NodeModel to = Collections.min(receivers, preference(group, from));
    if (!batches.accepts(to)) {
      isPostponed = true;
      return false;
    }
    // A node takes partitions up to its fair share. If even the best receiver is at its share, the
    // receivers divide the rest.
    int sizeBefore = group.size();
    int sizeAfterMin =
        isBelowShare(to) ? sizeBefore - 1 : sizeBefore - Math.ceilDiv(sizeBefore, receivers.size());
    batches.add(
        group,
        model.target(group.replicas, from, to),
        to,
        () -> group.size() > sizeAfterMin || isBelowShare(to) ? largestFitting(group, to) : -1);
    return true;
  }

  /**
   * Returns the nodes that keep a partition spread over as many racks as before. If there are none,
   * because a whole rack is leaving, it returns the nodes in the least used racks.
   */
  private List<NodeModel> candidates(PartitionGroup group, NodeModel from) {
    List<Integer> staying = group.replicas.stream().filter(id -> id != from.id).toList();
    List<NodeModel> others =
        model.nodes(Role.AVAILABLE, Role.UNAVAILABLE, Role.FAILING).stream()
            .filter(node ->
                !group.replicas.contains(node.id) && model.image.nodes().containsKey(node.id))
            .toList();
    int fewest =
        others.stream().mapToInt(node -> model.replicasInRack(staying, node)).min().orElse(0);
    int allowed = Math.max(fewest, model.replicasInRack(staying, from));
    return others.stream().filter(node -> model.replicasInRack(staying, node) <= allowed).toList();
  }

  private Comparator<NodeModel> preference(PartitionGroup group, NodeModel from) {
    return Comparator.<NodeModel>comparingInt(to -> -model.rackGain(group.replicas, from, to))
        .thenComparing(to -> !isBelowShare(to))
        .thenComparing(
            to -> !isBelowShare(to) || model.lists.find(group.replicas, from.id, to.id).isEmpty())
        .thenComparingDouble(to -> to.bytes.load() + to.replicas.load());
  }

  private static boolean isBelowShare(NodeModel node) {
    return !node.replicas.exceedsWith(1) && !node.bytes.exceedsWith(1);
  }

  private int largestFitting(PartitionGroup group, NodeModel to) {
    long room = to.room(model.policy.diskMaxPercent());
    return to.partitionHeadroom > 0 ? group.largest(size -> size <= room) : -1;
  }

  private void explain(NodeModel from, List<NodeModel> candidates) {
    List<Integer> unavailable =
        candidates.stream()
            .filter(node -> node.role != Role.AVAILABLE)
            .map(node -> node.id)
            .toList();
    if (candidates.isEmpty()) {
      blockers.add(
          "There are too few other nodes for the replicas of node %d: add a node, or lower the replication factor"
              .formatted(from.id));
    } else if (unavailable.isEmpty()) {
      withoutCapacity.add(from.id);
      blockers.add(lackOfCapacity(from.id, model.policy));
    } else {
      blockers.add(
          "Replicas of node %d are waiting for node %d, which %s"
              .formatted(
                  from.id, unavailable.getFirst(), model.unavailability(unavailable.getFirst())));
    }
  }

  static String lackOfCapacity(int nodeId, BalancePolicy policy) {
    return "The other nodes lack the disk space or heap for the replicas of node %d: add a node, delete data, or raise %s (%d)"
        .formatted(nodeId, BalancePolicy.DISK_MAX, policy.diskMaxPercent());
  }
}
