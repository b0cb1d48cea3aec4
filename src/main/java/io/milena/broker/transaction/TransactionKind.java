package io.milena.broker.transaction;

import io.milena.broker.coordinator.CoordinatorKind;
import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.CoordinatorSettings;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.CoordinatorTask;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator type for transactional IDs, which are stored in {@code __transaction_state}.
 *
 * @param fsyncTopics the topics that make a transaction durable
 * @param markers writes a transaction's markers with the given coordinator epoch; see {@link
 *     CoordinatorKind#run}
 */
public record TransactionKind(
    TransactionConfig config,
    FsyncTopics fsyncTopics,
    BiFunction<Markers, Integer, CompletableFuture<Void>> markers)
    implements CoordinatorKind {

  /** How long a write may wait for the in-sync replicas before it is retried. */
  private static final int WRITE_TIMEOUT_MS = 5_000;

  @Override
  public CoordinatorSettings settings() {
    return new CoordinatorSettings(
        Topic.TRANSACTION_STATE_TOPIC_NAME,
        config.topicPartitions(),
        config.topicReplicationFactor(),
        Map.of(
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.CLEANUP_POLICY_COMPACT,
            TopicConfig.COMPRESSION_TYPE_CONFIG,
            "uncompressed",
            TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
            "false",
            TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
            Integer.toString(config.topicMinInSyncReplicas()),
            TopicConfig.SEGMENT_BYTES_CONFIG,
            Integer.toString(config.topicSegmentBytes())),
        WRITE_TIMEOUT_MS,
        config.idExpiryIntervalMs());
  }

  @Override
  public CoordinatorStateMachine create(String transactionalId) {
    return new Transaction(transactionalId, config, fsyncTopics);
  }

  @Override
  public ByteBuffer encodeKey(CoordinatorRecord record) {
    return TransactionRecordCodec.encodeKey((TransactionRecord) record);
  }

  @Override
  public @Nullable ByteBuffer encodeValue(CoordinatorRecord record) {
    return TransactionRecordCodec.encodeValue((TransactionRecord) record);
  }

  @Override
  public CoordinatorRecord decode(ByteBuffer key, @Nullable ByteBuffer value) {
    return TransactionRecordCodec.decode(key, value);
  }

  @Override
  public CompletableFuture<Void> run(CoordinatorTask task, int coordinatorEpoch) {
    return markers.apply((Markers) task, coordinatorEpoch);
  }
}
