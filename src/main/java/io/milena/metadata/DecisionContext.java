package io.milena.metadata;

import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeRole;
import io.milena.metadata.placement.HandoverGate;
import io.milena.metadata.placement.LoadBalance;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * The inputs to a decision other than the image and the command.
 *
 * @param nodeConfig the static configuration of the deciding node, keyed by Kafka's names such as
 *     {@code num.partitions}
 * @param topicIds supplies random IDs for new topics, which are unpredictable and which also serve
 *     as salts
 * @param loadBySet supplies the current load of each replica set in CPU microseconds per second
 *     (see {@link LoadBalance}), which is used to place new partitions
 * @param handovers decides which planned leader changes may proceed
 */
public record DecisionContext(
    Map<String, String> nodeConfig,
    Supplier<Uuid> topicIds,
    Supplier<Map<Integer, Long>> loadBySet,
    HandoverGate handovers) {

  /** Creates a context in which planned leader changes need no drain. */
  public DecisionContext(
      Map<String, String> nodeConfig,
      Supplier<Uuid> topicIds,
      Supplier<Map<Integer, Long>> loadBySet) {
    this(nodeConfig, topicIds, loadBySet, HandoverGate.open());
  }

  /** Creates a context without load information. */
  public DecisionContext(Map<String, String> nodeConfig, Supplier<Uuid> topicIds) {
    this(nodeConfig, topicIds, Map::of);
  }

  public DecisionContext {
    nodeConfig = Map.copyOf(nodeConfig);
  }

  /** Returns this context with the gate of one command. */
  public DecisionContext with(HandoverGate gate) {
    return new DecisionContext(nodeConfig, topicIds, loadBySet, gate);
  }

  /** Applies {@link #withDefaultsOf} to the settings of the broker that has registered last. */
  DecisionContext withBrokerDefaults(MetadataImage image) {
    return image.nodes().values().stream()
        .max(Comparator.comparingLong(NodeImage::nodeEpoch))
        .map(broker -> withDefaultsOf(RegisteredSettings.of(image, broker.id())))
        .orElse(this);
  }

  /**
   * Completes the configuration of a controller-only node with a broker's. Settings such as {@code
   * min.insync.replicas} are commonly given only to the brokers, and must not be ignored then.
   */
  DecisionContext withDefaultsOf(Map<String, String> brokerSettings) {
    if (NodeRole.of(nodeConfig) != NodeRole.CONTROLLER) {
      return this;
    }
    Map<String, String> merged = new HashMap<>(brokerSettings);
    merged.keySet().removeIf(name -> !RegisteredSettings.affectsDecisions(name));
    merged.putAll(nodeConfig);
    return new DecisionContext(merged, topicIds, loadBySet, handovers);
  }
}
