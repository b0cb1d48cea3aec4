/**
 * The fetch protocol between replicas. Followers pull records from their leaders with inter-node
 * requests on the Kafka listener, in one session per pair of nodes.
 *
 * <p>{@link io.milena.replication.transport.ReplicaFetchServer} is the server, and {@link
 * io.milena.replication.transport.FollowerLinks} is the client. Both learn of changes through
 * listeners on replica views, and send only what has changed. {@link
 * io.milena.replication.transport.ReplicaFetchFormat} defines the wire format.
 */
@NullMarked
package io.milena.replication.transport;

import org.jspecify.annotations.NullMarked;
