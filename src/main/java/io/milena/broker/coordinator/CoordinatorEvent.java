package io.milena.broker.coordinator;

import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/** An event in the cluster that coordinated entities may have to react to. */
public sealed interface CoordinatorEvent {

  /** Topics were deleted. */
  record TopicsDeleted(Set<String> topics) implements CoordinatorEvent {
    public TopicsDeleted {
      topics = Set.copyOf(topics);
    }
  }

  /**
   * Partitions were added to topics.
   *
   * @param previousCounts the number of partitions that each of these topics had before
   */
  record PartitionsAdded(Map<Uuid, Integer> previousCounts) implements CoordinatorEvent {}

  /**
   * A transaction has ended in the partition that stores the entities. The records written in it
   * take effect if it committed, and are discarded if it aborted.
   */
  record TransactionEnded(long producerId, boolean committed) implements CoordinatorEvent {}
}
