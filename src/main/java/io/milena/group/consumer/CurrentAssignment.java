package io.milena.group.consumer;

import io.milena.coordinator.RecordReader;
import io.milena.coordinator.RecordWriter;
import io.milena.group.GroupType;
import io.milena.group.RecordType;
import io.milena.group.RecordValue;
import io.milena.group.assignor.PartitionId;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's ConsumerGroupCurrentMemberAssignment record: how far a member has moved towards its
 * target. Both maps give the member epoch at which each partition was assigned (KIP-1251).
 *
 * @param previousEpoch the epoch that the member still has if it missed the last response
 * @param assigned the partitions that the member may consume
 * @param revoking the partitions that the member must give up, but may still own
 */
record CurrentAssignment(
    int epoch,
    int previousEpoch,
    State state,
    Map<PartitionId, Integer> assigned,
    Map<PartitionId, Integer> revoking)
    implements RecordValue {

  static final RecordType TYPE = RecordType.named(8, GroupType.CONSUMER, (in, _) -> read(in));

  /** The epoch of a static member that has left and whose partitions are kept for its return. */
  static final int AWAY_EPOCH = -2;

  /** The assignment of a member that has just joined. */
  static final CurrentAssignment NONE =
      new CurrentAssignment(0, 0, State.STABLE, Map.of(), Map.of());

  /** The progress of a member. */
  enum State {
    /** The member has all partitions of its epoch. */
    STABLE(0),
    /** The member must revoke partitions before it moves to the next epoch. */
    REVOKING(1),
    /** The member is waiting for other members to revoke partitions. */
    WAITING(2);

    private final int code;

    State(int code) {
      this.code = code;
    }

    /** An unknown state is read as WAITING, so that the next heartbeat computes it again. */
    static State of(int code) {
      return code == STABLE.code ? STABLE : code == REVOKING.code ? REVOKING : WAITING;
    }
  }

  CurrentAssignment {
    assigned = Map.copyOf(assigned);
    revoking = Map.copyOf(revoking);
  }

  boolean isAway() {
    return epoch == AWAY_EPOCH;
  }

  /** Returns whether the member may be consuming the partition. */
  boolean holds(PartitionId partition) {
    return assigned.containsKey(partition) || revoking.containsKey(partition);
  }

  /** Returns whether a commit with an earlier member epoch is from the current ownership. */
  boolean hasHeldSince(PartitionId partition, int memberEpoch) {
    Integer assignedAt = assigned.getOrDefault(partition, revoking.get(partition));
    return assignedAt != null && assignedAt <= memberEpoch;
  }

  /**
   * Returns the same partitions for a static member that has left or is being replaced. Their
   * epochs are reset, because the successor starts at epoch 0.
   */
  CurrentAssignment handedOver(int newEpoch) {
    Map<PartitionId, Integer> kept = new HashMap<>(assigned);
    kept.replaceAll((_, _) -> 0);
    return new CurrentAssignment(
        newEpoch, 0, state == State.REVOKING ? State.WAITING : state, kept, Map.of());
  }

  /**
   * Returns the next step towards the target. A member first revokes what it must give up, and only
   * then receives the target's epoch and those new partitions that no other member holds.
   *
   * @param owned the partitions that the member reports, or null if it did not report them
   * @param isHeld whether any member holds a partition
   */
  CurrentAssignment next(
      int targetEpoch,
      Set<PartitionId> target,
      @Nullable Set<PartitionId> owned,
      Predicate<PartitionId> isHeld) {
    if (mayOwnAny(revoking, owned)) {
      return this;
    }
    Map<PartitionId, Integer> kept = new HashMap<>();
    Map<PartitionId, Integer> surplus = new HashMap<>();
    assigned.forEach((it, since) -> (target.contains(it) ? kept : surplus).put(it, since));
    if (mayOwnAny(surplus, owned)) {
      return new CurrentAssignment(epoch, previousEpoch, State.REVOKING, kept, surplus);
    }
    for (PartitionId partition : target) {
      if (holds(partition) || !isHeld.test(partition)) {
        kept.putIfAbsent(partition, targetEpoch);
      }
    }
    return new CurrentAssignment(
        targetEpoch,
        targetEpoch == epoch ? previousEpoch : epoch,
        kept.size() == target.size() ? State.STABLE : State.WAITING,
        kept,
        Map.of());
  }

  private static boolean mayOwnAny(
      Map<PartitionId, Integer> partitions, @Nullable Set<PartitionId> owned) {
    return !partitions.isEmpty()
        && (owned == null || !Collections.disjoint(owned, partitions.keySet()));
  }

  @Override
  public void write(RecordWriter out) {
    out.int32(epoch).int32(previousEpoch).int8(state.code);
    ConsumerRecords.writePartitions(out, assigned.keySet(), assigned);
    ConsumerRecords.writePartitions(out, revoking.keySet(), revoking);
    out.noTaggedFields();
  }

  private static CurrentAssignment read(RecordReader in) {
    int epoch = in.int32();
    return new CurrentAssignment(
        epoch,
        in.int32(),
        State.of(in.int8()),
        ConsumerRecords.readPartitions(in, Math.max(0, epoch)),
        ConsumerRecords.readPartitions(in, Math.max(0, epoch)));
  }
}
