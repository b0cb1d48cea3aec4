package io.milena.log;

import io.milena.log.compaction.CompactionPace;
import io.milena.log.compaction.CompactionPlanner;
import io.milena.log.compaction.CompactionSource;
import io.milena.log.compaction.LogCompactor;
import io.milena.log.producer.ProducerStates;
import io.milena.log.segment.CompactionState;
import io.milena.log.segment.LogFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * A compacted log at one moment: whether compacting it is due, and how to. Taken on the log's
 * owner, compacted on any other thread; only one at a time may be compacted for a log.
 */
public final class CleanableLog {

  /** Preset of {@code log.cleaner.dedupe.buffer.size}; Kafka's is 128 MB. */
  public static final long DEDUPE_BUFFER_BYTES_DEFAULT = LogCompactor.DEDUPE_BUFFER_BYTES_DEFAULT;

  private final PartitionLog log;

  /** Of the log when it was looked at: it may have been moved to another disk since. */
  private final Path directory;

  private final int truncations;
  private final long purgeLimit;
  private final long highWatermark;
  private final boolean compactable;
  private final CompactionPlanner.Candidate candidate;
  private final Map<Long, ProducerStates.LastBatch> producers;

  private CleanableLog(
      PartitionLog log,
      long highWatermark,
      CompactionPlanner.Candidate candidate,
      Map<Long, ProducerStates.LastBatch> producers) {
    this.log = log;
    this.directory = log.directory();
    this.truncations = log.truncations();
    this.purgeLimit = log.purgeLimit();
    this.highWatermark = highWatermark;
    this.compactable = log.isCompactable();
    this.candidate = candidate;
    this.producers = producers;
  }

  /** Runs something on the owner of the log, the only thread that may change it, and waits. */
  @FunctionalInterface
  public interface Owner {

    /**
     * Runs it.
     *
     * @throws IOException when the log is not there any more, or the change failed
     */
    void run(Consumer<PartitionLog> change) throws IOException, InterruptedException;
  }

  /**
   * How a compaction ended.
   *
   * @param cleanedToOffset exclusive: up to here every key has been looked at
   * @param completed false when it was stopped, or the log changed under it: nothing was lost
   * @param bytesRead of the segments that were rewritten
   * @param bytesWritten to the new segments
   */
  public record Result(
      long cleanedToOffset, boolean completed, long bytesRead, long bytesWritten) {}

  /**
   * Looks at a log, and first rolls its active segment if that has become too old to wait for. On
   * the log's owner only.
   *
   * @param lastStableOffset exclusive bound of what may be compacted
   * @param highWatermark the high watermark at the same moment
   */
  public static CleanableLog survey(
      PartitionLog log, long lastStableOffset, long highWatermark, long nowMs) {
    log.rollForCompaction(nowMs);
    CompactionPlanner.Candidate candidate =
        CompactionPlanner.examine(
            new CompactionPlanner.Log(
                log.partition(),
                log.config(),
                log.compactionSources(),
                log.logStartOffset(),
                lastStableOffset,
                log.view().compaction().cleanOffset()),
            nowMs);
    return new CleanableLog(
        log, highWatermark, candidate, candidate.isDue() ? log.lastBatches() : Map.of());
  }

  /** The one to compact next: the most overdue, else the dirtiest; empty when none is due. */
  public static Optional<CleanableLog> mostUrgent(List<CleanableLog> logs) {
    return logs.stream()
        .filter(CleanableLog::isDue)
        .max(
            Comparator.comparingLong((CleanableLog log) -> log.candidate.overdueMs())
                .thenComparingDouble(log -> log.candidate.dirtyRatio()));
  }

  /** Whether there is enough to compact, by size or by age. */
  public boolean isDue() {
    return compactable && candidate.isDue();
  }

  /**
   * Compacts the log.
   *
   * @param dedupeBufferBytes bound of the memory for keys
   * @param nowMs wall-clock time
   * @throws IOException when a segment cannot be read or written; the log is whole and goes on
   */
  public Result compact(long dedupeBufferBytes, CompactionPace pace, long nowMs, Owner owner)
      throws IOException, InterruptedException {
    LogCompactor.Outcome outcome =
        new LogCompactor(directory, candidate.log().config(), dedupeBufferBytes, pace)
            .compact(
                candidate,
                producers,
                purgeLimit,
                highWatermark,
                nowMs,
                (baseOffsets, endOffset, compactedOffset, purgedOffset) ->
                    change(
                        owner,
                        state -> state.compacted(compactedOffset, purgedOffset),
                        purgedOffset,
                        owned -> owned.replaceSegments(directory, baseOffsets, endOffset, nowMs)));
    boolean completed =
        outcome.completed()
            && change(owner, state -> state.cleanedTo(outcome.cleanedToOffset()), 0, _ -> true);
    return new Result(
        outcome.cleanedToOffset(), completed, outcome.bytesRead(), outcome.bytesWritten());
  }

  /**
   * Stores a new compaction state and then makes the change that it describes, on the log's owner.
   *
   * @param purgedOffset the offset after the last record that the change purges, or 0
   * @return false if the compaction must stop because the log or its purge limit has changed
   */
  private boolean change(
      Owner owner,
      UnaryOperator<CompactionState> nextState,
      long purgedOffset,
      Predicate<PartitionLog> change)
      throws IOException, InterruptedException {
    boolean[] changed = new boolean[1];
    LogFailedException[] shortage = new LogFailedException[1];
    owner.run(owned -> {
      if (owned != log || !isSameLog() || purgedOffset > owned.purgeLimit()) {
        return;
      }
      try {
        owned.updateCompaction(nextState.apply(owned.view().compaction()));
      } catch (LogFailedException failure) {
        if (failure.kind() != LogFailedException.Kind.SHORTAGE) {
          throw failure;
        }
        // Nothing has changed yet, so a full disk need not take the replica offline.
        shortage[0] = failure;
        return;
      }
      changed[0] = change.test(owned);
    });
    if (shortage[0] != null && shortage[0].getCause() instanceof IOException cause) {
      throw cause;
    }
    return changed[0];
  }

  /** A log that was truncated and has grown again can have other records in equal segments. */
  private boolean isSameLog() {
    return log.directory().equals(directory)
        && log.truncations() == truncations
        && log.isCompactable();
  }

  /**
   * Whether retention, truncation or a move has changed the part of the log that a failed
   * compaction was reading, so that the failure says nothing about the log. On the log's owner
   * only.
   */
  public boolean isOutdated() {
    if (!isSameLog()) {
      return true;
    }
    List<CompactionSource> sources = log.compactionSources();
    return sources.getFirst().baseOffset() != candidate.log().segments().getFirst().baseOffset()
        || sources.getLast().baseOffset() < candidate.firstUncleanableOffset();
  }
}
