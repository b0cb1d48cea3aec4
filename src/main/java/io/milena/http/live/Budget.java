package io.milena.http.live;

import java.time.Duration;

/**
 * A token bucket that limits the CPU time of live views. Each open view adds less than 1% of a
 * core, up to 4% in total, so views of a large cluster update less often instead of costing more.
 * The lower half of the bucket is reserved for opening views, because a user waits for that.
 */
final class Budget {

  static final Duration PAUSE_MIN = Duration.ofSeconds(1);

  /** Below the 1% that a view may cost, because sending it is not counted here. */
  private static final double CORES_A_VIEW = 0.007;

  private static final double CORES_MAX = 0.04;
  private static final double FULL_NANOS = 4e9;

  /** Caps the debt repaid per round, so that opening views does not stall those already open. */
  private static final int SLOWED_MAX = 2;

  private double nanos = FULL_NANOS;
  private double cores = CORES_MAX;
  private long filledAtNanos;

  /** Creates a full bucket. All times are monotonic. */
  Budget(long nowNanos) {
    filledAtNanos = nowNanos;
  }

  /** Returns whether another view may be opened now. */
  boolean mayOpen(long nowNanos) {
    fill(nowNanos);
    return nanos > 0;
  }

  /** Charges the CPU time of opening a view. */
  void opened(long cpuNanos) {
    nanos -= cpuNanos;
  }

  /**
   * Charges the CPU time of updating all open views.
   *
   * @return how long to wait before the next update
   */
  Duration moved(int views, long cpuNanos, long nowNanos) {
    fill(nowNanos);
    nanos -= cpuNanos;
    cores =
        views == 0 || nanos < FULL_NANOS / 4
            ? CORES_MAX
            : Math.min(CORES_MAX, views * CORES_A_VIEW);
    double owedNanos = Math.min(FULL_NANOS / 2 - nanos, (double) SLOWED_MAX * cpuNanos);
    return Duration.ofNanos(Math.max(PAUSE_MIN.toNanos(), (long) (owedNanos / cores)));
  }

  private void fill(long nowNanos) {
    nanos = Math.min(FULL_NANOS, nanos + (nowNanos - filledAtNanos) * cores);
    filledAtNanos = nowNanos;
  }
}
