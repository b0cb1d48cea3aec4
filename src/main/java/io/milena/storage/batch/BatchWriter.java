package io.milena.storage.batch;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.function.IntPredicate;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Copies records to a new batch as a stream, so that only the compressed result is in memory. Its
 * methods throw a {@link RecordTooLargeException} as soon as the result exceeds their size limit.
 */
public final class BatchWriter {

  private static final int COPY_BYTES = 64 * 1024;

  private final ByteBufferOutputStream bytes;
  private final DataOutputStream out;
  private final int bytesMax;

  private BatchWriter(Compression compression, int expectedBytes, int bytesMax) {
    this.bytes = new ByteBufferOutputStream(expectedBytes);
    this.bytesMax = bytesMax;
    bytes.position(BatchLayout.HEADER_BYTES);
    out = new DataOutputStream(compression.wrapForOutput(bytes, RecordBatch.CURRENT_MAGIC_VALUE));
  }

  /**
   * Returns a batch with the same offsets and producer as another, and with some of its records.
   *
   * @param isKept selects at least one record, by its index in the batch
   * @param appendTimeMs the timestamp for all records, or -1 to retain their timestamps
   * @param deleteHorizonMs the time from which tombstones and markers may be removed, if any
   */
  public static ByteBuffer rewrite(
      RecordBatch batch,
      IntPredicate isKept,
      Compression compression,
      long appendTimeMs,
      OptionalLong deleteHorizonMs,
      int bytesMax) {
    boolean hasAppendTime = appendTimeMs != RecordBatch.NO_TIMESTAMP;
    long baseTimestampMs = 0;
    long maxTimestampMs = RecordBatch.NO_TIMESTAMP;
    int count = 0;
    BatchWriter writer = new BatchWriter(compression, batch.sizeInBytes(), bytesMax);
    try (var _ = writer.out;
        BatchReader records = BatchReader.open(batch)) {
      for (int index = 0; records.advance(); index++) {
        if (isKept.test(index)) {
          if (count++ == 0) {
            baseTimestampMs = deleteHorizonMs.orElse(records.timestampMs());
          }
          maxTimestampMs = Math.max(maxTimestampMs, records.timestampMs());
          writer.beginRecord(
              records.timestampMs() - baseTimestampMs,
              (int) (records.offset() - batch.baseOffset()),
              records.unreadBytes());
          writer.copy(records, records.unreadBytes());
        }
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    ByteBuffer result = writer.finish();
    DefaultRecordBatch.writeHeader(
        result,
        batch.baseOffset(),
        (int) (batch.lastOffset() - batch.baseOffset()),
        result.limit(),
        RecordBatch.CURRENT_MAGIC_VALUE,
        compression.type(),
        hasAppendTime ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
        baseTimestampMs,
        hasAppendTime ? appendTimeMs : maxTimestampMs,
        batch.producerId(),
        batch.producerEpoch(),
        batch.baseSequence(),
        batch.isTransactional(),
        batch.isControlBatch(),
        deleteHorizonMs.isPresent(),
        batch.partitionLeaderEpoch(),
        count);
    return result.rewind();
  }

  /**
   * Returns a batch to produce, whose only record has the key and the value of another. It has the
   * compression type of that record's batch.
   */
  public static MemoryRecords copyOf(
      LogRecord record, long timestampMs, Header[] headers, int bytesMax) {
    Compression compression = Compression.of(record.batch().compressionType()).build();
    BatchWriter writer = new BatchWriter(compression, record.batch().sizeInBytes(), bytesMax);
    try (var _ = writer.out;
        BatchReader source = BatchReader.open(record.batch())) {
      source.advanceTo(record.offset());
      int bodyBytes =
          DefaultRecord.sizeOfBodyInBytes(0, 0, record.keySize(), record.valueSize(), headers);
      writer.beginRecord(0, 0, bodyBytes - prefixBytes(0, 0));
      writer.copyField(source); // The key.
      writer.copyField(source); // The value.
      ByteUtils.writeVarint(headers.length, writer.out);
      for (Header header : headers) {
        writer.writeField(Utils.utf8(header.key()));
        writer.writeField(header.value());
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    ByteBuffer result = writer.finish();
    DefaultRecordBatch.writeHeader(
        result,
        0,
        0,
        result.limit(),
        RecordBatch.CURRENT_MAGIC_VALUE,
        compression.type(),
        TimestampType.CREATE_TIME,
        timestampMs,
        timestampMs,
        RecordBatch.NO_PRODUCER_ID,
        RecordBatch.NO_PRODUCER_EPOCH,
        RecordBatch.NO_SEQUENCE,
        false,
        false,
        false,
        RecordBatch.NO_PARTITION_LEADER_EPOCH,
        1);
    return MemoryRecords.readableRecords(result.rewind());
  }

  private static int prefixBytes(long timestampDelta, int offsetDelta) {
    return 1 + ByteUtils.sizeOfVarlong(timestampDelta) + ByteUtils.sizeOfVarint(offsetDelta);
  }

  private void beginRecord(long timestampDelta, int offsetDelta, int contentBytes)
      throws IOException {
    ByteUtils.writeVarint(prefixBytes(timestampDelta, offsetDelta) + contentBytes, out);
    out.write(0); // The attributes are unused.
    ByteUtils.writeVarlong(timestampDelta, out);
    ByteUtils.writeVarint(offsetDelta, out);
  }

  private void copyField(BatchReader source) throws IOException {
    int size = source.readInt();
    ByteUtils.writeVarint(size, out);
    copy(source, size);
  }

  private void writeField(byte @Nullable [] field) throws IOException {
    ByteUtils.writeVarint(field == null ? -1 : field.length, out);
    if (field != null) {
      out.write(field);
    }
  }

  private void copy(BatchReader source, int count) throws IOException {
    for (int left = count; left > 0; left -= COPY_BYTES) {
      out.write(source.readBytes(Math.min(left, COPY_BYTES)));
      checkSize();
    }
  }

  private ByteBuffer finish() {
    checkSize();
    return bytes.buffer().flip();
  }

  private void checkSize() {
    if (bytes.position() > bytesMax) {
      throw new RecordTooLargeException("the rewritten batch exceeds " + bytesMax + " bytes");
    }
  }
}
