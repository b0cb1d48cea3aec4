package io.milena.broker.monitor;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The records that a group has not yet consumed from a partition, as reported by the partition's
 * leader.
 *
 * @param records the number of offsets from the committed offset to the high watermark; 0 if only
 *     transaction markers remain
 * @param oldestMs the timestamp of the first unconsumed record in milliseconds since the epoch, or
 *     {@link #NONE}
 * @param missed the number of records that were deleted before the group consumed them
 */
public record Backlog(long records, long oldestMs, long missed) {

  /** The timestamp that means that there is no such record. */
  public static final long NONE = -1;

  /** The backlog of a group that has consumed every record. */
  public static final Backlog EMPTY = new Backlog(0, NONE);

  private static final int MARKERS_MAX = 64;

  /** Creates the backlog of a group that has missed no records. */
  public Backlog(long records, long oldestMs) {
    this(records, oldestMs, 0);
  }

  /**
   * Checks whether a lag is small enough that the offsets are worth checking for transaction
   * markers. Many clients commit the offset after their last record, which is before its marker.
   */
  public static boolean mayBeOnlyMarkers(long lag) {
    return lag > 0 && lag <= MARKERS_MAX;
  }

  /**
   * A group's position in a partition, for which the backlog is requested.
   *
   * @param committed the offset that the group reads next
   */
  public record Position(TopicPartition partition, long committed) {

    /**
     * Returns the number of offsets that were deleted before the group consumed them. A single
     * offset does not count, because it may have been the marker of the last transaction.
     */
    public long missed(long logStartOffset) {
      return committed >= 0 && logStartOffset - committed > 1 ? logStartOffset - committed : 0;
    }
  }

  /**
   * Returns the seconds since the first unconsumed record was written, or null if that is unknown.
   */
  public @Nullable Double ageSeconds(long nowMs) {
    if (oldestMs == NONE) {
      return records == 0 ? Double.valueOf(0) : null;
    }
    return Math.max(0, nowMs - oldestMs) / 1000.0;
  }
}
