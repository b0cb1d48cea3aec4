package io.milena.metadata.config;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.NodeRole;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The static settings of a node that other nodes need to know. A node reports them when it
 * registers.
 *
 * <p>They are stored as the overrides of a broker resource whose name is not a node ID, so clients
 * can neither describe nor alter them, and releases that do not know them can still replay them.
 */
public final class RegisteredSettings {

  /** The class that validates requests to create topics (KIP-108). */
  public static final String CREATE_TOPIC_POLICY = "create.topic.policy.class.name";

  /** The class that validates requests to alter configurations (KIP-133). */
  public static final String ALTER_CONFIG_POLICY = "alter.config.policy.class.name";

  /** The step that the node has reached in replacing the cluster's CA, and the new CA's ID. */
  public static final String CA_ROTATION = "milena.cluster.ca-rotation";

  /** The number of nodes that have bootstrapped the cluster, which its first node reports. */
  public static final String BOOTSTRAP_NODES = "milena.cluster.bootstrap-nodes";

  /** Holds the defaults that a new cluster adopts when it has three brokers. */
  public static final ConfigResource PENDING_DEFAULTS =
      new ConfigResource(
          ConfigResource.Type.BROKER, RegisteredSettings.RESOURCE_PREFIX + "pending");

  /** The ID of the key with which a secured node authenticates to other nodes. */
  public static final String NODE_KEY = "milena.cluster.node-key";

  /** The ID of the CA whose key is on the node's disk, so that its removal must revoke it. */
  public static final String STORED_CA = "milena.cluster.stored-ca";

  /** Holds the {@link NodeRevocations}. */
  public static final ConfigResource REVOCATIONS =
      new ConfigResource(
          ConfigResource.Type.BROKER, RegisteredSettings.RESOURCE_PREFIX + "revocations");

  static final String LOG_DIRS = "log.dirs";

  private static final List<String> NAMES =
      List.of(
          NodeRole.CONFIG,
          LOG_DIRS,
          CA_ROTATION,
          NODE_KEY,
          STORED_CA,
          BOOTSTRAP_NODES,
          TierConfigs.URL,
          CordonedDirs.CONFIG,
          CREATE_TOPIC_POLICY,
          ALTER_CONFIG_POLICY,
          ConfigDefinitions.LOG_FLUSH_MESSAGES);

  private static final Set<String> DECISION_INPUTS =
      Set.of(
          "auto.replica.rebalance.enable",
          "default.replication.factor",
          "delete.topic.enable",
          "internal.topic.protection.enable",
          "log.cleanup.policy",
          "log.local.retention.bytes",
          "log.local.retention.ms",
          "log.retention.bytes",
          "log.retention.hours",
          "log.retention.minutes",
          "log.retention.ms",
          "min.insync.replicas",
          "num.partitions",
          "offsets.topic.replication.factor",
          "share.coordinator.state.topic.replication.factor",
          "transaction.state.log.replication.factor",
          "unclean.leader.election.enable");

  /** The defaults and limits against which the settings of a group are validated. */
  private static final Pattern GROUP_LIMITS =
      Pattern.compile("group\\.(consumer|share|streams)\\.((min|max)\\..+|.+\\.ms)");

  private static final String RESOURCE_PREFIX = "static-";

  private RegisteredSettings() {}

  /** Returns whether the metadata leader reads a setting when it decides commands. */
  public static boolean affectsDecisions(String name) {
    return DECISION_INPUTS.contains(name) || GROUP_LIMITS.matcher(name).matches();
  }

  /** Selects the settings that a node reports from its static configuration. */
  public static Map<String, String> select(Map<String, String> staticConfig) {
    return staticConfig.keySet().stream()
        .filter(name ->
            NAMES.contains(name)
                || RetentionCheck.SETTINGS.contains(name)
                || affectsDecisions(name))
        // An empty cleanup policy retains everything, which differs from the default.
        .filter(name ->
            !staticConfig.getOrDefault(name, "").isBlank()
                || name.equals(RetentionCheck.CLEANUP_POLICY))
        .collect(Collectors.toUnmodifiableMap(name -> name, staticConfig::get));
  }

  /** Returns the settings that a node reported last; none if its release reports none. */
  public static Map<String, String> of(MetadataImage image, int nodeId) {
    return image.overrides(resource(nodeId));
  }

  /** Returns the record that replaces the settings of a node, or empty if they are unchanged. */
  public static Optional<MetadataRecord> replace(
      MetadataImage image, int nodeId, Map<String, String> settings) {
    return replace(image, resource(nodeId), settings);
  }

  static Optional<MetadataRecord> replace(
      MetadataImage image, ConfigResource resource, Map<String, String> settings) {
    Map<String, String> before = image.overrides(resource);
    if (before.equals(settings)) {
      return Optional.empty();
    }
    Map<String, Optional<String>> changes = new HashMap<>();
    before.keySet().forEach(name -> changes.put(name, Optional.empty()));
    settings.forEach((name, value) -> changes.put(name, Optional.of(value)));
    return Optional.of(new MetadataRecord.ConfigsChanged(resource, changes));
  }

  private static ConfigResource resource(int nodeId) {
    return new ConfigResource(ConfigResource.Type.BROKER, RESOURCE_PREFIX + nodeId);
  }

  /** Returns whether a resource holds the registered settings of a node. */
  public static boolean isRegistered(ConfigResource resource) {
    return resource.type() == ConfigResource.Type.BROKER
        && resource.name().startsWith(RESOURCE_PREFIX);
  }
}
