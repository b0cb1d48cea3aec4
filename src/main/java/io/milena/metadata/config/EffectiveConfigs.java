package io.milena.metadata.config;

import io.milena.metadata.config.EffectiveConfig.Synonym;
import io.milena.metadata.config.TopicConfigDefinitions.NodeSynonym;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage;
import io.milena.storage.batch.LogConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/**
 * Resolves effective configuration values. In order of precedence, the sources are the topic's or
 * group's override, the node's dynamic override, the dynamic cluster default, the node's static
 * configuration, and the built-in default.
 *
 * <p>In every method, {@code staticNodeConfig} contains the settings from the node's configuration
 * file and command line, keyed by Kafka's names. Its {@code node.id} selects the node whose dynamic
 * overrides apply.
 */
public final class EffectiveConfigs {

  /**
   * The replication throttles, which Kafka lists only while they are set. Cruise Control deletes
   * them after a rebalance and waits until DescribeConfigs no longer returns them.
   */
  private static final Set<String> THROTTLES =
      Set.of(
          "leader.replication.throttled.rate",
          "follower.replication.throttled.rate",
          "replica.alter.log.dirs.io.max.bytes.per.second");

  /** Every way to write the number 1. A stored setting may not be a number at all. */
  private static final Pattern ONE = Pattern.compile("\\+?0*1");

  private EffectiveConfigs() {}

  /**
   * Returns the effective configuration of a topic on this node, without keys that have no value.
   */
  public static Map<String, String> effectiveTopicConfig(
      MetadataImage image, Map<String, String> staticNodeConfig, String topic) {
    Map<String, String> overrides =
        image.overrides(new ConfigResource(ConfigResource.Type.TOPIC, topic));
    List<SourceValues> sources = nodeSources(image, staticNodeConfig);
    Map<String, String> effective = new HashMap<>();
    for (ConfigKey key : ConfigDefinitions.topic().configKeys().values()) {
      String value = overrides.get(key.name);
      if (value == null) {
        value = inherited(key, sources);
      }
      if (value != null) {
        effective.put(key.name, value);
      }
    }
    return effective;
  }

  /** Returns the configuration of a topic's logs on this node. */
  public static LogConfig logConfig(
      MetadataImage image, Map<String, String> staticNodeConfig, String topic) {
    Map<String, String> values = effectiveTopicConfig(image, staticNodeConfig, topic);
    values.put(
        LogConfig.RETENTION_BUILT_IN,
        Boolean.toString(isRetentionBuiltIn(image, staticNodeConfig, topic)));
    values.compute(
        LogConfig.PRODUCER_EXPIRATION_CONFIG,
        (name, _) -> effectiveNodeValue(image, staticNodeConfig, name));
    return LogConfig.of(values);
  }

  /** Returns whether neither a topic nor this node sets {@code retention.ms} or a synonym. */
  public static boolean isRetentionBuiltIn(
      MetadataImage image, Map<String, String> staticNodeConfig, String topic) {
    String name = TopicConfig.RETENTION_MS_CONFIG;
    List<NodeSynonym> synonyms = TopicConfigDefinitions.SYNONYMS.getOrDefault(name, List.of());
    return !image.overrides(MetadataReplay.topicResource(topic)).containsKey(name)
        && nodeSources(image, staticNodeConfig).stream()
            .filter(each -> each.source() != ConfigSource.DEFAULT_CONFIG)
            .noneMatch(
                each -> synonyms.stream().anyMatch(it -> each.values().containsKey(it.name())));
  }

  /** Returns the effective value of a topic configuration on this node, or null if it has none. */
  public static @Nullable String effectiveTopicValue(
      MetadataImage image, Map<String, String> staticNodeConfig, String topic, String name) {
    return topicValue(
        image, staticNodeConfig, image.overrides(MetadataReplay.topicResource(topic)), name);
  }

  private static @Nullable String topicValue(
      MetadataImage image,
      Map<String, String> staticNodeConfig,
      Map<String, String> overrides,
      String name) {
    String override = overrides.get(name);
    ConfigKey key = ConfigDefinitions.topic().configKeys().get(name);
    return override != null || key == null
        ? override
        : inherited(key, nodeSources(image, staticNodeConfig));
  }

  /**
   * Returns whether a topic has {@code durability=fsync} or the equivalent {@code flush.messages=1}
   * on a node, according to the defaults that the node reported when it registered.
   *
   * @param overrides the overrides of the topic, or the configs of its replica set
   */
  public static boolean isFsync(
      MetadataImage image, NodeImage node, Map<String, String> overrides) {
    Map<String, String> nodeConfig = new HashMap<>(RegisteredSettings.of(image, node.id()));
    nodeConfig.put("node.id", Integer.toString(node.id()));
    nodeConfig.put(
        ConfigDefinitions.LOG_DURABILITY,
        node.fsyncByDefault()
            ? ConfigDefinitions.DURABILITY_FSYNC
            : ConfigDefinitions.DURABILITY_REPLICATED);
    if (ConfigDefinitions.DURABILITY_FSYNC.equals(
        topicValue(image, nodeConfig, overrides, ConfigDefinitions.DURABILITY))) {
      return true;
    }
    return isOne(
        topicValue(image, nodeConfig, overrides, TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG));
  }

  /** Returns whether the static configuration of a node leaves its topics with {@code fsync}. */
  public static boolean isFsyncByDefault(Map<String, String> staticNodeConfig) {
    String value =
        effectiveNodeValue(MetadataImage.EMPTY, staticNodeConfig, ConfigDefinitions.LOG_DURABILITY);
    return value != null && value.trim().equals(ConfigDefinitions.DURABILITY_FSYNC);
  }

  private static boolean isOne(@Nullable String number) {
    return number != null && ONE.matcher(number.trim()).matches();
  }

  /** Returns whether a topic has {@code durability=fsync} on at least one registered node. */
  public static boolean isFsyncOnAnyNode(MetadataImage image, String topic) {
    for (NodeImage node : image.nodes().values()) {
      if (isFsync(image, node, image.overrides(MetadataReplay.topicResource(topic)))) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether any topic, node or cluster default selects {@link #isFsync}. */
  public static boolean isFsyncConfigured(MetadataImage image) {
    String fsync = ConfigDefinitions.DURABILITY_FSYNC;
    return image.nodes().values().stream().anyMatch(NodeImage::fsyncByDefault)
        || image.configs().values().stream()
            .anyMatch(overrides ->
                fsync.equals(overrides.get(ConfigDefinitions.DURABILITY))
                    || fsync.equals(overrides.get(ConfigDefinitions.LOG_DURABILITY))
                    || isOne(overrides.get(TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG))
                    || isOne(overrides.get(ConfigDefinitions.LOG_FLUSH_MESSAGES)));
  }

  /** Returns the effective value of a node configuration, or null if it has none. */
  public static @Nullable String effectiveNodeValue(
      MetadataImage image, Map<String, String> staticNodeConfig, String name) {
    return firstValue(name, nodeSources(image, staticNodeConfig));
  }

  /** Returns the effective configuration of this node, without keys that have no value. */
  public static Map<String, String> effectiveNodeConfig(
      MetadataImage image, Map<String, String> staticNodeConfig) {
    List<SourceValues> sources = nodeSources(image, staticNodeConfig);
    Map<String, String> effective = new HashMap<>();
    for (ConfigKey key : ConfigDefinitions.node().configKeys().values()) {
      String value = firstValue(key.name, sources);
      if (value != null) {
        effective.put(key.name, value);
      }
    }
    return effective;
  }

  /**
   * Returns all settings that are explicitly set for this node, whether statically or dynamically,
   * including unknown ones.
   */
  public static Map<String, String> explicitNodeConfig(
      MetadataImage image, Map<String, String> staticNodeConfig) {
    Map<String, String> set = new HashMap<>();
    for (SourceValues source : nodeSources(image, staticNodeConfig).reversed()) {
      if (source.source() != ConfigSource.DEFAULT_CONFIG) {
        set.putAll(source.values());
      }
    }
    return set;
  }

  /** Returns the DescribeConfigs entries of a topic, sorted by name. */
  public static List<EffectiveConfig> describeTopic(
      MetadataImage image, Map<String, String> staticNodeConfig, String topic) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    List<SourceValues> sources = nodeSources(image, staticNodeConfig);
    List<EffectiveConfig> described = new ArrayList<>();
    for (ConfigKey key : visible(ConfigDefinitions.topic())) {
      List<NodeSynonym> nodeNames =
          TopicConfigDefinitions.SYNONYMS.getOrDefault(key.name, List.of());
      List<String> names = nodeNames.stream().map(NodeSynonym::name).toList();
      List<Synonym> synonyms = new ArrayList<>();
      addOverride(synonyms, image, resource, key, ConfigSource.TOPIC_CONFIG);
      addSources(synonyms, sources, names, sensitive(key));
      String override = image.overrides(resource).get(key.name);
      String value = override != null ? override : inherited(key, sources);
      described.add(describe(key, value, synonyms, false));
    }
    return described;
  }

  /** Returns the DescribeConfigs entries of a node, sorted by name. */
  public static List<EffectiveConfig> describeNode(
      MetadataImage image, Map<String, String> staticNodeConfig) {
    List<SourceValues> sources = nodeSources(image, staticNodeConfig);
    List<EffectiveConfig> described = new ArrayList<>();
    Set<String> set = new HashSet<>();
    sources.stream()
        .filter(layer -> layer.source() != ConfigSource.DEFAULT_CONFIG)
        .forEach(layer -> set.addAll(layer.values().keySet()));
    for (ConfigKey key : visibleOfNode(set)) {
      List<Synonym> synonyms = new ArrayList<>();
      addSources(synonyms, sources, synonymsOfNodeConfig(key.name), sensitive(key));
      ListenerSetting.parse(key.name)
          .ifPresent(
              setting -> addSources(synonyms, sources, List.of(setting.name()), sensitive(key)));
      described.add(describe(key, firstValue(key.name, sources), synonyms, isReadOnly(key.name)));
    }
    return described;
  }

  /** As in Kafka, a setting of listeners is marked as writable under its name without a prefix. */
  private static boolean isReadOnly(String name) {
    return ListenerSetting.parse(name).isPresent()
        || !(ConfigDefinitions.isDynamicNodeConfig(name)
            || NodeConfigDefinitions.isDynamicOfListener(name));
  }

  /**
   * Returns the DescribeConfigs entries of the dynamic cluster defaults that are set, sorted by
   * name.
   */
  public static List<EffectiveConfig> describeNodeDefault(MetadataImage image) {
    Map<String, String> defaults = image.overrides(nodeDefault());
    List<EffectiveConfig> described = new ArrayList<>();
    for (ConfigKey key : visibleOfNode(defaults.keySet())) {
      String value = defaults.get(key.name);
      if (value != null) {
        Synonym synonym =
            new Synonym(
                key.name,
                sensitive(key) ? null : value,
                ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG);
        described.add(describe(key, value, List.of(synonym), false));
      }
    }
    return described;
  }

  /** Returns the DescribeConfigs entries of a group, sorted by name. */
  public static List<EffectiveConfig> describeGroup(
      MetadataImage image, Map<String, String> staticNodeConfig, String group) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
    List<SourceValues> sources = nodeSources(image, staticNodeConfig);
    List<EffectiveConfig> described = new ArrayList<>();
    for (ConfigKey key : visible(ConfigDefinitions.group())) {
      String nodeName = GroupConfigDefinitions.nodeSynonym(key.name);
      List<Synonym> synonyms = new ArrayList<>();
      addOverride(synonyms, image, resource, key, ConfigSource.GROUP_CONFIG);
      addSources(synonyms, sources, List.of(nodeName), sensitive(key));
      String override = image.overrides(resource).get(key.name);
      String value = override != null ? override : firstValue(nodeName, sources);
      if (value == null) {
        value =
            ConfigDef.convertToString(
                GroupConfigDefinitions.defaultOf(key, image.overrides(resource)), key.type);
      }
      described.add(describe(key, value, synonyms, false));
    }
    return described;
  }

  /** Returns the DescribeConfigs entries of a client metrics subscription, which need not exist. */
  public static List<EffectiveConfig> describeClientMetrics(MetadataImage image, String name) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.CLIENT_METRICS, name);
    List<EffectiveConfig> described = new ArrayList<>();
    for (ConfigKey key : visible(ClientMetricsSubscription.DEFINITIONS)) {
      List<Synonym> synonyms = new ArrayList<>();
      addOverride(synonyms, image, resource, key, ConfigSource.CLIENT_METRICS_CONFIG);
      String value =
          image
              .overrides(resource)
              .getOrDefault(key.name, ConfigDef.convertToString(key.defaultValue, key.type));
      described.add(describe(key, value, synonyms, false));
    }
    return described;
  }

  /** Returns the resource that holds the dynamic defaults for all nodes. */
  public static ConfigResource nodeDefault() {
    return new ConfigResource(ConfigResource.Type.BROKER, "");
  }

  private record SourceValues(ConfigSource source, Map<String, String> values) {}

  private static List<SourceValues> nodeSources(
      MetadataImage image, Map<String, String> staticNodeConfig) {
    List<SourceValues> sources = new ArrayList<>(4);
    String nodeId = staticNodeConfig.get("node.id");
    if (nodeId != null) {
      sources.add(
          new SourceValues(
              ConfigSource.DYNAMIC_BROKER_CONFIG,
              image.overrides(new ConfigResource(ConfigResource.Type.BROKER, nodeId))));
    }
    sources.add(
        new SourceValues(
            ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG, image.overrides(nodeDefault())));
    sources.add(new SourceValues(ConfigSource.STATIC_BROKER_CONFIG, staticNodeConfig));
    sources.add(new SourceValues(ConfigSource.DEFAULT_CONFIG, DEFAULTS));
    return sources;
  }

  private static final Map<String, String> DEFAULTS = defaults(ConfigDefinitions.node());

  private static Map<String, String> defaults(ConfigDef definitions) {
    Map<String, String> defaults = new HashMap<>();
    for (ConfigKey key : definitions.configKeys().values()) {
      String value = ConfigDef.convertToString(key.defaultValue, key.type);
      if (value != null) {
        defaults.put(key.name, value);
      }
    }
    return Map.copyOf(defaults);
  }

  private static @Nullable String inherited(ConfigKey key, List<SourceValues> sources) {
    List<NodeSynonym> synonyms = TopicConfigDefinitions.SYNONYMS.getOrDefault(key.name, List.of());
    for (SourceValues source : sources) {
      for (NodeSynonym synonym : synonyms) {
        String value = source.values().get(synonym.name());
        if (value != null) {
          return synonym.convert(value);
        }
      }
    }
    return ConfigDef.convertToString(key.defaultValue, key.type);
  }

  private static @Nullable String firstValue(String nodeConfig, List<SourceValues> sources) {
    for (SourceValues source : sources) {
      String value = source.values().get(nodeConfig);
      if (value != null) {
        return value;
      }
    }
    return null;
  }

  /** Returns the name of a node configuration and its synonyms, such as log.retention.hours. */
  static List<String> synonymsOfNodeConfig(String name) {
    for (List<NodeSynonym> synonyms : TopicConfigDefinitions.SYNONYMS.values()) {
      if (synonyms.getFirst().name().equals(name)) {
        return synonyms.stream().map(NodeSynonym::name).toList();
      }
    }
    return List.of(name);
  }

  private static void addOverride(
      List<Synonym> synonyms,
      MetadataImage image,
      ConfigResource resource,
      ConfigKey key,
      ConfigSource source) {
    String override = image.overrides(resource).get(key.name);
    if (override != null) {
      synonyms.add(new Synonym(key.name, sensitive(key) ? null : override, source));
    }
  }

  private static void addSources(
      List<Synonym> synonyms, List<SourceValues> sources, List<String> names, boolean sensitive) {
    for (SourceValues source : sources) {
      for (String name : names) {
        String value = source.values().get(name);
        if (value != null) {
          synonyms.add(new Synonym(name, sensitive ? null : value, source.source()));
        }
      }
    }
  }

  private static EffectiveConfig describe(
      ConfigKey key, @Nullable String value, List<Synonym> synonyms, boolean readOnly) {
    return new EffectiveConfig(
        key.name,
        sensitive(key) ? null : value,
        synonyms.isEmpty() ? ConfigSource.DEFAULT_CONFIG : synonyms.getFirst().source(),
        List.copyOf(synonyms),
        readOnly,
        sensitive(key),
        key.type,
        key.documentation);
  }

  private static List<ConfigKey> visible(ConfigDef definitions) {
    return visible(definitions.configKeys().values().stream());
  }

  private static List<ConfigKey> visible(Stream<ConfigKey> keys) {
    return keys.filter(key -> !key.internalConfig)
        .sorted((a, b) -> a.name.compareTo(b.name))
        .toList();
  }

  /**
   * Returns the node keys to describe, including listener-specific, unsupported and unknown keys
   * that are set.
   */
  private static List<ConfigKey> visibleOfNode(Set<String> set) {
    Map<String, ConfigKey> known = ConfigDefinitions.node().configKeys();
    Stream<ConfigKey> others =
        set.stream()
            .filter(name -> !known.containsKey(name))
            .map(name -> ConfigDefinitions.definition(ConfigResource.Type.BROKER, name))
            .filter(Objects::nonNull);
    Stream<ConfigKey> listed =
        known.values().stream()
            .filter(key -> !THROTTLES.contains(key.name) || set.contains(key.name));
    return visible(Stream.concat(listed, others));
  }

  private static boolean sensitive(ConfigKey key) {
    return key.type == ConfigDef.Type.PASSWORD;
  }
}
