package io.milena.metadata.config;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.TopicImage;
import io.milena.storage.batch.LogConfig;
import java.net.URL;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.pcollections.TreePMap;

/** The rules for the topic settings of tiered storage (KIP-405, KIP-950). */
public final class TierConfigs {
  /** The URL of a node's bucket, which the node reports when it registers. */
  public static final String URL = "milena.tier.url";

  /** Kafka's switch for tiered storage, which tools read. It is true if the node has a bucket. */
  public static final String SYSTEM_ENABLE = "remote.log.storage.system.enable";

  private static final String ENABLE = TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG;
  private static final String COPY_DISABLE = TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG;
  private static final String DELETE_ON_DISABLE = TopicConfig.REMOTE_LOG_DELETE_ON_DISABLE_CONFIG;

  private TierConfigs() {}

  /** Returns whether a topic has {@code remote.storage.enable=true}. */
  public static boolean isTiered(MetadataImage image, String topic) {
    return flag(image.overrides(MetadataReplay.topicResource(topic)), ENABLE);
  }

  /** Returns whether {@code remote.log.copy.disable=true} excludes a topic from all uploads. */
  public static boolean isCopyDisabled(MetadataImage image, String topic) {
    return !Topic.isInternal(topic)
        && flag(image.overrides(MetadataReplay.topicResource(topic)), COPY_DISABLE);
  }

  /**
   * Returns why the cluster cannot use a bucket, or empty if all of its nodes have the same one.
   */
  public static Optional<String> obstacle(MetadataImage image) {
    Map<String, Set<Integer>> nodesByUrl = new TreeMap<>();
    for (int node : image.nodes().keySet()) {
      nodesByUrl
          .computeIfAbsent(
              RegisteredSettings.of(image, node).getOrDefault(URL, ""), _ -> new TreeSet<>())
          .add(node);
    }
    if (nodesByUrl.containsKey("")) {
      return Optional.of(
          "nodes %s have no bucket: restart them with milena.tier=s3://BUCKET/PREFIX or milena.tier=file:DIR"
              .formatted(nodesByUrl.get("")));
    }
    return nodesByUrl.size() == 1
        ? Optional.empty()
        : Optional.of(
            "milena.tier must be the same on all nodes, but differs between "
                + nodesByUrl.values());
  }

  /**
   * Validates new overrides of a topic, each of which is valid on its own.
   *
   * @param image the image before the change
   * @param nodeConfig the static configuration of the deciding node
   * @throws ConfigException if they contradict each other, the old ones or the cluster's settings
   */
  public static void validate(
      MetadataImage image,
      Map<String, String> nodeConfig,
      String topic,
      Map<String, String> overrides) {
    if (!flag(overrides, ENABLE)) {
      if (isTiered(image, topic) && !flag(overrides, DELETE_ON_DISABLE)) {
        throw new ConfigException(
            "Disabling %s deletes the remote records. To accept that, also set %s=true. To keep them and stop uploading, set %s=true instead."
                .formatted(ENABLE, DELETE_ON_DISABLE, COPY_DISABLE));
      }
      if (!isTiered(image, topic)
          && servesFromBucket(image, topic)
          && EffectiveConfigs.logConfig(
                  with(image, MetadataReplay.topicResource(topic), overrides), nodeConfig, topic)
              .compact()) {
        throw new ConfigException(
            "Topic %s cannot be compacted while its restored records are only in the bucket. Wait until they expire, or compact a copy on disk: stop the producers, and run 'bin/milena tier --back-up' and 'bin/milena topics restore %s --download --as NAME'. To keep the name, see docs/operations/tiered-storage.md#limitations."
                .formatted(topic, topic));
      }
      return;
    }
    if (!isTiered(image, topic)) {
      obstacle(image)
          .ifPresent(reason -> {
            throw new ConfigException(ENABLE, "true", reason);
          });
    }
    LogConfig log =
        EffectiveConfigs.logConfig(
            with(image, MetadataReplay.topicResource(topic), overrides), nodeConfig, topic);
    if (log.compact() || Topic.isInternal(topic)) {
      throw new ConfigException(
          ENABLE,
          "true",
          "a compacted or internal topic must stay on the nodes' disks. It is backed up to the"
              + " bucket without this setting");
    }
    if (log.delete()) {
      checkLocalLimit(
          TopicConfig.RETENTION_MS_CONFIG, log.localRetentionMs(), log.retentionMs(), overrides);
      checkLocalLimit(
          TopicConfig.RETENTION_BYTES_CONFIG,
          log.localRetentionBytes(),
          log.retentionBytes(),
          overrides);
    }
  }

  /**
   * Validates new overrides of one node or of all nodes.
   *
   * @throws ConfigException if a topic with records in the bucket would inherit compaction
   */
  public static void validateDefaults(
      MetadataImage image,
      Map<String, String> nodeConfig,
      ConfigResource nodes,
      Map<String, String> overrides) {
    Map<String, String> ofNode = new HashMap<>(nodeConfig);
    if (!nodes.name().isEmpty()) {
      ofNode.put("node.id", nodes.name());
    }
    MetadataImage changed = with(image, nodes, overrides);
    for (String topic : new TreeSet<>(image.topicsByName().keySet())) {
      if (servesFromBucket(image, topic)
          && EffectiveConfigs.logConfig(changed, ofNode, topic).compact()
          && !EffectiveConfigs.logConfig(image, ofNode, topic).compact()) {
        throw new ConfigException(
            "Topic %s keeps records in the bucket, and would inherit log.cleanup.policy=compact. Set cleanup.policy=delete on the topic first."
                .formatted(topic));
      }
    }
  }

  /** Returns whether a topic is tiered, or has restored records that are only in the bucket. */
  public static boolean servesFromBucket(MetadataImage image, String name) {
    TopicImage topic = image.topic(name);
    return topic != null && (isTiered(image, name) || image.tier().servesFromBucket(topic.id()));
  }

  private static MetadataImage with(
      MetadataImage image, ConfigResource resource, Map<String, String> overrides) {
    return image.withConfigs(image.configs().plus(resource, TreePMap.from(overrides)));
  }

  private static void checkLocalLimit(
      String name, long local, long total, Map<String, String> overrides) {
    if (total >= 0 && (local < 0 || local > total)) {
      throw new ConfigException(
          "local." + name, local, "it must not exceed %s, which is %d".formatted(name, total));
    }
    if (local != total && flag(overrides, COPY_DISABLE)) {
      throw new ConfigException(
          "local." + name,
          local,
          "it must be -2 or equal %s while %s is true".formatted(name, COPY_DISABLE));
    }
  }

  private static boolean flag(Map<String, String> overrides, String name) {
    return Boolean.parseBoolean(overrides.getOrDefault(name, "").trim());
  }
}
