/**
 * Raft as a deterministic state machine. It consumes inputs and ticks, and returns the changes to
 * persist, the messages to send and the entries to apply.
 */
@NullMarked
package io.milena.metadata.raft;

import org.jspecify.annotations.NullMarked;
