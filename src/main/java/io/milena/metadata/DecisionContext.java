package io.milena.metadata;

import io.milena.metadata.placement.LoadBalance;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * The inputs to a decision other than the image and the command.
 *
 * @param nodeConfig the static configuration of the deciding node, keyed by Kafka's names such as
 *     {@code num.partitions}
 * @param topicIds supplies random IDs for new topics
 * @param loadBySet supplies the current load of each replica set in CPU microseconds per second
 *     (see {@link LoadBalance}), which is used to place new partitions
 */
public record DecisionContext(
    Map<String, String> nodeConfig,
    Supplier<Uuid> topicIds,
    Supplier<Map<Integer, Long>> loadBySet) {

  /** Creates a context without load information. */
  public DecisionContext(Map<String, String> nodeConfig, Supplier<Uuid> topicIds) {
    this(nodeConfig, topicIds, Map::of);
  }

  public DecisionContext {
    nodeConfig = Map.copyOf(nodeConfig);
  }
}
