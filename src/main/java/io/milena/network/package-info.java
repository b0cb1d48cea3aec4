/** The Kafka protocol over TCP: sockets, frames, request dispatch. */
@NullMarked
package io.milena.network;

import org.jspecify.annotations.NullMarked;
