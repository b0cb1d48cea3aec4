package io.milena.monitor;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * What a group has not read of a partition, as its leader knows it.
 *
 * @param records from the committed offset to the high watermark; 0 if only transaction markers are
 *     left
 * @param oldestMs when the oldest batch of these was written, in milliseconds since 1970, or {@link
 *     #NONE}
 */
public record Backlog(long records, long oldestMs) {

  /** In place of a time: there is no such batch. */
  public static final long NONE = -1;

  private static final int MARKERS_MAX = 64;

  /**
   * Checks whether a lag is small enough that the offsets are worth checking for transaction
   * markers. Many clients commit the offset after their last record, which is before its marker.
   */
  public static boolean mayBeOnlyMarkers(long lag) {
    return lag > 0 && lag <= MARKERS_MAX;
  }

  /**
   * Whose backlog is asked for.
   *
   * @param committed offset that a group reads next
   */
  public record Place(TopicPartition partition, long committed) {}

  /** Returns the seconds since the oldest batch was written, or null if that is unknown. */
  public @Nullable Double ageSeconds(long nowMs) {
    if (oldestMs == NONE) {
      return records == 0 ? Double.valueOf(0) : null;
    }
    return Math.max(0, nowMs - oldestMs) / 1000.0;
  }
}
