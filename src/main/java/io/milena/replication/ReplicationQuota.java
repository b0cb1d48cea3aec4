package io.milena.replication;

import java.time.Duration;

/**
 * A token bucket that limits throttled replication to a rate in bytes per second (KIP-73). A
 * transfer of any size may start while the balance is positive, so a batch larger than the limit
 * still gets through. Later transfers wait until the debt is repaid. Times are monotonic and in
 * nanoseconds. This class is thread-safe.
 */
public final class ReplicationQuota {

  /** No limit. */
  public static final long UNLIMITED = Long.MAX_VALUE;

  /** The longest delay, after which a caller checks again in case the limit was raised. */
  static final long DELAY_MS_MAX = 1_000;

  private static final double NANOS_PER_SECOND = 1e9;

  private volatile long bytesPerSecond = UNLIMITED;

  private final double burstSeconds;

  /** The bytes that may be sent, capped at the burst. A negative value is a debt. */
  private double allowance;

  private long paidAtNanos;

  /**
   * Creates a quota without a limit.
   *
   * @param burst for how long unused capacity accumulates
   */
  public ReplicationQuota(Duration burst) {
    burstSeconds = (double) burst.toNanos() / NANOS_PER_SECOND;
  }

  /**
   * Sets the limit. Changing it clears any debt.
   *
   * @param newBytesPerSecond the limit; 0 blocks all transfers
   */
  public synchronized void limit(long newBytesPerSecond, long nowNanos) {
    if (newBytesPerSecond < 0) {
      throw new IllegalArgumentException(
          "The rate in bytes per second must not be negative: " + newBytesPerSecond);
    }
    if (newBytesPerSecond != bytesPerSecond) {
      bytesPerSecond = newBytesPerSecond;
      allowance = (double) newBytesPerSecond * burstSeconds;
      paidAtNanos = nowNanos;
    }
  }

  /** Returns whether a limit is set, at the cost of one volatile read. */
  public boolean isLimited() {
    return bytesPerSecond != UNLIMITED;
  }

  /**
   * Returns how long to wait before sending.
   *
   * @return 0 to send now, or a delay of at most {@link #DELAY_MS_MAX} after which to call again
   */
  public synchronized long delayMs(long nowNanos) {
    if (!isLimited()) {
      return 0;
    }
    pay(nowNanos);
    if (allowance > 0) {
      return 0;
    }
    double seconds = (1 - allowance) / bytesPerSecond;
    return Math.clamp((long) Math.ceil(seconds * 1_000), 1, DELAY_MS_MAX);
  }

  /** Records bytes that were sent. */
  public synchronized void record(long bytes, long nowNanos) {
    if (isLimited()) {
      pay(nowNanos);
      allowance -= bytes;
    }
  }

  private void pay(long nowNanos) {
    double seconds = (double) Math.max(0, nowNanos - paidAtNanos) / NANOS_PER_SECOND;
    double rate = bytesPerSecond;
    allowance = Math.min(rate * burstSeconds, allowance + seconds * rate);
    paidAtNanos = nowNanos;
  }
}
