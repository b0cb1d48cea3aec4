package io.milena.share.state;

import io.milena.broker.coordinator.CoordinatorKind;
import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.CoordinatorSettings;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.metadata.image.MetadataImage;
import io.milena.share.SharePartitionKey;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator type for the state of share-partitions, stored in {@code __share_group_state}.
 *
 * @param metadata supplies the latest cluster metadata without blocking
 */
public record ShareStateKind(CoordinatorSettings settings, Supplier<MetadataImage> metadata)
    implements CoordinatorKind {

  private static final int SNAPSHOT_BYTES_MAX = 16 * 1024 * 1024;
  private static final long EXPIRY_INTERVAL_MS = 600_000;

  /** Returns the settings of the coordinator for the node's {@code share.coordinator.*} values. */
  public static CoordinatorSettings settingsOf(Function<String, String> nodeConfig) {
    Function<String, String> setting = name -> nodeConfig.apply("share.coordinator." + name).trim();
    return new CoordinatorSettings(
        Topic.SHARE_GROUP_STATE_TOPIC_NAME,
        Integer.parseInt(setting.apply("state.topic.num.partitions")),
        Integer.parseInt(setting.apply("state.topic.replication.factor")),
        Map.of(
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.CLEANUP_POLICY_COMPACT,
            TopicConfig.COMPRESSION_TYPE_CONFIG,
            "producer",
            TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
            "false",
            TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
            Integer.toString(SNAPSHOT_BYTES_MAX),
            TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
            setting.apply("state.topic.min.isr"),
            TopicConfig.SEGMENT_BYTES_CONFIG,
            setting.apply("state.topic.segment.bytes")),
        Integer.parseInt(setting.apply("write.timeout.ms")),
        EXPIRY_INTERVAL_MS);
  }

  @Override
  public CoordinatorStateMachine create(String key) {
    return new StoredSharePartition(SharePartitionKey.parse(key), this::isDeleted);
  }

  /** A topic that is missing from an older image than the given one may just not be known yet. */
  private boolean isDeleted(Uuid topicId, long metadataIndex) {
    MetadataImage image = metadata.get();
    return image.appliedIndex() >= metadataIndex && image.topic(topicId) == null;
  }

  @Override
  public ByteBuffer encodeKey(CoordinatorRecord record) {
    return ShareStateRecordCodec.encodeKey((ShareStateRecord) record);
  }

  @Override
  public @Nullable ByteBuffer encodeValue(CoordinatorRecord record) {
    return ShareStateRecordCodec.encodeValue((ShareStateRecord) record);
  }

  @Override
  public CoordinatorRecord decode(ByteBuffer key, @Nullable ByteBuffer value) {
    return ShareStateRecordCodec.decode(key, value);
  }
}
