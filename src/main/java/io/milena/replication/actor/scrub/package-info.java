/**
 * The threads that scrub a node's replicas in the background ({@link
 * io.milena.replication.actor.scrub.Scrubber}) and repair corruption ({@link
 * io.milena.replication.actor.scrub.CorruptionRepairs}). The work on each log is done by {@code
 * io.milena.storage.scrub}.
 */
@NullMarked
package io.milena.replication.actor.scrub;

import org.jspecify.annotations.NullMarked;
