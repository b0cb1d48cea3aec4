package io.milena.storage.batch;

import io.milena.common.budget.RecordLimits;
import io.milena.common.budget.WorkingMemory;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a batch one at a time, and holds at most {@link
 * RecordLimits#RECORD_BYTES_MAX} of each. A node reads the records of clients only in this way,
 * because Kafka's iterators allocate whatever a batch decompresses to.
 *
 * <p>After {@link #advance}, the caller may read or copy the record once, and otherwise it is
 * skipped. All methods throw an {@link InvalidRecordException} if the batch is malformed.
 */
public final class BatchReader implements AutoCloseable {

  private static final int SCRATCH_BYTES = 512;

  private final DefaultRecordBatch batch;
  private final InputStream in;
  private final WorkingMemory.Reservation buffers;
  private final ByteBuffer scratch = ByteBuffer.allocate(SCRATCH_BYTES);
  private int recordsLeft;
  private long offset;
  private long timestampMs;
  private int sizeBytes;

  /** The number of bytes of the current record that have not been read. */
  private int unreadBytes;

  private BatchReader(RecordBatch batch, WorkingMemory.Reservation buffers) {
    this.buffers = buffers;
    try {
      this.batch = (DefaultRecordBatch) batch;
      this.recordsLeft = batch.countOrNull();
      this.in =
          recordsLeft == 0
              ? InputStream.nullInputStream()
              : this.batch.recordInputStream(BufferSupplier.NO_CACHING);
    } catch (RuntimeException failure) {
      buffers.close();
      throw failure;
    }
  }

  /**
   * Opens a batch, and waits for memory if its decompressor needs much. The caller must close the
   * reader before it opens another or waits for a client.
   */
  public static BatchReader open(RecordBatch batch) {
    return new BatchReader(batch, CompressedBatches.DECOMPRESSORS.reserve(bufferBytes(batch)));
  }

  /** Opens a batch for a caller that accounts for the {@link #bufferBytes} itself. */
  public static BatchReader openReserved(RecordBatch batch) {
    return new BatchReader(batch, WorkingMemory.Reservation.NONE);
  }

  /**
   * Returns the heap size of the decompressor of a batch, whose block size the producer chooses.
   */
  public static long bufferBytes(RecordBatch batch) {
    return switch (batch.compressionType()) {
      case NONE -> 0;
      case GZIP, ZSTD -> CompressedBatches.STREAM_BUFFER_BYTES;
      case SNAPPY, LZ4 -> CompressedBatches.blockBytes(copyOf(batch), 0, batch.sizeInBytes());
    };
  }

  /**
   * Returns the memory outside the heap that the decompressor of a batch can fill. A producer can
   * choose up to 128 MiB, so a caller that keeps readers open for its clients must count it.
   */
  public static long windowBytes(RecordBatch batch) {
    return batch.compressionType() == CompressionType.ZSTD
        ? ZstdFrames.windowBytes(copyOf(batch).position(BatchLayout.HEADER_BYTES))
        : 0;
  }

  private static ByteBuffer copyOf(RecordBatch batch) {
    ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
    batch.writeTo(bytes);
    return bytes.flip();
  }

  /** Moves to the next record, and returns false if there is none. */
  public boolean advance() {
    if (recordsLeft <= 0) {
      return false;
    }
    recordsLeft--;
    try {
      skip(unreadBytes);
      unreadBytes = Integer.MAX_VALUE;
      unreadBytes = readInt();
      sizeBytes = ByteUtils.sizeOfVarint(unreadBytes) + unreadBytes;
      readByte(); // The attributes are unused.
      long createdAtMs = batch.baseTimestamp() + readLong();
      timestampMs =
          batch.timestampType() == TimestampType.LOG_APPEND_TIME
              ? batch.maxTimestamp()
              : createdAtMs;
      offset = batch.baseOffset() + readInt();
      return true;
    } catch (IOException failure) {
      throw malformed(failure);
    }
  }

  /** Moves to the next record at or after an offset, and returns false if there is none. */
  public boolean advanceTo(long firstOffset) {
    while (advance()) {
      if (offset >= firstOffset) {
        return true;
      }
    }
    return false;
  }

  RecordBatch batch() {
    return batch;
  }

  public long offset() {
    return offset;
  }

  public long timestampMs() {
    return timestampMs;
  }

  /** Returns the decompressed size of the record. */
  public int sizeBytes() {
    return sizeBytes;
  }

  /** Estimates the most memory that reading and examining the record can take. */
  public long workingBytes() {
    // The worst case consists of empty headers, which have two bytes each.
    return (long) sizeBytes * LogRecord.OBJECT_BYTES / 2;
  }

  /** Reads as much of the record as fits into the limit. */
  public LogRecord read() {
    try {
      int limit = RecordLimits.RECORD_BYTES_MAX;
      LogRecord.Field key = readField(limit);
      LogRecord.Field value = readField(sizeBytes <= limit ? limit : 0);
      int count = readInt();
      long heldBytes =
          sizeBytes
              - (value.isMissing() ? value.size() : 0)
              + (long) LogRecord.OBJECT_BYTES * count;
      return new LogRecord(
          this, key, value, count == 0 || heldBytes <= limit ? readHeaders(count) : null);
    } catch (IOException failure) {
      throw malformed(failure);
    }
  }

  /** Reads the record without its value and headers. */
  public LogRecord readKey() {
    try {
      LogRecord.Field key = readField(RecordLimits.RECORD_BYTES_MAX);
      return new LogRecord(this, key, new LogRecord.Field(readInt(), null), null);
    } catch (IOException failure) {
      throw malformed(failure);
    }
  }

  /**
   * Reads only the key. Unlike {@link #readKey}, this allocates nothing for a typical key, so a
   * scan of a whole log causes no garbage collections that pause other requests.
   *
   * @param onOversized is called if the key exceeds the limit
   * @return a buffer that is valid until the next call of this reader, or null if the key is absent
   *     or oversized
   */
  public @Nullable ByteBuffer borrowKey(Runnable onOversized) {
    try {
      int size = readInt();
      if (size > RecordLimits.RECORD_BYTES_MAX) {
        onOversized.run();
        return null;
      }
      if (size < 0) {
        return null;
      }
      consume(size);
      ByteBuffer key = size <= SCRATCH_BYTES ? scratch : ByteBuffer.allocate(size);
      readFully(key.array(), size);
      return key.clear().limit(size);
    } catch (IOException failure) {
      throw malformed(failure);
    }
  }

  private Header[] readHeaders(int count) throws IOException {
    if (count < 0) {
      throw new IOException("the number of headers is negative");
    }
    Header[] headers = new Header[count];
    for (int i = 0; i < count; i++) {
      String name = Utils.utf8(readBytes(readInt()));
      int valueSize = readInt();
      headers[i] = new RecordHeader(name, valueSize < 0 ? null : readBytes(valueSize));
    }
    return headers;
  }

  private LogRecord.Field readField(int bytesMax) throws IOException {
    int size = readInt();
    if (size >= 0 && size <= bytesMax) {
      return new LogRecord.Field(size, ByteBuffer.wrap(readBytes(size)));
    }
    skip(Math.max(0, size));
    return new LogRecord.Field(size, null);
  }

  int unreadBytes() {
    return unreadBytes;
  }

  byte[] readBytes(int count) throws IOException {
    consume(count);
    byte[] bytes = new byte[count];
    readFully(bytes, count);
    return bytes;
  }

  private void skip(int count) throws IOException {
    consume(count);
    if (batch.isCompressed()) {
      in.skipNBytes(count);
      return;
    }
    // The stream of an uncompressed batch would allocate a buffer for each call of skip.
    for (int left = count; left > 0; left -= SCRATCH_BYTES) {
      readFully(scratch.array(), Math.min(left, SCRATCH_BYTES));
    }
  }

  private void readFully(byte[] target, int count) throws IOException {
    if (in.readNBytes(target, 0, count) < count) {
      throw new EOFException();
    }
  }

  /** Reads a varint, and ignores any bits beyond 32, as the validation of the batch did. */
  int readInt() throws IOException {
    int raw = (int) readUnsigned();
    return (raw >>> 1) ^ -(raw & 1);
  }

  private long readLong() throws IOException {
    long raw = readUnsigned();
    return (raw >>> 1) ^ -(raw & 1);
  }

  private long readUnsigned() throws IOException {
    long raw = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      int next = readByte();
      raw |= (long) (next & 0x7F) << shift;
      if (next < 0x80) {
        return raw;
      }
    }
    throw new IOException("a number is too long");
  }

  private int readByte() throws IOException {
    consume(1);
    int next = in.read();
    if (next < 0) {
      throw new EOFException();
    }
    return next;
  }

  private void consume(int count) throws IOException {
    if (count < 0 || count > unreadBytes) {
      throw new IOException("a field exceeds its record");
    }
    unreadBytes -= count;
  }

  private InvalidRecordException malformed(IOException cause) {
    return new InvalidRecordException(
        "The batch at offset %d is malformed: %s".formatted(batch.baseOffset(), cause), cause);
  }

  @Override
  public void close() {
    try (buffers) {
      in.close();
    } catch (IOException failure) {
      throw malformed(failure);
    }
  }
}
