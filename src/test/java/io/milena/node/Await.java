package io.milena.node;

import java.time.Duration;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;

/** Provides Awaitility with the defaults that all tests use. */
public final class Await {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private Await() {}

  /**
   * Returns a wait of up to 60 seconds that polls in the calling thread, starting immediately. It
   * ignores uncaught exceptions in other threads, which may belong to a concurrent test.
   *
   * @param description the condition, for the failure message
   */
  public static ConditionFactory await(String description) {
    return Awaitility.await(description)
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(POLL_INTERVAL)
        .atMost(TIMEOUT);
  }

  /**
   * Waits until a condition holds. An exception from the condition ends the wait.
   *
   * @throws AssertionError if the condition does not hold within 60 seconds
   */
  public static void until(Callable<Boolean> condition, String description) {
    until(condition, description, TIMEOUT.toNanos());
  }

  /** Waits until a condition holds, with a custom timeout. */
  public static void until(Callable<Boolean> condition, String description, long timeoutNanos) {
    try {
      await(description).atMost(Duration.ofNanos(timeoutNanos)).until(condition);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage(), e);
    }
  }
}
