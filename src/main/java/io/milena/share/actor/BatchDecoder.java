package io.milena.share.actor;

import io.milena.storage.batch.CompressedBatches;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * Decodes batches, and caches the records of the last one from the requested offset onwards.
 * Consumers that take one record at a time therefore do not cause a batch to be read and
 * decompressed for each of its records.
 */
final class BatchDecoder {

  private static final int CACHED_BYTES_MAX = 2 * 1024 * 1024;

  /** The estimated heap size of a decoded record, apart from its bytes. */
  private static final int RECORD_OVERHEAD_BYTES = 160;

  /** All records of a batch from one offset to another, both inclusive. */
  private record Cached(
      StoredBatch batch, long firstOffset, long lastOffset, List<Record> records, long sizeBytes) {

    boolean covers(long first, long last) {
      return firstOffset <= first && last <= lastOffset;
    }

    void forEach(long first, long last, Consumer<Record> action) {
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

  /** Passes each record of a batch to an action, in offset order. */
  void forEach(StoredBatch batch, Consumer<Record> action) throws IOException {
    forEach(batch, batch.baseOffset(), batch.lastOffset(), action);
  }

  /** Passes the records between two inclusive offsets of a batch to an action, in offset order. */
  void forEach(StoredBatch batch, long firstOffset, long lastOffset, Consumer<Record> action)
      throws IOException {
    // The header includes the checksum, which changes when compaction rewrites the batch.
    if (cached != null
        && cached.covers(firstOffset, lastOffset)
        && cached.batch().header().equals(batch.header())) {
      cached.forEach(firstOffset, lastOffset, action);
    } else {
      clear();
      Cached decoded = decode(batch, firstOffset, lastOffset, action);
      cached = decoded.sizeBytes() <= CACHED_BYTES_MAX ? decoded : null;
    }
  }

  private static Cached decode(
      StoredBatch batch, long firstOffset, long lastOffset, Consumer<Record> action)
      throws IOException {
    DefaultRecordBatch bytes =
        (DefaultRecordBatch) RegionReader.read(batch.bytes()).batches().iterator().next();
    bytes.ensureValid();
    List<Record> kept = new ArrayList<>();
    long keptBytes = 0;
    long keptThrough = batch.lastOffset();
    try (CloseableIterator<Record> records =
        bytes.streamingIterator(BufferSupplier.NO_CACHING, CompressedBatches.RECORD_BYTES_MAX)) {
      for (long offset = -1; offset < Math.max(lastOffset, keptThrough) && records.hasNext(); ) {
        Record record = records.next();
        offset = record.offset();
        if (offset >= firstOffset && offset <= keptThrough) {
          long sizeBytes =
              record.sizeInBytes() + RECORD_OVERHEAD_BYTES * (1L + record.headers().length);
          if (keptBytes + sizeBytes <= CACHED_BYTES_MAX) {
            kept.add(record);
            keptBytes += sizeBytes;
          } else {
            keptThrough = offset - 1;
          }
        }
        if (offset >= firstOffset && offset <= lastOffset) {
          action.accept(record);
        }
      }
    }
    // The records of an uncompressed batch refer to the buffer of the whole batch.
    return new Cached(
        batch, firstOffset, keptThrough, kept, Math.max(keptBytes, batch.sizeBytes()));
  }

  void clear() {
    cached = null;
  }

  long memoryBytes() {
    return cached == null ? 0 : cached.sizeBytes();
  }
}
