package io.milena.storage;

import io.milena.storage.journal.JournalWriter;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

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

  /** See {@link PartitionLog#flushWithJournal}. */
  static boolean flushWithJournal(LogState log, Consumer<PendingFlush> onSynced) {
    JournalWriter writer = LogJournaling.writer(log);
    if (writer == null || !writer.covers(log.recoveryPoint, log.logEndOffset)) {
      return false;
    }
    PendingFlush withoutFiles = new PendingFlush(log, List.of(), List.of(), log.recoveryPoint);
    writer.whenSynced(log.recoveryPoint, () -> onSynced.accept(withoutFiles));
    return true;
  }

  /** See {@link PartitionLog#completeFlush}. */
  static LogStep<Void> complete(LogState log, PendingFlush flush) {
    if (flush.truncationsBefore != log.truncations) {
      return LogStep.done();
    }
    if (flush.isEmpty()) {
      advanceTo(log, log.recoveryPoint);
      return LogStep.done();
    }
    long reached = flush.offset();
    if (flush.unsealed != null && flush.unsealed != log.segments.active()) {
      // The segment was rolled during the flush, so its indexes are not on disk yet. The next flush
      // covers it.
      reached = Math.min(reached, flush.unsealed.baseOffset());
    }
    log.directoryChangesForced = flush.directoryChanges;
    advanceTo(log, Math.max(log.recoveryPoint, reached));
    List<ManifestEvent> events = new ArrayList<>(LogJournaling.joining(log));
    if (!log.hasNewSummary && events.isEmpty()) {
      return LogStep.done();
    }
    events.addAll(log.unlistedSegments(log.manifest.state(), flush.activeBaseOffset));
    // The next flush syncs this entry. Until then, a power failure only causes a longer scan.
    return LogState.unlessShortage(() -> log.manifest.persist(ManifestWrite.required(events)))
        .thenAccept(isListed ->
            log.hasNewSummary = !isListed || flush.directoryChanges != log.directoryChanges);
  }

  /** Advances the recovery point to an offset, and past the later records in the journal. */
  private static void advanceTo(LogState log, long flushedOffset) {
    JournalWriter writer = LogJournaling.writer(log);
    long reached = writer == null ? flushedOffset : writer.onFlushed(flushedOffset);
    if (reached > log.recoveryPoint) {
      COMPLETED.increment();
      log.recoveryPoint = reached;
    }
  }
}
