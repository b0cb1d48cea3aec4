package io.milena.metadata;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LeaderPlacement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntPredicate;

/**
 * The state transitions of a replica set's leader, ISR and eligible leader replicas (ELR, KIP-966),
 * as pure functions. A replica in the ELR has every committed record, because the ISR has been
 * below {@code min.insync.replicas} since that replica left it.
 */
public final class Leadership {

  private Leadership() {}

  /**
   * Creates a set whose ISR consists of its live replicas, led by the first of them.
   *
   * @param canLead tests whether a node is live
   */
  static ReplicaSetImage create(int id, List<Integer> replicas, IntPredicate canLead) {
    List<Integer> live = replicas.stream().filter(canLead::test).toList();
    if (live.isEmpty()) {
      throw new IllegalArgumentException("No live node among " + replicas);
    }
    return new ReplicaSetImage(
        id,
        replicas,
        List.of(),
        List.of(),
        live.getFirst(),
        0,
        live,
        List.of(),
        List.of(),
        0,
        false);
  }

  /**
   * Removes a node from the ISR and elects another leader if necessary. The node joins the ELR if
   * the remaining ISR is below the minimum.
   *
   * @param minIsr the smallest {@code min.insync.replicas} of the topics in the set
   * @param canLead tests whether a node is live; must be false for the removed node
   */
  static ReplicaSetImage withoutNode(
      ReplicaSetImage set, int node, int minIsr, IntPredicate canLead) {
    if (!set.isr().contains(node)) {
      return set.leader() == node ? elect(set, minIsr, canLead) : set;
    }
    List<Integer> isr = without(set.isr(), node);
    List<Integer> elr =
        isr.size() < set.minInSyncReplicas(minIsr) ? with(set.elr(), node) : List.of();
    ReplicaSetImage shrunk =
        next(
            set,
            set.leader() == node ? ReplicaSetImage.NO_LEADER : set.leader(),
            set.leaderEpoch(),
            isr,
            elr);
    return shrunk.leader() == ReplicaSetImage.NO_LEADER
        ? samePartitionEpoch(elect(shrunk, minIsr, canLead), shrunk.partitionEpoch())
        : shrunk;
  }

  /**
   * Elects the replica that {@link LeaderPlacement} chooses if the set has no usable leader. The
   * set is unchanged if no in-sync or eligible replica is live, so a leader that is shutting down
   * remains the leader in that case.
   */
  static ReplicaSetImage elect(ReplicaSetImage set, int minIsr, IntPredicate canLead) {
    if (set.leader() != ReplicaSetImage.NO_LEADER
        && canLead.test(set.leader())
        && !set.offline().contains(set.leader())) {
      return set;
    }
    OptionalInt chosen = LeaderPlacement.choose(set, canLead);
    return chosen.isPresent() ? grant(set, chosen.getAsInt(), minIsr) : set;
  }

  /**
   * Makes a replica the leader in a new leader epoch. A replica from the ELR moves to the ISR,
   * since it has all committed records.
   *
   * @param replica a member of the ISR or the ELR
   */
  static ReplicaSetImage grant(ReplicaSetImage set, int replica, int minIsr) {
    if (set.isr().contains(replica)) {
      return next(set, replica, set.leaderEpoch() + 1, set.isr(), set.elr());
    }
    List<Integer> isr = with(set.isr(), replica);
    List<Integer> elr =
        isr.size() < set.minInSyncReplicas(minIsr) ? without(set.elr(), replica) : List.of();
    return next(set, replica, set.leaderEpoch() + 1, isr, elr);
  }

  /**
   * Elects the first live replica in assignment order, even though it may lack committed records.
   * Replicas that a reassignment is adding come last, because they have the least data. Apart from
   * that, replicas that may have been reset come after the others. Returns empty if no replica is
   * live.
   */
  static Optional<ReplicaSetImage> electUnclean(ReplicaSetImage set, IntPredicate canLead) {
    return set.replicas().stream()
        .sorted(
            Comparator.<Integer, Boolean>comparing(set.addingReplicas()::contains)
                .thenComparing(set.resetReplicas()::contains))
        .filter(canLead::test)
        .filter(node -> !set.offline().contains(node))
        .findFirst()
        .map(node -> next(set, node, set.leaderEpoch() + 1, List.of(node), List.of()));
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
        new ReplicaSetImage(
            id,
            replicas,
            adding,
            removing,
            replicas.contains(from.leader()) ? from.leader() : ReplicaSetImage.NO_LEADER,
            from.leaderEpoch() + 1,
            among(from.isr(), replicas),
            among(from.elr(), replicas),
            among(from.lastKnownElr(), replicas),
            0,
            true,
            among(from.offline(), replicas),
            ReplicaSetImage.NO_LEADER,
            among(from.resetReplicas(), replicas));
    return samePartitionEpoch(elect(moved, 1, canLead), 0);
  }

  /**
   * Completes a reassignment by dropping the replicas that are being removed (KIP-455). Returns
   * empty while an added replica is not yet in sync, or no in-sync target replica can lead.
   */
  static Optional<ReplicaSetImage> completed(ReplicaSetImage set, IntPredicate canLead) {
    List<Integer> target = set.targetReplicas();
    List<Integer> isr = among(set.isr(), target);
    if (!isr.containsAll(set.addingReplicas()) || isr.stream().noneMatch(canLead::test)) {
      return Optional.empty();
    }
    ReplicaSetImage done =
        new ReplicaSetImage(
            set.id(),
            target,
            List.of(),
            List.of(),
            target.contains(set.leader()) ? set.leader() : ReplicaSetImage.NO_LEADER,
            set.removingReplicas().isEmpty() ? set.leaderEpoch() : set.leaderEpoch() + 1,
            isr,
            among(set.elr(), target),
            List.of(),
            set.partitionEpoch() + 1,
            true,
            among(set.offline(), target),
            ReplicaSetImage.NO_LEADER,
            among(set.resetReplicas(), target));
    return Optional.of(samePartitionEpoch(elect(done, 1, canLead), done.partitionEpoch()));
  }

  /** Turns a detached set into the shared set for its replica list. */
  static ReplicaSetImage attached(ReplicaSetImage set) {
    return new ReplicaSetImage(
        set.id(),
        set.replicas(),
        List.of(),
        List.of(),
        set.leader(),
        set.leaderEpoch(),
        set.isr(),
        set.elr(),
        set.lastKnownElr(),
        set.partitionEpoch() + 1,
        false,
        set.offline(),
        ReplicaSetImage.NO_LEADER,
        set.resetReplicas());
  }

  /**
   * Returns the shared set as it is after the partitions of a detached set are merged into it. Its
   * leader epoch is higher than that of the detached set, and its new partition epoch invalidates
   * pending ISR proposals, which covered fewer partitions. Returns empty unless both sets have the
   * same leader and all their replicas are in sync.
   */
  static Optional<ReplicaSetImage> merged(ReplicaSetImage set, ReplicaSetImage detached) {
    boolean agree =
        set.leader() == detached.leader()
            && set.leader() != ReplicaSetImage.NO_LEADER
            && set.isr().containsAll(set.replicas())
            && detached.isr().containsAll(detached.replicas());
    return agree
        ? Optional.of(
            next(
                set,
                set.leader(),
                set.leaderEpoch() > detached.leaderEpoch()
                    ? set.leaderEpoch()
                    : detached.leaderEpoch() + 1,
                set.isr(),
                set.elr()))
        : Optional.empty();
  }

  /**
   * Marks the replica on a running node as offline. The node is removed from the ISR and cannot be
   * elected until {@link #withUsable} is applied.
   *
   * @param minIsr the smallest {@code min.insync.replicas} of the topics in the set
   * @param canLead tests whether a node is live
   */
  static ReplicaSetImage withOffline(
      ReplicaSetImage set, int node, int minIsr, IntPredicate canLead) {
    ReplicaSetImage marked = withOffline(set, with(set.offline(), node));
    return samePartitionEpoch(
        withoutNode(marked, node, minIsr, each -> each != node && canLead.test(each)),
        marked.partitionEpoch());
  }

  /**
   * Clears the offline mark of a node, for example because it has restarted and checks its logs
   * again.
   */
  static ReplicaSetImage withUsable(ReplicaSetImage set, int node) {
    return set.offline().contains(node) ? withOffline(set, without(set.offline(), node)) : set;
  }

  /**
   * Marks a replica as offline and also removes it from the ELR, because its logs have lost
   * records.
   */
  static ReplicaSetImage withCorruptReplica(
      ReplicaSetImage set, int node, int minIsr, IntPredicate canLead) {
    ReplicaSetImage offline = withOffline(set, node, minIsr, canLead);
    return samePartitionEpoch(withoutRecords(offline, node, true), offline.partitionEpoch());
  }

  /**
   * Brings an offline replica back online. Its logs may lack records, so a new leader epoch begins,
   * which makes the leader discard the follower progress that it has tracked.
   *
   * @param minIsr the smallest {@code min.insync.replicas} of the topics in the set
   * @param canLead tests whether a node is live
   */
  static ReplicaSetImage withUsableAgain(
      ReplicaSetImage set, int node, int minIsr, IntPredicate canLead) {
    ReplicaSetImage usable = withUsable(set, node);
    ReplicaSetImage led =
        usable.leader() == ReplicaSetImage.NO_LEADER
            ? elect(usable, minIsr, canLead)
            : next(usable, usable.leader(), usable.leaderEpoch() + 1, usable.isr(), usable.elr());
    return samePartitionEpoch(led, usable.partitionEpoch());
  }

  private static ReplicaSetImage withOffline(ReplicaSetImage set, List<Integer> offline) {
    return changed(set, set.partitionEpoch() + 1, offline, set.resetReplicas());
  }

  /**
   * Clears the ELR if the ISR satisfies the minimum, which may have been lowered. Records can then
   * be committed without the ELR's members, so they are no longer eligible.
   */
  static ReplicaSetImage withMinIsr(ReplicaSetImage set, int minIsr) {
    return set.elr().isEmpty() || set.isr().size() < set.minInSyncReplicas(minIsr)
        ? set
        : next(set, set.leader(), set.leaderEpoch(), set.isr(), List.of());
  }

  /**
   * Removes a replica that may have lost records from the ELR (KIP-966). If it was the last
   * electable replica, it becomes the last known ELR, because no other replica has more data.
   *
   * @param remainsKnown false if the replica starts with no data
   */
  static ReplicaSetImage withoutRecords(ReplicaSetImage set, int node, boolean remainsKnown) {
    if (!set.elr().contains(node) && !set.lastKnownElr().contains(node)) {
      return set;
    }
    List<Integer> elr = without(set.elr(), node);
    boolean isLast = set.isr().isEmpty() && elr.isEmpty();
    List<Integer> lastKnown =
        isLast && remainsKnown ? List.of(node) : without(set.lastKnownElr(), node);
    return new ReplicaSetImage(
        set.id(),
        set.replicas(),
        set.addingReplicas(),
        set.removingReplicas(),
        set.leader(),
        set.leaderEpoch(),
        set.isr(),
        elr,
        lastKnown,
        set.partitionEpoch() + 1,
        set.detached(),
        set.offline(),
        set.placedLeader(),
        set.resetReplicas());
  }

  /** Marks a replica outside the ISR as possibly empty, until it joins the ISR again. */
  static ReplicaSetImage withResetReplica(ReplicaSetImage set, int node) {
    return set.resetReplicas().contains(node)
        ? set
        : changed(set, set.partitionEpoch() + 1, set.offline(), with(set.resetReplicas(), node));
  }

  /**
   * Applies the ISR that the leader proposed. Replicas that left it remain eligible while the ISR
   * is too small to commit records (KIP-966).
   *
   * @param isr a subset of the replicas that includes the leader
   */
  static ReplicaSetImage withIsr(ReplicaSetImage set, List<Integer> isr, int minIsr) {
    List<Integer> elr = List.of();
    if (isr.size() < set.minInSyncReplicas(minIsr)) {
      elr =
          set.replicas().stream()
              .filter(node -> !isr.contains(node))
              .filter(node -> set.isr().contains(node) || set.elr().contains(node))
              .toList();
    }
    return next(set, set.leader(), set.leaderEpoch(), isr, elr);
  }

  /**
   * Accounts for partitions being added to the set. If a replica is outside the ISR, the partition
   * epoch is incremented to invalidate pending ISR proposals, which covered fewer partitions.
   */
  static ReplicaSetImage withMorePartitions(ReplicaSetImage set) {
    return set.isr().containsAll(set.replicas())
        ? set
        : next(set, set.leader(), set.leaderEpoch(), set.isr(), set.elr());
  }

  private static ReplicaSetImage next(
      ReplicaSetImage set, int leader, int leaderEpoch, List<Integer> isr, List<Integer> elr) {
    return new ReplicaSetImage(
        set.id(),
        set.replicas(),
        set.addingReplicas(),
        set.removingReplicas(),
        leader,
        leaderEpoch,
        isr,
        elr,
        isr.isEmpty() && elr.isEmpty() ? set.lastKnownElr() : List.of(),
        set.partitionEpoch() + 1,
        set.detached(),
        set.offline(),
        set.placedLeader(),
        set.resetReplicas().stream().filter(node -> !isr.contains(node)).toList());
  }

  /**
   * Sets the placed leader, which takes over after cluster sharding has moved the set to its node.
   *
   * @param node one of the replicas, or {@link ReplicaSetImage#NO_LEADER} for the preferred replica
   */
  static ReplicaSetImage withPlacedLeader(ReplicaSetImage set, int node) {
    return new ReplicaSetImage(
        set.id(),
        set.replicas(),
        set.addingReplicas(),
        set.removingReplicas(),
        set.leader(),
        set.leaderEpoch(),
        set.isr(),
        set.elr(),
        set.lastKnownElr(),
        set.partitionEpoch() + 1,
        set.detached(),
        set.offline(),
        node == set.replicas().getFirst() ? ReplicaSetImage.NO_LEADER : node,
        set.resetReplicas());
  }

  /**
   * Elects the preferred replica on request and clears any load-based placement.
   *
   * @param set a set whose first replica is in the ISR
   */
  static ReplicaSetImage grantPreferred(ReplicaSetImage set) {
    ReplicaSetImage granted = grant(set, set.replicas().getFirst(), 1);
    return set.isPlaced()
        ? samePartitionEpoch(
            withPlacedLeader(granted, ReplicaSetImage.NO_LEADER), granted.partitionEpoch())
        : granted;
  }

  /** Increments the partition epoch to invalidate pending ISR proposals. */
  static ReplicaSetImage withNextPartitionEpoch(ReplicaSetImage set) {
    return changed(set, set.partitionEpoch() + 1, set.offline(), set.resetReplicas());
  }

  /** Overrides the partition epoch, so that two steps of one decision count as a single change. */
  private static ReplicaSetImage samePartitionEpoch(ReplicaSetImage set, int partitionEpoch) {
    return changed(set, partitionEpoch, set.offline(), set.resetReplicas());
  }

  private static ReplicaSetImage changed(
      ReplicaSetImage set, int partitionEpoch, List<Integer> offline, List<Integer> reset) {
    return new ReplicaSetImage(
        set.id(),
        set.replicas(),
        set.addingReplicas(),
        set.removingReplicas(),
        set.leader(),
        set.leaderEpoch(),
        set.isr(),
        set.elr(),
        set.lastKnownElr(),
        partitionEpoch,
        set.detached(),
        offline,
        set.placedLeader(),
        reset);
  }

  private static List<Integer> among(List<Integer> nodes, List<Integer> allowed) {
    return nodes.stream().filter(allowed::contains).toList();
  }

  private static List<Integer> without(List<Integer> nodes, int node) {
    return nodes.stream().filter(each -> each != node).toList();
  }

  private static List<Integer> with(List<Integer> nodes, int node) {
    if (nodes.contains(node)) {
      return nodes;
    }
    List<Integer> more = new ArrayList<>(nodes);
    more.add(node);
    return more;
  }
}
