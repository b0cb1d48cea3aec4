package io.milena.broker.coordinator;

import java.util.Set;

/** An event in the cluster that coordinated entities may have to react to. */
public sealed interface CoordinatorEvent {

  /** Topics were deleted. */
  record TopicsDeleted(Set<String> topics) implements CoordinatorEvent {
    public TopicsDeleted {
      topics = Set.copyOf(topics);
    }
  }

  /**
   * A transaction has ended in the partition that stores the entities. The records written in it
   * take effect if it committed, and are discarded if it aborted.
   */
  record TransactionEnded(long producerId, boolean committed) implements CoordinatorEvent {}
}
