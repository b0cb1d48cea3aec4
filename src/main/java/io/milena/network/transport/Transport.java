package io.milena.network.transport;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.network.TransferableChannel;

/**
 * The non-blocking byte stream of one connection, which hides from its callers whether it is
 * encrypted. It is used on the connection's network thread.
 */
public interface Transport extends TransferableChannel {

  /**
   * Reads the available bytes into {@code target}. Returns -1 if the peer has closed the
   * connection.
   */
  int read(ByteBuffer target) throws IOException;

  /**
   * Reads the available bytes into {@code first}, then into {@code rest}. Returns -1 if the peer
   * has closed the connection.
   */
  long read(ByteBuffer first, ByteBuffer rest) throws IOException;

  /** Returns whether bytes from an earlier read are buffered. A selector does not report them. */
  boolean hasPendingReads();

  /**
   * Sends the bytes that earlier writes buffered, and returns true if none remain. There are none
   * unless {@link #hasPendingWrites} is true.
   */
  boolean flush() throws IOException;

  /** Returns whether {@link #combine} saves system calls, because files are copied anyway. */
  default boolean combinesWrites() {
    return false;
  }

  /**
   * Performs several writes, whose bytes may be held back until the last one. If they fail, the
   * transport must be closed.
   */
  default long combine(Writes writes) throws IOException {
    return writes.perform();
  }

  /** A sequence of writes to a transport. */
  @FunctionalInterface
  interface Writes {
    /** Returns the number of bytes that the transport has accepted. */
    long perform() throws IOException;
  }
}
