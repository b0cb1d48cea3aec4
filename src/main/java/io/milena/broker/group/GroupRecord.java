package io.milena.broker.group;

import io.milena.broker.coordinator.CoordinatorRecord;
import org.apache.kafka.common.TopicPartition;

/** A record in {@code __consumer_offsets}. A group's durable state changes only through records. */
public sealed interface GroupRecord extends CoordinatorRecord {

  /** Returns the ID of the group that the record belongs to. */
  String groupId();

  @Override
  default String key() {
    return groupId();
  }

  /** A group committed an offset. */
  record OffsetStored(String groupId, TopicPartition partition, CommittedOffset offset)
      implements GroupRecord {}

  /** A committed offset expired or was deleted (a tombstone). */
  record OffsetTombstone(String groupId, TopicPartition partition) implements GroupRecord {}

  /** A membership record of any type of group. */
  record Stored(String groupId, RecordKey recordKey, RecordValue value) implements GroupRecord {}

  /** A membership record was deleted. */
  record Tombstone(String groupId, RecordKey recordKey) implements GroupRecord {}

  /**
   * A record whose type or version this coordinator does not know. It is ignored, as in Kafka.
   *
   * @param keyVersion the record type
   * @param valueVersion the version of the value, or -1 for a tombstone
   */
  record Unknown(String groupId, short keyVersion, short valueVersion) implements GroupRecord {
    @Override
    public String unknown() {
      return "a record of unknown type or version (type "
          + keyVersion
          + ", version "
          + valueVersion
          + ")";
    }
  }
}
