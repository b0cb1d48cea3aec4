package io.milena.broker.coordinator;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Writes the records of a coordinator as one uncompressed batch. The result equals that of {@link
 * MemoryRecords#withRecords}, which passes each byte of a record's header through two streams.
 */
public final class BatchWriter {

  /** Sequence numbers are not checked for coordinator writes, but a producer's batch has one. */
  private static final int ANY_SEQUENCE = 0;

  private BatchWriter() {}

  /**
   * Returns the batch, or no batch if there are no records.
   *
   * @param producer the producer in whose transaction the records are written, or null
   */
  public static MemoryRecords write(
      CoordinatorKind kind,
      List<CoordinatorRecord> records,
      Effects.@Nullable Producer producer,
      long timestampMs) {
    int count = records.size();
    if (count == 0) {
      return MemoryRecords.EMPTY;
    }
    ByteBuffer[] keys = new ByteBuffer[count];
    @Nullable ByteBuffer[] values = new ByteBuffer[count];
    int sizeBytes = DefaultRecordBatch.RECORD_BATCH_OVERHEAD;
    for (int i = 0; i < count; i++) {
      keys[i] = kind.encodeKey(records.get(i));
      values[i] = kind.encodeValue(records.get(i));
      int bodyBytes = bodyBytes(i, keys[i], values[i]);
      sizeBytes += ByteUtils.sizeOfVarint(bodyBytes) + bodyBytes;
    }
    ByteBuffer out = ByteBuffer.allocate(sizeBytes);
    out.position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
    for (int i = 0; i < count; i++) {
      ByteUtils.writeVarint(bodyBytes(i, keys[i], values[i]), out);
      out.put((byte) 0); // attributes
      out.put((byte) 0); // timestamp delta
      ByteUtils.writeVarint(i, out);
      writeField(keys[i], out);
      writeField(values[i], out);
      out.put((byte) 0); // number of headers
    }
    DefaultRecordBatch.writeHeader(
        out.rewind(),
        /* baseOffset= */ 0,
        /* lastOffsetDelta= */ count - 1,
        sizeBytes,
        RecordBatch.MAGIC_VALUE_V2,
        CompressionType.NONE,
        TimestampType.CREATE_TIME,
        timestampMs,
        timestampMs,
        producer == null ? RecordBatch.NO_PRODUCER_ID : producer.id(),
        producer == null ? RecordBatch.NO_PRODUCER_EPOCH : producer.epoch(),
        producer == null ? RecordBatch.NO_SEQUENCE : ANY_SEQUENCE,
        /* isTransactional= */ producer != null,
        /* isControlBatch= */ false,
        /* isDeleteHorizonSet= */ false,
        RecordBatch.NO_PARTITION_LEADER_EPOCH,
        count);
    return MemoryRecords.readableRecords(out.rewind());
  }

  private static int bodyBytes(int offsetDelta, ByteBuffer key, @Nullable ByteBuffer value) {
    return DefaultRecord.sizeOfBodyInBytes(
        offsetDelta,
        0,
        key.remaining(),
        value == null ? -1 : value.remaining(),
        Record.EMPTY_HEADERS);
  }

  private static void writeField(@Nullable ByteBuffer field, ByteBuffer out) {
    ByteUtils.writeVarint(field == null ? -1 : field.remaining(), out);
    if (field != null) {
      out.put(field);
    }
  }
}
