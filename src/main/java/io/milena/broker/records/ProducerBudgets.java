package io.milena.broker.records;

import io.milena.common.budget.HeapBudget;
import io.milena.common.budget.NodeMemory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;

/**
 * Limits the producer state that tenants add to the partitions that this node leads. The state does
 * not record its tenant, so nothing is refunded until a budget stops applying. This class is
 * thread-safe.
 */
final class ProducerBudgets {

  private final NodeMemory memory;
  private final long partitionProducersMax;
  private final HeapBudget ofNode;
  private final Map<TopicPartition, HeapBudget> ofPartitions = new ConcurrentHashMap<>();

  ProducerBudgets(NodeMemory memory) {
    this.memory = memory;
    this.partitionProducersMax = memory.plan().partitionProducersMax();
    this.ofNode = HeapBudget.of("producers", memory);
  }

  /** Returns whether a tenant may add state to a partition that has this many producers. */
  boolean tryAdd(String tenant, TopicPartition partition, int bytes, int producers) {
    if (producers < partitionProducersMax) {
      ofPartitions.remove(partition);
    } else if (!ofPartitions
        .computeIfAbsent(partition, this::budgetOf)
        .tryAdd(this, tenant, bytes)) {
      return false;
    }
    return ofNode.tryAdd(this, tenant, bytes);
  }

  private HeapBudget budgetOf(TopicPartition partition) {
    return new HeapBudget(
        "producers beyond the first %d of %s".formatted(partitionProducersMax, partition),
        memory,
        () -> true);
  }
}
