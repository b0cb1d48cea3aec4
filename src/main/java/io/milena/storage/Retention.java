package io.milena.storage;

import io.milena.common.EventLog;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.Segment;
import java.io.IOException;
import org.apache.kafka.common.TopicPartition;

/** Determines which segments exceed a topic's retention limits, following Kafka's rules. */
public final class Retention {

  private Retention() {}

  /**
   * Returns how many of the oldest segments to delete. This can include the active segment, unless
   * it is empty.
   *
   * @param retentionMs the limit on the age of a segment, or -1 for none
   * @param retentionBytes the limit on the size of the log, or a negative number for none
   * @param highWatermark segments with offsets at or above this offset are never deleted
   * @param isUploaded whether the records remain in the bucket. A timestamp in the future then does
   *     not keep a segment (KAFKA-20609).
   */
  static int deletable(
      PublishedView view,
      long retentionMs,
      long retentionBytes,
      long nowMs,
      long highWatermark,
      boolean isUploaded)
      throws IOException {
    Segment[] segments = view.segments();
    int count = 0;
    long excess = retentionBytes < 0 ? -1 : view.sizeBytes() - retentionBytes;
    for (int i = 0; i < segments.length; i++) {
      boolean last = i == segments.length - 1;
      int size = last ? view.activeSizeBytes() : segments[i].sizeBytes();
      long end = last ? view.logEndOffset() : segments[i + 1].baseOffset();
      if (end > highWatermark || (last && size == 0)) {
        break;
      }
      excess -= size;
      if (end > view.logStartOffset()
          && excess < 0
          && !isExpired(segments[i], retentionMs, nowMs, isUploaded)) {
        break;
      }
      count = i + 1;
    }
    return count;
  }

  /**
   * Returns the offset at which {@link PartitionLog#enforceLocalRetention} would let a log start.
   *
   * @param endOffset the exclusive end of the records that may be deleted
   */
  public static long localStartOffset(LogView log, LogConfig config, long expiryMs, long endOffset)
      throws IOException {
    if (!(log instanceof PublishedView view)) {
      return log.logStartOffset();
    }
    int count =
        deletable(
            view,
            config.localRetentionMs(),
            config.localRetentionBytes(),
            expiryMs,
            endOffset,
            true);
    return count == view.segments().length
        ? view.logEndOffset()
        : Math.max(view.logStartOffset(), view.segments()[count].baseOffset());
  }

  /**
   * Returns the end of the oldest segments whose records all have timestamps before a time, or the
   * log start offset if there are none.
   *
   * @param bound the highest result that is wanted
   */
  public static long datedBefore(LogView log, long timeMs, long bound) throws IOException {
    return endOfOldest(log, Segment::largestTimestamp, timeMs, bound);
  }

  /**
   * Like {@link #datedBefore}, by the time at which each file was last written. That is never
   * earlier than the append of its records, but later on a replica that has copied them afterward.
   */
  public static long writtenBefore(LogView log, long timeMs, long bound) throws IOException {
    return endOfOldest(log, Segment::modifiedMs, timeMs, bound);
  }

  private interface SegmentTime {
    long of(Segment segment) throws IOException;
  }

  private static long endOfOldest(LogView log, SegmentTime time, long timeMs, long bound)
      throws IOException {
    long offset = log.logStartOffset();
    if (log instanceof PublishedView view) {
      Segment[] segments = view.segments();
      for (int i = 0; i < segments.length; i++) {
        long end = i == segments.length - 1 ? view.logEndOffset() : segments[i + 1].baseOffset();
        if (end > offset) {
          if (end > bound || time.of(segments[i]) >= timeMs) {
            break;
          }
          offset = end;
        }
      }
    }
    return offset;
  }

  /** See {@link ReplicatedLog#isExpiredBelow}. */
  static boolean allows(PublishedView view, LogConfig config, long offset, long nowMs) {
    if (!config.delete()) {
      return false;
    }
    // A log that is behind, or compacted on its own schedule, does not know the partition's size.
    if (config.retentionBytes() >= 0
        && (offset > view.logEndOffset()
            || config.compact()
            || view.availableBytes(offset, Long.MAX_VALUE) >= config.retentionBytes())) {
      return true;
    }
    try {
      return config.retentionMs() >= 0
          && view.offsetForTimestamp(Math.max(0, nowMs - config.retentionMs()), offset).isEmpty();
    } catch (IOException unreadable) {
      return false; // The records are kept until this replica's own retention deletes them.
    }
  }

  /**
   * Logs that retention has advanced a log start offset, if it has.
   *
   * @param limit the setting that was exceeded, with its value
   */
  public static void logDeletion(
      TopicPartition partition, long oldStart, long newStart, String limit) {
    if (newStart > oldStart) {
      EventLog.log(
          "topic " + partition.topic(),
          "Deleted offsets %d to %d of %s because of %s"
              .formatted(oldStart, newStart - 1, partition, limit));
    }
  }

  private static boolean isExpired(
      Segment segment, long retentionMs, long nowMs, boolean isUploaded) throws IOException {
    if (retentionMs < 0) {
      return false;
    }
    long newestMs = segment.largestTimestamp();
    return nowMs - (isUploaded && newestMs > nowMs ? segment.modifiedMs() : newestMs) > retentionMs;
  }
}
