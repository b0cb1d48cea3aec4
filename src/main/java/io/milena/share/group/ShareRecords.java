package io.milena.share.group;

import static io.milena.broker.group.GroupType.SHARE;

import io.milena.broker.coordinator.RecordReader;
import io.milena.broker.coordinator.RecordWriter;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.heartbeat.MemberTable;
import io.milena.broker.group.heartbeat.TargetEpoch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The records of a share group in {@code __consumer_offsets}, in Kafka's formats. */
final class ShareRecords {

  static final RecordType MEMBER = RecordType.named(10, SHARE, (in, _) -> Member.read(in));
  static final RecordType EPOCH =
      RecordType.single(11, SHARE, (in, _) -> new Epoch(in.int32(), in.int64()));
  static final RecordType TARGET_EPOCH = TargetEpoch.type(12, SHARE);
  static final RecordType TARGET = RecordType.named(13, SHARE, (in, _) -> Assignment.read(in));
  static final RecordType CURRENT = RecordType.named(14, SHARE, (in, _) -> Current.read(in));
  static final RecordType TOPICS = RecordType.single(15, SHARE, (in, _) -> StateTopics.read(in));

  /** All types, in the order of their tombstones. */
  static final List<RecordType> TYPES =
      List.of(CURRENT, TARGET, TARGET_EPOCH, MEMBER, TOPICS, EPOCH);

  private ShareRecords() {}

  /**
   * Kafka's ShareGroupMemberMetadata.
   *
   * @param topics the sorted names of the subscribed topics
   */
  record Member(@Nullable String rackId, String clientId, String clientHost, List<String> topics)
      implements RecordValue {

    Member {
      topics = topics.stream().distinct().sorted().toList();
    }

    @Override
    public void write(RecordWriter out) {
      out.compactNullableString(rackId)
          .compactString(clientId)
          .compactString(clientHost)
          .compactArray(topics, out::compactString)
          .noTaggedFields();
    }

    static Member read(RecordReader in) {
      return new Member(
          in.compactNullableString(),
          in.compactString(),
          in.compactString(),
          in.compactArray(in::compactString));
    }
  }

  /**
   * Kafka's ShareGroupMetadata.
   *
   * @param metadataHash identifies the partitions that can be assigned in this group epoch
   */
  record Epoch(int value, long metadataHash) implements RecordValue {

    /** A new group has epoch 1, as in Kafka, so that no member ever has the epoch of a join. */
    static final Epoch NONE = new Epoch(MemberTable.FIRST_EPOCH, 0);

    @Override
    public void write(RecordWriter out) {
      out.int32(value).int64(metadataHash).noTaggedFields();
    }
  }

  /**
   * Kafka's ShareGroupCurrentMemberAssignment: what the member was last sent.
   *
   * @param previousEpoch the epoch that the member is known to have received
   */
  record Current(int epoch, int previousEpoch, Assignment assignment) implements RecordValue {

    static final Current NONE = new Current(0, 0, Assignment.EMPTY);

    /** The only state of a member, because it never has to revoke partitions. */
    private static final int STABLE = 0;

    @Override
    public void write(RecordWriter out) {
      assignment.write(out.int32(epoch).int32(previousEpoch).int8(STABLE));
    }

    static Current read(RecordReader in) {
      int epoch = in.int32();
      int previousEpoch = in.int32();
      in.int8();
      return new Current(epoch, previousEpoch, Assignment.read(in));
    }
  }
}
