package io.milena.broker.coordinator;

/**
 * A point in time on both the monotonic clock and the wall clock.
 *
 * @param monotonicMs the time used for deadlines, which never goes backwards
 * @param wallClockMs the time used for stored and reported timestamps, in milliseconds since the
 *     Unix epoch
 * @param expiryTimeMs the time used to expire stored state; see {@link
 *     io.milena.common.Clock#expiryTimeMs}
 */
public record Moment(long monotonicMs, long wallClockMs, long expiryTimeMs) {

  /** Creates a moment of a wall clock that is known to be correct. */
  public Moment(long monotonicMs, long wallClockMs) {
    this(monotonicMs, wallClockMs, wallClockMs);
  }
}
