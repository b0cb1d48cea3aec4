package io.milena.share.actor;

import io.milena.log.batch.CompressedBatches;
import io.milena.log.segment.RegionReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * Decodes batches, and caches the last one. Consumers that take one record at a time therefore do
 * not cause a batch to be read and decompressed for each of its records.
 */
final class BatchDecoder {

  private static final int CACHED_BYTES_MAX = 2 * 1024 * 1024;

  /** The estimated heap size of a decoded record, apart from its bytes. */
  private static final int RECORD_OVERHEAD_BYTES = 160;

  /** The header of the cached batch. It includes the offset and the checksum. */
  private @Nullable ByteBuffer cachedHeader;

  private List<Record> cached = List.of();
  private long cachedBytes;

  /** Passes each record of a batch to an action, in offset order. */
  void forEach(StoredBatch batch, Consumer<Record> action) throws IOException {
    if (batch.header().equals(cachedHeader)) {
      cached.forEach(action);
      return;
    }
    clear();
    DefaultRecordBatch bytes =
        (DefaultRecordBatch) RegionReader.read(batch.bytes()).batches().iterator().next();
    bytes.ensureValid();
    List<Record> decoded = new ArrayList<>();
    long decodedBytes = 0;
    try (CloseableIterator<Record> records =
        bytes.streamingIterator(BufferSupplier.NO_CACHING, CompressedBatches.RECORD_BYTES_MAX)) {
      while (records.hasNext()) {
        Record record = records.next();
        decodedBytes +=
            record.sizeInBytes() + RECORD_OVERHEAD_BYTES * (1L + record.headers().length);
        if (decodedBytes <= CACHED_BYTES_MAX) {
          decoded.add(record);
        }
        action.accept(record);
      }
    }
    if (decodedBytes <= CACHED_BYTES_MAX) {
      cachedHeader = batch.header();
      cached = decoded;
      cachedBytes = decodedBytes;
    }
  }

  void clear() {
    cachedHeader = null;
    cached = List.of();
    cachedBytes = 0;
  }

  long memoryBytes() {
    return cachedBytes;
  }
}
