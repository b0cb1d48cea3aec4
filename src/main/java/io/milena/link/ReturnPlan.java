package io.milena.link;

import io.milena.storage.batch.BatchReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * The writes that reproduce a range of a promoted partition in Kafka at the same offsets. Kafka
 * accepts neither gaps nor the transactions of another cluster. Committed records therefore become
 * batches of an idempotent producer, and every other offset becomes an abort marker of a second
 * producer, which consumers skip.
 */
public final class ReturnPlan {

  /** The ID of the producer of the records. No cluster allocates IDs that are this high. */
  public static final long RECORD_PRODUCER_ID = 1L << 62;

  /** The ID of the producer of the markers. */
  public static final long MARKER_PRODUCER_ID = RECORD_PRODUCER_ID + 1;

  /** A plan ends when it has this many bytes of uncompressed records. */
  public static final int BYTES_MAX = 512 * 1024;

  private static final int MARKERS_PER_WRITE_MAX = 500;
  private static final int WRITES_MAX = 64;

  /**
   * The part of a plan that one request writes.
   *
   * @param count the number of offsets
   * @param batch the records, or null for markers
   */
  public record Write(long offset, int count, @Nullable MemoryRecords batch) {}

  private final Deque<Write> writes = new ArrayDeque<>();
  private final List<SimpleRecord> pending = new ArrayList<>();
  private final int batchBytesMax;
  private CompressionType compression = CompressionType.NONE;
  private long pendingBytes;
  private long totalBytes;
  private long nextOffset;
  private int nextSequence;

  /**
   * Creates a plan.
   *
   * @param local a {@code read_committed} response for the offset
   * @param offset the log end offset in Kafka
   * @param sequence the next sequence number that Kafka expects from the producer of the records
   * @param maxMessageBytes the topic's {@code max.message.bytes}
   */
  public ReturnPlan(PartitionData local, long offset, int sequence, int maxMessageBytes) {
    nextOffset = offset;
    nextSequence = sequence;
    // Records grow in a new batch, because their offset and timestamp deltas do.
    batchBytesMax = maxMessageBytes / 4;
    CommittedRecords committed = new CommittedRecords(local);
    for (RecordBatch batch : CommittedRecords.recordsOf(local).batches()) {
      batch.ensureValid();
      if ((committed.isVisible(batch) && !addRecords(batch)) || !fillUpTo(batch.nextOffset())) {
        break;
      }
    }
    endBatch();
  }

  /** Returns the remaining writes in order. The caller removes those that it has completed. */
  public Deque<Write> writes() {
    return writes;
  }

  /** Returns the log end offset after all writes. */
  public long endOffset() {
    return nextOffset;
  }

  /** Returns the next sequence number after all writes. */
  public int endSequence() {
    return nextSequence;
  }

  /** Returns false if the plan is full. */
  private boolean addRecords(RecordBatch batch) {
    try (BatchReader reader = BatchReader.open(batch)) {
      while (reader.advanceTo(nextOffset)) {
        if (totalBytes >= BYTES_MAX || !fillUpTo(reader.offset())) {
          return false;
        }
        if (pendingBytes + reader.sizeBytes() > batchBytesMax) {
          endBatch();
        }
        compression = batch.compressionType();
        pending.add(new SimpleRecord(reader.read()));
        pendingBytes += reader.sizeBytes();
        totalBytes += reader.sizeBytes();
        nextOffset++;
      }
    }
    return true;
  }

  /** Adds markers up to an exclusive offset, and returns false if the plan is full. */
  private boolean fillUpTo(long offset) {
    while (nextOffset < offset && writes.size() < WRITES_MAX) {
      endBatch();
      Write last = writes.peekLast();
      long from =
          last != null && last.batch() == null && last.count() < MARKERS_PER_WRITE_MAX
              ? writes.removeLast().offset()
              : nextOffset;
      nextOffset = Math.min(offset, from + MARKERS_PER_WRITE_MAX);
      writes.add(new Write(from, (int) (nextOffset - from), null));
    }
    return writes.size() < WRITES_MAX;
  }

  private void endBatch() {
    if (pending.isEmpty()) {
      return;
    }
    MemoryRecords batch =
        MemoryRecords.withIdempotentRecords(
            Compression.of(compression).build(),
            RECORD_PRODUCER_ID,
            (short) 0,
            nextSequence,
            pending.toArray(SimpleRecord[]::new));
    writes.add(new Write(nextOffset - pending.size(), pending.size(), batch));
    nextSequence = DefaultRecordBatch.incrementSequence(nextSequence, pending.size());
    pending.clear();
    pendingBytes = 0;
  }
}
