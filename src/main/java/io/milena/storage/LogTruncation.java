package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestEvent.DamageRecorded;
import io.milena.storage.manifest.ManifestEvent.Restarted;
import io.milena.storage.manifest.ManifestEvent.Truncated;
import io.milena.storage.manifest.ManifestEvent.TruncationStarted;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentReader;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Truncates the end of a log. */
final class LogTruncation {

  private LogTruncation() {}

  /** See {@link PartitionLog#truncateTo}. */
  static LogStep<Long> truncateTo(LogState log, long offset) {
    return log.operation(
        "truncating to offset " + offset,
        () ->
            removeFrom(log, offset)
                .then(() -> forgetLossFrom(log, offset))
                .thenReturn(() -> log.logEndOffset));
  }

  private static LogStep<Void> forgetLossFrom(LogState log, long offset) throws IOException {
    DamageRecorded damage = log.manifest.state().damage();
    if (damage.firstLostOffset() == LogManifest.NONE || offset > damage.firstLostOffset()) {
      return LogStep.done();
    }
    log.flushActive(); // A power failure must not undo the truncation.
    return log.commit(new DamageRecorded(LogManifest.NONE, damage.scanOffset()))
        .thenRun(log::publish);
  }

  private static LogStep<Void> removeFrom(LogState log, long offset) {
    if (offset >= log.logEndOffset) {
      return LogStep.done();
    }
    if (offset < log.segments.get(0).baseOffset() || offset < log.logStartOffset) {
      return truncateFully(log, offset);
    }
    return LogStep.catching(
        CorruptSegmentException.class,
        () -> removeBatchesFrom(log, offset),
        e ->
            log.requireScan(e.baseOffset()) // Otherwise every attempt fails.
                .thenRun(() -> {
                  throw e;
                }));
  }

  private static LogStep<Void> removeBatchesFrom(LogState log, long offset) throws IOException {
    int last = log.view.floor(offset);
    SegmentReader.Boundary end = log.view.reader(last).boundaryBefore(offset);
    if (end.offset() < log.logStartOffset) {
      // The batch to remove contains the log start offset, so no records remain.
      return truncateFully(log, log.logStartOffset);
    }
    boolean removesSegments = last < log.segments.count() - 1;
    return begin(log, new TruncationStarted(log.segments.get(last).baseOffset(), end.position()))
        .thenRun(() -> truncateFiles(log, last, end))
        .then(() -> log.record(new Truncated(end.offset())))
        .thenRun(() -> {
          log.truncateProducers();
          log.publish();
          if (removesSegments) {
            // Otherwise a power failure could restore them after the records that follow.
            AtomicFileWriter.syncDirectory(log.directory);
          }
        });
  }

  /** The truncation is durable at once if a crash could otherwise restore or miss its bytes. */
  private static LogStep<Void> begin(LogState log, TruncationStarted truncation)
      throws IOException {
    LogJournaling.syncSegments(log);
    return LogJournaling.hasId(log)
            || log.manifest.state().listsBytesOf(truncation)
            || log.manifest.mayLoseInheritedEntries()
        ? log.commit(truncation)
        : log.record(truncation);
  }

  private static void truncateFiles(LogState log, int last, SegmentReader.Boundary end)
      throws IOException {
    log.countTruncation();
    // The newest segments go first, so that a crash leaves no gap.
    for (int index = log.segments.count() - 1; index > last; index--) {
      log.removeSegments(index, index + 1, 0);
    }
    log.areViewsOutdated.set(true);
    log.segments.active().truncate(end.position(), end.offset(), log.config.indexIntervalBytes());
    log.areViewsOutdated = new AtomicBoolean();
    log.logEndOffset = end.offset();
    log.recoveryPoint = Math.min(log.recoveryPoint, end.offset());
  }

  /** See {@link PartitionLog#truncateFullyAndStartAt}. */
  static LogStep<Void> truncateFully(LogState log, long offset) {
    return log.operation(
        "truncating fully and restarting at offset " + offset,
        () ->
            LogStep.done()
                .thenRun(() -> LogJournaling.syncSegments(log))
                .then(() -> log.commit(new ManifestEvent.RestartPrepared()))
                .thenRun(() -> removeAllFiles(log))
                .then(() -> log.commit(new Restarted(offset)))
                .thenRun(() -> startEmpty(log, offset)));
  }

  private static void removeAllFiles(LogState log) throws IOException {
    log.countTruncation();
    // The newest files go first, so that a crash leaves a valid prefix of the log. A remaining
    // suffix would look like a complete log whose start had been deleted.
    for (long snapshot : log.snapshots.offsets()) {
      log.snapshots.delete(snapshot);
    }
    for (Segment segment : List.of(log.segments.array()).reversed()) {
      log.expire(segment, 0);
    }
    log.forceDirectory(); // A power failure must not restore segments into the new log.
  }

  private static void startEmpty(LogState log, long offset) throws IOException {
    log.segments.restart(Segment.create(log.directory, offset, log.segments.active().createdMs()));
    log.directoryChanges++;
    log.logStartOffset = offset;
    log.logEndOffset = offset;
    log.recoveryPoint = offset;
    log.producers.reset(offset);
    log.hasNewSummary = true;
    log.publish();
  }
}
