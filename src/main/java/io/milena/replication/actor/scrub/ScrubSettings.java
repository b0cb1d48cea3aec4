package io.milena.replication.actor.scrub;

import java.time.Duration;

/**
 * The settings of background scrubbing.
 *
 * @param interval {@code milena.scrub.interval}: the time from the start of one pass to the start
 *     of the next, or zero if passes are only started by an operator
 * @param maxBytesPerSecond {@code milena.scrub.max-bytes-per-second}, which is positive, or {@link
 *     #AUTOMATIC}
 */
public record ScrubSettings(Duration interval, long maxBytesPerSecond) {

  /** A slower pass would not be noticeably cheaper, and would find corruption later. */
  private static final long MIN_BYTES_PER_SECOND = 1 << 20;

  /** The lowest rate of a requested pass without a configured limit. */
  private static final long REQUESTED_BYTES_PER_SECOND = 10 << 20;

  /** The share of the interval for reading. The rest covers restarts and the growth of the logs. */
  private static final double READING_SHARE = 0.8;

  /** The limit that lets the rate follow the stored bytes. */
  public static final long AUTOMATIC = 0;

  /**
   * Returns the rate of a pass. Unless a configured limit prevents it, the pass verifies the given
   * bytes within the interval.
   *
   * @param isRequested whether an operator has started the pass, which then runs at the limit
   */
  long bytesPerSecond(long totalBytes, boolean isRequested) {
    long needed =
        interval.toSeconds() == 0
            ? 0
            : (long) (totalBytes / (READING_SHARE * interval.toSeconds()));
    if (maxBytesPerSecond == AUTOMATIC) {
      return Math.max(needed, isRequested ? REQUESTED_BYTES_PER_SECOND : MIN_BYTES_PER_SECOND);
    }
    return isRequested
        ? maxBytesPerSecond
        : Math.min(maxBytesPerSecond, Math.max(MIN_BYTES_PER_SECOND, needed));
  }
}
