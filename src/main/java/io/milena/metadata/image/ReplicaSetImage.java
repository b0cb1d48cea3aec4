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
 * @param addingReplicas the replicas that did not exist before the current reassignment (KIP-455).
 *     One that was in sync when its move was cancelled is also among those being removed.
 * @param removingReplicas the replicas that it removes after the added ones are in sync
 * @param leader the node ID of the leader, or {@link #NO_LEADER}
 * @param leaderEpoch the leader epoch, which starts at 0 and increases with every election
 * @param isr the in-sync replicas; under KIP-966, the last one stays here or in {@code elr}
 * @param elr the eligible leader replicas, which are outside the ISR but have every committed
 *     record (KIP-966)
 * @param lastKnownElr former members of the ELR that have restarted or reported a loss. They are
 *     elected only after a comparison of logs.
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
 * @param resetReplicas the replicas that may have lost records, for example because their disk was
 *     replaced, and that have not been in the ISR since
 * @param lossAcceptedEpoch the latest leader epoch whose leader was allowed to lack committed
 *     records, or {@link #NO_EPOCH}. Followers discard committed records only of earlier epochs. It
 *     exceeds {@code leaderEpoch} while an unclean election is pending.
 * @param verifiedReplicas the replicas that have verified their logs for a reassignment that
 *     removes others
 * @param unconfirmedEpoch the latest leader epoch that began with an {@linkplain
 *     Completeness#UNCONFIRMED unconfirmed} election, or {@link #NO_EPOCH}. Followers quarantine
 *     the records of earlier epochs that they truncate.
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
    List<Integer> resetReplicas,
    int lossAcceptedEpoch,
    List<Integer> verifiedReplicas,
    int unconfirmedEpoch) {

  /** The node ID that means that there is no leader. */
  public static final int NO_LEADER = -1;

  /**
   * The value of {@link #lossAcceptedEpoch} or {@link #unconfirmedEpoch} if there was no such
   * election.
   */
  public static final int NO_EPOCH = -1;

  public ReplicaSetImage {
    replicas = List.copyOf(replicas);
    addingReplicas = List.copyOf(addingReplicas);
    removingReplicas = List.copyOf(removingReplicas);
    isr = List.copyOf(isr);
    elr = List.copyOf(elr);
    lastKnownElr = List.copyOf(lastKnownElr);
    offline = List.copyOf(offline);
    resetReplicas = List.copyOf(resetReplicas);
    verifiedReplicas = List.copyOf(verifiedReplicas);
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
        List.of(),
        NO_EPOCH,
        List.of(),
        NO_EPOCH);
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

  /** Returns the members of the ELR and of the last known ELR. */
  public List<Integer> eligibleReplicas() {
    return Stream.concat(elr.stream(), lastKnownElr.stream()).toList();
  }

  /** Returns whether the set has no leader, and its next one may lack committed records. */
  public boolean awaitsUncleanElection() {
    return lossAcceptedEpoch > leaderEpoch;
  }

  /** Starts the next version of this set, which has the next partition epoch. */
  public Builder next() {
    return new Builder(this).partitionEpoch(partitionEpoch + 1);
  }

  /** A changed copy of a set. Each method replaces the component of the same name. */
  public static final class Builder {
    private int id;
    private int leader;
    private int leaderEpoch;
    private List<Integer> isr;
    private List<Integer> elr;
    private List<Integer> lastKnownElr;
    private int partitionEpoch;
    private boolean detached;
    private List<Integer> offline;
    private int placedLeader;
    private List<Integer> resetReplicas;
    private int lossAcceptedEpoch;
    private int unconfirmedEpoch;
    private List<Integer> verifiedReplicas;
    private List<Integer> replicas;
    private List<Integer> addingReplicas;
    private List<Integer> removingReplicas;

    private Builder(ReplicaSetImage set) {
      id = set.id;
      leader = set.leader;
      leaderEpoch = set.leaderEpoch;
      isr = set.isr;
      elr = set.elr;
      lastKnownElr = set.lastKnownElr;
      partitionEpoch = set.partitionEpoch;
      detached = set.detached;
      offline = set.offline;
      placedLeader = set.placedLeader;
      resetReplicas = set.resetReplicas;
      lossAcceptedEpoch = set.lossAcceptedEpoch;
      unconfirmedEpoch = set.unconfirmedEpoch;
      verifiedReplicas = set.verifiedReplicas;
      replicas = set.replicas;
      addingReplicas = set.addingReplicas;
      removingReplicas = set.removingReplicas;
    }

    public Builder id(int value) {
      id = value;
      return this;
    }

    public Builder leader(int value) {
      leader = value;
      return this;
    }

    public Builder leaderEpoch(int value) {
      leaderEpoch = value;
      return this;
    }

    public Builder isr(List<Integer> value) {
      isr = value;
      return this;
    }

    public Builder elr(List<Integer> value) {
      elr = value;
      return this;
    }

    public Builder lastKnownElr(List<Integer> value) {
      lastKnownElr = value;
      return this;
    }

    public Builder partitionEpoch(int value) {
      partitionEpoch = value;
      return this;
    }

    public Builder detached(boolean value) {
      detached = value;
      return this;
    }

    public Builder offline(List<Integer> value) {
      offline = value;
      return this;
    }

    public Builder placedLeader(int value) {
      placedLeader = value;
      return this;
    }

    public Builder resetReplicas(List<Integer> value) {
      resetReplicas = value;
      return this;
    }

    public Builder lossAcceptedEpoch(int value) {
      lossAcceptedEpoch = value;
      return this;
    }

    public Builder unconfirmedEpoch(int value) {
      unconfirmedEpoch = value;
      return this;
    }

    public Builder verifiedReplicas(List<Integer> value) {
      verifiedReplicas = value;
      return this;
    }

    /**
     * Replaces the assignment, and removes the nodes outside it from all other components. The
     * placed leader and the verifications apply to the old assignment, and are cleared.
     */
    public Builder replicas(List<Integer> all, List<Integer> adding, List<Integer> removing) {
      replicas = all;
      addingReplicas = adding;
      removingReplicas = removing;
      leader = all.contains(leader) ? leader : NO_LEADER;
      isr = assigned(isr);
      elr = assigned(elr);
      lastKnownElr = assigned(lastKnownElr);
      offline = assigned(offline);
      resetReplicas = assigned(resetReplicas);
      placedLeader = NO_LEADER;
      verifiedReplicas = List.of();
      return this;
    }

    private List<Integer> assigned(List<Integer> nodes) {
      return nodes.stream().filter(replicas::contains).toList();
    }

    public ReplicaSetImage build() {
      return new ReplicaSetImage(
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
          placedLeader,
          resetReplicas,
          lossAcceptedEpoch,
          verifiedReplicas,
          unconfirmedEpoch);
    }
  }
}
