package io.milena.storage;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestEvent.DamageRecorded;
import io.milena.storage.manifest.ManifestEvent.SegmentFlushed;
import io.milena.storage.producer.OpenTransactions;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.LostRange.Kind;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentSummary;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/** Finds the {@link LostRange}s of a log, and changes the files that they concern. */
final class LogLosses {

  private LogLosses() {}

  /** Returns the ranges in offset order. Only a log that has any is read. */
  static List<LostRange> find(LogState log) throws IOException {
    List<LostRange> found = new ArrayList<>();
    for (int i = log.view.floor(log.logStartOffset); i < log.segments.count(); i++) {
      Segment segment = log.segments.get(i);
      for (DamagedRange range : segment.damage()) {
        int bytes = range.endPosition() - range.position();
        found.add(
            LostRange.mayHaveHadMarker(segment, range.position(), bytes)
                ? range(log, Kind.CORRUPT, range.firstOffset(), range.nextOffset())
                : new LostRange(
                    Kind.CORRUPT, range.firstOffset(), range.nextOffset(), range.nextOffset()));
      }
      if (segment.nextOffset() < log.view.endOffset(i) && !log.view.mayEndWithGap(i)) {
        found.add(range(log, Kind.MISSING, segment.nextOffset(), log.view.endOffset(i)));
      }
    }
    long reported = log.manifest.state().damage().firstLostOffset();
    if (reported >= log.logStartOffset
        && reported < log.logEndOffset
        && found.stream().noneMatch(each -> each.contains(reported))) {
      found.add(range(log, Kind.SUSPECT, reported, log.view.endOffset(log.view.floor(reported))));
    }
    if (found.isEmpty()) {
      return List.of();
    }
    return found.stream()
        .filter(each -> each.nextOffset() > Math.max(each.firstOffset(), log.logStartOffset))
        .map(each ->
            new LostRange(
                each.kind(),
                Math.max(each.firstOffset(), log.logStartOffset),
                each.nextOffset(),
                each.undecidedOffset()))
        .sorted(Comparator.comparingLong(LostRange::firstOffset))
        .toList();
  }

  private static LostRange range(LogState log, Kind kind, long firstOffset, long nextOffset)
      throws IOException {
    OpenTransactions open = openTransactions(log, firstOffset);
    long undecided = nextOffset;
    for (int i = log.view.floor(open.startOffset()); i <= log.view.floor(firstOffset); i++) {
      if (!replay(log.segments.get(i), firstOffset, open)) {
        undecided = Math.min(undecided, log.segments.get(i).baseOffset());
      }
    }
    for (OpenTransactions.Transaction each : open.list()) {
      undecided = Math.min(undecided, each.firstOffset());
    }
    return new LostRange(kind, firstOffset, nextOffset, undecided);
  }

  /** Returns the open transactions of the latest snapshot before the segment with an offset. */
  static OpenTransactions openTransactions(LogState log, long offset) throws IOException {
    return new OpenTransactions(
        log.snapshots.latestWithin(
            log.segments.get(0).baseOffset(),
            log.segments.get(log.view.floor(offset)).baseOffset()));
  }

  /** Applies the batches below an offset. Returns false if unknown corruption hides some. */
  private static boolean replay(Segment segment, long endOffset, OpenTransactions open)
      throws IOException {
    for (int from = 0; from < segment.sizeBytes(); ) {
      DamagedRange damage = segment.damageAfter(from);
      int to = damage == null ? segment.sizeBytes() : damage.position();
      BatchScanner scanner = BatchScanner.sharingBuffer(segment.channel(), from, to);
      for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
        if (batch.baseOffset() >= endOffset) {
          return true;
        }
        open.onBatch(batch);
      }
      if (scanner.fault() != null) {
        return false;
      }
      from = damage == null ? to : damage.endPosition();
    }
    return true;
  }

  /** Returns the ranges that truncations, deletions and repairs in place have left. */
  static List<LostRange> remaining(LogState log) {
    return log.losses.stream().allMatch(each -> remains(log, each))
        ? log.losses
        : log.losses.stream().filter(each -> remains(log, each)).toList();
  }

  private static boolean remains(LogState log, LostRange loss) {
    if (loss.nextOffset() <= log.logStartOffset || loss.nextOffset() > log.logEndOffset) {
      return false;
    }
    // A repair shortens a corrupt range only at its start.
    return loss.kind() != Kind.CORRUPT
        || List.of(log.segments.array()).stream()
            .flatMap(segment -> segment.damage().stream())
            .anyMatch(range -> range.nextOffset() == loss.nextOffset());
  }

  /** Returns the event that keeps a gap a loss, if a new compaction state would explain it. */
  static List<DamageRecorded> recordHiddenBy(LogState log, CompactionState state) {
    DamageRecorded known = log.manifest.state().damage();
    return log.losses.stream()
        .filter(loss -> loss.kind() == Kind.MISSING && loss.nextOffset() <= state.compactedOffset())
        .filter(loss -> loss.firstOffset() < known.firstLostOffset())
        .limit(1)
        .map(loss -> new DamageRecorded(loss.firstOffset(), known.scanOffset()))
        .toList();
  }

  /** See {@link PartitionLog#restoreLostStart}. */
  static LogStep<Boolean> restoreLostStart(LogState log) throws IOException {
    long start = log.manifest.state().startOffset();
    if (start >= log.logStartOffset) {
      return LogStep.of(false);
    }
    Segment.create(log.directory, start, log.clock.wallClockMs()).closeQuietly();
    log.forceDirectory();
    return log.commit(
            new SegmentFlushed(
                SegmentSummary.empty(start), SegmentSummary.UNKNOWN, SegmentSummary.UNKNOWN))
        .thenReturn(() -> true);
  }

  /** See {@link LogCommand.AcceptLosses}. */
  static LogStep<Void> accept(LogState log, List<LogCommand.AcceptLosses.Rewritten> segments)
      throws IOException {
    for (var each : segments) {
      if (each.discardsBytes()) {
        Segment old = log.segments.get(log.view.floor(each.summary().baseOffset()));
        var _ = LogQuarantine.save(log.directory, log.partition, List.of(old), 0);
      }
    }
    Iterator<LogCommand.AcceptLosses.Rewritten> left = segments.iterator();
    return log.requireScan(segments.getFirst().summary().baseOffset())
        .then(() -> LogStep.repeat(left::hasNext, () -> replace(log, left.next().summary())))
        .then(() ->
            log.commit(
                new DamageRecorded(LogManifest.NONE, log.manifest.state().damage().scanOffset())));
  }

  private static LogStep<Void> replace(LogState log, SegmentSummary summary) {
    long base = summary.baseOffset();
    return SegmentReplacement.replace(
            log, List.of(base), log.view.endOffset(log.view.floor(base)), summary)
        .thenCompose(isReplaced -> {
          if (!isReplaced) {
            throw new IOException("the disk is full");
          }
          return LogStep.done();
        });
  }
}
