package io.milena.broker.group;

import io.milena.broker.coordinator.CoordinatorKind;
import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.CoordinatorSettings;
import io.milena.broker.coordinator.CoordinatorTask;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/** The coordinator type for groups, which are stored in {@code __consumer_offsets}. */
public final class GroupKind implements CoordinatorKind {

  private final GroupEnvironment environment;
  private final Map<GroupType, GroupProtocol.Factory> factories = new EnumMap<>(GroupType.class);
  private final List<RecordType> recordTypes;
  private final GroupRecordCodec codec;

  /**
   * @param factories the supported types of groups, which must include the classic type
   */
  public GroupKind(GroupEnvironment environment, List<GroupProtocol.Factory> factories) {
    this.environment = environment;
    factories.forEach(factory -> this.factories.put(factory.type(), factory));
    recordTypes = factories.stream().flatMap(factory -> factory.recordTypes().stream()).toList();
    codec = new GroupRecordCodec(recordTypes);
  }

  GroupEnvironment environment() {
    return environment;
  }

  GroupProtocol.Factory factory(GroupType type) {
    return Objects.requireNonNull(factories.get(type), type.name());
  }

  Comparator<RecordKey> deletionOrder() {
    return Comparator.comparingInt(key -> recordTypes.indexOf(key.type()));
  }

  @Override
  public CoordinatorSettings settings() {
    GroupConfig config = environment.config();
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
  public Group create(String groupId) {
    return new Group(groupId, this);
  }

  @Override
  public CompletableFuture<?> run(CoordinatorTask task, int coordinatorEpoch) {
    return environment.tasks().apply(task);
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
  public GroupRecord decode(ByteBuffer key, @Nullable ByteBuffer value) {
    return codec.decode(key, value);
  }
}
