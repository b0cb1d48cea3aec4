package io.milena.broker;

import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeRole;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The ID and static configuration of the node on which the handlers run.
 *
 * @param nodeId the node ID
 * @param staticConfig the settings from the configuration file and command line, under their Kafka
 *     names, including {@code node.id}
 */
public record NodeIdentity(int nodeId, Map<String, String> staticConfig) {

  public NodeIdentity {
    staticConfig = Map.copyOf(staticConfig);
    if (!Integer.toString(nodeId).equals(staticConfig.get("node.id"))) {
      throw new IllegalArgumentException(
          "node.id is " + staticConfig.get("node.id") + " in the configuration of node " + nodeId);
    }
  }

  /**
   * Returns the effective value of a node setting.
   *
   * @throws IllegalStateException if the setting has no value
   */
  public String config(MetadataImage image, String name) {
    @Nullable String value = EffectiveConfigs.effectiveNodeConfig(image, staticConfig).get(name);
    if (value == null) {
      throw new IllegalStateException("Node configuration " + name + " has no value");
    }
    return value;
  }

  /** Returns the effective value of a boolean node setting. */
  public boolean flag(MetadataImage image, String name) {
    return Boolean.parseBoolean(config(image, name).trim());
  }

  /**
   * Returns the node to advertise to clients as the controller, or -1 if no node is reachable on
   * this listener. Every node forwards administrative requests to the metadata leader, so this node
   * advertises itself once it is unfenced.
   */
  public int controllerId(MetadataImage image, String listener) {
    if (PartitionDescription.endpoint(image.nodes().get(nodeId), listener) != null) {
      return nodeId;
    }
    for (NodeImage each : image.nodes().values()) {
      if (PartitionDescription.endpoint(each, listener) != null) {
        return each.id();
      }
    }
    return -1;
  }

  /** Returns whether the node has {@code process.roles=controller}. */
  public boolean isControllerOnly() {
    return NodeRole.of(staticConfig) == NodeRole.CONTROLLER;
  }
}
