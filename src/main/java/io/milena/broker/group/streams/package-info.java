/**
 * Streams groups (KIP-1071), in which the coordinator derives tasks from the topology of a Kafka
 * Streams application and assigns them to its threads.
 *
 * <p>{@code StreamsGroup} is the entry point. {@code StoredState} is the result of replaying the
 * records, {@code TopicLayout} matches the topology with the cluster's topics, {@code Rebalancer}
 * changes the assignments, and {@code HeartbeatRules} handles the requests of members.
 */
@NullMarked
package io.milena.broker.group.streams;

import org.jspecify.annotations.NullMarked;
