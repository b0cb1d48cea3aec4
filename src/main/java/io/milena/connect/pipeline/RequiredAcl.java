package io.milena.connect.pipeline;

import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Permissions that a worker needs on a resource. {@code connect grant} creates them and the dry run
 * checks them.
 *
 * @param setting the pipeline setting that requires them, or empty if there is none
 */
public record RequiredAcl(String setting, ResourcePattern resource, List<AclOperation> operations) {

  /**
   * Extracts the literal prefix of a regular expression that has no alternatives. An unescaped dot
   * within a name is treated as a literal dot, because granting too little is safer than granting
   * too much.
   */
  private static final Pattern PREFIX =
      Pattern.compile("\\^?((?:(?:[\\w-]|\\.(?=\\w)|\\\\\\.|\\[\\.])(?![?*{]))+)[^|]*");

  /** Returns the permissions that the workers of a group need regardless of their pipelines. */
  public static List<RequiredAcl> of(WorkerGroup group) {
    List<RequiredAcl> needs = new ArrayList<>();
    Stream.concat(
            group.storage().values().stream().sorted(),
            Stream.of(group.reports().topic(), group.requests().topic()))
        .forEach(
            topic -> needs.add(named("", TOPIC, topic, CREATE, READ, WRITE, DESCRIBE_CONFIGS)));
    needs.add(named("", GROUP, group.name(), READ));
    needs.add(named("", TRANSACTIONAL_ID, "connect-cluster-" + group.name(), WRITE));
    return needs;
  }

  /**
   * Returns the permissions that a pipeline needs according to its settings. Topics that a
   * transform chooses are not covered.
   *
   * @param settings the configuration built by {@link ConnectorSettings}
   */
  public static List<RequiredAcl> of(
      WorkerGroup group, Map<String, String> settings, boolean isSink) {
    return isSink ? ofSink(settings) : ofSource(group, settings);
  }

  /** Returns what a source does with the topics of its records. An exact copy reads their keys. */
  public static AclOperation[] onRows(Map<String, String> settings) {
    return ExactCopy.copiesTables(settings)
        ? new AclOperation[] {CREATE, READ, WRITE, DESCRIBE_CONFIGS}
        : new AclOperation[] {CREATE, WRITE};
  }

  private static List<RequiredAcl> ofSink(Map<String, String> settings) {
    List<RequiredAcl> needs = new ArrayList<>();
    Pipeline.items(settings, "topics")
        .forEach(topic -> needs.add(named("topics", TOPIC, topic, READ)));
    Matcher pattern = PREFIX.matcher(settings.getOrDefault("topics.regex", ""));
    if (pattern.matches()) {
      needs.add(
          prefixed("topics.regex", TOPIC, pattern.group(1).replaceAll("[\\\\\\[\\]]", ""), READ));
    }
    for (String topic : Pipeline.items(settings, ConnectorSettings.DEAD_LETTERS)) {
      needs.add(named(ConnectorSettings.DEAD_LETTERS, TOPIC, topic, CREATE, WRITE));
    }
    // A reset deletes the group.
    needs.add(named("", GROUP, ConnectorSettings.consumerGroup(settings), READ, DELETE));
    for (String topic : Pipeline.items(settings, IcebergSettings.CONTROL_TOPIC)) {
      needs.add(named(IcebergSettings.CONTROL_TOPIC, TOPIC, topic, CREATE, READ, WRITE));
      needs.add(named("", GROUP, ConnectorSettings.consumerGroup(settings) + "-coord", READ));
    }
    Pipeline.items(settings, IcebergSettings.CONTROL_GROUPS)
        .forEach(prefix -> needs.add(prefixed("", GROUP, prefix, READ)));
    Pipeline.items(settings, IcebergSettings.TRANSACTIONAL_IDS)
        .forEach(prefix -> needs.add(prefixed("", TRANSACTIONAL_ID, prefix, WRITE)));
    return needs;
  }

  private static List<RequiredAcl> ofSource(WorkerGroup group, Map<String, String> settings) {
    List<RequiredAcl> needs = new ArrayList<>();
    for (String setting : List.of("topic", "kafka.topic", "topic.prefix")) {
      Pipeline.items(settings, setting)
          .forEach(topic -> needs.add(named(setting, TOPIC, topic, CREATE, WRITE)));
    }
    for (String prefix : Pipeline.items(settings, "topic.prefix")) {
      needs.add(prefixed("topic.prefix", TOPIC, prefix + ".", onRows(settings)));
      if (ExactCopy.copiesTables(settings)) {
        needs.add(named("topic.prefix", TOPIC, ExactCopy.heartbeatTopic(settings), CREATE, WRITE));
      }
      if (settings.containsKey("heartbeat.interval.ms")
          && !ExactCopy.HEARTBEATS.equals(settings.get("topic.heartbeat.prefix"))) {
        needs.add(
            named("heartbeat.interval.ms", TOPIC, "__debezium-heartbeat." + prefix, CREATE, WRITE));
      }
      for (String topic : Pipeline.items(settings, DebeziumSettings.HISTORY_TOPIC)) {
        needs.add(
            named(
                DebeziumSettings.HISTORY_TOPIC,
                TOPIC,
                topic,
                CREATE,
                READ,
                WRITE,
                DESCRIBE_CONFIGS));
        needs.add(named("", GROUP, prefix + "-schemahistory", READ));
        // Debezium reads default.replication.factor from a node's configuration.
        needs.add(named("", CLUSTER, Resource.CLUSTER_NAME, DESCRIBE_CONFIGS));
      }
    }
    Pipeline.items(settings, "source.cluster.alias")
        .forEach(alias -> needs.addAll(ofMirror(alias, settings)));
    // KIP-618: one transactional ID for each task, and one for resetting offsets.
    String transactionalId = group.name() + "-" + settings.get("name");
    needs.add(prefixed("", TRANSACTIONAL_ID, transactionalId + "-", WRITE));
    needs.add(named("", TRANSACTIONAL_ID, transactionalId, WRITE));
    return needs;
  }

  /**
   * Returns the permissions for MirrorMaker (KIP-382), which keeps the partitions and configuration
   * of mirrored topics in sync with their sources.
   */
  private static List<RequiredAcl> ofMirror(String alias, Map<String, String> settings) {
    List<RequiredAcl> needs = new ArrayList<>();
    String dot = settings.getOrDefault("replication.policy.separator", ".");
    if (settings.getOrDefault("replication.policy.class", "Default").contains("Default")) {
      needs.add(
          prefixed(
              "source.cluster.alias",
              TOPIC,
              alias + dot,
              CREATE,
              WRITE,
              AclOperation.ALTER,
              AclOperation.ALTER_CONFIGS));
    }
    if ("target".equals(settings.get("offset-syncs.topic.location"))) {
      needs.add(
          named(
              "offset-syncs.topic.location",
              TOPIC,
              String.join(dot, "mm2-offset-syncs", alias, "internal"),
              CREATE,
              READ,
              WRITE,
              DESCRIBE_CONFIGS));
    }
    return needs;
  }

  /** Returns permissions on the resource with exactly this name. */
  public static RequiredAcl named(
      String setting, ResourceType type, String name, AclOperation... operations) {
    return new RequiredAcl(
        setting, new ResourcePattern(type, name, PatternType.LITERAL), List.of(operations));
  }

  private static RequiredAcl prefixed(
      String setting, ResourceType type, String prefix, AclOperation... operations) {
    return new RequiredAcl(
        setting, new ResourcePattern(type, prefix, PatternType.PREFIXED), List.of(operations));
  }
}
