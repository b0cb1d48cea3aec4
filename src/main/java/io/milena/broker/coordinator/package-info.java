/**
 * The abstractions that all coordinators share. A coordinator stores the state of each of its
 * entities (a group or a transactional ID) in a partition of an internal topic, and runs on the
 * leader of that partition.
 *
 * <p>A new type of coordinator consists of a state machine ({@link
 * io.milena.broker.coordinator.CoordinatorStateMachine}), its records and its requests, combined in
 * a {@link io.milena.broker.coordinator.CoordinatorKind}. The actors in {@code
 * broker.coordinator.actor} provide the rest: loading, a single writer per entity, appending,
 * replication, replay and failover.
 */
@NullMarked
package io.milena.broker.coordinator;

import org.jspecify.annotations.NullMarked;
