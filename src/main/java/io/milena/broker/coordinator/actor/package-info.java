/**
 * The actors that run every type of coordinator. The entry point is {@link
 * io.milena.broker.coordinator.actor.Coordinator}.
 */
@NullMarked
package io.milena.broker.coordinator.actor;

import org.jspecify.annotations.NullMarked;
