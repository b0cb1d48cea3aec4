/**
 * Consumer groups (KIP-848), in which the coordinator computes a target assignment and each member
 * moves towards it with its own heartbeats, while the other members keep consuming.
 *
 * <p>{@code ConsumerGroup} is the entry point. {@code StoredState} is the result of replaying the
 * records, {@code Rebalancer} changes it, and {@code HeartbeatRules} and {@code ClassicMemberRules}
 * handle the requests of the two kinds of members.
 */
@NullMarked
package io.milena.broker.group.consumer;

import org.jspecify.annotations.NullMarked;
