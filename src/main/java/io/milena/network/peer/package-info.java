/** The client side of connections to other nodes' Kafka listeners. */
@NullMarked
package io.milena.network.peer;

import org.jspecify.annotations.NullMarked;
