package io.milena.metadata;

import static org.apache.kafka.common.config.TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

/**
 * Raises the cluster defaults to three replicas and {@code min.insync.replicas=2} when the third
 * broker of a cluster registers, except for a setting that the operator has chosen.
 *
 * <p>The first registration of a cluster records both settings as pending, in a resource that
 * clients cannot see. A cluster of release 0.4.0 records them when it finalizes its upgrade. The
 * results are ordinary cluster defaults.
 */
public final class SafeDefaults {

  private static final String REPLICATION_FACTOR = "default.replication.factor";
  private static final String OFFSETS_REPLICATION_FACTOR = "offsets.topic.replication.factor";
  private static final int BROKERS_MIN = 3;
  private static final Map<String, String> VALUES =
      Map.of(REPLICATION_FACTOR, "3", MIN_IN_SYNC_REPLICAS_CONFIG, "2");

  private SafeDefaults() {}

  /** Records the defaults as pending if the settings of the cluster's first node request that. */
  static void onClusterCreated(Draft draft, Map<String, String> settings) {
    String nodes = settings.get(RegisteredSettings.BOOTSTRAP_NODES);
    if (nodes != null) {
      Map<String, Optional<String>> pending = new HashMap<>();
      VALUES.forEach((name, value) -> pending.put(name, Optional.of(value)));
      pending.put(RegisteredSettings.BOOTSTRAP_NODES, Optional.of(nodes));
      draft.add(new MetadataRecord.ConfigsChanged(RegisteredSettings.PENDING_DEFAULTS, pending));
    }
  }

  /**
   * Gives a cluster the safe defaults when it finalizes an upgrade from release 0.5.0. Every
   * cluster stores a default {@code min.insync.replicas}, so only the nodes' files show that 1 was
   * chosen.
   */
  static void onUpgrade(Draft draft, DecisionContext context) {
    MetadataImage image = draft.image();
    if (image.overrides(RegisteredSettings.PENDING_DEFAULTS).isEmpty()) {
      Map<String, Optional<String>> pending = new HashMap<>();
      VALUES.forEach((name, value) -> pending.put(name, Optional.of(value)));
      if (image.overrides(EffectiveConfigs.nodeDefault()).containsKey(REPLICATION_FACTOR)) {
        pending.remove(REPLICATION_FACTOR);
      }
      if (stored(image, MIN_IN_SYNC_REPLICAS_CONFIG) > 1) {
        pending.remove(MIN_IN_SYNC_REPLICAS_CONFIG);
      }
      if (!pending.isEmpty()) {
        draft.add(new MetadataRecord.ConfigsChanged(RegisteredSettings.PENDING_DEFAULTS, pending));
      }
    }
    GrowingTopics.onUpgrade(draft, context.nodeConfig());
    onNewNode(draft, context);
  }

  /**
   * Drops the pending value of each cluster default that a client has altered, even to 1. An
   * altered minimum also ends the interim minimums that it concerns.
   */
  static void onAltered(Draft draft, ConfigResource resource, Collection<String> names) {
    boolean isDefault = resource.equals(EffectiveConfigs.nodeDefault());
    if (isDefault) {
      drop(draft, names.stream().filter(VALUES::containsKey).toList());
    }
    if (names.contains(MIN_IN_SYNC_REPLICAS_CONFIG)) {
      MetadataImage image = draft.image();
      if (resource.type() == ConfigResource.Type.TOPIC) {
        GrowingTopics.onMinIsrChosen(draft, List.of(resource.name()));
      } else if (isDefault) {
        GrowingTopics.onMinIsrChosen(
            draft,
            image.topicsByName().keySet().stream()
                .filter(name -> inheritsMinIsr(image, name))
                .toList());
      }
    }
  }

  /** Returns whether the default replication factor is three, limited by the number of brokers. */
  static boolean followsBrokers(MetadataImage image, Map<String, String> nodeConfig) {
    return image.overrides(RegisteredSettings.PENDING_DEFAULTS).containsKey(REPLICATION_FACTOR)
        && !image.overrides(EffectiveConfigs.nodeDefault()).containsKey(REPLICATION_FACTOR)
        && !nodeConfig.containsKey(REPLICATION_FACTOR)
        && configured(image, REPLICATION_FACTOR).findAny().isEmpty();
  }

  /** Returns the number of replicas for a topic that requests none, given enough brokers. */
  public static int replicationFactor(MetadataImage image, Map<String, String> nodeConfig) {
    String value =
        followsBrokers(image, nodeConfig)
            ? VALUES.get(REPLICATION_FACTOR)
            : EffectiveConfigs.effectiveNodeValue(image, nodeConfig, REPLICATION_FACTOR);
    return Integer.parseInt(Objects.requireNonNull(value).trim());
  }

  /**
   * Returns the default {@code min.insync.replicas} after a client has removed it, which a request
   * that replaces all defaults does unintentionally. A cluster that was safe stays so.
   */
  static String minIsrAfterReset(MetadataImage image) {
    boolean isSafe =
        image.nodes().size() >= BROKERS_MIN
            && stored(image, REPLICATION_FACTOR) != 2
            && stored(image, MIN_IN_SYNC_REPLICAS_CONFIG) > 1;
    return isSafe ? "2" : "1";
  }

  /**
   * Rejects a topic with the default replication factor while the nodes that have bootstrapped the
   * cluster together are still registering, because its first records would have too few replicas.
   */
  static void checkDecided(MetadataImage image) {
    Map<String, String> pending = image.overrides(RegisteredSettings.PENDING_DEFAULTS);
    int expected = Integer.parseInt(pending.getOrDefault(RegisteredSettings.BOOTSTRAP_NODES, "0"));
    if (expected >= BROKERS_MIN && image.members().size() < expected) {
      throw new Rejection(
          Errors.INVALID_REPLICATION_FACTOR,
          "Only %d of the %d nodes of this new cluster have registered. Retry when all are running, or specify a replication factor."
              .formatted(image.members().size(), expected));
    }
  }

  /** Applies the pending defaults if the cluster has enough brokers after a node's first start. */
  static void onNewNode(Draft draft, DecisionContext context) {
    MetadataImage image = draft.image();
    Map<String, String> pending = image.overrides(RegisteredSettings.PENDING_DEFAULTS);
    if (image.nodes().size() < BROKERS_MIN) {
      String expected = pending.get(RegisteredSettings.BOOTSTRAP_NODES);
      if (expected != null && image.members().size() >= Integer.parseInt(expected)) {
        drop(draft, List.of(RegisteredSettings.BOOTSTRAP_NODES));
      }
      return;
    }
    if (pending.containsKey(REPLICATION_FACTOR)) {
      var _ = raise(draft, REPLICATION_FACTOR, pending.getOrDefault(REPLICATION_FACTOR, "1"));
    }
    if (pending.containsKey(MIN_IN_SYNC_REPLICAS_CONFIG)) {
      // With two replicas, a minimum of 2 would stop writes whenever one node is down.
      boolean prefersTwo =
          stored(draft.image(), REPLICATION_FACTOR) == 2
              || configured(image, OFFSETS_REPLICATION_FACTOR).anyMatch(factor -> factor == 2);
      int before = stored(image, MIN_IN_SYNC_REPLICAS_CONFIG);
      String safe = prefersTwo ? "1" : pending.getOrDefault(MIN_IN_SYNC_REPLICAS_CONFIG, "1");
      if (raise(draft, MIN_IN_SYNC_REPLICAS_CONFIG, safe)) {
        keepMinIsrOfTwoReplicas(draft, before);
        GrowingTopics.onMinIsrRaised(draft, before);
        ReplicaSets.reviewEligibility(draft, context.nodeConfig());
      }
    }
    drop(draft, pending.keySet());
  }

  /**
   * Raises a cluster default to the highest value in the configuration of any node, or to the safe
   * value if no node has one.
   *
   * @return whether the default has changed
   */
  private static boolean raise(Draft draft, String name, String safe) {
    int stored = stored(draft.image(), name);
    int value =
        configured(draft.image(), name)
            .max(Integer::compare)
            .orElse(stored > 1 ? stored : Integer.parseInt(safe));
    if (value > stored) {
      draft.add(set(EffectiveConfigs.nodeDefault(), name, value));
    }
    return value > stored;
  }

  /** Keeps existing topics with two replicas writable during the failure of a node. */
  private static void keepMinIsrOfTwoReplicas(Draft draft, int minIsr) {
    MetadataImage image = draft.image();
    List<String> kept = new ArrayList<>();
    for (TopicImage topic : image.topicsByName().values()) {
      ConfigResource resource = MetadataReplay.topicResource(topic.name());
      if (!GrowingTopics.grows(image, topic)
          && inheritsMinIsr(image, topic.name())
          && topic.partitions().stream()
              .anyMatch(each -> image.replicaSetOf(each).targetReplicas().size() == 2)) {
        draft.add(set(resource, MIN_IN_SYNC_REPLICAS_CONFIG, minIsr));
        kept.add(topic.name());
      }
    }
    DetachedSets.separateByConfigs(draft, kept);
  }

  private static boolean inheritsMinIsr(MetadataImage image, String topic) {
    return !image
        .overrides(MetadataReplay.topicResource(topic))
        .containsKey(MIN_IN_SYNC_REPLICAS_CONFIG);
  }

  private static Stream<Integer> configured(MetadataImage image, String name) {
    return image.members().keySet().stream()
        .flatMap(node -> Stream.ofNullable(RegisteredSettings.of(image, node).get(name)))
        .map(value -> Integer.valueOf(value.trim()));
  }

  private static int stored(MetadataImage image, String name) {
    return Integer.parseInt(
        image.overrides(EffectiveConfigs.nodeDefault()).getOrDefault(name, "1").trim());
  }

  private static MetadataRecord set(ConfigResource resource, String name, int value) {
    return new MetadataRecord.ConfigsChanged(
        resource, Map.of(name, Optional.of(Integer.toString(value))));
  }

  private static void drop(Draft draft, Collection<String> names) {
    Map<String, Optional<String>> removed = new HashMap<>();
    names.stream()
        .filter(draft.image().overrides(RegisteredSettings.PENDING_DEFAULTS)::containsKey)
        .forEach(name -> removed.put(name, Optional.empty()));
    if (!removed.isEmpty()) {
      draft.add(new MetadataRecord.ConfigsChanged(RegisteredSettings.PENDING_DEFAULTS, removed));
    }
  }
}
