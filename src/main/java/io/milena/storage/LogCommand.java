package io.milena.storage;

import io.milena.storage.manifest.LogStep;
import io.milena.storage.producer.OpenTransactions;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.ReadWatch;
import io.milena.storage.segment.RebuiltIndexes;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * A request of compaction or of a repair, which work on other threads, to the owner of a log.
 *
 * <p>A command that fails with an {@link IOException} leaves the log usable. Any other exception
 * takes it offline.
 *
 * @param <R> the result. If it is a boolean, false means that nothing was done, because the log has
 *     changed since the sender's snapshot.
 */
public sealed interface LogCommand<R> {

  /** Executes the command. Only the log's owner may call this. */
  LogStep<R> execute(PartitionLog log) throws IOException;

  /** The only one who may change a log. */
  interface Owner extends ReadWatch {
    /**
     * Executes a command and waits for its result.
     *
     * @throws UnavailableException if the log is closed or offline, possibly because of the command
     * @throws IOException if the command has failed
     */
    <R> R execute(LogCommand<R> command) throws IOException, InterruptedException;
  }

  /** Thrown if a log is closed or offline. The cause is the reason. */
  final class UnavailableException extends IOException {
    private static final long serialVersionUID = 1;

    public UnavailableException(Throwable reason) {
      super(reason.getMessage(), reason);
    }
  }

  /** Executes the command on this thread, for a log that no replica is serving. */
  default R run(PartitionLog log) throws IOException {
    try {
      return execute(log).run();
    } catch (LogStep.IoFailure failure) {
      throw failure.getCause();
    }
  }

  /** Takes a log offline after a failed sync, which the kernel reports only once. */
  record Fail(LogFailedException failure) implements LogCommand<Void> {
    @Override
    public LogStep<Void> execute(PartitionLog log) {
      throw failure;
    }
  }

  // ---- compaction

  /** Returns the last batch of every producer, which compaction must retain. */
  record GetLastBatches() implements LogCommand<Map<Long, ProducerStates.LastBatch>> {
    @Override
    public LogStep<Map<Long, ProducerStates.LastBatch>> execute(PartitionLog log) {
      return LogStep.of(log.lastBatches());
    }
  }

  /**
   * Records what a compaction has removed, and then replaces segments with its output.
   *
   * @param baseOffsets the ascending base offsets of the old segments
   * @param endOffset the exclusive end of the range that the new segment covers
   * @param compactedOffset see {@link CompactionState#compactedOffset}
   * @param purgedOffset the offset after the last record that the new segment purges, or 0
   */
  record SwapSegments(
      CleanableLog snapshot,
      List<Long> baseOffsets,
      long endOffset,
      SegmentSummary summary,
      long compactedOffset,
      long purgedOffset)
      implements LogCommand<Boolean> {
    @Override
    public LogStep<Boolean> execute(PartitionLog log) {
      if (!snapshot.isOf(log) || purgedOffset > log.purgeLimit()) {
        return LogStep.of(false);
      }
      return record(log, log.view().compaction().compacted(compactedOffset, purgedOffset))
          .then(() -> log.replaceSegments(baseOffsets, endOffset, summary));
    }
  }

  /** Records that the keys below an offset have been deduplicated. */
  record MarkCleaned(CleanableLog snapshot, long offset) implements LogCommand<Boolean> {
    @Override
    public LogStep<Boolean> execute(PartitionLog log) {
      return snapshot.isOf(log)
          ? record(log, log.view().compaction().cleanedTo(offset)).thenReturn(() -> true)
          : LogStep.of(false);
    }
  }

  /** No file has changed yet, so a full disk need not take the log offline. */
  private static LogStep<Void> record(PartitionLog log, CompactionState state) {
    return LogStep.catching(
        LogFailedException.class,
        () -> log.updateCompaction(state),
        failure -> {
          failure.requireShortage();
          throw failure.getCause() instanceof IOException cause ? cause : new IOException(failure);
        });
  }

  /** Returns whether the segments that a compaction has read are still those of the log. */
  record CheckCompaction(CleanableLog snapshot) implements LogCommand<Boolean> {
    @Override
    public LogStep<Boolean> execute(PartitionLog log) {
      return LogStep.of(!snapshot.isOutdated());
    }
  }

  // ---- repair

  /** Returns a snapshot of the segments. */
  record GetSegments() implements LogCommand<SegmentSnapshot> {
    @Override
    public LogStep<SegmentSnapshot> execute(PartitionLog log) {
      return LogStep.of(new SegmentSnapshot(log));
    }
  }

  /** A command that applies only while a segment is part of the log, and is not truncated. */
  sealed interface OfSegment extends LogCommand<Boolean> {
    SegmentSnapshot snapshot();

    /** Returns the index of the segment in the snapshot. */
    int index();

    /** Executes the command for a segment that is current. */
    LogStep<Boolean> execute(PartitionLog log, Segment segment) throws IOException;

    @Override
    default LogStep<Boolean> execute(PartitionLog log) throws IOException {
      return snapshot().isCurrent(log, index())
          ? execute(log, snapshot().segment(index()))
          : LogStep.of(false);
    }
  }

  /** Returns whether a segment is current. */
  record CheckSegment(SegmentSnapshot snapshot, int index) implements OfSegment {
    @Override
    public LogStep<Boolean> execute(PartitionLog log, Segment segment) {
      return LogStep.of(true);
    }
  }

  /** Replaces the offset index and the time index of a sealed segment. */
  record ReplaceIndexes(SegmentSnapshot snapshot, int index, RebuiltIndexes indexes)
      implements OfSegment {
    @Override
    public LogStep<Boolean> execute(PartitionLog log, Segment segment) throws IOException {
      segment.replaceIndexes(indexes);
      return LogStep.of(true);
    }
  }

  /** Makes recovery scan a segment when the log is next opened. */
  record RequireScan(SegmentSnapshot snapshot, int index) implements OfSegment {
    @Override
    public LogStep<Boolean> execute(PartitionLog log, Segment segment) throws IOException {
      return log.requireScan(segment.baseOffset()).thenReturn(() -> true);
    }
  }

  /**
   * Overwrites corrupt bytes with the original batches, without flushing them.
   *
   * @param overwrites the {@link Segment#overwrites} at which the bytes were found to be corrupt
   */
  record Overwrite(
      SegmentSnapshot snapshot, int index, int position, ByteBuffer batches, int overwrites)
      implements OfSegment {
    @Override
    public LogStep<Boolean> execute(PartitionLog log, Segment segment) throws IOException {
      if (segment.overwrites() != overwrites) {
        return LogStep.of(false);
      }
      // The indexes lack the batches of a range that recovery has found.
      return (snapshot.isRecordedDamage(index, position)
              ? log.requireScan(segment.baseOffset())
              : LogStep.done())
          .thenRun(() -> segment.overwrite(position, batches))
          .thenRun(log::onOverwritten)
          .thenReturn(() -> true);
    }
  }

  /**
   * Takes a log offline because of one of its segments.
   *
   * @param isJustified is checked at the last moment, and must have no side effects
   */
  record FailSegment(
      SegmentSnapshot snapshot, int index, LogFailedException failure, BooleanSupplier isJustified)
      implements OfSegment {
    @Override
    public LogStep<Boolean> execute(PartitionLog log, Segment segment) {
      if (isJustified.getAsBoolean()) {
        throw failure;
      }
      return LogStep.of(false);
    }
  }

  // ---- accepting a loss

  /** Rolls the active segment if it has an offset, because only a sealed one can be replaced. */
  record Seal(long offset, long nowMs) implements LogCommand<Void> {
    @Override
    public LogStep<Void> execute(PartitionLog log) {
      return offset >= log.activeBaseOffset() ? log.roll(nowMs) : LogStep.done();
    }
  }

  /** Returns the open transactions at or before the start of the segment with an offset. */
  record GetOpenTransactions(long offset) implements LogCommand<OpenTransactions> {
    @Override
    public LogStep<OpenTransactions> execute(PartitionLog log) throws IOException {
      return LogStep.of(log.openTransactions(offset));
    }
  }

  /**
   * Replaces sealed segments with versions that have no loss, and fails the log. Its recovery then
   * rebuilds the producer state and the transaction indexes, before any reader sees the result.
   *
   * @param segments at least one segment, in offset order
   * @param restart the failure that reopens the log
   */
  record AcceptLosses(
      SegmentSnapshot snapshot, List<Rewritten> segments, LogFailedException restart)
      implements LogCommand<Boolean> {

    /**
     * A segment that is complete as {@code .cleaned} files.
     *
     * @param discardsBytes whether it lacks bytes of its original, which is therefore quarantined
     */
    public record Rewritten(SegmentSummary summary, boolean discardsBytes) {}

    @Override
    public LogStep<Boolean> execute(PartitionLog log) {
      if (!segments.stream()
          .allMatch(
              each -> snapshot.isCurrent(log, snapshot.indexOf(each.summary().baseOffset())))) {
        return LogStep.of(false);
      }
      return log.acceptLosses(segments)
          .thenReturn(() -> {
            throw restart;
          });
    }
  }
}
