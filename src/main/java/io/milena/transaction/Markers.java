package io.milena.transaction;

import io.milena.coordinator.Errand;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Partitions are to be told how a transaction ended. Done when the marker is in all of them that
 * there still are.
 *
 * @param version of transactions that the producer speaks
 * @param requiresSync whether the partitions must flush the markers
 */
public record Markers(
    long producerId,
    short producerEpoch,
    short version,
    boolean committed,
    Set<TopicPartition> partitions,
    boolean requiresSync)
    implements Errand {}
