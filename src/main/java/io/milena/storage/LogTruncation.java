package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentReader;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Truncates the end of a log. */
final class LogTruncation {

  private LogTruncation() {}

  /** See {@link PartitionLog#truncateTo}. */
  static long truncateTo(LogState log, long offset) {
    try {
      long end = removeFrom(log, offset);
      if (offset <= log.firstLostOffset) {
        log.clearLoss();
      }
      return end;
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "truncating to offset " + offset, e);
    }
  }

  private static long removeFrom(LogState log, long offset) throws IOException {
    if (offset >= log.logEndOffset) {
      return log.logEndOffset;
    }
    SegmentList segments = log.segments;
    if (offset < segments.get(0).baseOffset() || offset < log.logStartOffset) {
      truncateFully(log, offset);
      return log.logEndOffset;
    }
    try {
      int last = log.view.floor(offset);
      SegmentReader.Located first = log.view.reader(last).find(offset);
      if (first != null && first.header().baseOffset() < log.logStartOffset) {
        // The batch to remove contains the log start offset, so no records remain.
        truncateFully(log, log.logStartOffset);
        return log.logEndOffset;
      }
      log.manifest.beforeTruncating(
          last, first == null ? segments.get(last).sizeBytes() : first.positionBytes());
      log.truncations++;
      boolean removesSegments = last < segments.count() - 1;
      // The newest segments go first, so that a crash leaves no gap.
      for (int index = segments.count() - 1; index > last; index--) {
        log.removeSegments(index, index + 1, 0);
      }
      Segment active = segments.active();
      long end = offset;
      int position = active.sizeBytes();
      if (first != null) {
        end = Math.min(offset, first.header().baseOffset());
        position = first.positionBytes();
      }
      log.areViewsOutdated.set(true);
      active.truncate(position, end);
      log.areViewsOutdated = new AtomicBoolean();
      log.logEndOffset = end;
      log.recoveryPoint = Math.min(log.recoveryPoint, end);
      log.epochs = log.epochs.truncatedToEnd(end);
      log.truncateProducers();
      log.publish();
      log.trySaveEpochs();
      if (removesSegments) {
        // Otherwise a power failure could restore them after the records that are appended next.
        AtomicFileWriter.syncDirectory(log.directory);
      }
      return end;
    } catch (CorruptSegmentException e) {
      LogFiles.requireRescan(log.directory, e.baseOffset()); // Otherwise every attempt fails.
      throw e;
    }
  }

  /** See {@link PartitionLog#truncateFullyAndStartAt}. */
  static void truncateFully(LogState log, long offset) {
    try {
      boolean hadSealedSegments = log.segments.count() > 1;
      log.manifest.beforeDeletingAll();
      log.truncations++;
      // The newest files go first, so that a crash leaves a valid prefix of the log. A remaining
      // suffix would look like a complete log whose start had been deleted.
      for (long snapshot : log.snapshots.offsets()) {
        log.snapshots.delete(snapshot);
      }
      for (Segment segment : List.of(log.segments.array()).reversed()) {
        log.expire(segment, 0);
      }
      log.segments.restart(
          Segment.create(log.directory, offset, log.segments.active().createdMs()));
      log.directoryChanges++;
      log.logStartOffset = offset;
      log.logEndOffset = offset;
      log.recoveryPoint = offset;
      log.epochs = LeaderEpochHistory.EMPTY;
      log.producers.reset(offset);
      try {
        log.innerGapEnd = 0;
        log.saveCompaction(CompactionState.NONE);
        log.clearLoss();
        if (offset > 0) {
          log.manifest.store(); // Otherwise a power failure makes the first segments seem lost.
        } else if (hadSealedSegments) {
          AtomicFileWriter.syncDirectory(log.directory); // A power failure must not restore them.
        }
        log.manifest.onNewSummary();
      } finally {
        log.publish();
      }
      log.trySaveEpochs();
    } catch (IOException e) {
      throw LogFailedException.of(
          log.directory, "truncating fully and restarting at offset " + offset, e);
    }
  }
}
