package io.milena.metadata.config;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.TopicImage;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntBinaryOperator;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Computes {@code min.insync.replicas} for entire replica sets. This runs during failover, so it
 * scans only the topics that override the setting; all others inherit the same value.
 */
public final class MinIsrBySet {

  private static final String NAME = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

  private MinIsrBySet() {}

  /**
   * Returns the value for each non-empty set, by set ID.
   *
   * @param nodeConfig the static configuration of the calling node, keyed by Kafka's names
   * @param choice combines the values of two topics, by taking the minimum or the maximum
   */
  public static Map<Integer, Integer> of(
      MetadataImage image, Map<String, String> nodeConfig, IntBinaryOperator choice) {
    Map<Integer, Integer> chosen = new HashMap<>();
    Map<Integer, Integer> partitions = new HashMap<>();
    image
        .configs()
        .forEach((resource, overrides) -> {
          String value = overrides.get(NAME);
          TopicImage topic =
              value == null || resource.type() != ConfigResource.Type.TOPIC
                  ? null
                  : image.topic(resource.name());
          if (value != null && topic != null) {
            int own = Integer.parseInt(value.trim());
            for (PartitionImage partition : topic.partitions()) {
              chosen.merge(partition.replicaSetId(), own, choice::applyAsInt);
              partitions.merge(partition.replicaSetId(), 1, Integer::sum);
            }
          }
        });
    // No topic has an empty name, so this lookup returns the inherited default.
    String value = EffectiveConfigs.effectiveTopicValue(image, nodeConfig, "", NAME);
    int inherited = value == null ? 1 : Integer.parseInt(value.trim());
    image
        .topics()
        .partitionsBySet()
        .forEach((setId, count) -> {
          if (partitions.getOrDefault(setId, 0) < count) {
            chosen.merge(setId, inherited, choice::applyAsInt);
          }
        });
    return chosen;
  }
}
