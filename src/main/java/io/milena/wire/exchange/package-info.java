/**
 * The fetch protocol between replicas. Followers pull records from their leaders with inter-node
 * requests on the Kafka listener, in one session per pair of nodes.
 *
 * <p>{@link io.milena.wire.exchange.ReplicaFetchServer} is the server, and {@link
 * io.milena.wire.exchange.FollowerLinks} is the client. Both learn of changes through listeners on
 * replica views, and send only what has changed. {@link io.milena.wire.exchange.ReplicaFetchFormat}
 * defines the wire format.
 */
@NullMarked
package io.milena.wire.exchange;

import org.jspecify.annotations.NullMarked;
