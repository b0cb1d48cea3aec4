package io.milena.metadata;

import static io.milena.metadata.image.ReplicaSetImage.NO_LEADER;
import static io.milena.metadata.image.ReplicaState.BEHIND;
import static io.milena.metadata.image.ReplicaState.CHOSEN;
import static io.milena.metadata.image.ReplicaState.ELIGIBLE;
import static io.milena.metadata.image.ReplicaState.IN_SYNC;
import static io.milena.metadata.image.ReplicaState.RESET;

import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.image.Completeness;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.metadata.placement.LeaderPlacement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * The state transitions of a replica set's leader and of each {@link ReplicaState}, as pure
 * functions.
 *
 * <p>A parameter {@code minIsr} is the {@code min.insync.replicas} of the set, and {@code canLead}
 * tests whether a node is live.
 */
public final class Leadership {

  private Leadership() {}

  /** Creates a set whose ISR consists of its live replicas, led by the first of them. */
  static ReplicaSetImage create(
      int id, List<Integer> replicas, Map<String, String> configs, IntPredicate canLead) {
    List<Integer> live = replicas.stream().filter(canLead::test).toList();
    if (live.isEmpty()) {
      throw new IllegalArgumentException("No live node among " + replicas);
    }
    return ReplicaSetImage.builder(id, replicas)
        .states(replica -> live.contains(replica.nodeId()) ? IN_SYNC : BEHIND)
        .leader(live.getFirst())
        .configs(configs)
        .build();
  }

  /**
   * Removes a node from the ISR and elects another leader if necessary. The node joins the ELR if
   * the remaining ISR cannot commit records.
   *
   * @param canLead must be false for the removed node
   */
  static ReplicaSetImage withoutNode(
      ReplicaSetImage set, int node, int minIsr, IntPredicate canLead) {
    if (!set.isr().contains(node)) {
      return set.leader() == node ? elect(set, minIsr, canLead) : set;
    }
    ReplicaSetImage shrunk =
        isr(set, without(set.isr(), node), set.isrSizeToCommit(minIsr))
            .leader(set.leader() == node ? NO_LEADER : set.leader())
            .build();
    return shrunk.leader() == NO_LEADER ? asOneChange(set, elect(shrunk, minIsr, canLead)) : shrunk;
  }

  /**
   * Removes a node from the ISR that has restarted before it was fenced. The whole cluster may have
   * stopped with it, so it stays eligible until a leader {@linkplain
   * ReplicaSetImage#awaitsIsrProposal proposes an ISR} without it.
   */
  static ReplicaSetImage withoutRestartedNode(ReplicaSetImage set, int node, IntPredicate canLead) {
    return withoutNode(set, node, Integer.MAX_VALUE, each -> each != node && canLead.test(each));
  }

  /**
   * Elects the replica that {@link LeaderPlacement} chooses if the set has no usable leader. The
   * set is unchanged if no in-sync or eligible replica is live, so a leader that is shutting down
   * remains the leader in that case.
   */
  static ReplicaSetImage elect(ReplicaSetImage set, int minIsr, IntPredicate canLead) {
    if (set.leader() != NO_LEADER
        && canLead.test(set.leader())
        && !set.offline().contains(set.leader())) {
      return set;
    }
    OptionalInt chosen = LeaderPlacement.choose(set, canLead);
    return chosen.isPresent() ? grant(set, chosen.getAsInt(), minIsr) : set;
  }

  /**
   * Makes a replica the leader in a new leader epoch, and adds it to the ISR.
   *
   * @param replica a replica that has all committed records
   */
  static ReplicaSetImage grant(ReplicaSetImage set, int replica, int minIsr) {
    ReplicaSetImage.Builder next =
        set.isr().contains(replica) ? set.next() : isr(set, with(set.isr(), replica), minIsr);
    return next.leader(replica).leaderEpoch(set.leaderEpoch() + 1).build();
  }

  /**
   * Applies the result of a comparison of logs to a set without a leader. A winner whose replica is
   * offline is only marked as chosen, and is elected when it has opened its log.
   */
  static ReplicaSetImage electCompared(
      ReplicaSetImage set, int winner, Completeness completeness, int minIsr) {
    ReplicaSetImage.Builder next = set.next();
    if (completeness == Completeness.UNCONFIRMED) {
      next.unconfirmedEpoch(set.leaderEpoch() + 1);
    } else if (completeness == Completeness.LOSS_ACCEPTED) {
      // The other replicas may have records that the partition no longer has.
      next.states(_ -> BEHIND).lossAcceptedEpoch(set.leaderEpoch() + 1);
    }
    ReplicaSetImage chosen = next.state(winner, CHOSEN).build();
    if (set.offline().contains(winner)) {
      return set.elr().contains(winner) ? set : chosen;
    }
    return asOneChange(set, grant(chosen, winner, minIsr));
  }

  /**
   * Takes the leadership from a leader that lacks committed records. Its in-sync followers have
   * copied its log, so only a comparison of all logs can find the next leader.
   */
  static ReplicaSetImage disputed(ReplicaSetImage set) {
    return set.next()
        .leader(NO_LEADER)
        .states(replica -> replica.state() == IN_SYNC ? RESET : replica.state())
        .build();
  }

  /**
   * Keeps the replicas that lack records of a stopping leader from being elected in its absence. In
   * the new leader epoch, they rejoin the ISR only with the whole log.
   */
  static ReplicaSetImage withLaggingReplicas(ReplicaSetImage set, List<Integer> lagging) {
    return set.next()
        .states(it -> {
          if (it.nodeId() == set.leader() || !lagging.contains(it.nodeId())) {
            return it.state();
          }
          return it.state().isComplete() ? ReplicaState.LAGGING : it.state().afterLoss();
        })
        .leaderEpoch(set.leaderEpoch() + 1)
        .build();
  }

  /** Allows the next election of a set without a leader to lose committed records. */
  static ReplicaSetImage withLossAccepted(ReplicaSetImage set) {
    return set.awaitsUncleanElection()
        ? set
        : set.next().lossAcceptedEpoch(set.leaderEpoch() + 1).build();
  }

  /**
   * Elects the first live replica, even though it may lack committed records. Returns empty if no
   * replica is live. A choice between several logs needs {@link #electCompared} instead.
   */
  static Optional<ReplicaSetImage> electUnclean(ReplicaSetImage set, IntPredicate canLead) {
    return set.replicas().stream()
        .filter(canLead::test)
        .filter(node -> !set.offline().contains(node))
        .findFirst()
        .map(node -> grant(set, node, 1));
  }

  /**
   * Creates a detached set, in a new leader epoch, for partitions that leave {@code from}. It keeps
   * the same leader if possible; otherwise {@link LeaderPlacement} chooses one.
   *
   * @param replicas the target replicas, followed by those being removed
   * @param adding the members of {@code replicas} that are being added
   * @param removing the members of {@code replicas} that are not in the target
   */
  static ReplicaSetImage detached(
      int id,
      ReplicaSetImage from,
      List<Integer> replicas,
      List<Integer> adding,
      List<Integer> removing,
      IntPredicate canLead) {
    ReplicaSetImage moved =
        from.next()
            .id(id)
            .replicas(replicas, adding, removing)
            .leaderEpoch(from.leaderEpoch() + 1)
            .lossAcceptedEpoch(from.lossAcceptedEpoch() + (from.awaitsUncleanElection() ? 1 : 0))
            .detached(true)
            .build();
    return elect(moved, 1, canLead).next().partitionEpoch(0).build();
  }

  /**
   * Completes a reassignment by dropping the replicas that are being removed (KIP-455). Returns
   * empty while an added replica is not yet in sync, or no in-sync target replica can lead. If a
   * copy would be deleted, every target replica must be in sync, unless each deleted copy is on a
   * node that is down and has been replaced by a new one. The required replicas must also have
   * verified their logs.
   *
   * @param hasCopy tests whether a node still exists
   */
  static Optional<ReplicaSetImage> completed(
      ReplicaSetImage set, IntPredicate canLead, IntPredicate hasCopy) {
    List<Integer> target = set.targetReplicas();
    boolean deletesCopy = set.removingReplicas().stream().anyMatch(hasCopy::test);
    // Otherwise the moves away from two dead nodes would wait for each other.
    boolean replacesDeadNodes =
        set.removingReplicas().stream()
                .noneMatch(node -> canLead.test(node) || set.state(node) != BEHIND)
            && target.size() >= set.replicas().size() - set.addingReplicas().size();
    List<Integer> required =
        deletesCopy && !replacesDeadNodes
            ? target
            : target.stream()
                .filter(node -> set.isr().contains(node) || set.addingReplicas().contains(node))
                .toList();
    if (!set.isr().containsAll(required)
        || (deletesCopy && !set.verifiedReplicas().containsAll(required))
        || target.stream().filter(set.isr()::contains).noneMatch(canLead::test)) {
      return Optional.empty();
    }
    ReplicaSetImage done =
        set.next()
            .replicas(target, List.of(), List.of())
            .configs(ReplicaSetConfigs.select(set.configs(), target.size()))
            .leaderEpoch(
                set.removingReplicas().isEmpty() ? set.leaderEpoch() : set.leaderEpoch() + 1)
            .build();
    return Optional.of(asOneChange(set, elect(done, 1, canLead)));
  }

  /** Records that a replica has verified its logs for the current reassignment. */
  static ReplicaSetImage withVerification(ReplicaSetImage set, int node) {
    return set.verifiedReplicas().contains(node)
            || set.removingReplicas().isEmpty()
            || !set.replicas().contains(node)
        ? set
        : set.next().replica(node, it -> it.withVerified(true)).build();
  }

  /** Gives a replica its state after a restart. Its node opens and verifies its logs again. */
  static ReplicaSetImage restarted(ReplicaSetImage set, int node, ReplicaState state) {
    ReplicaSetImage next =
        set.next()
            .replica(node, it -> it.withState(state).withOffline(false).withVerified(false))
            .build();
    return next.members().equals(set.members()) ? set : next;
  }

  /**
   * Returns a set as it is after the partitions of another set with the same configs are merged
   * into it. Its leader epoch is higher than that of the other set, and its new partition epoch
   * invalidates pending ISR proposals, which covered fewer partitions. Returns empty unless both
   * sets have the same leader and replica states. A loss that only one of them has accepted
   * prevents the merge until all replicas are in sync, and have therefore truncated their logs.
   */
  static Optional<ReplicaSetImage> merged(ReplicaSetImage set, ReplicaSetImage other) {
    boolean haveSameLosses =
        set.lossAcceptedEpoch() == other.lossAcceptedEpoch()
            && set.unconfirmedEpoch() == other.unconfirmedEpoch();
    boolean agree =
        set.leader() == other.leader()
            && set.leader() != NO_LEADER
            && set.placedLeader() == other.placedLeader()
            && set.members().equals(other.members())
            && (haveSameLosses || set.isr().containsAll(set.replicas()));
    return agree
        ? Optional.of(
            set.next()
                .leaderEpoch(Math.max(set.leaderEpoch(), other.leaderEpoch() + 1))
                .lossAcceptedEpoch(Math.min(set.lossAcceptedEpoch(), other.lossAcceptedEpoch()))
                .unconfirmedEpoch(Math.min(set.unconfirmedEpoch(), other.unconfirmedEpoch()))
                .build())
        : Optional.empty();
  }

  /**
   * Marks the replica on a running node as offline. The node is removed from the ISR and cannot be
   * elected until it restarts or {@link #withUsableAgain} is applied.
   */
  static ReplicaSetImage withOffline(
      ReplicaSetImage set, int node, int minIsr, IntPredicate canLead) {
    ReplicaSetImage left =
        withoutNode(set, node, minIsr, each -> each != node && canLead.test(each));
    return asOneChange(set, left.next().replica(node, it -> it.withOffline(true)).build());
  }

  /**
   * Marks a replica as offline and also removes it from the ELR, because its logs have lost
   * records.
   */
  static ReplicaSetImage withCorruptReplica(
      ReplicaSetImage set, int node, int minIsr, IntPredicate canLead) {
    ReplicaSetImage.Builder next = withOffline(set, node, minIsr, canLead).next();
    next.replica(node, it -> it.withState(it.state().afterLoss()).withVerified(false));
    return asOneChange(set, next.build());
  }

  /**
   * Brings an offline replica back online. Its logs may lack records, so a new leader epoch begins,
   * which makes the leader discard the follower progress that it has tracked.
   */
  static ReplicaSetImage withUsableAgain(
      ReplicaSetImage set, int node, int minIsr, IntPredicate canLead) {
    ReplicaSetImage usable = set.next().replica(node, it -> it.withOffline(false)).build();
    return asOneChange(
        set,
        usable.leader() == NO_LEADER
            ? elect(usable, minIsr, canLead)
            : grant(usable, usable.leader(), minIsr));
  }

  /**
   * Ends all eligibility if the ISR satisfies the minimum, which may have been lowered. Records can
   * then be committed without the eligible replicas.
   */
  static ReplicaSetImage withMinIsr(ReplicaSetImage set, int minIsr) {
    return set.eligibleReplicas().isEmpty() || set.isr().size() < set.minInSyncReplicas(minIsr)
        ? set
        : withIsr(set, set.isr(), minIsr);
  }

  /**
   * Applies the ISR that the leader proposed. Replicas that left it remain eligible while the ISR
   * is too small to commit records (KIP-966).
   *
   * @param isr a subset of the replicas that includes the leader
   */
  static ReplicaSetImage withIsr(ReplicaSetImage set, List<Integer> isr, int minIsr) {
    return isr(set, isr, minIsr).build();
  }

  private static ReplicaSetImage.Builder isr(ReplicaSetImage set, List<Integer> isr, int minIsr) {
    boolean commits = isr.size() >= set.minInSyncReplicas(minIsr);
    return set.next()
        .states(replica -> {
          if (isr.contains(replica.nodeId())) {
            return IN_SYNC;
          }
          if (commits) {
            return BEHIND;
          }
          return replica.state() == IN_SYNC ? ELIGIBLE : replica.state();
        });
  }

  /**
   * Accounts for partitions being added to the set. If a replica is outside the ISR, the partition
   * epoch is incremented to invalidate pending ISR proposals, which covered fewer partitions.
   */
  static ReplicaSetImage withMorePartitions(ReplicaSetImage set) {
    return set.isr().containsAll(set.replicas()) ? set : withNextPartitionEpoch(set);
  }

  /**
   * Sets the placed leader, which takes over after cluster sharding has moved the set to its node.
   *
   * @param node one of the replicas, or {@link ReplicaSetImage#NO_LEADER} for the preferred replica
   */
  static ReplicaSetImage withPlacedLeader(ReplicaSetImage set, int node) {
    return set.next().placedLeader(node == set.replicas().getFirst() ? NO_LEADER : node).build();
  }

  /**
   * Elects the preferred replica on request and clears any load-based placement.
   *
   * @param set a set whose first replica is in the ISR
   */
  static ReplicaSetImage grantPreferred(ReplicaSetImage set) {
    return asOneChange(set, withPlacedLeader(grant(set, set.replicas().getFirst(), 1), NO_LEADER));
  }

  /** Increments the partition epoch to invalidate pending ISR proposals. */
  static ReplicaSetImage withNextPartitionEpoch(ReplicaSetImage set) {
    return set.next().build();
  }

  /** Sets the partition epoch so that several steps of one decision count as a single change. */
  private static ReplicaSetImage asOneChange(ReplicaSetImage before, ReplicaSetImage after) {
    return after.next().partitionEpoch(before.partitionEpoch() + 1).build();
  }

  private static List<Integer> without(List<Integer> nodes, int node) {
    return nodes.stream().filter(each -> each != node).toList();
  }

  private static List<Integer> with(List<Integer> nodes, int node) {
    return Stream.concat(nodes.stream(), Stream.of(node)).toList();
  }
}
