package io.milena.share.actor;

import io.milena.share.Redrive;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.FileRegion;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The header of a record batch in the log, and the position of the batch.
 *
 * @param region the part of a segment that contains the whole batch
 * @param position the start of the batch, in bytes from the start of the region
 * @param header the bytes of the header, starting at index 0
 */
record StoredBatch(FileRegion region, int position, ByteBuffer header) {

  long baseOffset() {
    return BatchLayout.baseOffset(header, 0);
  }

  long lastOffset() {
    return BatchLayout.lastOffset(header, 0);
  }

  int sizeBytes() {
    return BatchLayout.sizeBytes(header, 0);
  }

  long maxTimestampMs() {
    return BatchLayout.maxTimestamp(header, 0);
  }

  int recordCount() {
    return BatchLayout.recordCount(header, 0);
  }

  long producerId() {
    return BatchLayout.producerId(header, 0);
  }

  boolean isRedrive() {
    return Redrive.isMarked(producerId(), BatchLayout.baseSequence(header, 0));
  }

  /** Returns whether an attribute is set, such as {@link BatchLayout#CONTROL_FLAG}. */
  boolean has(int flag) {
    return (BatchLayout.attributes(header, 0) & flag) != 0;
  }

  /** Returns whether compaction has removed records from the batch. */
  boolean hasGaps() {
    return recordCount() != lastOffset() - baseOffset() + 1;
  }

  FileRegion bytes() {
    return region.slice(position, sizeBytes());
  }

  /** Returns an uncompressed batch with some of this batch's records, in offset order. */
  MemoryRecords withOnly(List<Record> records) {
    boolean hasAppendTime = has(BatchLayout.LOG_APPEND_TIME_FLAG);
    int sizeBytes = BatchLayout.HEADER_BYTES;
    for (Record record : records) {
      sizeBytes += record.sizeInBytes();
    }
    try (MemoryRecordsBuilder builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(sizeBytes),
            RecordBatch.CURRENT_MAGIC_VALUE,
            Compression.NONE,
            hasAppendTime ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
            records.getFirst().offset(),
            hasAppendTime ? maxTimestampMs() : RecordBatch.NO_TIMESTAMP,
            header.getInt(BatchLayout.LEADER_EPOCH))) {
      records.forEach(builder::append);
      return builder.build();
    }
  }
}
