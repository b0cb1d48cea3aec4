package io.milena.share.actor;

import io.milena.common.budget.HeapPart;
import io.milena.common.budget.WorkingMemory;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Decodes batches, and caches the records of the last one from the requested offset onwards.
 * Consumers that take one record at a time therefore do not cause a batch to be read and
 * decompressed for each of its records.
 */
final class BatchDecoder {

  private static final int CACHED_BYTES_MAX = 2 * 1024 * 1024;

  /** The memory for the large records that all share-partitions are examining. */
  private static final WorkingMemory MEMORY = WorkingMemory.of(HeapPart.SHARE_FILTERS);

  /**
   * The memory for their decompressors, which is always reserved before {@link #MEMORY}. It is
   * separate from that of appends, which must not wait for the filter of a group.
   */
  private static final WorkingMemory BLOCKS = WorkingMemory.of(HeapPart.SHARE_FILTER_BLOCKS);

  /** All records of a batch from one offset to another, both inclusive. */
  private record Cached(
      StoredBatch batch,
      long firstOffset,
      long lastOffset,
      List<LogRecord> records,
      long sizeBytes) {

    boolean covers(long first, long last) {
      return firstOffset <= first && last <= lastOffset;
    }

    void forEach(long first, long last, Consumer<LogRecord> action) {
      for (int i = indexOf(first); i < records.size() && records.get(i).offset() <= last; i++) {
        action.accept(records.get(i));
      }
    }

    /** Returns the index of the first record at or after an offset. */
    private int indexOf(long offset) {
      // The distance is the index, unless compaction has removed records.
      int index = Math.clamp(offset - firstOffset, 0, records.size());
      while (index > 0 && records.get(index - 1).offset() >= offset) {
        index--;
      }
      return index;
    }
  }

  private @Nullable Cached cached;

  /**
   * Returns the batch whose records between two inclusive offsets are cached, or null. Its file may
   * have been replaced or deleted since, so only its header and these records may be used.
   */
  @Nullable StoredBatch cachedBatch(long firstOffset, long lastOffset) {
    return cached != null && cached.covers(firstOffset, lastOffset) ? cached.batch() : null;
  }

  /** Passes the records between two inclusive offsets of a batch to an action, in offset order. */
  void forEach(StoredBatch batch, long firstOffset, long lastOffset, Consumer<LogRecord> action)
      throws IOException {
    // The header includes the checksum, which changes when compaction rewrites the batch.
    if (cached != null
        && cached.covers(firstOffset, lastOffset)
        && cached.batch().header().equals(batch.header())) {
      cached.forEach(firstOffset, lastOffset, action);
    } else {
      clear();
      Cached decoded = decode(batch, firstOffset, lastOffset, action);
      cached = batch.sizeBytes() <= CACHED_BYTES_MAX ? decoded : null;
    }
  }

  private static Cached decode(
      StoredBatch batch, long firstOffset, long lastOffset, Consumer<LogRecord> action)
      throws IOException {
    RecordBatch bytes = RegionReader.read(batch.bytes()).firstBatch();
    bytes.ensureValid();
    List<LogRecord> kept = new ArrayList<>();
    long keptBytes = 0;
    long lastCachedOffset = batch.lastOffset();
    try (var _ = BLOCKS.reserve(BatchReader.bufferBytes(bytes));
        BatchReader records = BatchReader.openReserved(bytes)) {
      while (records.advanceTo(firstOffset)
          && records.offset() <= Math.max(lastOffset, lastCachedOffset)) {
        try (var _ = MEMORY.reserve(records.workingBytes())) {
          LogRecord record = records.read();
          long sizeBytes = LogRecord.heapBytes(record);
          if (record.offset() <= lastCachedOffset && keptBytes + sizeBytes <= CACHED_BYTES_MAX) {
            kept.add(record);
            keptBytes += sizeBytes;
          } else {
            lastCachedOffset = Math.min(lastCachedOffset, record.offset() - 1);
          }
          if (record.offset() <= lastOffset) {
            action.accept(record);
          }
        }
      }
    }
    // The records refer to their batch.
    return new Cached(batch, firstOffset, lastCachedOffset, kept, keptBytes + batch.sizeBytes());
  }

  void clear() {
    cached = null;
  }

  long memoryBytes() {
    return cached == null ? 0 : cached.sizeBytes();
  }
}
