package io.milena.storage;

import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Prepares and completes the flushes of a log. {@link PendingFlush} does the I/O. */
final class LogFlusher {

  /** The number of completed flushes of all logs. */
  static final LongAdder COMPLETED = new LongAdder();

  private LogFlusher() {}

  /** See {@link PartitionLog#prepareFlush}. */
  static PendingFlush prepare(LogState log, long upToOffset) {
    long offset = Math.min(upToOffset, log.logEndOffset);
    List<Segment> behind = new ArrayList<>();
    List<Path> snapshots = new ArrayList<>();
    if (offset > log.recoveryPoint) {
      // A segment that ends at the recovery point may have been flushed before it was sealed, and
      // then its indexes are not written yet.
      int first = log.view.floor(log.recoveryPoint);
      if (first > 0 && log.segments.get(first - 1).hasUnwrittenIndexes()) {
        first--;
      }
      for (int i = first; i < log.segments.count(); i++) {
        Segment segment = log.segments.get(i);
        // The recovery point must advance even if retention has deleted all unflushed records.
        if (segment.baseOffset() < offset || i == 0) {
          behind.add(segment);
        }
        // Recovery restores the producer state from the snapshot that was taken at the last roll.
        if (segment.baseOffset() >= log.recoveryPoint && segment.baseOffset() <= offset) {
          snapshots.add(
              LogFiles.file(log.directory, segment.baseOffset(), LogFiles.PRODUCER_SNAPSHOT));
        }
      }
    }

    if (log.hasNewSummary && (!behind.isEmpty() || log.segments.count() > 1)) {
      for (Segment segment : log.segments.array()) {
        if (segment.hasUnflushedSummary() && !behind.contains(segment)) {
          behind.add(segment);
        }
      }
    }
    return new PendingFlush(log, behind, snapshots, offset);
  }

  /** See {@link PartitionLog#completeFlush}. */
  static LogStep<Void> complete(LogState log, PendingFlush flush) {
    if (flush.isEmpty() || flush.truncationsBefore != log.truncations) {
      return LogStep.done();
    }
    COMPLETED.increment();
    long reached = flush.offset();
    if (flush.unsealed != null && flush.unsealed != log.segments.active()) {
      // The segment was rolled during the flush, so its indexes are not on disk yet. The next flush
      // covers it.
      reached = Math.min(reached, flush.unsealed.baseOffset());
    }
    log.directoryChangesForced = flush.directoryChanges;
    log.recoveryPoint = Math.max(log.recoveryPoint, reached);
    if (!log.hasNewSummary) {
      return LogStep.done();
    }
    // The next flush syncs this entry. Until then, a power failure only causes a longer scan.
    return LogState.unlessShortage(() -> log.manifest.persist(log.listing(flush.activeBaseOffset)))
        .thenAccept(isListed ->
            log.hasNewSummary = !isListed || flush.directoryChanges != log.directoryChanges);
  }
}
