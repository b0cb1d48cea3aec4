/**
 * Connects the {@linkplain io.milena.replication.session sessions} of replication to the network,
 * with inter-node requests on the Kafka listener. {@link
 * io.milena.replication.transport.ReplicaFetchServer} is the server, {@link
 * io.milena.replication.transport.ReplicaFetchClient} is the client, and {@link
 * io.milena.replication.transport.ReplicaFetchFormat} defines the wire format.
 */
@NullMarked
package io.milena.replication.transport;

import org.jspecify.annotations.NullMarked;
