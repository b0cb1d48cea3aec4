package io.milena.broker.monitor.metrics;

import io.milena.broker.monitor.health.PartitionState;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * The replication state of a partition, as its leader reports it.
 *
 * @param replicas the number of assigned replicas, including those that a reassignment is adding
 * @param inSync the size of the ISR
 * @param minInSync the ISR size that {@code acks=all} requires
 * @param isUnderReplicated whether the ISR is smaller than the replication factor, which excludes
 *     replicas that are being added
 */
public record PartitionIsr(
    int replicas, int inSync, int minInSync, boolean isUnderReplicated, boolean isReassigning) {

  /**
   * Returns the state of a replica's partition, or empty unless this node leads it.
   *
   * @param minInSync returns the {@code min.insync.replicas} of a topic
   */
  static Optional<PartitionIsr> of(
      Replica replica, MetadataImage image, ToIntFunction<String> minInSync) {
    TopicImage topic = image.topic(replica.topicId());
    int index = replica.partition().partition();
    if (replica.view().role() != ReplicaRole.LEADER
        || topic == null
        || index >= topic.partitions().size()) {
      return Optional.empty();
    }
    ReplicaSetImage set = image.replicaSetOf(topic.partitions().get(index));
    return Optional.of(
        new PartitionIsr(
            set.replicas().size(),
            set.isr().size(),
            set.minInSyncReplicas(minInSync.applyAsInt(topic.name())),
            PartitionState.of(topic.name(), index, set).isUnderReplicated(),
            set.isReassigning()));
  }

  public boolean isUnderMinIsr() {
    return inSync < minInSync;
  }

  public boolean isAtMinIsr() {
    return inSync == minInSync;
  }
}
