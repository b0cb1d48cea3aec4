package io.milena.replication.actor.scrub;

import java.time.Duration;

/**
 * The settings of background scrubbing.
 *
 * @param interval {@code milena.scrub.interval}: the time from the start of one pass to the start
 *     of the next, or zero if passes are only started by an operator
 * @param maxBytesPerSecond {@code milena.scrub.max-bytes-per-second}, which is positive
 */
public record ScrubSettings(Duration interval, long maxBytesPerSecond) {

  /** A slower pass would not be noticeably cheaper, and would find corruption later. */
  private static final long MIN_BYTES_PER_SECOND = 1 << 20;

  /** Returns the rate at which a scheduled pass verifies the given bytes within the interval. */
  long bytesPerSecond(long totalBytes) {
    long needed = totalBytes / Math.max(1, interval.toSeconds());
    return Math.min(maxBytesPerSecond, Math.max(MIN_BYTES_PER_SECOND, needed));
  }
}
