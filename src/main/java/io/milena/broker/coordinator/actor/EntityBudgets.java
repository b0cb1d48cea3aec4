package io.milena.broker.coordinator.actor;

import io.milena.common.budget.HeapBudget;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.StateAccount;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.TopicImage;
import java.util.List;

/**
 * The budgets for the entities of a coordinator, such as groups, whose owners are the entities'
 * keys. They are separate, so that a tenant that creates too many can still use its existing ones.
 *
 * @param state counts the heap of the entities
 * @param creation the budget for new entities
 * @param growth the budget for what the entities contain
 */
record EntityBudgets(StateAccount state, HeapBudget creation, HeapBudget growth) {

  /** The heap of an entity with its actor and timers, rounded up. */
  static final int ENTITY_BYTES = 4096;

  /** Creates the budgets of the coordinator that has this topic. */
  static EntityBudgets of(String topic, NodeMemory memory) {
    return new EntityBudgets(
        memory.openState(topic),
        HeapBudget.of("new groups or transactional IDs in " + topic, memory),
        HeapBudget.of("the growth of groups or transactions in " + topic, memory));
  }

  /**
   * Makes the node claim the state that it could inherit. A follower does not know the size of a
   * partition's state, so each leader claims its own once for each replica, and in proportion to
   * the smallest heap among the replicas. The state that it admits then fits on any of them,
   * together with the state that this replica has admitted.
   */
  void claimForReplicas(MetadataImage image, TopicImage topic) {
    long ownBytes = state.memory().plan().admittedStateBytes();
    long smallestBytes = ownBytes;
    int copies = 1;
    for (PartitionImage partition : topic.partitions()) {
      List<Integer> replicas = image.replicaSetOf(partition).replicas();
      copies = Math.max(copies, replicas.size());
      for (int id : replicas) {
        NodeImage node = image.nodes().get(id);
        if (replicas.size() > 1 && node != null && node.heapBytes() > 0) {
          smallestBytes =
              Math.min(smallestBytes, MemoryPlan.ofHeap(node.heapBytes()).admittedStateBytes());
        }
      }
    }
    state.claim((double) copies * ownBytes / Math.max(1, smallestBytes));
  }

  /** Returns whether a tenant may create the entity with this key. */
  boolean tryCreate(String key, String tenant) {
    return creation.tryAdd(key, tenant, ENTITY_BYTES + 4L * key.length());
  }

  /** Refunds an entity, because it no longer exists or has moved to another node. */
  void release(String key) {
    creation.release(key);
    growth.release(key);
  }
}
