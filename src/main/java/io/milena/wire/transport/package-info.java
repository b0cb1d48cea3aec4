/**
 * Byte-level I/O of connections: pooled buffers, framing, output queues, and the plaintext and TLS
 * transports.
 */
@NullMarked
package io.milena.wire.transport;

import org.jspecify.annotations.NullMarked;
