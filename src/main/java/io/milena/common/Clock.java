package io.milena.common;

/**
 * The source of time, which tests can replace. Pure state machines do not use it; they take the
 * time as an argument.
 */
public interface Clock {

  /**
   * Returns the wall-clock time in milliseconds since the epoch, which may jump. Use it for
   * timestamps that users and clients see.
   */
  long wallClockMs();

  /**
   * Returns monotonic time in nanoseconds from an arbitrary origin. Use it for intervals and
   * deadlines.
   */
  long monotonicNanos();

  /** Returns the system clock. */
  static Clock system() {
    return SystemClock.INSTANCE;
  }
}
