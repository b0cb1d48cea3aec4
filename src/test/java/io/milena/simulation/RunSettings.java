package io.milena.simulation;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.replication.ReplicaConfig;
import io.milena.simulation.clients.KafkaClients;
import io.milena.storage.batch.LogConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;

/**
 * The layout and the settings of one run, which its seed chooses.
 *
 * @param isFsync whether the durability has its default, and is not {@code replicated}
 * @param segmentBytes so small that a log has several segments within seconds
 * @param hasLogDirs whether the logs are in two directories outside the data directory
 * @param hasRaft whether the nodes store the metadata themselves; see {@link SimulatedQuorum}
 * @param hasDefaultTimeouts false for timeouts that the random faults exceed
 */
record RunSettings(
    int nodes,
    int replicationFactor,
    int partitions,
    int minInSyncReplicas,
    boolean isFsync,
    boolean isCompacted,
    int segmentBytes,
    boolean hasLogDirs,
    boolean hasRaft,
    boolean hasDefaultTimeouts) {

  static final String TOPIC = "t";

  static RunSettings of(RandomGenerator random) {
    return new RunSettings(
        random.nextInt(3) == 0 ? 4 : 3,
        random.nextInt(6) == 0 ? 2 : 3,
        1 + random.nextInt(3),
        random.nextInt(5) == 0 ? 1 : 2,
        random.nextInt(4) != 0,
        random.nextInt(3) == 0,
        300 + random.nextInt(2_000),
        random.nextInt(3) == 0,
        random.nextInt(3) == 0,
        false);
  }

  /** Returns the settings for a {@link SilentFault}. Only logs are on the disks that it stalls. */
  RunSettings withDefaultTimeouts(int minIsr) {
    return new RunSettings(
        nodes, 3, partitions, minIsr, isFsync, false, 10 * segmentBytes, hasLogDirs, false, true);
  }

  RunSettings withOnePartition() {
    return new RunSettings(
        nodes,
        replicationFactor,
        1,
        minInSyncReplicas,
        isFsync,
        isCompacted,
        segmentBytes,
        hasLogDirs,
        hasRaft,
        hasDefaultTimeouts);
  }

  Duration lagMax() {
    return Duration.ofSeconds(hasDefaultTimeouts ? 30 : 2);
  }

  Duration sessionTimeout() {
    return Duration.ofMillis(hasDefaultTimeouts ? 3_600 : 1_600);
  }

  Map<String, String> nodeConfig() {
    String minIsr = Integer.toString(minInSyncReplicas);
    return isFsync
        ? Map.of("min.insync.replicas", minIsr)
        : Map.of("min.insync.replicas", minIsr, "log.durability", "replicated");
  }

  /** Returns the settings that give the internal topics the same guarantees as the others. */
  Map<String, String> coordinatorConfig() {
    String replicas = Integer.toString(replicationFactor);
    return Map.of(
        "offsets.topic.num.partitions",
        "1",
        "offsets.topic.replication.factor",
        replicas,
        "transaction.state.log.num.partitions",
        "1",
        "transaction.state.log.replication.factor",
        replicas,
        "transaction.state.log.min.isr",
        Integer.toString(minInSyncReplicas));
  }

  boolean isCompacted(String topic) {
    return Topic.isInternal(topic) || (isCompacted && !topic.equals(KafkaClients.TOPIC));
  }

  List<Path> logDirs(MemoryDisk disk) {
    return hasLogDirs ? List.of(disk.root().resolve("one"), disk.root().resolve("two")) : List.of();
  }

  List<TopicPartition> allPartitions() {
    return IntStream.range(0, partitions)
        .mapToObj(index -> new TopicPartition(TOPIC, index))
        .toList();
  }

  ReplicaConfig replicaConfig(MetadataImage image, String topic) {
    return new ReplicaConfig(
        LogConfig.of(
            Map.of(
                LogConfig.DURABILITY_CONFIG,
                EffectiveConfigs.effectiveTopicValue(
                    image, nodeConfig(), topic, LogConfig.DURABILITY_CONFIG),
                TopicConfig.CLEANUP_POLICY_CONFIG,
                Topic.isInternal(topic)
                    ? "compact"
                    : isCompacted(topic) ? "compact,delete" : "delete",
                TopicConfig.SEGMENT_BYTES_CONFIG,
                Integer.toString(segmentBytes),
                TopicConfig.INDEX_INTERVAL_BYTES_CONFIG,
                "200",
                TopicConfig.RETENTION_MS_CONFIG,
                Long.toString(ClockFaults.RETENTION_MS),
                TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG,
                Integer.toString(segmentBytes % 3 * 500),
                // The records have the timestamp 0.
                LogConfig.PRODUCER_EXPIRATION_CONFIG,
                Long.toString(Long.MAX_VALUE),
                TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG,
                "0.1",
                TopicConfig.DELETE_RETENTION_MS_CONFIG,
                "3000",
                TopicConfig.FILE_DELETE_DELAY_MS_CONFIG,
                "2000")),
        Integer.parseInt(
            overrides(image, topic)
                .getOrDefault(
                    TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, Integer.toString(minInSyncReplicas))),
        allowsUncleanElection(image),
        image.topics().mirror(topic));
  }

  static boolean allowsUncleanElection(MetadataImage image) {
    return Boolean.parseBoolean(
        overrides(image, TOPIC).get(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG));
  }

  private static Map<String, String> overrides(MetadataImage image, String topic) {
    return image.overrides(new ConfigResource(ConfigResource.Type.TOPIC, topic));
  }
}
