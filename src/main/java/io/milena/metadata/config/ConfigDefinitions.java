package io.milena.metadata.config;

import io.milena.common.Spelling;
import io.milena.metadata.config.UnsupportedNodeConfigs.Treatment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** Defines the configurations of each resource type, and validates their values. */
public final class ConfigDefinitions {

  /** The topic configuration that determines what an acknowledgement guarantees. */
  public static final String DURABILITY = "durability";

  /** The node configuration that sets the default {@link #DURABILITY} of topics. */
  public static final String LOG_DURABILITY = "log.durability";

  /** The node configuration that sets the default {@code flush.messages} of topics. */
  public static final String LOG_FLUSH_MESSAGES = "log.flush.interval.messages";

  /**
   * A record is acknowledged when it is in the page cache of every in-sync replica, as in Kafka.
   */
  public static final String DURABILITY_REPLICATED = "replicated";

  /** A record is flushed to disk before it is acknowledged. */
  public static final String DURABILITY_FSYNC = "fsync";

  private static final Set<String> PROTECTIONS =
      Set.of(
          "authorizer.class.name",
          "principal.builder.class",
          "sasl.oauthbearer.jwks.endpoint.url",
          "sasl.server.callback.handler.class",
          "ssl.client.auth",
          CordonedDirs.CONFIG,
          RegisteredSettings.CREATE_TOPIC_POLICY,
          RegisteredSettings.ALTER_CONFIG_POLICY);

  /** The edit distance up to which an unknown name counts as a misspelled protection. */
  private static final int MISSPELLED_LETTERS_MAX = 2;

  private ConfigDefinitions() {}

  /** Returns the definitions of the topic configurations. */
  public static ConfigDef topic() {
    return TopicConfigDefinitions.DEFINITIONS;
  }

  /**
   * Returns the definitions of the node configurations, which Kafka calls broker configurations.
   */
  public static ConfigDef node() {
    return NodeConfigDefinitions.DEFINITIONS;
  }

  /** Returns the definitions of the group configurations. */
  public static ConfigDef group() {
    return GroupConfigDefinitions.DEFINITIONS;
  }

  /** Returns whether AlterConfigs accepts a node setting, which includes those without effect. */
  public static boolean isDynamicNodeConfig(String name) {
    return NodeConfigDefinitions.definition(name) != null
        ? NodeConfigDefinitions.isDynamic(name)
        : UnsupportedNodeConfigs.find(name)
            .filter(entry -> entry.treatment() == Treatment.IGNORED)
            .isPresent();
  }

  /** Returns whether a node would admit or allow more if this setting were not applied. */
  public static boolean isProtection(String name) {
    return PROTECTIONS.contains(name);
  }

  /**
   * Returns the definition of a key for a resource type, or null if there is none. An unknown node
   * setting is defined as a password, so that its value is hidden.
   */
  public static @Nullable ConfigKey definition(ConfigResource.Type type, String name) {
    return switch (type) {
      case TOPIC -> topic().configKeys().get(name);
      case BROKER -> {
        ConfigKey key = NodeConfigDefinitions.definition(name);
        yield key != null ? key : UnsupportedNodeConfigs.definition(name);
      }
      case GROUP -> group().configKeys().get(name);
      case CLIENT_METRICS -> ClientMetricsSubscription.DEFINITIONS.configKeys().get(name);
      case BROKER_LOGGER, UNKNOWN -> null;
    };
  }

  /**
   * Validates the complete overrides of a topic.
   *
   * @throws ConfigException if a key is unknown, a value is invalid, or values contradict each
   *     other; the message names the key
   */
  public static void validateTopic(Map<String, String> overrides) {
    overrides.forEach(
        (name, value) -> validateOne("topic", topic().configKeys().get(name), name, value));

    Map<String, Object> values = topic().parse(overrides);
    if (number(values, TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG)
        > number(values, TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG)) {
      throw new ConfigException(
          "conflict topic config setting "
              + TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG
              + " ("
              + values.get(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG)
              + ") > "
              + TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG
              + " ("
              + values.get(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG)
              + ")");
    }
  }

  /**
   * The settings in a configuration file that have no effect.
   *
   * @param ignored the Kafka settings that do not apply to Milena, grouped by reason
   * @param unknown the unrecognized names, sorted
   */
  public record WithoutEffect(Map<String, List<String>> ignored, List<String> unknown) {}

  /**
   * Validates a node's static configuration, which comes from its file and command line.
   *
   * @throws ConfigException if a value is invalid; the message names the key
   */
  public static WithoutEffect validateFile(Map<String, String> settings) {
    Map<String, List<String>> ignored = new LinkedHashMap<>();
    List<String> unknown = new ArrayList<>();
    new TreeMap<>(settings)
        .forEach((name, value) -> {
          ConfigKey key = NodeConfigDefinitions.definition(name);
          Optional<UnsupportedNodeConfigs.Entry> unsupported = UnsupportedNodeConfigs.find(name);
          if (key != null) {
            validateOne("node", key, name, value);
          }
          if (unsupported.isPresent()) {
            checkAccepted(name, value, unsupported.get());
            if (unsupported.get().treatment() == Treatment.IGNORED) {
              ignored.computeIfAbsent(unsupported.get().reason(), _ -> new ArrayList<>()).add(name);
            }
          } else if (key == null) {
            checkUnknown(name, value, settings);
            unknown.add(name);
          }
        });
    GroupConfigDefinitions.validateNode(settings);
    return new WithoutEffect(ignored, unknown);
  }

  /** The message omits the value, which may be a secret. */
  private static void checkAccepted(String name, String value, UnsupportedNodeConfigs.Entry entry) {
    if (!entry.accepts(value)) {
      throw new ConfigException(
          "%s cannot be enforced, because %s. Remove the setting%s"
              .formatted(
                  name,
                  entry.reason(),
                  entry.harmless().isEmpty()
                      ? ""
                      : ", or set it to " + entry.harmless().getFirst()));
    }
  }

  /**
   * Unknown names are accepted, as in Kafka, because plugins have settings of their own. The
   * exceptions are restrictions that were evidently intended and would not apply.
   */
  private static void checkUnknown(String name, String value, Map<String, String> settings) {
    String unprefixed = ListenerSetting.unprefixed(name);
    ConfigKey global = node().configKeys().get(unprefixed);
    String suggestion =
        global != null
            ? unprefixed
            : Spelling.nearest(unprefixed, PROTECTIONS, MISSPELLED_LETTERS_MAX).orElse(null);
    boolean isTuning = unprefixed.matches("socket\\.(send|receive|listen)\\..*");
    if (suggestion == null || isTuning || value.isBlank() || isDefault(suggestion, value)) {
      return;
    }
    if (global != null && !value.equals(settings.get(unprefixed))) {
      throw new ConfigException(
          "%s cannot be enforced for a single listener. Remove it, or set %s for the whole node"
              .formatted(name, unprefixed));
    }
    String corrected = name.substring(0, name.length() - unprefixed.length()) + suggestion;
    if (global == null && !settings.containsKey(corrected)) {
      throw new ConfigException(
          "%s is unknown, so it would protect nothing. Rename it to %s, or remove it"
              .formatted(name, corrected));
    }
  }

  private static boolean isDefault(String name, String value) {
    return value
        .strip()
        .equalsIgnoreCase(
            name.equals("ssl.client.auth")
                ? "none"
                : String.valueOf(node().defaultValues().get(name)));
  }

  /**
   * Validates the dynamic overrides of one node, or the cluster defaults.
   *
   * @throws ConfigException if a key is unknown or read-only, or a value is invalid; the message
   *     names the key
   */
  public static void validateNode(Map<String, String> overrides) {
    overrides.forEach((name, value) -> {
      ConfigKey key = NodeConfigDefinitions.definition(name);
      Optional<UnsupportedNodeConfigs.Entry> unsupported = UnsupportedNodeConfigs.find(name);
      if (key == null && unsupported.isPresent()) {
        checkAccepted(name, value, unsupported.get());
      } else if (key == null && node().configKeys().containsKey(ListenerSetting.unprefixed(name))) {
        throw new ConfigException(
            name + " cannot be enforced for a single listener. Set it for the whole node");
      } else {
        validateOne("node", key, name, value);
      }
      if (!isDynamicNodeConfig(name)) {
        throw new ConfigException(
            "Cannot update these configs dynamically: Set("
                + name
                + "). "
                + dynamicSynonym(name)
                    .map(synonym -> "Set " + synonym + " instead, which needs no restart")
                    .orElse("Change it in the configuration file and restart the node"));
      }
    });
  }

  private static Optional<String> dynamicSynonym(String name) {
    return TopicConfigDefinitions.SYNONYMS.values().stream()
        .filter(synonyms -> synonyms.stream().anyMatch(each -> each.name().equals(name)))
        .map(synonyms -> synonyms.getFirst().name())
        .filter(ConfigDefinitions::isDynamicNodeConfig)
        .findFirst();
  }

  /**
   * Validates the overrides of a group.
   *
   * @param nodeConfig the effective node configuration, which defines the limits
   * @throws ConfigException if a key is unknown or a value is invalid; the message names the key
   */
  public static void validateGroup(Map<String, String> overrides, Map<String, String> nodeConfig) {
    overrides.forEach(
        (name, value) -> validateOne("group", group().configKeys().get(name), name, value));
    GroupConfigDefinitions.validate(overrides, nodeConfig);
  }

  private static void validateOne(String kind, @Nullable ConfigKey key, String name, String value) {
    if (key == null) {
      throw new ConfigException(
          "Unknown " + kind + " config name: " + name + suggestion(kind, name));
    }
    Object parsed = ConfigDef.parseType(name, value, key.type);
    // NaN is neither below nor above any bound, so Kafka's range check accepts it.
    if (parsed instanceof Double number && number.isNaN()) {
      throw new ConfigException(
          name, value, "Value must be a number in the range " + key.validator);
    }
    if (key.validator != null) {
      key.validator.ensureValid(name, parsed);
    }
  }

  /** Suggests the names that only add a suffix, such as a unit, or else a similar name. */
  private static String suggestion(String kind, String name) {
    Set<String> known =
        (kind.equals("topic") ? topic() : kind.equals("group") ? group() : node()).names();
    List<String> names =
        known.stream().filter(each -> each.startsWith(name + ".")).sorted().limit(3).toList();
    if (names.isEmpty()) {
      names =
          Spelling.nearest(
                  name,
                  known.stream()
                      .filter(
                          each -> Math.abs(each.length() - name.length()) <= MISSPELLED_LETTERS_MAX)
                      .sorted()
                      .toList(),
                  MISSPELLED_LETTERS_MAX)
              .stream()
              .toList();
    }
    return names.isEmpty() ? "" : ". Did you mean " + String.join(" or ", names) + "?";
  }

  private static long number(Map<String, Object> values, String name) {
    if (!(values.get(name) instanceof Number number)) {
      throw new IllegalStateException("config " + name + " is not a number: " + List.of(values));
    }
    return number.longValue();
  }
}
