package io.milena.storage.batch;

import io.milena.common.budget.RecordLimits;
import java.nio.ByteBuffer;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * A record from a {@link BatchReader}. If it is too large, its value is not in memory, and its key
 * and headers are only if they fit. The accessor of a missing part throws an {@link
 * OversizedRecordException}, so that no caller mistakes it for an empty one.
 */
public final class LogRecord implements Record {

  /** The estimated heap size of a record or a header, apart from its bytes. */
  static final int OBJECT_BYTES = 128;

  /**
   * A key or a value.
   *
   * @param size the number of bytes, or -1 for null
   * @param bytes null if the field is null or was skipped
   */
  record Field(int size, @Nullable ByteBuffer bytes) {
    boolean isMissing() {
      return size >= 0 && bytes == null;
    }
  }

  private final RecordBatch batch;
  private final long offset;
  private final long timestampMs;
  private final int sizeBytes;
  private final Field key;
  private final Field value;
  private final Header @Nullable [] headers;

  LogRecord(BatchReader source, Field key, Field value, Header @Nullable [] headers) {
    this.batch = source.batch();
    this.offset = source.offset();
    this.timestampMs = source.timestampMs();
    this.sizeBytes = source.sizeBytes();
    this.key = key;
    this.value = value;
    this.headers = headers;
  }

  /** Returns the estimated heap size of a record with all its parts, for the limits of buffers. */
  public static long heapBytes(Record record) {
    int headerCount =
        record instanceof LogRecord read && read.headers == null ? 0 : record.headers().length;
    return record.sizeInBytes() + OBJECT_BYTES * (1L + headerCount);
  }

  /** Returns the batch from which a {@link BatchWriter} can copy this record, whatever its size. */
  public RecordBatch batch() {
    return batch;
  }

  /** Returns whether all parts of the record are in memory. */
  public boolean isComplete() {
    return hasKeyAndHeaders() && !value.isMissing();
  }

  /** Returns whether {@link #key} and {@link #headers} can be called. */
  public boolean hasKeyAndHeaders() {
    return !isKeyMissing() && headers != null;
  }

  /** Returns whether the key is too large to be read. */
  public boolean isKeyMissing() {
    return key.isMissing();
  }

  private OversizedRecordException oversized() {
    return new OversizedRecordException(offset, "in memory", RecordLimits.RECORD_BYTES_MAX);
  }

  private @Nullable ByteBuffer bytesOf(Field field) {
    if (field.isMissing()) {
      throw oversized();
    }
    return field.bytes() == null ? null : field.bytes().duplicate();
  }

  @Override
  public @Nullable ByteBuffer key() {
    return bytesOf(key);
  }

  @Override
  public @Nullable ByteBuffer value() {
    return bytesOf(value);
  }

  @Override
  public Header[] headers() {
    if (headers == null) {
      throw oversized();
    }
    return headers;
  }

  @Override
  public long offset() {
    return offset;
  }

  @Override
  public long timestamp() {
    return timestampMs;
  }

  @Override
  public int sequence() {
    return batch.baseSequence() < 0
        ? RecordBatch.NO_SEQUENCE
        : DefaultRecordBatch.incrementSequence(
            batch.baseSequence(), (int) (offset - batch.baseOffset()));
  }

  @Override
  public int sizeInBytes() {
    return sizeBytes;
  }

  @Override
  public int keySize() {
    return key.size();
  }

  @Override
  public boolean hasKey() {
    return key.size() >= 0;
  }

  @Override
  public int valueSize() {
    return value.size();
  }

  @Override
  public boolean hasValue() {
    return value.size() >= 0;
  }

  // In the current format, the following are properties of the batch.

  @Override
  public void ensureValid() {}

  @Override
  public boolean hasMagic(byte magic) {
    return magic >= RecordBatch.MAGIC_VALUE_V2;
  }

  @Override
  public boolean isCompressed() {
    return false;
  }

  @Override
  public boolean hasTimestampType(TimestampType type) {
    return false;
  }
}
