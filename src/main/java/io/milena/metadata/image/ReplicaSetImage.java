package io.milena.metadata.image;

import java.util.List;
import java.util.stream.Stream;

/**
 * A replica set: an ordered list of nodes that host the same partitions, together with the
 * leadership state that those partitions share.
 *
 * @param id the cluster-wide ID, starting at 0 and never reused
 * @param replicas the assigned node IDs, of which the first is the preferred leader. During a
 *     reassignment, the target replicas precede those being removed. The list of a set never grows.
 * @param addingReplicas the replicas that the current reassignment adds (KIP-455)
 * @param removingReplicas the replicas that it removes after the added ones are in sync
 * @param leader the node ID of the leader, or {@link #NO_LEADER}
 * @param leaderEpoch the leader epoch, which starts at 0 and increases with every election
 * @param isr the in-sync replicas; under KIP-966, the last one stays here or in {@code elr}
 * @param elr the eligible leader replicas, which are outside the ISR but have every committed
 *     record (KIP-966)
 * @param lastKnownElr former ISR members that shut down uncleanly (KIP-966)
 * @param partitionEpoch the version of this record, which starts at 0 and increases with every
 *     change
 * @param detached true if the set temporarily holds partitions whose state differs from that of
 *     their shared set, because of a reassignment, a corrupt replica or an unclean election. A
 *     detached set receives no new partitions, and is merged back as soon as possible.
 * @param offline the replicas whose nodes are running but cannot use their logs, for example after
 *     a disk failure. They cannot lead or join the ISR until the node registers again or reports
 *     the logs as usable.
 * @param placedLeader the replica that should lead instead of the preferred one to balance the load
 *     (see {@code LoadBalance}), or {@link #NO_LEADER}; never the first replica
 * @param resetReplicas the replicas that may have restarted with empty logs because their disk or
 *     node was replaced, and that have not been in the ISR since; always empty below format level 8
 */
public record ReplicaSetImage(
    int id,
    List<Integer> replicas,
    List<Integer> addingReplicas,
    List<Integer> removingReplicas,
    int leader,
    int leaderEpoch,
    List<Integer> isr,
    List<Integer> elr,
    List<Integer> lastKnownElr,
    int partitionEpoch,
    boolean detached,
    List<Integer> offline,
    int placedLeader,
    List<Integer> resetReplicas) {

  /** The node ID that means that there is no leader. */
  public static final int NO_LEADER = -1;

  public ReplicaSetImage {
    replicas = List.copyOf(replicas);
    addingReplicas = List.copyOf(addingReplicas);
    removingReplicas = List.copyOf(removingReplicas);
    isr = List.copyOf(isr);
    elr = List.copyOf(elr);
    lastKnownElr = List.copyOf(lastKnownElr);
    offline = List.copyOf(offline);
    resetReplicas = List.copyOf(resetReplicas);
  }

  /** Creates a set without a placed leader or reset replicas. */
  public ReplicaSetImage(
      int id,
      List<Integer> replicas,
      List<Integer> addingReplicas,
      List<Integer> removingReplicas,
      int leader,
      int leaderEpoch,
      List<Integer> isr,
      List<Integer> elr,
      List<Integer> lastKnownElr,
      int partitionEpoch,
      boolean detached,
      List<Integer> offline) {
    this(
        id,
        replicas,
        addingReplicas,
        removingReplicas,
        leader,
        leaderEpoch,
        isr,
        elr,
        lastKnownElr,
        partitionEpoch,
        detached,
        offline,
        NO_LEADER,
        List.of());
  }

  /** Creates a set without offline replicas or a placed leader. */
  public ReplicaSetImage(
      int id,
      List<Integer> replicas,
      List<Integer> addingReplicas,
      List<Integer> removingReplicas,
      int leader,
      int leaderEpoch,
      List<Integer> isr,
      List<Integer> elr,
      List<Integer> lastKnownElr,
      int partitionEpoch,
      boolean detached) {
    this(
        id,
        replicas,
        addingReplicas,
        removingReplicas,
        leader,
        leaderEpoch,
        isr,
        elr,
        lastKnownElr,
        partitionEpoch,
        detached,
        List.of());
  }

  /** Returns whether load balancing has overridden the preferred leader. */
  public boolean isPlaced() {
    return placedLeader != NO_LEADER;
  }

  /**
   * Returns the desired leader: the placed leader if there is one, otherwise the preferred leader.
   */
  public int wantedLeader() {
    return isPlaced() ? placedLeader : replicas.getFirst();
  }

  /**
   * Returns the replicas in election order: the desired leader first, then the rest as assigned.
   */
  public List<Integer> leaderOrder() {
    return isPlaced()
        ? Stream.concat(
                Stream.of(placedLeader), replicas.stream().filter(node -> node != placedLeader))
            .toList()
        : replicas;
  }

  /** Returns whether a reassignment is in progress. */
  public boolean isReassigning() {
    return !addingReplicas.isEmpty() || !removingReplicas.isEmpty();
  }

  /**
   * Returns the ISR size that is required to commit records. This is the configured value, capped
   * at the number of replicas other than those being added. A partition whose replication factor is
   * being increased therefore stays writable while the new replicas catch up.
   *
   * @param configured the value of {@code min.insync.replicas}
   */
  public int minInSyncReplicas(int configured) {
    return Math.clamp(configured, 1, Math.max(1, replicas.size() - addingReplicas.size()));
  }

  /** Returns the assigned replicas other than those being removed. */
  public List<Integer> targetReplicas() {
    return removingReplicas.isEmpty()
        ? replicas
        : replicas.stream().filter(node -> !removingReplicas.contains(node)).toList();
  }
}
