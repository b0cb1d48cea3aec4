/**
 * Runs the replica balancing that {@code metadata.balance} plans: it collects the disk usage of the
 * nodes, submits the moves, and serves the operations of the CLI and of HTTP.
 */
@NullMarked
package io.milena.broker.balance;

import org.jspecify.annotations.NullMarked;
