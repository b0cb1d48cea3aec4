package io.milena.http.stream;

import akka.util.ByteString;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/** Collects one chunk of a stream. A large record is copied once, and its buffer never doubles. */
final class ChunkBuffer extends ByteArrayOutputStream {

  private static final int LARGE_BYTES = 256 * 1024;

  /** The space for the line ends that follow a record. */
  private static final int MARGIN_BYTES = 16;

  ChunkBuffer() {
    super(0);
  }

  @Override
  public synchronized void write(byte[] bytes, int offset, int length) {
    if (length >= LARGE_BYTES) {
      buf = Arrays.copyOf(buf, count + length + MARGIN_BYTES);
    }
    super.write(bytes, offset, length);
  }

  /** Returns the chunk and drops the buffer, so that an idle stream holds no memory. */
  ByteString take() {
    ByteString taken =
        ByteString.fromArrayUnsafe(count >= LARGE_BYTES ? buf : toByteArray(), 0, count);
    buf = new byte[0];
    count = 0;
    return taken;
  }
}
