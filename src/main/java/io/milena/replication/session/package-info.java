/**
 * The sessions that carry the {@linkplain io.milena.replication.stream streams} of many partitions
 * over one connection. They learn of changes through listeners on replica views, so idle partitions
 * cost nothing.
 *
 * <p>{@link io.milena.replication.session.LeaderSessions} and {@link
 * io.milena.replication.session.FollowerSessions} are the two sides of a node. Their threads,
 * timers and connections come from {@code replication.transport}, or from the cluster simulation.
 */
@NullMarked
package io.milena.replication.session;

import org.jspecify.annotations.NullMarked;
