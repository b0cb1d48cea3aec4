package io.milena.share.actor;

import io.milena.broker.coordinator.Moment;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.replication.ReplicaView;
import io.milena.share.Acquisition;
import io.milena.share.DeliveryTerms;
import io.milena.share.Redrive;
import io.milena.share.partition.SharePartition;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;

/**
 * Advances the cursor of a share-partition through the log. Unless the group's settings depend on
 * the content of records, it reads only batch headers.
 */
final class LogScanner {

  /**
   * The work of one call, so that a long run of filtered or delayed records does not delay
   * acknowledgements or the other connections of a network loop.
   */
  private static final int SCAN_BYTES_MAX = 4 * 1024 * 1024;

  /** The number of bytes that each record counts as, in addition to its stored size. */
  private static final long RECORD_COST_BYTES = 256;

  /** The number of offsets that are read at once. A compressed batch can have millions. */
  private static final int STEP_OFFSETS_MAX = 65_536;

  private final SharePartition partition;
  private final BatchDecoder decoder;

  private final String groupId;

  private final RecordExaminer examiner;
  private boolean measuresRecords;
  private CompactionState checkedCompaction = CompactionState.NONE;

  /** The work of the current pass over the log, including the bytes that it has decompressed. */
  private long scannedBytes;

  LogScanner(
      SharePartition partition,
      BatchDecoder decoder,
      ShareEnvironment environment,
      String groupId,
      String topic) {
    this.partition = partition;
    this.decoder = decoder;

    this.groupId = groupId;

    this.examiner =
        new RecordExaminer(
            partition,
            decoder,
            environment.filters(),
            () -> environment.retentionMs().applyAsLong(topic));
  }

  /**
   * Makes further records count with their decompressed size, which requires decompressing them.
   */
  void measureRecords() {
    measuresRecords = true;
  }

  /**
   * Returns the acquired records, of which there is at least one, without those that must not be
   * sent.
   */
  Acquisition recheck(
      Acquisition acquisition, ReplicaView view, ShareGroupConfig config, Moment now)
      throws IOException {
    if (!partition.needsRecheck(acquisition.ranges().getFirst().firstOffset())) {
      return acquisition;
    }
    examiner.update(config);
    return examiner.recheck(acquisition, view, now);
  }

  /**
   * Reads until a request of this size can be served.
   *
   * @return whether it stopped early, and should be called again
   */
  boolean scan(ReplicaView view, ShareGroupConfig config, int requested, Moment now)
      throws IOException {
    long endOffset = endOffset(view, config);
    if (!view.log().compaction().equals(checkedCompaction)) {
      unblockCompacted(view.log(), endOffset);
    }
    boolean hasMoreToReread = reread(view.log(), endOffset, config, now);
    return readAhead(view, endOffset, config, requested, now) || hasMoreToReread;
  }

  private void unblockCompacted(LogView log, long endOffset) throws IOException {
    BatchFinder batches = new BatchFinder(log, endOffset, true);
    for (long offset : partition.heldOffsets()) {
      StoredBatch batch = offset < log.compaction().compactedOffset() ? batches.find(offset) : null;
      if (batch != null && !contains(batch, offset)) {
        partition.onHeldCompacted(offset);
      }
    }
    checkedCompaction = log.compaction();
  }

  private boolean contains(StoredBatch batch, long offset) throws IOException {
    if (offset < batch.baseOffset() || !batch.hasGaps()) {
      return offset >= batch.baseOffset();
    }
    boolean[] isFound = {false};
    decoder.forEach(batch, offset, offset, _ -> isFound[0] = true);
    return isFound[0];
  }

  /** Refills the queues of hot keys, and returns whether it stopped early. */
  private boolean reread(LogView log, long endOffset, ShareGroupConfig config, Moment now)
      throws IOException {
    BatchFinder batches = null;
    long previousOffset = Long.MAX_VALUE;
    scannedBytes = 0;
    for (long offset = partition.nextReread(now); offset >= 0; offset = partition.nextReread(now)) {
      if (scannedBytes >= SCAN_BYTES_MAX) {
        return true;
      }
      if (batches == null || offset < previousOffset) {
        batches = new BatchFinder(log, endOffset, true);
      }
      previousOffset = offset;
      StoredBatch batch = batches.find(offset);
      if (batch == null) {
        break;
      }
      scannedBytes += batch.sizeBytes() + RECORD_COST_BYTES * batch.recordCount();
      examiner.update(config);
      decode(
          batch,
          batch.baseOffset(),
          batch.lastOffset(),
          record ->
              partition.onReread(
                  record.offset(),
                  batch.maxTimestampMs(),
                  record.sizeInBytes(),
                  examiner.termsOf(record, batch.isRedrive(), now),
                  now));
      partition.rereadTo(batch.lastOffset() + 1);
    }
    return false;
  }

  /** Advances the cursor, and returns whether it stopped early. */
  private boolean readAhead(
      ReplicaView view, long endOffset, ShareGroupConfig config, int requested, Moment now)
      throws IOException {
    boolean isCommitted = config.isolationLevel() == IsolationLevel.READ_COMMITTED;
    if (partition.cursor() >= endOffset || partition.needsRecords(requested) == 0) {
      return false;
    }
    examiner.update(config);
    BatchFinder batches = new BatchFinder(view.log(), endOffset, true);
    scannedBytes = 0;
    while (partition.needsRecords(requested) > 0) {
      if (scannedBytes >= SCAN_BYTES_MAX) {
        return true;
      }
      StoredBatch batch = batches.find(partition.cursor());
      if (batch == null) {
        break;
      }
      scannedBytes += batch.sizeBytes() + RECORD_COST_BYTES * batch.recordCount();
      if (!batch.has(BatchLayout.CONTROL_FLAG) && !(isCommitted && isAborted(view.log(), batch))) {
        add(batch, config, now);
      } else {
        partition.onCompactedUpTo(batch.baseOffset());
        partition.skipTo(batch.lastOffset() + 1);
      }
    }
    return false;
  }

  /** Returns the exclusive end of the part of the log that a group may read. */
  static long endOffset(ReplicaView view, ShareGroupConfig config) {
    return config.isolationLevel() == IsolationLevel.READ_COMMITTED
        ? view.lastStableOffset()
        : view.highWatermark();
  }

  /** Returns whether a batch below the last stable offset belongs to an aborted transaction. */
  static boolean isAborted(LogView log, StoredBatch batch) throws IOException {
    return batch.has(BatchLayout.TRANSACTIONAL_FLAG)
        && log.abortedTransactions(batch.baseOffset(), batch.baseOffset() + 1).stream()
            .anyMatch(aborted -> aborted.producerId() == batch.producerId());
  }

  private void add(StoredBatch batch, ShareGroupConfig config, Moment now) throws IOException {
    long firstOffset = Math.max(batch.baseOffset(), partition.cursor());
    long lastOffset = Math.min(batch.lastOffset(), firstOffset + STEP_OFFSETS_MAX - 1);
    if (batch.hasGaps()
        || batch.isRedrive()
        || dependsOnContent(config)
        || (measuresRecords && batch.has(BatchLayout.COMPRESSION_MASK))) {
      boolean[] startsBatch = {true};
      decode(
          batch,
          firstOffset,
          lastOffset,
          record -> {
            if (record.offset() >= partition.cursor()
                && (isForGroup(batch, record) || !partition.onFiltered(record.offset()))) {
              partition.onRecord(
                  record.offset(),
                  batch.maxTimestampMs(),
                  record.sizeInBytes(),
                  startsBatch[0],
                  examiner.termsOf(record, batch.isRedrive(), now),
                  now);
              startsBatch[0] = false;
            }
          });
    } else {
      int sizeBytes = Math.ceilDiv(batch.sizeBytes(), batch.recordCount());
      for (long offset = firstOffset; offset <= lastOffset; offset++) {
        partition.onRecord(
            offset,
            batch.maxTimestampMs(),
            sizeBytes,
            offset == firstOffset,
            DeliveryTerms.NONE,
            now);
      }
    }
    partition.onCompactedUpTo(lastOffset + 1);
  }

  private boolean isForGroup(StoredBatch batch, LogRecord record) {
    return (batch.isRedrive() && record.hasKeyAndHeaders())
        ? !Redrive.isForOtherGroup(record.headers(), groupId)
        : examiner.matches(record);
  }

  private void decode(
      StoredBatch batch, long firstOffset, long lastOffset, Consumer<LogRecord> action)
      throws IOException {
    boolean isCompressed = batch.has(BatchLayout.COMPRESSION_MASK);
    decoder.forEach(
        batch,
        firstOffset,
        lastOffset,
        record -> {
          scannedBytes += isCompressed ? record.sizeInBytes() : 0;
          action.accept(record);
        });
  }

  private static boolean dependsOnContent(ShareGroupConfig config) {
    return config.isOrderedByKey()
        || config.isDelayEnabled()
        || config.isExpiryEnabled()
        || !config.filter().isEmpty();
  }
}
