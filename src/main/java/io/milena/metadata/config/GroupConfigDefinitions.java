package io.milena.metadata.config;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * Defines and validates the configurations of a group: those of Kafka 4.4 (KIP-848, KIP-932,
 * KIP-1071, KIP-1191), and Milena's own for share groups.
 *
 * <p>If the node has a setting {@code group.KIND.NAME}, it provides the default of the group's
 * {@code KIND.NAME}. The settings {@code group.KIND.min.NAME} and {@code group.KIND.max.NAME}
 * provide the bounds.
 */
public final class GroupConfigDefinitions {

  public static final String SHARE_ORDER = "share.order";
  public static final String SHARE_FILTER = "share.filter";
  public static final String DLQ_TOPIC = "errors.deadletterqueue.topic.name";
  public static final String DLQ_COPY_RECORD = "errors.deadletterqueue.copy.record.enable";

  /**
   * The client that last set {@link #DLQ_TOPIC} or {@link #DLQ_COPY_RECORD}. The node maintains
   * this entry, and clients can neither describe nor alter it.
   */
  public static final String DLQ_CONFIGURED_BY = "errors.deadletterqueue.configured.by";

  /** The node setting that allows the node to create a missing dead-letter topic. */
  public static final String DLQ_AUTO_CREATE = "errors.deadletterqueue.auto.create.topics.enable";

  private static final String DLQ_PREFIX = "errors.deadletterqueue.topic.name.prefix";
  private static final List<String> KINDS = List.of("consumer", "share", "streams");

  static final ConfigDef DEFINITIONS = new ConfigDef();

  static {
    for (String kind : KINDS) {
      inherit(
          kind + ".session.timeout.ms",
          "The time without heartbeats after which a member is removed from the group.");
      inherit(
          kind + ".heartbeat.interval.ms",
          "The interval between the heartbeats of a member. Unless it is set for the group or the"
              + " node, the coordinator requests shorter intervals, which speeds up rebalances.");
      inherit(kind + ".assignment.interval.ms", "The minimum time between two assignments.");
    }
    defineShare();
    defineWorkQueue();
    defineDeadLetters();
    defineStreams();
  }

  private GroupConfigDefinitions() {}

  private static void defineShare() {
    inherit(
        "share.record.lock.duration.ms",
        "How long a consumer may hold a record without acknowledging it or renewing its lock.");
    inherit("share.delivery.count.limit", "The maximum number of delivery attempts for a record.");
    inherit(
        "share.partition.max.record.locks",
        "The maximum number of records of one partition that are locked at the same time.");
    define(
        "share.auto.offset.reset",
        ConfigDef.Type.STRING,
        "earliest",
        ConfigDef.LambdaValidator.with(
            (_, value) -> OffsetReset.parse(String.valueOf(value)), () -> OffsetReset.SYNTAX),
        "Where the group starts in a topic that it has not consumed before.");
    inherit(
        "share.isolation.level",
        "Whether the records of open and aborted transactions are withheld (read_committed).");
    define(
        "share.renew.acknowledge.enable",
        ConfigDef.Type.BOOLEAN,
        true,
        null,
        "Whether consumers may renew their locks.");
  }

  private static void defineWorkQueue() {
    define(
        "share.max.records.per.fetch",
        ConfigDef.Type.INT,
        Integer.MAX_VALUE,
        atLeast(1),
        "A strict limit on the records that one fetch acquires, whatever the consumer requests.");
    inherit(
        "share.retry.backoff.ms",
        "The delay before the second delivery of a record. It doubles with each further attempt.");
    define(
        "share.retry.backoff.max.ms",
        ConfigDef.Type.LONG,
        900_000L,
        atLeast(0),
        "The maximum delay between two deliveries of a record.");
    define(
        "share.delay.enable",
        ConfigDef.Type.BOOLEAN,
        false,
        null,
        "Whether the headers deliver-at and deliver-after-ms delay the delivery of a record.");
    define(
        "share.delay.max.ms",
        ConfigDef.Type.LONG,
        604_800_000L,
        atLeast(0),
        "The longest delay that a record may request. Records that exceed it are dead-lettered.");
    define(
        "share.expiry.enable",
        ConfigDef.Type.BOOLEAN,
        false,
        null,
        "Whether a record is dead-lettered instead of delivered after its expires-at header.");
    define(
        SHARE_ORDER,
        ConfigDef.Type.STRING,
        "none",
        ValidString.in("none", "key"),
        "With 'key', the records of a partition that have the same key are processed one at a time"
            + " and in order. A change makes the group deliver its locked records again.");
    define(
        "share.order.on.failure",
        ConfigDef.Type.STRING,
        "continue",
        ValidString.in("continue", "block"),
        "Whether a key continues or stays blocked after one of its records has failed for good.");
    define(
        SHARE_FILTER,
        ConfigDef.Type.STRING,
        "",
        null,
        "The condition that a record must meet to be delivered. If empty, all records are.");
  }

  private static void defineDeadLetters() {
    define(
        DLQ_TOPIC,
        ConfigDef.Type.STRING,
        DeadLetterTopics.AUTOMATIC,
        null,
        "The topic that receives the records that a share group fails to process. By default, each"
            + " source topic has its own, which is created on demand and has the permissions of"
            + " that source. If empty, failed records are discarded.");
    define(
        DLQ_COPY_RECORD,
        ConfigDef.Type.BOOLEAN,
        true,
        null,
        "Whether a dead letter contains the key and value of the original record. The default is"
            + " false if the group names a dead-letter topic, because that may have other readers"
            + " than the source.");
    DEFINITIONS.defineInternal(DLQ_CONFIGURED_BY, ConfigDef.Type.STRING, "", Importance.LOW);
  }

  private static void defineStreams() {
    inherit("streams.num.standby.replicas", "The number of standby replicas of each task.");
    inherit(
        "streams.initial.rebalance.delay.ms",
        "How long a new group waits for more members before its first assignment.");
    inherit(
        "streams.rack.aware.assignment.tags",
        "The client tags across whose values standby tasks are spread.");
    inherit(
        "streams.task.offset.interval.ms",
        "The interval at which members report the offsets of their tasks.");
    inherit(
        "streams.acceptable.recovery.lag",
        "The lag in offsets up to which a task counts as caught up. It is only passed to the"
            + " members.");
    define("streams.assignor.name", ConfigDef.Type.STRING, "sticky", null, "The task assignor.");
  }

  private static void define(
      String name,
      ConfigDef.Type type,
      @Nullable Object value,
      @Nullable Validator validator,
      String documentation) {
    DEFINITIONS.define(name, type, value, validator, Importance.MEDIUM, documentation);
  }

  /** Defines a configuration with the type, default and validator of its node synonym. */
  private static void inherit(String name, String documentation) {
    ConfigKey ofNode = NodeConfigDefinitions.definition(nodeSynonym(name));
    if (ofNode == null) {
      throw new IllegalStateException("The node has no setting " + nodeSynonym(name));
    }
    define(name, ofNode.type, ofNode.defaultValue, ofNode.validator, documentation);
  }

  /** Returns the name of the node setting that a group configuration overrides, if it has one. */
  public static String nodeSynonym(String name) {
    return "group." + name;
  }

  /**
   * Returns the name of the node setting that bounds a group configuration, if it has one.
   *
   * @param bound {@code min} or {@code max}
   */
  private static String nodeBound(String name, String bound) {
    int dot = name.indexOf('.');
    String rest = name.substring(dot).replace(".num.", ".");
    return "group." + name.substring(0, dot) + "." + bound + rest;
  }

  /**
   * Returns the parsed value of every configuration of a group, and of every node setting that is
   * defined for groups. An override that is outside the node's bounds, because they were narrowed
   * after it was set, is replaced by the nearest bound.
   *
   * @param nodeConfig the node's settings; missing ones have their defaults
   */
  public static Map<String, @Nullable Object> resolve(
      Map<String, String> overrides, Map<String, String> nodeConfig) {
    Map<String, @Nullable Object> values = new TreeMap<>();
    for (String name : NodeConfigDefinitions.DEFINITIONS.names()) {
      if (name.startsWith("group.") || name.startsWith("errors.deadletterqueue.")) {
        values.put(name, nodeValue(nodeConfig, name));
      }
    }
    for (ConfigKey key : DEFINITIONS.configKeys().values()) {
      String override = overrides.get(key.name);
      Object value =
          override == null
              ? values.getOrDefault(nodeSynonym(key.name), defaultOf(key, overrides))
              : ConfigDef.parseType(key.name, override, key.type);
      if (override != null && value instanceof Integer number) {
        value =
            Math.max(
                bound(nodeConfig, key.name, "min"),
                Math.min(bound(nodeConfig, key.name, "max"), number));
      }
      values.put(key.name, value);
    }
    return values;
  }

  /**
   * Validates the overrides of a group, each of which is known and well-formed, against the node's
   * settings and against each other.
   */
  static void validate(Map<String, String> overrides, Map<String, String> nodeConfig) {
    Map<String, Object> parsed = DEFINITIONS.parse(overrides);
    for (String name : new TreeMap<>(overrides).keySet()) {
      if (parsed.get(name) instanceof Integer value) {
        checkBounds(name, value, nodeConfig);
      }
    }
    Map<String, @Nullable Object> values = resolve(overrides, nodeConfig);
    KINDS.forEach(kind -> checkHeartbeatInterval(kind, values));
    if (overrides.containsKey("share.retry.backoff.ms")
        && values.get("share.retry.backoff.ms") instanceof Long backoffMs
        && values.get("share.retry.backoff.max.ms") instanceof Long maxMs
        && backoffMs > maxMs) {
      throw new ConfigException(
          "share.retry.backoff.ms",
          backoffMs,
          "Value must be at most share.retry.backoff.max.ms (%d). Raise that setting too"
              .formatted(maxMs));
    }
    if (values.get("streams.assignor.name") instanceof String assignor
        && values.get("group.streams.assignors") instanceof List<?> assignors
        && !assignors.contains(assignor)) {
      throw new ConfigException(
          "streams.assignor.name",
          assignor,
          "'%s' is not a registered task assignor. Choose one of %s"
              .formatted(assignor, assignors));
    }
    if (values.get(DLQ_TOPIC) instanceof String topic && namesTopic(topic)) {
      checkDeadLetterTopic(topic, String.valueOf(values.get(DLQ_PREFIX)));
    }
  }

  /** Validates the relations between the node's settings for groups. */
  static void validateNode(Map<String, String> nodeConfig) {
    for (String name : DEFINITIONS.names()) {
      int min = bound(nodeConfig, name, "min");
      if (min > bound(nodeConfig, name, "max")) {
        throw new ConfigException(
            nodeBound(name, "min"), min, "Value must be at most " + nodeBound(name, "max"));
      }
    }
    Map<String, @Nullable Object> values = resolve(Map.of(), nodeConfig);
    KINDS.forEach(kind -> checkHeartbeatInterval(nodeSynonym(kind), values));
  }

  /** Returns whether a value of {@link #DLQ_TOPIC} is the name of a topic that a user chose. */
  public static boolean namesTopic(String value) {
    return !value.isBlank() && !value.trim().equals(DeadLetterTopics.AUTOMATIC);
  }

  private static void checkBounds(String name, int value, Map<String, String> nodeConfig) {
    int min = bound(nodeConfig, name, "min");
    int max = bound(nodeConfig, name, "max");
    if (value < min || value > max) {
      throw new ConfigException(
          "%s must be in the range %d to %d inclusive.".formatted(name, Math.max(0, min), max));
    }
  }

  private static void checkHeartbeatInterval(String prefix, Map<String, @Nullable Object> values) {
    String interval = prefix + ".heartbeat.interval.ms";
    String timeout = prefix + ".session.timeout.ms";
    if (values.get(interval) instanceof Integer intervalMs
        && values.get(timeout) instanceof Integer timeoutMs
        && timeoutMs <= intervalMs) {
      throw new ConfigException(
          "%s (%d) must be greater than %s (%d)"
              .formatted(timeout, timeoutMs, interval, intervalMs));
    }
  }

  private static void checkDeadLetterTopic(String topic, String prefix) {
    try {
      Topic.validate(topic);
    } catch (InvalidTopicException invalid) {
      throw new ConfigException(DLQ_TOPIC, topic, invalid.getMessage());
    }
    if (topic.startsWith("__")) {
      throw new ConfigException(
          DLQ_TOPIC, topic, "Names that start with __ are reserved. Choose another topic");
    }
    if (!topic.startsWith(prefix)) {
      throw new ConfigException(
          DLQ_TOPIC,
          topic,
          "The name must start with '%s'. Choose another topic, or change %s on all nodes"
              .formatted(prefix, DLQ_PREFIX));
    }
  }

  private static int bound(Map<String, String> nodeConfig, String name, String bound) {
    if (nodeValue(nodeConfig, nodeBound(name, bound)) instanceof Integer value) {
      return value;
    }
    return bound.equals("min") ? Integer.MIN_VALUE : Integer.MAX_VALUE;
  }

  private static @Nullable Object nodeValue(Map<String, String> nodeConfig, String name) {
    ConfigKey key = NodeConfigDefinitions.definition(name);
    if (key == null) {
      return null;
    }
    String value = nodeConfig.get(name);
    return value == null ? key.defaultValue : ConfigDef.parseType(name, value, key.type);
  }

  /**
   * Returns the default of a setting for a group. Records are copied without a request only to a
   * topic that has the same readers as their source.
   */
  static @Nullable Object defaultOf(ConfigKey key, Map<String, String> overrides) {
    return key.name.equals(DLQ_COPY_RECORD) && namesTopic(overrides.getOrDefault(DLQ_TOPIC, ""))
        ? (Object) false
        : key.defaultValue;
  }
}
