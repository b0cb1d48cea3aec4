package io.milena.storage.compaction;

import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.SegmentIndex;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides which log to compact and which part of it is cleanable. The methods have no side effects.
 * This corresponds to Kafka's LogCleanerManager; KIP-354 defines the maximum lag.
 */
public final class CompactionPlanner {

  private CompactionPlanner() {}

  /**
   * A snapshot of a compacted log.
   *
   * @param partition the log's partition
   * @param config the log's configuration
   * @param segments all segments ordered by base offset, with the active segment last
   * @param logStartOffset the first readable offset
   * @param lastStableOffset the first offset whose record may still be aborted or lost
   * @param checkpointOffset the offset at which the last compaction ended, or -1
   */
  public record Log(
      TopicPartition partition,
      LogConfig config,
      List<CompactionSource> segments,
      long logStartOffset,
      long lastStableOffset,
      long checkpointOffset) {}

  /**
   * A log and its cleanable range.
   *
   * @param log the log
   * @param firstDirtyOffset the first offset that has not been compacted yet
   * @param firstUncleanableOffset the exclusive upper bound of what may be compacted now
   * @param cleanBytes the size of the segments before the dirty range
   * @param cleanableBytes the size of the dirty segments that may be compacted
   * @param overdueMs by how much {@code max.compaction.lag.ms} has been exceeded, or 0
   */
  public record Candidate(
      Log log,
      long firstDirtyOffset,
      long firstUncleanableOffset,
      long cleanBytes,
      long cleanableBytes,
      long overdueMs) {

    public double dirtyRatio() {
      return cleanableBytes == 0 ? 0 : (double) cleanableBytes / (cleanBytes + cleanableBytes);
    }

    public boolean isDue() {
      return cleanableBytes > 0
          && (overdueMs > 0 || dirtyRatio() > log.config().minCleanableDirtyRatio());
    }

    /**
     * Returns the segments to read: all that start below the first uncleanable offset, dirty or
     * not.
     */
    List<CompactionSource> sources() {
      List<CompactionSource> sources = new ArrayList<>();
      for (CompactionSource segment : log.segments()) {
        if (segment.baseOffset() < firstUncleanableOffset) {
          sources.add(segment);
        }
      }
      return sources;
    }
  }

  /**
   * Returns the log to compact next: the most overdue, or else the dirtiest. Returns empty if none
   * is due.
   */
  static Optional<Candidate> choose(List<Log> logs, long nowMs) {
    return logs.stream()
        .filter(log -> log.config().compact() && !log.segments().isEmpty())
        .map(log -> examine(log, nowMs))
        .filter(Candidate::isDue)
        .max(
            Comparator.comparingLong(Candidate::overdueMs)
                .thenComparingDouble(Candidate::dirtyRatio));
  }

  /** Computes the dirty and cleanable ranges of a log, which must have at least one segment. */
  public static Candidate examine(Log log, long nowMs) {
    List<CompactionSource> segments = log.segments();
    long activeBaseOffset = segments.getLast().baseOffset();
    // A checkpoint outside the log's range is stale, so start from the beginning.
    long firstDirtyOffset =
        log.checkpointOffset() < log.logStartOffset() || log.checkpointOffset() > activeBaseOffset
            ? log.logStartOffset()
            : log.checkpointOffset();
    long firstUncleanableOffset =
        wholeSegmentsUpTo(segments, firstUncleanable(log, firstDirtyOffset, nowMs));
    firstUncleanableOffset = Math.max(firstUncleanableOffset, firstDirtyOffset);
    long cleanBytes = 0;
    long cleanableBytes = 0;
    long earliestTimestampMs = Long.MAX_VALUE;
    for (int i = 0; i < segments.size() - 1; i++) {
      CompactionSource segment = segments.get(i);
      if (segments.get(i + 1).baseOffset() <= firstDirtyOffset) {
        cleanBytes += segment.sizeBytes();
      } else if (segments.get(i + 1).baseOffset() <= firstUncleanableOffset) {
        // The end of the segment decides: the dirty part can start within a segment that also has
        // records beyond the last stable offset, for example after DeleteRecords.
        cleanableBytes += segment.sizeBytes();
        if (segment.firstTimestampMs() >= 0) {
          earliestTimestampMs = Math.min(earliestTimestampMs, segment.firstTimestampMs());
        }
      }
    }
    long overdueMs =
        earliestTimestampMs == Long.MAX_VALUE
            ? 0
            : Math.max(0, nowMs - earliestTimestampMs - log.config().maxCompactionLagMs());
    return new Candidate(
        log, firstDirtyOffset, firstUncleanableOffset, cleanBytes, cleanableBytes, overdueMs);
  }

  private static long firstUncleanable(Log log, long firstDirtyOffset, long nowMs) {
    List<CompactionSource> segments = log.segments();
    long bound = Math.min(log.lastStableOffset(), segments.getLast().baseOffset());
    long minLagMs = log.config().minCompactionLagMs();
    if (minLagMs > 0) {
      for (int i = 0; i < segments.size() - 1; i++) {
        CompactionSource segment = segments.get(i);
        if (segments.get(i + 1).baseOffset() > firstDirtyOffset
            && segment.largestTimestampMs() > nowMs - minLagMs) {
          return Math.min(bound, segment.baseOffset());
        }
      }
    }
    return bound;
  }

  /**
   * Rounds a bound down to a segment boundary. Only whole segments are replaced, and a segment must
   * not be rewritten while it has batches of an open transaction.
   */
  private static long wholeSegmentsUpTo(List<CompactionSource> segments, long bound) {
    long whole = segments.getFirst().baseOffset();
    for (CompactionSource segment : segments) {
      if (segment.baseOffset() <= bound) {
        whole = segment.baseOffset();
      }
    }
    return whole;
  }

  /**
   * Groups adjacent segments so that each group fits into one segment, as limited by the segment
   * size, the index size and the range of relative offsets.
   *
   * @param endOffset the exclusive end offset of the last segment
   */
  static List<List<CompactionSource>> group(
      List<CompactionSource> segments, long endOffset, LogConfig config) {
    List<List<CompactionSource>> groups = new ArrayList<>();
    List<CompactionSource> group = new ArrayList<>();
    long groupBytes = 0;
    for (int i = 0; i < segments.size(); i++) {
      CompactionSource segment = segments.get(i);
      long segmentEnd = i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : endOffset;
      boolean fits =
          group.isEmpty()
              || (groupBytes + segment.sizeBytes() <= config.segmentBytes()
                  && indexBytes(groupBytes + segment.sizeBytes(), config)
                      <= config.segmentIndexBytes()
                  && segmentEnd - 1 - group.getFirst().baseOffset() <= Integer.MAX_VALUE);
      if (!fits) {
        groups.add(group);
        group = new ArrayList<>();
        groupBytes = 0;
      }
      group.add(segment);
      groupBytes += segment.sizeBytes();
    }
    if (!group.isEmpty()) {
      groups.add(group);
    }
    return groups;
  }

  private static long indexBytes(long logBytes, LogConfig config) {
    return logBytes / Math.max(1, config.indexIntervalBytes()) * SegmentIndex.Kind.TIME.entryBytes;
  }
}
