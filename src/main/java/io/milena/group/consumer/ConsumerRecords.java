package io.milena.group.consumer;

import io.milena.coordinator.RecordReader;
import io.milena.coordinator.RecordWriter;
import io.milena.group.GroupType;
import io.milena.group.RecordType;
import io.milena.group.RecordValue;
import io.milena.group.assignor.PartitionId;
import io.milena.group.heartbeat.CurrentAssignment;
import io.milena.group.heartbeat.MemberRecords;
import io.milena.group.heartbeat.TargetEpoch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The records of a consumer group in the formats of Kafka 4.4, apart from {@link MemberMetadata}.
 */
final class ConsumerRecords {

  /** Kafka's ConsumerGroupTargetAssignmentMetadata record. */
  static final RecordType TARGET_EPOCH = TargetEpoch.type(6, GroupType.CONSUMER);

  static final MemberRecords<PartitionId> MEMBERS =
      new MemberRecords<>(
          MemberMetadata.TYPE, Current.TYPE, Target.TYPE, TARGET_EPOCH, Current::new, Target::new);

  /** All record types, in the order in which Kafka requires their tombstones. */
  static final List<RecordType> TYPES =
      List.of(
          Current.TYPE,
          Target.TYPE,
          TARGET_EPOCH,
          MemberMetadata.TYPE,
          ResolvedRegex.TYPE,
          GroupEpoch.TYPE);

  private ConsumerRecords() {}

  /**
   * Kafka's ConsumerGroupMetadata record.
   *
   * @param metadataHash a hash of the subscribed topics at this epoch
   */
  record GroupEpoch(int epoch, long metadataHash) implements RecordValue {
    static final RecordType TYPE =
        RecordType.single(
            3, GroupType.CONSUMER, (in, _) -> new GroupEpoch(in.int32(), in.taggedInt64()));

    @Override
    public void write(RecordWriter out) {
      out.int32(epoch).taggedInt64(metadataHash);
    }
  }

  /**
   * Kafka's ConsumerGroupTargetAssignmentMember record: the partitions that a member should own.
   */
  record Target(Set<PartitionId> partitions) implements RecordValue {
    static final RecordType TYPE =
        RecordType.named(
            7, GroupType.CONSUMER, (in, _) -> new Target(readPartitions(in, 0).keySet()));

    Target {
      partitions = Set.copyOf(partitions);
    }

    @Override
    public void write(RecordWriter out) {
      writePartitions(out, partitions, null);
      out.noTaggedFields();
    }
  }

  /** Kafka's ConsumerGroupCurrentMemberAssignment record. */
  record Current(CurrentAssignment<PartitionId> assignment) implements RecordValue {
    static final RecordType TYPE = RecordType.named(8, GroupType.CONSUMER, (in, _) -> read(in));

    @Override
    public void write(RecordWriter out) {
      out.int32(assignment.epoch())
          .int32(assignment.previousEpoch())
          .int8(assignment.state().position());
      writePartitions(out, assignment.assigned().keySet(), assignment.assigned());
      writePartitions(out, assignment.revoking().keySet(), assignment.revoking());
      out.noTaggedFields();
    }

    private static Current read(RecordReader in) {
      int epoch = in.int32();
      return new Current(
          new CurrentAssignment<>(
              epoch,
              in.int32(),
              CurrentAssignment.State.at(in.int8()),
              readPartitions(in, Math.max(0, epoch)),
              readPartitions(in, Math.max(0, epoch))));
    }
  }

  /**
   * Kafka's ConsumerGroupRegularExpression record: the topics that match a pattern.
   *
   * @param metadataIndex the position in the metadata log at which the pattern was evaluated
   */
  record ResolvedRegex(Set<String> topics, long metadataIndex, long timestampMs)
      implements RecordValue {
    static final RecordType TYPE =
        RecordType.named(
            16,
            GroupType.CONSUMER,
            (in, _) ->
                new ResolvedRegex(
                    Set.copyOf(in.compactArray(in::compactString)), in.int64(), in.int64()));

    @Override
    public void write(RecordWriter out) {
      out.compactArray(new TreeSet<>(topics), out::compactString)
          .int64(metadataIndex)
          .int64(timestampMs)
          .noTaggedFields();
    }
  }

  /**
   * Reads partitions by topic and their assignment epochs.
   *
   * @param defaultEpoch the epoch of partitions that were stored without one
   */
  private static Map<PartitionId, Integer> readPartitions(RecordReader in, int defaultEpoch) {
    Map<PartitionId, Integer> partitions = new HashMap<>();
    in.compactArray(() -> {
      Uuid topicId = in.uuid();
      List<Integer> indexes = in.compactArray(in::int32);
      RecordReader field = in.taggedFields().get(0);
      List<Integer> epochs = field == null ? List.of() : field.compactArray(field::int32);
      for (int i = 0; i < indexes.size(); i++) {
        partitions.put(
            new PartitionId(topicId, indexes.get(i)),
            i < epochs.size() ? epochs.get(i) : defaultEpoch);
      }
      return topicId;
    });
    return partitions;
  }

  /** Writes partitions by topic, with their assignment epochs unless these are null. */
  private static void writePartitions(
      RecordWriter out, Set<PartitionId> partitions, @Nullable Map<PartitionId, Integer> epochs) {
    out.compactArray(
        PartitionId.byTopic(partitions).entrySet(),
        topic -> {
          out.uuid(topic.getKey()).compactArray(topic.getValue(), out::int32);
          if (epochs == null) {
            out.noTaggedFields();
          } else {
            List<Integer> ofTopic =
                topic.getValue().stream()
                    .map(index -> epochs.getOrDefault(new PartitionId(topic.getKey(), index), 0))
                    .toList();
            out.taggedField(0, field -> field.compactArray(ofTopic, field::int32));
          }
        });
  }
}
