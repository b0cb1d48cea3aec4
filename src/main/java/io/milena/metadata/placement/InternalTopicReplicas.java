package io.milena.metadata.placement;

import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.SchemaValidation;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * Finds the replicas that internal topics are missing. These topics are created with no more
 * replicas than there are live nodes, and gain replicas as nodes join until they reach the
 * configured replication factor.
 */
public final class InternalTopicReplicas {

  /**
   * The maximum number of partitions that gain replicas at a time. Each one copies its log and
   * changes its leader epoch.
   */
  static final int STEP_PARTITIONS_MAX = 10;

  /** Sorted, because the order of {@code Map.of} differs between JVMs, which breaks replays. */
  private static final Map<String, String> REPLICATION_FACTORS =
      new TreeMap<>(
          Map.of(
              Topic.GROUP_METADATA_TOPIC_NAME,
              "offsets.topic.replication.factor",
              Topic.TRANSACTION_STATE_TOPIC_NAME,
              "transaction.state.log.replication.factor",
              Topic.SHARE_GROUP_STATE_TOPIC_NAME,
              "share.coordinator.state.topic.replication.factor",
              SchemaValidation.TOPIC,
              "offsets.topic.replication.factor"));

  private InternalTopicReplicas() {}

  /**
   * Returns the reassignments to start now. They add replicas on live nodes, and remove only
   * replicas on unregistered nodes. Partitions that are already being reassigned are skipped.
   *
   * @param nodeConfig the static configuration of the deciding node
   * @return the reassignments; none for a topic whose previous step is still in progress
   */
  public static List<Reassignment> missing(MetadataImage image, Map<String, String> nodeConfig) {
    List<Reassignment> missing = new ArrayList<>();
    for (String name : REPLICATION_FACTORS.keySet()) {
      TopicImage topic = image.topic(name);
      if (topic != null) {
        List<TopicPartition> partitions =
            topic.partitions().stream()
                .map(it -> new TopicPartition(name, it.partition()))
                .toList();
        missing.addAll(
            new ReplicaGrowth(image, replicationFactor(image, nodeConfig, name))
                .step(partitions, STEP_PARTITIONS_MAX));
      }
    }
    return missing;
  }

  /** Returns the setting that determines the replication factor of a topic, if it has one. */
  public static Optional<String> replicationFactorSetting(String topic) {
    return Optional.ofNullable(REPLICATION_FACTORS.get(topic));
  }

  /** Returns the replication factor to which an internal topic grows, or 0 for any other topic. */
  public static int replicationFactor(
      MetadataImage image, Map<String, String> nodeConfig, String topic) {
    return replicationFactorSetting(topic)
        .map(key -> EffectiveConfigs.effectiveNodeValue(image, nodeConfig, key))
        .map(factor -> Integer.parseInt(factor.trim()))
        .orElse(0);
  }
}
