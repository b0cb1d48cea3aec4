package io.milena.metadata.image;

/**
 * One partition of a topic. Its leader, leader epoch and ISR are those of its replica set.
 *
 * @param partition the zero-based partition index
 * @param replicaSetId the ID of its {@link ReplicaSetImage}
 */
public record PartitionImage(int partition, int replicaSetId) {}
