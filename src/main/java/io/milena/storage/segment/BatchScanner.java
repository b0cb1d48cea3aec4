package io.milena.storage.segment;

import io.milena.common.threads.ThreadScratch;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the batch headers in a range of a segment file, using a single buffer. It stops at
 * the end of the range or at the first incomplete or invalid batch, which {@link #fault()}
 * describes. A verifying scanner also reads every byte and verifies each checksum.
 */
public final class BatchScanner {

  /**
   * The read size of a lookup, which covers a few dozen small batches or one large batch's header.
   */
  private static final int LOOKUP_BUFFER_BYTES = 4 * 1024;

  private static final int SHARED_BUFFER_BYTES = 128 * 1024;
  private static final ThreadScratch<ByteBuffer> SHARED_BUFFER =
      new ThreadScratch<>(() -> ByteBuffer.allocateDirect(SHARED_BUFFER_BYTES));

  private final FileChannel channel;
  private final long end;
  private final boolean verify;
  private final ByteBuffer buffer;
  private final CRC32C crc = new CRC32C();

  /** The power of two to which the position and the size of each read are aligned. */
  private int blockBytes = 1;

  /** File position of the buffer's first byte; the buffer holds bytes from 0 to its limit. */
  private long bufferPosition;

  private long position = -1;
  private long nextPosition;
  private long lastOffset = -1;
  private @Nullable String fault;
  private final ByteBuffer headerCopy = ByteBuffer.allocate(BatchLayout.HEADER_BYTES);
  private @Nullable BatchHeader current;

  private BatchScanner(
      FileChannel channel, long from, long end, boolean verify, ByteBuffer buffer) {
    this.channel = channel;
    this.end = end;
    this.verify = verify;
    this.buffer = buffer.limit(0);
    this.bufferPosition = from;
    this.nextPosition = from;
  }

  /** Returns a scanner that reads only the batch headers. */
  public static BatchScanner headers(FileChannel channel, long from, long end) {
    int bytes = Math.clamp(end - from, BatchLayout.HEADER_BYTES, LOOKUP_BUFFER_BYTES);
    return new BatchScanner(channel, from, end, false, ByteBuffer.allocate(bytes));
  }

  /** Like {@link #headers}, but with larger reads, for a caller that scans the whole range. */
  static BatchScanner allHeaders(FileChannel channel, long from, long end) {
    int bytes = Math.clamp(end - from, BatchLayout.HEADER_BYTES, SHARED_BUFFER_BYTES);
    return new BatchScanner(channel, from, end, false, ByteBuffer.allocate(bytes));
  }

  /** Returns a verifying scanner that may be used until this thread calls this method again. */
  public static BatchScanner sharingBuffer(FileChannel channel, long from, long end) {
    return verifying(channel, from, end, SHARED_BUFFER.get());
  }

  /** Returns a verifying scanner that uses the caller's buffer, which may be reused afterwards. */
  public static BatchScanner verifying(
      FileChannel channel, long from, long end, ByteBuffer buffer) {
    return new BatchScanner(channel, from, end, true, buffer);
  }

  /** Returns a verifying scanner for direct I/O. The buffer must hold at least two blocks. */
  static BatchScanner aligned(
      FileChannel channel, long from, long end, ByteBuffer buffer, int blockBytes) {
    BatchScanner scanner = verifying(channel, from, end, buffer);
    scanner.blockBytes = blockBytes;
    return scanner;
  }

  /**
   * Returns the next batch, or null at the end or at the first invalid batch ({@link #fault()}).
   */
  public @Nullable BatchHeader next() throws IOException {
    if (fault != null || nextPosition >= end) {
      return null;
    }
    try {
      return readBatch();
    } catch (EOFException e) {
      return bad("the file is shorter than the expected " + end + " bytes");
    }
  }

  private @Nullable BatchHeader readBatch() throws IOException {
    long left = end - nextPosition;
    if (left < BatchLayout.HEADER_BYTES) {
      return bad("only " + left + " bytes are left, less than a batch header");
    }
    ensure(nextPosition, BatchLayout.HEADER_BYTES);
    BatchHeader header = BatchHeader.read(buffer, (int) (nextPosition - bufferPosition));
    String reason = check(header, left);
    if (reason != null) {
      return bad(reason);
    }
    headerCopy.put(0, buffer, (int) (nextPosition - bufferPosition), BatchLayout.HEADER_BYTES);
    if (verify && checksum(header.sizeBytes()) != header.crc()) {
      return bad("the checksum of the batch with base offset " + header.baseOffset() + " is wrong");
    }
    position = nextPosition;
    nextPosition += header.sizeBytes();
    lastOffset = header.lastOffset();
    current = header;
    return header;
  }

  /** Returns the file position of the batch that {@link #next()} returned last. */
  public long position() {
    return position;
  }

  /**
   * Returns the bytes of the current batch that the producer state needs, starting at index 0: the
   * header of a data batch, or an entire control batch.
   */
  public ByteBuffer producerBytes() throws IOException {
    BatchHeader header = current;
    return header != null && header.control()
        ? SegmentReader.readFully(channel, position, header.sizeBytes())
        : headerCopy;
  }

  /** Returns the file position after the last valid batch. */
  public long validEnd() {
    return nextPosition;
  }

  /** Returns a description of the problem at {@link #validEnd()}, or null if there is none. */
  public @Nullable String fault() {
    return fault;
  }

  private @Nullable String check(BatchHeader header, long left) {
    if (header.sizeBytes() < BatchLayout.HEADER_BYTES) {
      return "a batch has an invalid size of " + header.sizeBytes() + " bytes";
    }
    if (header.sizeBytes() > left) {
      return "a batch of " + header.sizeBytes() + " bytes is truncated after " + left;
    }
    if (header.magic() != BatchLayout.CURRENT_MAGIC) {
      return "a batch has format " + header.magic() + " instead of " + BatchLayout.CURRENT_MAGIC;
    }
    if (header.baseOffset() < 0
        || header.lastOffsetDelta() < 0
        || header.baseOffset() <= lastOffset) {
      return "a batch has base offset " + header.baseOffset() + " after offset " + lastOffset;
    }
    return null;
  }

  private @Nullable BatchHeader bad(String reason) {
    fault = reason + " (at byte " + nextPosition + ")";
    return null;
  }

  private int checksum(int sizeBytes) throws IOException {
    crc.reset();
    long from = nextPosition + BatchLayout.ATTRIBUTES;
    long to = nextPosition + sizeBytes;
    while (from < to) {
      ensure(from, 1);
      int index = (int) (from - bufferPosition);
      int bytes = (int) Math.min(buffer.limit() - index, to - from);
      crc.update(buffer.duplicate().limit(index + bytes).position(index));
      from += bytes;
    }
    return (int) crc.getValue();
  }

  /** Ensures that the buffer holds at least the given number of bytes from a file position. */
  private void ensure(long from, int bytes) throws IOException {
    if (from >= bufferPosition && from + bytes <= bufferPosition + buffer.limit()) {
      return;
    }
    bufferPosition = from & -blockBytes;
    long alignedEnd = (end + blockBytes - 1) & -blockBytes;
    buffer.clear().limit((int) Math.min(buffer.capacity(), alignedEnd - bufferPosition));
    while (bufferPosition + buffer.position() < from + bytes) {
      // A direct read returns a partial block only at the end of the file, and cannot continue.
      if (buffer.position() % blockBytes != 0
          || channel.read(buffer, bufferPosition + buffer.position()) < 0) {
        throw new EOFException();
      }
    }
    buffer.flip();
  }
}
