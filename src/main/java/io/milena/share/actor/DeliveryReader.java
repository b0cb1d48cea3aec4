package io.milena.share.actor;

import io.milena.common.budget.RecordLimits;
import io.milena.replication.ReplicaView;
import io.milena.share.AcquiredRange;
import io.milena.share.Acquisition;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongConsumer;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of one acquisition. A batch of which at least half is acquired is sent whole,
 * and adjacent ones are sent from the file without a copy. From any other batch, the acquired
 * records are copied to a new one.
 */
final class DeliveryReader {

  /**
   * A larger batch is sent whole only if all of its records are acquired, because the others do not
   * count against the size limit of the fetch.
   */
  private static final int PARTIAL_BATCH_BYTES_MAX = 32 * 1024;

  private final Acquisition acquisition;
  private final BatchDecoder decoder;

  /** The acquired offsets in ascending order. */
  private final long[] offsets;

  /** The indexes of the offsets that have a record in the log. */
  private final BitSet found = new BitSet();

  private final List<BaseRecords> parts = new ArrayList<>();

  /** The first of the adjacent whole batches that are not in {@link #parts} yet. */
  private @Nullable StoredBatch runStart;

  private int runBytes;

  DeliveryReader(Acquisition acquisition, BatchDecoder decoder) {
    this.acquisition = acquisition;
    this.decoder = decoder;
    this.offsets = offsetsOf(acquisition.ranges());
  }

  private static long[] offsetsOf(List<AcquiredRange> ranges) {
    long count = 0;
    for (AcquiredRange range : ranges) {
      count += range.lastOffset() - range.firstOffset() + 1;
    }
    long[] offsets = new long[Math.toIntExact(count)];
    int index = 0;
    for (AcquiredRange range : ranges) {
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        offsets[index++] = offset;
      }
    }
    return offsets;
  }

  /**
   * Reads the records. This method may be called once.
   *
   * @param onCompacted receives the acquired offsets that have no record anymore, unless reading
   *     fails. They are not part of the result.
   */
  Delivery read(ReplicaView view, LongConsumer onCompacted) throws IOException {
    if (!addFromCache()) {
      addFromLog(view);
    }
    BaseRecords records = parts.size() == 1 ? parts.getFirst() : concatenate();
    return new Delivery(rangesFound(onCompacted), records, acquisition.remaining());
  }

  /** Copies the records if the decoder has all of them, which needs no access to the log. */
  private boolean addFromCache() throws IOException {
    StoredBatch batch = decoder.cachedBatch(offsets[0], offsets[offsets.length - 1]);
    return batch != null
        && !isWorthSendingWhole(batch, offsets.length)
        && addCopy(batch, 0, offsets.length);
  }

  private void addFromLog(ReplicaView view) throws IOException {
    found.clear();

    BatchFinder batches = new BatchFinder(view.log(), view.highWatermark(), false);
    int from = 0;
    while (from < offsets.length) {
      StoredBatch batch = batches.find(offsets[from]);
      if (batch == null) {
        break;
      }
      from = indexOf(Math.max(offsets[from], batch.baseOffset()));
      int to = indexOf(batch.lastOffset() + 1);
      if (to > from) {
        add(batch, from, to);
      }
      from = to;
    }
    endRun();
  }

  /** Returns the index of the first acquired offset at or after an offset. */
  private int indexOf(long offset) {
    int index = Arrays.binarySearch(offsets, offset);
    return index >= 0 ? index : -index - 1;
  }

  private void add(StoredBatch batch, int from, int to) throws IOException {
    if (isWorthSendingWhole(batch, to - from)) {
      found.set(from, to);
      addWhole(batch);
    } else if (!addCopy(batch, from, to)) {
      addWhole(batch);
    }
  }

  private static boolean isWorthSendingWhole(StoredBatch batch, int acquired) {
    return !batch.hasGaps()
        && (acquired == batch.recordCount()
            || (2 * acquired >= batch.recordCount()
                && batch.sizeBytes() <= PARTIAL_BATCH_BYTES_MAX));
  }

  /**
   * Copies the acquired records, or returns false if the whole compressed batch is smaller or they
   * are too large.
   */
  private boolean addCopy(StoredBatch batch, int from, int to) throws IOException {
    List<Record> subset = new ArrayList<>();
    long[] subsetBytes = {0};
    long[] heapBytes = {0};
    decoder.forEach(
        batch,
        offsets[from],
        offsets[to - 1],
        record -> {
          int index = Arrays.binarySearch(offsets, from, to, record.offset());
          if (index >= 0) {
            found.set(index);
            heapBytes[0] += LogRecord.heapBytes(record);
            boolean fits = record.isComplete() && heapBytes[0] <= RecordLimits.RECORD_BYTES_MAX;
            subsetBytes[0] += fits ? record.sizeInBytes() : batch.sizeBytes();
            if (subsetBytes[0] < batch.sizeBytes()) {
              subset.add(record);
            }
          }
        });
    if (subsetBytes[0] >= batch.sizeBytes()) {
      return false;
    }
    if (!subset.isEmpty()) {
      endRun();
      parts.add(batch.withOnly(subset));
    }
    return true;
  }

  private void addWhole(StoredBatch batch) {
    if (runStart == null
        || !runStart.region().equals(batch.region())
        || runStart.position() + runBytes != batch.position()) {
      endRun();
      runStart = batch;
    }
    runBytes += batch.sizeBytes();
  }

  private void endRun() {
    if (runStart != null) {
      parts.add(runStart.region().slice(runStart.position(), runBytes));
      runStart = null;
      runBytes = 0;
    }
  }

  private MemoryRecords concatenate() {
    ByteBuffer all = ByteBuffer.allocate(parts.stream().mapToInt(BaseRecords::sizeInBytes).sum());
    parts.forEach(part -> all.put(RegionReader.inMemory(part).buffer()));
    return MemoryRecords.readableRecords(all.flip());
  }

  private List<AcquiredRange> rangesFound(LongConsumer onCompacted) {
    if (found.cardinality() == offsets.length) {
      return acquisition.ranges();
    }
    List<AcquiredRange> ranges = new ArrayList<>();
    int index = 0;
    for (AcquiredRange range : acquisition.ranges()) {
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        if (found.get(index++)) {
          ranges.add(new AcquiredRange(offset, offset, range.deliveryCount()));
        } else {
          onCompacted.accept(offset);
        }
      }
    }
    return ranges;
  }
}
