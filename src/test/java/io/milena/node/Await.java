package io.milena.node;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Waits for a condition with a deadline. */
public final class Await {

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private Await() {}

  /**
   * Waits until a condition holds.
   *
   * @param description a description of the condition, for the failure message
   */
  public static void until(Callable<Boolean> condition, String description) throws Exception {
    until(condition, description, TIMEOUT_NANOS);
  }

  /** Waits until a condition holds, with a custom timeout. */
  public static void until(Callable<Boolean> condition, String description, long timeoutNanos)
      throws Exception {
    long deadline = System.nanoTime() + timeoutNanos;
    while (!condition.call()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("not in time: " + description);
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }
}
