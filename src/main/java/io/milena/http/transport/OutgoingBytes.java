package io.milena.http.transport;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Bytes pending for a non-blocking socket, which may accept only some of them per write. */
final class OutgoingBytes {

  private static final ByteBuffer[] NOTHING = {};

  private ByteBuffer[] buffers = NOTHING;
  private int next;

  /** Replaces the pending bytes. */
  void begin(ByteBuffer... parts) {
    buffers = parts;
    next = 0;
  }

  /**
   * Writes as much as the socket accepts.
   *
   * @return whether everything was written; if not, the socket signals when it is writable
   */
  boolean write(HttpSocket socket) throws IOException {
    while (next < buffers.length) {
      if (!buffers[next].hasRemaining()) {
        next++;
      } else if (socket.write(buffers, next) == 0) {
        socket.awaitWritable();
        return false;
      }
    }
    if (!socket.flush()) {
      return false;
    }
    buffers = NOTHING;
    return true;
  }
}
