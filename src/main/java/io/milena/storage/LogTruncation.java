package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestEvent.DamageRecorded;
import io.milena.storage.manifest.ManifestEvent.Restarted;
import io.milena.storage.manifest.ManifestEvent.Truncated;
import io.milena.storage.manifest.ManifestEvent.TruncationStarted;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFailedException;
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
      DamageRecorded damage = log.manifest.state().damage();
      if (damage.firstLostOffset() != LogManifest.NONE && offset <= damage.firstLostOffset()) {
        log.segments.active().flush(); // A power failure must not undo the truncation.
        log.commit(new DamageRecorded(LogManifest.NONE, damage.scanOffset()));
        log.publish();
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
      SegmentReader.Boundary boundary = log.view.reader(last).boundaryBefore(offset);
      long end = boundary.offset();
      if (end < log.logStartOffset) {
        // The batch to remove contains the log start offset, so no records remain.
        truncateFully(log, log.logStartOffset);
        return log.logEndOffset;
      }
      begin(log, new TruncationStarted(segments.get(last).baseOffset(), boundary.position()));
      boolean removesSegments = last < segments.count() - 1;
      // The newest segments go first, so that a crash leaves no gap.
      for (int index = segments.count() - 1; index > last; index--) {
        log.removeSegments(index, index + 1, 0);
      }
      log.areViewsOutdated.set(true);
      segments.active().truncate(boundary.position(), end, log.config.indexIntervalBytes());
      log.areViewsOutdated = new AtomicBoolean();
      log.logEndOffset = end;
      log.recoveryPoint = Math.min(log.recoveryPoint, end);
      log.manifest.appendOrDefer(new Truncated(end));
      log.truncateProducers();
      log.publish();

      if (removesSegments) {
        // Otherwise a power failure could restore them after the records that are appended next.
        AtomicFileWriter.syncDirectory(log.directory);
      }
      return end;
    } catch (CorruptSegmentException e) {
      log.requireScan(e.baseOffset()); // Otherwise every attempt fails.
      throw e;
    }
  }

  /** See {@link PartitionLog#truncateFullyAndStartAt}. */
  static void truncateFully(LogState log, long offset) {
    try {
      log.commit(new ManifestEvent.RestartPrepared());
      log.truncations++;
      // The newest files go first, so that a crash leaves a valid prefix of the log. A remaining
      // suffix would look like a complete log whose start had been deleted.
      for (long snapshot : log.snapshots.offsets()) {
        log.snapshots.delete(snapshot);
      }
      for (Segment segment : List.of(log.segments.array()).reversed()) {
        log.expire(segment, 0);
      }
      log.forceDirectory(); // A power failure must not restore segments into the new log.
      log.commit(new Restarted(offset));
      log.segments.restart(
          Segment.create(log.directory, offset, log.segments.active().createdMs()));
      log.directoryChanges++;
      log.logStartOffset = offset;
      log.logEndOffset = offset;
      log.recoveryPoint = offset;

      log.producers.reset(offset);
      log.hasNewSummary = true;
      log.publish();
    } catch (IOException e) {
      throw LogFailedException.of(
          log.directory, "truncating fully and restarting at offset " + offset, e);
    }
  }

  /** A leader change normally removes no listed bytes, and then waits for no sync. */
  private static void begin(LogState log, TruncationStarted truncation) throws IOException {
    if (log.manifest.state().listsBytesOf(truncation) || log.manifest.mayLoseInheritedEntries()) {
      log.commit(truncation);
    } else {
      log.manifest.appendOrDefer(truncation);
    }
    log.truncations++;
  }
}
