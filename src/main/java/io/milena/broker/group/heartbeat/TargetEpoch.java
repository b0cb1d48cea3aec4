package io.milena.broker.group.heartbeat;

import io.milena.broker.coordinator.RecordWriter;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;

/**
 * Kafka's TargetAssignmentMetadata record, which has the same format in all types of groups.
 *
 * @param epoch the group epoch for which the target assignment was computed
 * @param timestampMs the wall-clock time of the computation, or 0 if it is unknown
 */
public record TargetEpoch(int epoch, long timestampMs) implements RecordValue {

  /** The value of a group that has not stored this record. */
  public static final TargetEpoch NONE = new TargetEpoch(MemberTable.FIRST_EPOCH, 0);

  /** Returns the record type with which a type of group stores this value. */
  public static RecordType type(int id, GroupType owner) {
    return RecordType.single(id, owner, (in, _) -> new TargetEpoch(in.int32(), in.taggedInt64()));
  }

  @Override
  public void write(RecordWriter out) {
    out.int32(epoch).taggedInt64(timestampMs);
  }
}
