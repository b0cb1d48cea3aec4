package io.milena.group.consumer;

import io.milena.coordinator.RecordReader;
import io.milena.coordinator.RecordWriter;
import io.milena.group.GroupType;
import io.milena.group.RecordType;
import io.milena.group.RecordValue;
import io.milena.group.assignor.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The records of a consumer group in the formats of Kafka 4.4, apart from {@link MemberMetadata}
 * and {@link CurrentAssignment}.
 */
final class ConsumerRecords {

  /** All record types, in the order in which Kafka requires their tombstones. */
  static final List<RecordType> TYPES =
      List.of(
          CurrentAssignment.TYPE,
          Target.TYPE,
          TargetEpoch.TYPE,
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
            3, GroupType.CONSUMER, (in, _) -> new GroupEpoch(in.int32(), readTaggedLong(in)));

    @Override
    public void write(RecordWriter out) {
      writeTaggedLong(out.int32(epoch), metadataHash);
    }
  }

  /**
   * Kafka's ConsumerGroupTargetAssignmentMetadata record.
   *
   * @param epoch the group epoch for which the target assignment was computed
   * @param timestampMs the wall-clock time of the computation, or 0 if it is unknown
   */
  record TargetEpoch(int epoch, long timestampMs) implements RecordValue {
    static final RecordType TYPE =
        RecordType.single(
            6, GroupType.CONSUMER, (in, _) -> new TargetEpoch(in.int32(), readTaggedLong(in)));

    @Override
    public void write(RecordWriter out) {
      writeTaggedLong(out.int32(epoch), timestampMs);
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

  private static long readTaggedLong(RecordReader in) {
    RecordReader field = in.taggedFields().get(0);
    return field == null ? 0 : field.int64();
  }

  private static void writeTaggedLong(RecordWriter out, long value) {
    out.taggedFields(value == 0 ? Map.of() : Map.of(0, field -> field.int64(value)));
  }

  /**
   * Reads partitions by topic and their assignment epochs.
   *
   * @param defaultEpoch the epoch of partitions that were stored without one
   */
  static Map<PartitionId, Integer> readPartitions(RecordReader in, int defaultEpoch) {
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
  static void writePartitions(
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
