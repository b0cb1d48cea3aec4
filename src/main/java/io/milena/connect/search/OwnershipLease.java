package io.milena.connect.search;

/**
 * Estimates whether a task still owns its partitions, which Connect does not reveal.
 *
 * <p>A task that was frozen or disconnected for longer than the consumer's session timeout may hold
 * records that its successor has already replaced with newer ones. After such an interruption the
 * task must not override versions until it has polled for long enough to learn of a rebalance.
 * Times are milliseconds on a monotonic clock.
 */
final class OwnershipLease {

  /** Between the 5 s that an idle poll takes and the 10 s of a worker's session timeout. */
  private static final long STALL_MS = 8_000;

  private static final long RECOVERY_MS = 10_000;

  private long lastActiveMs;
  private long validFromMs;

  OwnershipLease(long nowMs) {
    lastActiveMs = nowMs;
    validFromMs = nowMs;
  }

  /** Records that the task is running, and returns whether it may override versions. */
  boolean renew(long nowMs) {
    if (nowMs - lastActiveMs > STALL_MS) {
      suspend(nowMs);
    }
    lastActiveMs = nowMs;
    return nowMs >= validFromMs;
  }

  /** Records an interruption, such as a network failure. */
  void suspend(long nowMs) {
    validFromMs = nowMs + RECOVERY_MS;
  }
}
