package io.milena.broker.coordinator;

/**
 * A point in time on both the monotonic clock and the wall clock.
 *
 * @param monotonicMs the time used for deadlines, which never goes backwards
 * @param wallClockMs the time used for stored and reported timestamps, in milliseconds since the
 *     Unix epoch
 */
public record Moment(long monotonicMs, long wallClockMs) {}
