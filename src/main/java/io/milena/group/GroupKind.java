package io.milena.group;

import io.milena.coordinator.CoordinatorKind;
import io.milena.coordinator.CoordinatorRecord;
import io.milena.coordinator.CoordinatorSettings;
import io.milena.coordinator.CoordinatorStateMachine;
import java.nio.ByteBuffer;
import java.util.Map;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/** The coordinator type for consumer groups, which are stored in {@code __consumer_offsets}. */
public record GroupKind(GroupConfig config) implements CoordinatorKind {

  @Override
  public CoordinatorSettings settings() {
    return new CoordinatorSettings(
        Topic.GROUP_METADATA_TOPIC_NAME,
        config.offsetsTopicPartitions(),
        config.offsetsTopicReplicationFactor(),
        Map.of(
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.CLEANUP_POLICY_COMPACT,
            TopicConfig.COMPRESSION_TYPE_CONFIG,
            "producer",
            TopicConfig.SEGMENT_BYTES_CONFIG,
            Integer.toString(config.offsetsTopicSegmentBytes())),
        config.offsetsCommitTimeoutMs(),
        config.offsetsRetentionCheckIntervalMs());
  }

  @Override
  public CoordinatorStateMachine create(String groupId) {
    return new ClassicGroup(groupId, config);
  }

  @Override
  public ByteBuffer encodeKey(CoordinatorRecord record) {
    return GroupRecordCodec.encodeKey((GroupRecord) record);
  }

  @Override
  public @Nullable ByteBuffer encodeValue(CoordinatorRecord record) {
    return GroupRecordCodec.encodeValue((GroupRecord) record);
  }

  @Override
  public CoordinatorRecord decode(ByteBuffer key, @Nullable ByteBuffer value) {
    return GroupRecordCodec.decode(key, value);
  }
}
