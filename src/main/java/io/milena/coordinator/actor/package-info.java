/**
 * The actors that run every type of coordinator. The entry point is {@link
 * io.milena.coordinator.actor.Coordinator}.
 */
@NullMarked
package io.milena.coordinator.actor;

import org.jspecify.annotations.NullMarked;
