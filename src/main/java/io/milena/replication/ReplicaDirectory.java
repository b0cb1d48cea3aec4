package io.milena.replication;

import java.util.Collection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** The replicas on this node. Lookups are thread-safe. */
public interface ReplicaDirectory {

  /** Returns this node's replica of a partition, or null if it has none. */
  @Nullable Replica find(TopicPartition partition);

  /** Returns the replica only if its topic ID matches, because a topic may have been recreated. */
  default @Nullable Replica find(Uuid topicId, TopicPartition partition) {
    Replica replica = find(partition);
    return replica != null && replica.topicId().equals(topicId) ? replica : null;
  }

  /** Returns all replicas on this node. */
  Collection<? extends Replica> all();
}
