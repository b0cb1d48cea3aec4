package io.milena.storage.batch;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Validates the records of a batch in a single pass, in place or during decompression. The records
 * must match the header's count, have consecutive offsets, and be complete and well formed. Keys
 * and values are skipped, and no record objects are created.
 *
 * <pre>
 * record: length varint | attributes int8 | timestamp delta varlong | offset delta varint
 *         | key length varint, key | value length varint, value
 *         | header count varint, for each: key length varint, key, value length varint, value
 * </pre>
 */
final class RecordWalk {

  /** An empty header takes 2 bytes in a record but about 90 on the heap of any reader. */
  private static final int HEADERS_MAX = 100_000;

  private static final int NULL_LENGTH = -1;

  private final ByteBuffer buffer;

  /** The stream that refills the buffer, or null if the buffer holds all the records. */
  private final @Nullable InputStream source;

  /** The number of bytes that may still be read from the source. */
  private long sourceBytesLeft;

  private int at;

  /** The exclusive end of the data in the buffer. */
  private int limit;

  /** The exclusive end of what may be read now, which is the end of the record or of the buffer. */
  private int end;

  /** The number of bytes of the current record that are still in the source. */
  private long beyond;

  private boolean broken;

  private RecordWalk(
      ByteBuffer buffer, int at, int limit, @Nullable InputStream source, long sourceBytesMax) {
    this.buffer = buffer;
    this.at = at;
    this.limit = limit;
    this.source = source;
    this.sourceBytesLeft = sourceBytesMax;
  }

  /** Thrown if the source exceeds its size limit. */
  static final class TooLongException extends RuntimeException {
    TooLongException() {
      super("too long", null, false, false);
    }
  }

  /**
   * Validates the records of the uncompressed batch at a position.
   *
   * @param faults receives each record for validation
   * @return a description of the malformed data, or null
   */
  static @Nullable String check(
      ByteBuffer buffer, int position, int sizeBytes, RecordFaults faults) {
    RecordWalk walk =
        new RecordWalk(buffer, position + BatchLayout.HEADER_BYTES, position + sizeBytes, null, 0);
    return walk.check(buffer, position, faults);
  }

  /**
   * Validates the records of a compressed batch.
   *
   * @param batch the buffer that holds the batch, of which only the header is read
   * @param decompressed the decompressed records
   * @param decompressedBytesMax the maximum number of bytes to read
   * @param scratch an array-backed buffer for decompressed data, which is overwritten
   * @param faults receives each record for validation
   * @return a description of the malformed data, or null
   * @throws UncheckedIOException if the source fails
   * @throws TooLongException if the source exceeds the maximum
   */
  static @Nullable String check(
      ByteBuffer batch,
      int position,
      InputStream decompressed,
      long decompressedBytesMax,
      ByteBuffer scratch,
      RecordFaults faults) {
    return new RecordWalk(scratch, 0, 0, decompressed, decompressedBytesMax)
        .check(batch, position, faults);
  }

  private @Nullable String check(ByteBuffer batch, int position, RecordFaults faults) {
    long baseTimestamp = BatchLayout.baseTimestamp(batch, position);
    int count = BatchLayout.recordCount(batch, position);
    for (int i = 0; i < count; i++) {
      if (!record(i, baseTimestamp, faults)) {
        return "record "
            + i
            + " of "
            + count
            + " is malformed or has more than "
            + HEADERS_MAX
            + " headers";
      }
    }
    outsideOfRecords();
    return at == end && !more() ? null : "more bytes follow the last of " + count + " records";
  }

  private void outsideOfRecords() {
    end = limit;
    beyond = source == null ? 0 : Long.MAX_VALUE;
  }

  private boolean record(int index, long baseTimestamp, RecordFaults faults) {
    outsideOfRecords();
    int length = varint();
    if (broken || length < 0) {
      return false;
    }
    if (length <= limit - at) {
      end = at + length;
      beyond = 0;
    } else if (source != null) {
      beyond = (long) length - (limit - at);
    } else {
      return false;
    }
    skip(1);
    long timestampDelta = varlong();
    int offsetDelta = varint();
    int keyLength = varint();
    skipNullable(keyLength);
    skipNullable(varint());
    int headers = varint();
    if (broken || offsetDelta != index || headers < 0 || headers > HEADERS_MAX) {
      return false;
    }
    for (int i = 0; i < headers && !broken; i++) {
      skip(varint());
      skipNullable(varint());
    }
    if (broken || at != end || beyond != 0) {
      return false;
    }
    if (source != null) {
      faults.checkDecompressed(index, length);
    }
    faults.check(index, baseTimestamp + timestampDelta, keyLength >= 0);
    return true;
  }

  private void skipNullable(int length) {
    if (length != NULL_LENGTH) {
      skip(length);
    }
  }

  private void skip(int length) {
    if (length >= 0 && length <= end - at) {
      at += length;
    } else {
      skipBeyond(length);
    }
  }

  private void skipBeyond(int length) {
    if (length < 0 || length > end - at + beyond) {
      broken = true;
      return;
    }
    int left = length;
    while (left > end - at) {
      left -= end - at;
      at = end;
      if (!more()) {
        broken = true;
        return;
      }
    }
    at += left;
  }

  /** Refills the exhausted buffer. Returns false at the end of the record or the source. */
  private boolean more() {
    if (source == null || beyond == 0) {
      return false;
    }
    int read;
    try {
      read = source.read(buffer.array(), buffer.arrayOffset(), buffer.capacity());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (read <= 0) {
      return false;
    }
    sourceBytesLeft -= read;
    if (sourceBytesLeft < 0) {
      throw new TooLongException();
    }
    at = 0;
    limit = read;
    end = (int) Math.min(read, beyond);
    beyond -= end;
    return true;
  }

  private int varint() {
    int raw = 0;
    for (int shift = 0; shift < 35; shift += 7) {
      if (at >= end && !more()) {
        broken = true;
        return 0;
      }
      byte next = buffer.get(at++);
      raw |= (next & 0x7F) << shift;
      if (next >= 0) {
        return (raw >>> 1) ^ -(raw & 1);
      }
    }
    broken = true;
    return 0;
  }

  private long varlong() {
    long raw = 0;
    for (int shift = 0; shift < 70; shift += 7) {
      if (at >= end && !more()) {
        broken = true;
        return 0;
      }
      byte next = buffer.get(at++);
      raw |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return (raw >>> 1) ^ -(raw & 1);
      }
    }
    broken = true;
    return 0;
  }
}
