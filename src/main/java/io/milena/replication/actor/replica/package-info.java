/**
 * The long-lived actor of each partition replica, which is the only writer of its segment files.
 * Only the parent package uses this package; all others use {@link io.milena.replication.Replica}.
 */
@NullMarked
package io.milena.replication.actor.replica;

import org.jspecify.annotations.NullMarked;
