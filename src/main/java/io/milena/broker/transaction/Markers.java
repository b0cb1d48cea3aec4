package io.milena.broker.transaction;

import io.milena.broker.coordinator.CoordinatorTask;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * The task of writing a transaction's commit or abort markers. It completes when every partition
 * that still exists has the marker.
 *
 * @param version the producer's transaction version
 * @param requiresSync whether the partitions must flush the markers
 */
public record Markers(
    long producerId,
    short producerEpoch,
    short version,
    boolean committed,
    Set<TopicPartition> partitions,
    boolean requiresSync)
    implements CoordinatorTask {}
