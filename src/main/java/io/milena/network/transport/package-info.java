/**
 * Byte-level I/O of connections: pooled buffers, framing, output queues, and the plaintext and TLS
 * transports.
 */
@NullMarked
package io.milena.network.transport;

import org.jspecify.annotations.NullMarked;
