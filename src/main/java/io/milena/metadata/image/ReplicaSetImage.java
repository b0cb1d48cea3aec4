package io.milena.metadata.image;

import static io.milena.metadata.image.ReplicaState.BEHIND;
import static io.milena.metadata.image.ReplicaState.CHOSEN;
import static io.milena.metadata.image.ReplicaState.ELIGIBLE;
import static io.milena.metadata.image.ReplicaState.IN_SYNC;
import static io.milena.metadata.image.ReplicaState.LAGGING;
import static io.milena.metadata.image.ReplicaState.RESET;
import static io.milena.metadata.image.ReplicaState.RESTARTED;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A replica set: an ordered list of nodes that host the same partitions, together with the
 * leadership state that those partitions share. Lists of node IDs are in assignment order, unless
 * stated otherwise.
 *
 * @param id the cluster-wide ID, starting at 0 and never reused
 * @param members the replicas, of which the first is the preferred leader. During a reassignment,
 *     the target replicas precede those being removed. The list of a set never grows.
 * @param leader the node ID of the leader, or {@link #NO_LEADER}
 * @param leaderEpoch the leader epoch, which starts at 0 and increases with every election
 * @param partitionEpoch the version of this record, which starts at 0 and increases with every
 *     change
 * @param detached true if the set temporarily holds partitions whose state differs from that of
 *     their shared set, because of a reassignment, a corrupt replica or an unclean election. A
 *     detached set receives no new partitions, and is merged back as soon as possible.
 * @param placedLeader the replica that should lead instead of the preferred one to balance the load
 *     (see {@code LoadBalance}), or {@link #NO_LEADER}; never the first replica
 * @param lossAcceptedEpoch the latest leader epoch whose leader was allowed to lack committed
 *     records, or {@link #NO_EPOCH}. Followers discard committed records only of earlier epochs. It
 *     exceeds {@code leaderEpoch} while an unclean election is pending.
 * @param unconfirmedEpoch the latest leader epoch that began with an {@linkplain
 *     Completeness#UNCONFIRMED unconfirmed} election, or {@link #NO_EPOCH}. Followers save the
 *     records of earlier epochs that they truncate.
 * @param configs the overrides that all topics of the set have in common, as {@code
 *     ReplicaSetConfigs} selects them
 */
public record ReplicaSetImage(
    int id,
    ReplicaList members,
    int leader,
    int leaderEpoch,
    int partitionEpoch,
    boolean detached,
    int placedLeader,
    int lossAcceptedEpoch,
    int unconfirmedEpoch,
    Map<String, String> configs) {

  /** The node ID that means that there is no leader. */
  public static final int NO_LEADER = -1;

  /**
   * The value of {@link #lossAcceptedEpoch} or {@link #unconfirmedEpoch} if there was no such
   * election.
   */
  public static final int NO_EPOCH = -1;

  /**
   * The key in {@link #configs} of a cap on {@code min.insync.replicas}, which keeps a growing
   * partition writable until its third replica is in sync. Requires level 11.
   */
  public static final String INTERIM_MIN_ISR = "interim.min.insync.replicas";

  /** Starts the first version of a shared set, which has no leader and no replica in sync. */
  public static Builder builder(int id, List<Integer> replicas) {
    var empty =
        new ReplicaSetImage(
            id,
            new ReplicaList(List.of()),
            NO_LEADER,
            0,
            0,
            false,
            NO_LEADER,
            NO_EPOCH,
            NO_EPOCH,
            Map.of());
    return new Builder(empty).replicas(replicas, List.of(), List.of());
  }

  /** Returns the state of a node's replica. A node without a replica is behind. */
  public ReplicaState state(int nodeId) {
    int index = replicas().indexOf(nodeId);
    return index < 0 ? BEHIND : members.all.get(index).state();
  }

  public List<Integer> replicas() {
    return members.nodeIds;
  }

  public List<Integer> isr() {
    return members.isr;
  }

  public List<Integer> offline() {
    return members.offline;
  }

  public List<Integer> addingReplicas() {
    return members.adding;
  }

  public List<Integer> removingReplicas() {
    return members.removing;
  }

  public List<Integer> verifiedReplicas() {
    return members.select(ReplicaImage::isVerified);
  }

  /** Returns the eligible leader replicas (KIP-966), which can be elected from outside the ISR. */
  public List<Integer> elr() {
    return members.select(it -> it.state() == ELIGIBLE || it.state() == CHOSEN);
  }

  /** Returns the former members of the ELR, which are elected only after a comparison of logs. */
  public List<Integer> lastKnownElr() {
    return members.select(
        it -> it.state() == RESTARTED || it.state() == LAGGING || it.state() == RESET);
  }

  /** Returns whether load balancing has overridden the preferred leader. */
  public boolean isPlaced() {
    return placedLeader != NO_LEADER;
  }

  /**
   * Returns the desired leader: the placed leader if there is one, otherwise the preferred leader.
   */
  public int wantedLeader() {
    return isPlaced() ? placedLeader : replicas().getFirst();
  }

  /**
   * Returns the replicas in election order: the desired leader first, then the rest as assigned.
   */
  public List<Integer> leaderOrder() {
    return isPlaced()
        ? Stream.concat(
                Stream.of(placedLeader), replicas().stream().filter(node -> node != placedLeader))
            .toList()
        : replicas();
  }

  /** Returns whether a reassignment is in progress. */
  public boolean isReassigning() {
    return !addingReplicas().isEmpty() || !removingReplicas().isEmpty();
  }

  /**
   * Returns the ISR size that is required to commit records. This is the configured value, capped
   * at the number of replicas other than those being added. A partition whose replication factor is
   * being increased therefore stays writable while the new replicas catch up. {@link
   * #INTERIM_MIN_ISR} can lower it further.
   *
   * @param configured the value of {@code min.insync.replicas}
   */
  public int minInSyncReplicas(int configured) {
    int wanted = Math.min(configured, interimMinIsr().orElse(configured));
    return Math.clamp(wanted, 1, Math.max(1, replicas().size() - addingReplicas().size()));
  }

  /** Returns the value of {@link #INTERIM_MIN_ISR}, if this set has one. */
  public OptionalInt interimMinIsr() {
    String interim = configs.get(INTERIM_MIN_ISR);
    return interim == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(interim));
  }

  /**
   * Returns whether the ISR is large enough to commit records, but other replicas are still
   * eligible. The leader must then propose the ISR first, which proves that it is running.
   *
   * @param configured the value of {@code min.insync.replicas}
   */
  public boolean awaitsIsrProposal(int configured) {
    return isr().size() < replicas().size()
        && isr().size() >= minInSyncReplicas(configured)
        && !eligibleReplicas().isEmpty();
  }

  /** Returns the ISR size below which the leader commits no records in this version of the set. */
  public int isrSizeToCommit(int configured) {
    return awaitsIsrProposal(configured) ? isr().size() + 1 : minInSyncReplicas(configured);
  }

  /** Returns the assigned replicas other than those being removed. */
  public List<Integer> targetReplicas() {
    return removingReplicas().isEmpty()
        ? replicas()
        : replicas().stream().filter(node -> !removingReplicas().contains(node)).toList();
  }

  /** Returns the members of the ELR and of the last known ELR. */
  public List<Integer> eligibleReplicas() {
    return members.select(it -> it.state() != IN_SYNC && it.state() != BEHIND);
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
    private ReplicaList members;
    private int leader;
    private int leaderEpoch;
    private int partitionEpoch;
    private boolean detached;
    private int placedLeader;
    private int lossAcceptedEpoch;
    private int unconfirmedEpoch;
    private Map<String, String> configs;

    private Builder(ReplicaSetImage set) {
      id = set.id;
      members = set.members;
      leader = set.leader;
      leaderEpoch = set.leaderEpoch;
      partitionEpoch = set.partitionEpoch;
      detached = set.detached;
      placedLeader = set.placedLeader;
      lossAcceptedEpoch = set.lossAcceptedEpoch;
      unconfirmedEpoch = set.unconfirmedEpoch;
      configs = set.configs;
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

    public Builder partitionEpoch(int value) {
      partitionEpoch = value;
      return this;
    }

    public Builder detached(boolean value) {
      detached = value;
      return this;
    }

    public Builder placedLeader(int value) {
      placedLeader = value;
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

    public Builder configs(Map<String, String> value) {
      configs = Map.copyOf(value);
      return this;
    }

    /** Replaces the state of each replica. */
    public Builder states(Function<ReplicaImage, ReplicaState> next) {
      return map(replica -> replica.withState(next.apply(replica)));
    }

    /** Replaces the state of one node's replica, if it has one. */
    public Builder state(int nodeId, ReplicaState value) {
      return replica(nodeId, replica -> replica.withState(value));
    }

    /** Changes one node's replica, if it has one. */
    public Builder replica(int nodeId, UnaryOperator<ReplicaImage> change) {
      return map(replica -> replica.nodeId() == nodeId ? change.apply(replica) : replica);
    }

    private Builder map(UnaryOperator<ReplicaImage> change) {
      members = new ReplicaList(members.all.stream().map(change).toList());
      return this;
    }

    /**
     * Replaces the assignment. New replicas are behind. The placed leader and the verifications
     * apply to the old assignment, and are cleared.
     */
    public Builder replicas(List<Integer> all, List<Integer> adding, List<Integer> removing) {
      ReplicaSetImage old = build();
      List<ReplicaImage> assigned = new ArrayList<>();
      for (int node : all) {
        boolean isOffline = old.offline().contains(node);
        assigned.add(
            new ReplicaImage(
                node,
                old.state(node),
                isOffline,
                adding.contains(node),
                removing.contains(node),
                false));
      }
      members = new ReplicaList(assigned);
      leader = all.contains(leader) ? leader : NO_LEADER;
      placedLeader = NO_LEADER;
      return this;
    }

    public ReplicaSetImage build() {
      return new ReplicaSetImage(
          id,
          members,
          leader,
          leaderEpoch,
          partitionEpoch,
          detached,
          placedLeader,
          lossAcceptedEpoch,
          unconfirmedEpoch,
          configs);
    }
  }
}
