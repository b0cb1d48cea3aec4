package io.milena.http.live;

import java.time.Duration;

/**
 * The CPU time that views may take: a token bucket that each open view fills with less than a
 * hundredth of a core, and all together with a twenty-fifth. So views of a large cluster move more
 * slowly, and cost no more. The lower half of the bucket is for those who open a view: people wait
 * for that.
 */
final class Budget {

  static final Duration PAUSE_MIN = Duration.ofSeconds(1);

  /** Less than the hundredth that a view may cost: sending it is not counted here. */
  private static final double CORES_A_VIEW = 0.007;

  private static final double CORES_MAX = 0.04;
  private static final double FULL_NANOS = 4e9;

  /** What was spent on opening views does not hold those that are open for longer. */
  private static final int SLOWED_MAX = 2;

  private double nanos = FULL_NANOS;
  private double cores = CORES_MAX;
  private long filledAtNanos;

  /** Times are monotonic. */
  Budget(long nowNanos) {
    filledAtNanos = nowNanos;
  }

  /** Whether another view may be opened now. */
  boolean mayOpen(long nowNanos) {
    fill(nowNanos);
    return nanos > 0;
  }

  /** Opening one took so long. */
  void opened(long cpuNanos) {
    nanos -= cpuNanos;
  }

  /**
   * A round for all open views took so long.
   *
   * @return how long to wait before the next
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
