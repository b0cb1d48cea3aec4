/**
 * One persistent actor for each partition replica, the only writer of its segment files. For the
 * package above alone: all others know a {@link io.milena.replication.Replica}.
 */
@NullMarked
package io.milena.replication.actor.replica;

import org.jspecify.annotations.NullMarked;
