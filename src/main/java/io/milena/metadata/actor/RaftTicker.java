package io.milena.metadata.actor;

import java.util.function.IntSupplier;

/**
 * The clock for Raft and for heartbeat timeouts. It computes how many ticks are due and when the
 * timer should fire next. Ticks are derived from elapsed time, because timers fire late on a busy
 * machine and the accumulated delay would slow down elections.
 *
 * <p>Time counts only while this process runs, so that it does not mistake its own pause for a
 * failure of other nodes. The ticks due at once are therefore limited to the timer's length plus
 * two. Ticks continue while the disk is stalled, so that a leader that cannot write steps down.
 *
 * <p>Ticks are longer while this process is starved of CPU time. It then sends fewer heartbeats,
 * and waits longer for those of others. A leader that is starved alone is replaced.
 */
final class RaftTicker {

  /**
   * The timer length in ticks while a timeout is near. A shorter timer would cost too many
   * wake-ups.
   */
  static final int ACTIVE_TIMER_TICKS = 2;

  /**
   * The timer length in ticks while idle. Together with the heartbeat interval of 8 ticks, it stays
   * below the election timeout of 18 even if this process pauses just before both are due.
   */
  static final int IDLE_TIMER_TICKS = 6;

  private static final int LATE_MAX = 2;
  private static final long NONE = Long.MAX_VALUE;

  private final long intervalNanos;
  private final IntSupplier slowdown;
  private long lastNanos;
  private long leftNanos;
  private long ranNanos;
  private int timerTicks = ACTIVE_TIMER_TICKS;
  private long timerNanos = NONE;

  /**
   * @param slowdown see {@link io.milena.common.Clock#slowdown}
   */
  RaftTicker(long intervalNanos, IntSupplier slowdown) {
    this.slowdown = slowdown;
    this.intervalNanos = intervalNanos;
  }

  /**
   * Consumes and returns the number of ticks that are due.
   *
   * @param nowNanos the monotonic time
   */
  int due(long nowNanos) {
    long passed =
        Math.clamp(
            (nowNanos - lastNanos) / slowdown.getAsInt(),
            0,
            (timerTicks + LATE_MAX) * intervalNanos);
    lastNanos = nowNanos;
    ranNanos += passed;
    leftNanos += passed;
    int due = (int) (leftNanos / intervalNanos);
    leftNanos %= intervalNanos;
    return due;
  }

  /** Returns and resets the nanoseconds that have been counted since the previous call. */
  long takeElapsedNanos() {
    long ran = ranNanos;
    ranNanos = 0;
    return ran;
  }

  /**
   * Determines whether the timer must be set, because it is not running or would fire too late.
   *
   * @param restTicks the number of ticks for which Raft has nothing to do
   * @return the timer duration in nanoseconds, or 0 to leave the timer unchanged
   */
  long timer(long nowNanos, int restTicks) {
    int ticks = Math.clamp(restTicks, ACTIVE_TIMER_TICKS, IDLE_TIMER_TICKS);
    long tickNanos = intervalNanos * slowdown.getAsInt();
    long wanted = nowNanos + ticks * tickNanos;
    if (timerNanos != NONE && timerNanos - wanted < tickNanos) {
      return 0;
    }
    timerTicks = ticks;
    timerNanos = wanted;
    return ticks * tickNanos;
  }

  /** Records that the timer has fired or was cancelled. */
  void timerIsOff() {
    timerNanos = NONE;
  }
}
