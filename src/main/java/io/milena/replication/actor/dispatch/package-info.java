/** Decides which thread runs an actor: the sender's, one of a pool, or a background thread. */
@NullMarked
package io.milena.replication.actor.dispatch;

import org.jspecify.annotations.NullMarked;
