package io.milena.metadata;

import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataRecord;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

/**
 * Maintains the cluster-wide {@code default.replication.factor}. The nodes that bootstrapped the
 * cluster have it in their configuration files, but nodes that join later may not, and any node can
 * become the quorum leader that creates topics. The value is therefore stored in the image as the
 * default for all nodes, where it can be changed.
 */
final class DefaultReplicationFactor {

  private static final String CONFIG = "default.replication.factor";

  private static final String BUILT_IN_DEFAULT = "1";

  private DefaultReplicationFactor() {}

  /**
   * Stores the value from the quorum leader's configuration file as the cluster default, unless it
   * is 1 or a default is already stored.
   */
  static void initialize(Draft draft, DecisionContext context) {
    String value = context.nodeConfig().getOrDefault(CONFIG, BUILT_IN_DEFAULT).trim();
    if (!value.equals(BUILT_IN_DEFAULT)
        && draft.image().overrides(EffectiveConfigs.nodeDefault()).get(CONFIG) == null) {
      draft.add(
          new MetadataRecord.ConfigsChanged(
              EffectiveConfigs.nodeDefault(), Map.of(CONFIG, Optional.of(value))));
    }
  }

  /**
   * Checks the proposed overrides of a resource. The cluster default can be changed, but a per-node
   * value is rejected and a removal is undone.
   */
  static void check(
      ConfigResource resource, Map<String, String> before, Map<String, String> after) {
    if (resource.type() != ConfigResource.Type.BROKER) {
      return;
    }
    if (!resource.equals(EffectiveConfigs.nodeDefault()) && after.containsKey(CONFIG)) {
      throw new Rejection(
          Errors.INVALID_CONFIG,
          CONFIG + " cannot differ between nodes: set it as the default of all nodes");
    }
    String known = before.get(CONFIG);
    if (known != null) {
      after.putIfAbsent(CONFIG, known);
    }
  }
}
