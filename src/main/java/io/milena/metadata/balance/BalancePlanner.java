package io.milena.metadata.balance;

import io.milena.metadata.balance.NodeModel.Role;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans replica moves. Each round derives the next batches from the metadata image and the disk
 * usage, and counts the moves in progress as completed. The planner keeps no state between rounds.
 */
public final class BalancePlanner {

  /**
   * A node that has been down for this long is no longer assumed to be restarting. Moves to it are
   * cancelled, so that they can be replanned, and a rebalance that waits only for it is paused.
   */
  static final long RESTART_MS_MAX = 60_000;

  /**
   * The purposes for which replicas move.
   *
   * @param leaving the nodes that must lose all their replicas
   * @param rebalance whether to even out the other nodes
   * @param outages the nodes that cannot receive replicas
   */
  public record Goals(Set<Integer> leaving, boolean rebalance, Outages outages) {

    /**
     * Returns the current goals. The replicas of an unregistered node wait for a replacement with
     * the same ID, unless a rebalance runs or the node has been down for too long.
     */
    public static Goals of(MetadataImage image, BalancePolicy policy, Outages outages) {
      Goals other = withoutRebalance(image, policy, outages);
      List<Integer> awaited = image.balance().awaitedNodes();
      boolean isPaused =
          !awaited.isEmpty() && awaited.stream().allMatch(node -> other.isAbsent(image, node));
      if (!image.balance().isRebalancing() || isPaused) {
        return other;
      }
      Set<Integer> leaving = new TreeSet<>(outages.downMs().keySet());
      leaving.removeAll(image.nodes().keySet());
      leaving.addAll(other.leaving);
      return new Goals(leaving, true, outages);
    }

    /** Returns the goals that apply whether or not a rebalance runs. */
    public static Goals withoutRebalance(
        MetadataImage image, BalancePolicy policy, Outages outages) {
      Set<Integer> leaving = new TreeSet<>(image.balance().modes().keySet());
      leaving.removeIf(node -> !image.balance().isDecommissioning(node));
      outages
          .downMs()
          .forEach((node, ms) -> {
            if (policy.isGivenUp(ms) && image.balance().mode(node) != NodeMode.MAINTENANCE) {
              leaving.add(node);
            }
          });
      return new Goals(leaving, false, outages);
    }

    /** Returns whether a node is down, in maintenance or failing, but is expected to return. */
    private boolean isAbsent(MetadataImage image, int node) {
      return image.nodes().containsKey(node)
          && !leaving.contains(node)
          && (!image.shouldLead(node) || outages.failing().contains(node));
    }
  }

  private final ClusterModel model;
  private final Goals goals;
  private final Batches batches;
  private final Evacuation evacuation;

  private BalancePlanner(
      ClusterUsage usage, BalancePolicy policy, Goals goals, boolean isForecast) {
    this.model = new ClusterModel(usage, policy, goals.leaving(), goals.outages().failing());
    this.goals = goals;
    this.batches = new Batches(model, isForecast);
    this.evacuation = new Evacuation(model, batches);
    automatic()
        .filter(this::isAdvancing)
        .forEach(move -> batches.addRunning(move.set.addingReplicas()));
    evacuation.plan();
    if (!evacuation.isPostponed() && model.isComplete()) {
      Rebalancing rebalancing = new Rebalancing(model, batches);
      if (policy.isAutomatic() || goals.rebalance()) {
        rebalancing.relieveDisks();
      }
      if (goals.rebalance()) {
        rebalancing.spread();
      }
    }
  }

  /**
   * The result of one round.
   *
   * @param moves the moves to start or cancel now
   * @param runningBySet the progress of each set that Milena is moving
   * @param conclusion the command that ends or pauses the rebalance, if it has nothing left to do
   * @param moving the number of partitions that Milena was already moving
   * @param blockedNodes the leaving nodes that have replicas which cannot move
   * @param blockers the reasons why replicas do not move
   */
  public record Round(
      List<ReplicaMove> moves,
      Map<Integer, RunningMove> runningBySet,
      Optional<MetadataCommand<MetadataReply.Done>> conclusion,
      int moving,
      Set<Integer> blockedNodes,
      List<String> blockers) {}

  /** Plans the next batches. */
  public static Round next(ClusterUsage usage, BalancePolicy policy, Goals goals) {
    BalancePlanner planner = new BalancePlanner(usage, policy, goals, false);
    List<ReplicaMove> moves = new ArrayList<>(planner.batches.moves());
    moves.addAll(planner.cancellations());
    return new Round(
        moves,
        planner.runningBySet(),
        goals.rebalance() && moves.isEmpty() ? planner.conclusion() : Optional.empty(),
        planner.moving(),
        planner.blockedNodes(),
        planner.blockers());
  }

  /**
   * The result of planning to the end.
   *
   * @param runningBySet the progress of each set that Milena is moving
   * @param lackOfCapacity an explanation for each leaving node whose replicas do not fit elsewhere
   */
  public record Forecast(
      BalanceStatus status,
      Map<Integer, RunningMove> runningBySet,
      Map<Integer, String> lackOfCapacity) {}

  /**
   * Estimates all remaining moves.
   *
   * @param voters the voters of the metadata quorum
   */
  public static Forecast forecast(
      ClusterUsage usage, BalancePolicy policy, Goals goals, Set<Integer> voters) {
    BalancePlanner planner = new BalancePlanner(usage, policy, goals, true);
    Map<Integer, String> lackOfCapacity =
        goals.leaving().stream()
            .filter(planner.evacuation::lacksCapacityFor)
            .collect(
                Collectors.toMap(node -> node, node -> Evacuation.lackOfCapacity(node, policy)));
    return new Forecast(planner.status(voters), planner.runningBySet(), lackOfCapacity);
  }

  /** Returns the reassignments in progress that no client requested. */
  private Stream<ClusterModel.Reassigning> automatic() {
    return model.reassigning().stream().filter(move -> !move.isManual);
  }

  private int moving() {
    return automatic().mapToInt(move -> move.partitions.size()).sum();
  }

  private Set<Integer> blockedNodes() {
    Set<Integer> blocked = new TreeSet<>(evacuation.blockedNodes());
    model.reassigning().stream()
        .filter(move -> move.isManual && !isAdvancing(move))
        .flatMap(move -> move.set.replicas().stream())
        .filter(goals.leaving()::contains)
        .forEach(blocked::add);
    return blocked;
  }

  private boolean isAdvancing(ClusterModel.Reassigning move) {
    // The old copy is removed only when all remaining replicas are in sync.
    boolean awaitsRemainingReplica =
        move.set.isr().containsAll(move.set.addingReplicas())
            && move.set.targetReplicas().stream()
                .anyMatch(node -> !model.image.canLead(node) || move.set.offline().contains(node));
    return !awaitsRemainingReplica
        && move.set.leader() != ReplicaSetImage.NO_LEADER
        && move.set.addingReplicas().stream().allMatch(model.image::canLead)
        && Collections.disjoint(move.set.addingReplicas(), move.set.offline());
  }

  private Map<Integer, RunningMove> runningBySet() {
    return automatic()
        .collect(Collectors.toMap(move -> move.set.id(), ClusterModel.Reassigning::progress));
  }

  /**
   * Cancels the replacements whose receiver has failed or is leaving. A change of the replication
   * factor is never cancelled, because nothing would start it again.
   */
  private List<ReplicaMove> cancellations() {
    return automatic()
        .filter(move -> move.set.addingReplicas().size() == move.set.removingReplicas().size())
        .filter(move -> !move.set.removingReplicas().containsAll(move.set.addingReplicas()))
        .filter(move -> move.set.leader() != ReplicaSetImage.NO_LEADER)
        .filter(move ->
            move.set.addingReplicas().stream()
                .anyMatch(node ->
                    goals.leaving().contains(node)
                        || move.set.offline().contains(node)
                        || goals.outages().downMs().getOrDefault(node, 0L) >= RESTART_MS_MAX))
        .flatMap(move ->
            move.partitions.stream()
                .map(each -> new ReplicaMove(each, move.set.replicas(), List.of())))
        .toList();
  }

  /** Decides whether a rebalance that has no further moves to start ends, pauses or waits. */
  private Optional<MetadataCommand<MetadataReply.Done>> conclusion() {
    if (automatic().anyMatch(this::isAdvancing) || isSettling()) {
      return Optional.empty();
    }
    int requests = model.image.balance().rebalanceRequests();
    List<Integer> awaited =
        model.nodes(Role.UNAVAILABLE, Role.FAILING).stream().map(node -> node.id).toList();
    if (awaited.isEmpty()) {
      // A move that still waits for its source completes without the rebalance.
      return Optional.of(new MetadataCommand.EndRebalance(requests));
    }
    return awaited.stream()
            .allMatch(node -> goals.isAbsent(model.image, node) && !mayBeRestarting(node))
        ? Optional.of(new MetadataCommand.PauseRebalance(requests, awaited))
        : Optional.empty();
  }

  private boolean mayBeRestarting(int node) {
    Long downMs = goals.outages().downMs().get(node);
    return downMs != null && downMs < RESTART_MS_MAX;
  }

  /** Returns the nodes for which the rebalance is paused, or none if it is not paused. */
  private List<Integer> pausedFor() {
    return goals.rebalance() ? List.of() : model.image.balance().awaitedNodes();
  }

  /** Describes the temporary conditions that keep a rebalance from finishing. */
  private List<String> awaited() {
    List<String> reasons = new ArrayList<>();
    for (NodeModel node : model.nodes(Role.UNAVAILABLE, Role.FAILING)) {
      reasons.add(
          "The rebalance is waiting for node %d, which %s"
              .formatted(node.id, model.unavailability(node.id)));
    }
    if (isSettling()) {
      reasons.add("The rebalance is waiting for replicas to be in sync and to report their sizes");
    }
    return reasons;
  }

  /** Returns whether a live node has yet to catch up or to report its usage. */
  private boolean isSettling() {
    return !model.isComplete()
        || model.image.replicaSets().values().stream()
            .filter(set -> !set.isReassigning() && !model.image.isEmpty(set))
            .filter(set -> set.leader() != ReplicaSetImage.NO_LEADER)
            .anyMatch(set -> set.replicas().stream().anyMatch(node -> isCatchingUp(set, node)));
  }

  private boolean isCatchingUp(ReplicaSetImage set, int node) {
    return !set.isr().contains(node) && !set.offline().contains(node) && model.image.canLead(node);
  }

  private List<String> blockers() {
    Set<String> blockers = new LinkedHashSet<>(evacuation.blockers());
    for (ClusterModel.Reassigning move : model.reassigning()) {
      if (move.isManual && !Collections.disjoint(move.set.replicas(), goals.leaving())) {
        blockers.add(
            "A node that is leaving is part of the manual reassignment of "
                + move.partitions.getFirst());
      } else if (!move.isManual && !isAdvancing(move)) {
        blockers.add(
            "The move of %s is waiting for a replica that is down or offline: start or repair its node, or cancel the reassignment"
                .formatted(move.partitions.getFirst()));
      }
    }
    for (NodeModel node : model.nodes(Role.FAILING)) {
      blockers.add(
          "A new replica went offline on node %d, so moves to that node are retried with a backoff of up to an hour: check its log and its disks, and restart it to retry at once"
              .formatted(node.id));
    }
    if (goals.rebalance()) {
      blockers.addAll(awaited());
    }
    for (int node : pausedFor()) {
      blockers.add(
          "The rebalance is paused for node %d, which %s. It continues when the node is available or is decommissioned"
              .formatted(node, model.unavailability(node)));
    }
    int percent = model.policy.diskMaxPercent() - Rebalancing.DISK_HEADROOM_PERCENT;
    List<NodeModel> available = model.nodes(Role.AVAILABLE);
    for (NodeModel node : available) {
      boolean isFull =
          node.fullest * 100 >= percent && node.room(percent) < Math.max(1, node.bytes.missing());
      if (available.size() > 1 && isFull) {
        blockers.add(
            "A rebalance moves no more data to node %d, because a disk is at least %d%% full: free up space, or raise %s"
                .formatted(node.id, percent, BalancePolicy.DISK_MAX));
      }
    }
    return List.copyOf(blockers);
  }

  private BalanceStatus status(Set<Integer> voters) {
    List<NodeModel> nodes = model.nodes(Role.values());
    int moving = moving();
    long busiest =
        nodes.stream()
            .mapToLong(node ->
                Math.max(
                    node.incomingBytes - node.manualIncomingBytes,
                    node.outgoingBytes - node.manualOutgoingBytes))
            .max()
            .orElse(0);
    return new BalanceStatus(
        goals.rebalance(),
        pausedFor(),
        moving,
        moving + batches.plannedMoves(),
        nodes.stream().mapToLong(node -> node.incomingBytes - node.manualIncomingBytes).sum(),
        Math.ceilDiv(busiest, model.policy.bytesPerSecond()),
        model.policy.bytesPerSecond(),
        nodes.stream()
            .filter(node -> model.image.nodes().containsKey(node.id))
            .map(node -> status(node, voters.contains(node.id)))
            .toList(),
        blockers());
  }

  private BalanceStatus.NodeStatus status(NodeModel node, boolean isVoter) {
    MetadataImage image = model.image;
    int leads =
        image.replicaSets().values().stream()
            .filter(set -> set.leader() == node.id)
            .mapToInt(set -> image.topics().partitionsBySet().getOrDefault(set.id(), 0))
            .sum();
    return new BalanceStatus.NodeStatus(
        node.id,
        image.balance().mode(node.id).toString(),
        image.canLead(node.id),
        isVoter,
        leads,
        node.heldReplicas,
        node.heldBytes,
        node.replicas.amount,
        node.bytes.amount);
  }
}
