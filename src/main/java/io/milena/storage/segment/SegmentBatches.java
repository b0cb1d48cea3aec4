package io.milena.storage.segment;

import io.milena.storage.batch.BatchLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Reads a sealed log file sequentially in chunks of complete batches, verifying each checksum. It
 * uses one buffer, which grows if a batch is larger than a chunk.
 */
public final class SegmentBatches implements Closeable {

  private final Path file;
  private final FileChannel channel;
  private final long endPosition;
  private ByteBuffer buffer;
  private long position;

  /**
   * Opens a log file.
   *
   * @param sizeBytes the number of bytes to read from the file
   * @param buffer the initial buffer; {@link #buffer()} returns its replacement if it had to grow
   */
  public SegmentBatches(Path file, long sizeBytes, ByteBuffer buffer) throws IOException {
    this.file = file;
    this.channel = FileChannel.open(file, StandardOpenOption.READ);
    this.endPosition = sizeBytes;
    this.buffer = buffer;
  }

  public ByteBuffer buffer() {
    return buffer;
  }

  /**
   * Returns the next chunk, or null at the end. The chunk extends from position 0 to the buffer's
   * limit and is valid until the next call.
   *
   * @throws IOException if a batch is corrupt; the message names the file and the position
   */
  public @Nullable ByteBuffer next() throws IOException {
    if (position >= endPosition) {
      return null;
    }
    fill();
    int whole = checkedBytes();
    if (whole == 0) {
      int needed = firstBatchBytes();
      buffer = ByteBuffer.allocate(needed);
      fill();
      whole = checkedBytes();
    }
    position += whole;
    return buffer.position(0).limit(whole);
  }

  private void fill() throws IOException {
    buffer.clear().limit((int) Math.min(buffer.capacity(), endPosition - position));
    while (buffer.hasRemaining()) {
      if (channel.read(buffer, position + buffer.position()) < 0) {
        throw new IOException(file + " is shorter than the expected " + endPosition + " bytes");
      }
    }
    buffer.flip();
  }

  /** Returns the total size of the complete, valid batches at the start of the buffer. */
  private int checkedBytes() throws IOException {
    int at = 0;
    while (buffer.limit() - at >= BatchLayout.HEADER_BYTES) {
      int batchBytes = batchBytes(at);
      if (batchBytes > buffer.limit() - at) {
        break;
      }
      if (BatchLayout.storedCrc(buffer, at) != BatchLayout.computedCrc(buffer, at, batchBytes)) {
        throw corrupt(at, "the checksum of a batch is wrong");
      }
      at += batchBytes;
    }
    return at;
  }

  private int firstBatchBytes() throws IOException {
    if (buffer.limit() < BatchLayout.HEADER_BYTES) {
      throw corrupt(0, "incomplete batch");
    }
    return batchBytes(0);
  }

  private int batchBytes(int at) throws IOException {
    int batchBytes = BatchLayout.sizeBytes(buffer, at);
    if (batchBytes < BatchLayout.HEADER_BYTES
        || batchBytes > endPosition - position - at
        || BatchLayout.magic(buffer, at) != BatchLayout.CURRENT_MAGIC) {
      throw corrupt(at, "incomplete or malformed batch");
    }
    return batchBytes;
  }

  private IOException corrupt(int at, String description) {
    return new IOException(file + " is corrupt at byte " + (position + at) + ": " + description);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
