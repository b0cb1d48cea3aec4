package io.milena.monitor;

import org.apache.kafka.common.TopicPartition;

/**
 * What a group has not read of a partition, as its leader knows it.
 *
 * @param records from the committed offset to the high watermark, 0 or more
 * @param oldestMs when the oldest batch of these was written, in milliseconds since 1970, or {@link
 *     #NONE}
 */
public record Backlog(long records, long oldestMs) {

  /** In place of a time: there is no such batch. */
  public static final long NONE = -1;

  /**
   * Whose backlog is asked for.
   *
   * @param committed offset that a group reads next
   */
  public record Place(TopicPartition partition, long committed) {}

  /** Seconds since the oldest batch was written; 0 where there is none. */
  public double ageSeconds(long nowMs) {
    return oldestMs == NONE ? 0 : Math.max(0, nowMs - oldestMs) / 1000.0;
  }
}
