package io.milena.testing.process;

import java.io.IOException;
import java.time.Duration;

/** Waits for conditions without a library, which would join the application's class path. */
public final class Polling {
  private static final long MIN_INTERVAL_MS = 10;
  private static final long MAX_INTERVAL_MS = 200;

  /** A check of a file or a node. */
  @FunctionalInterface
  public interface Condition {
    boolean isMet() throws IOException;
  }

  private Polling() {}

  /** Waits until a condition is met, and returns false if the timeout expires first. */
  public static boolean until(Condition condition, Duration timeout)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (!condition.isMet()) {
      Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      if (elapsed.compareTo(timeout) >= 0) {
        return false;
      }
      // The interval grows, so that a long wait takes little CPU time from the nodes.
      Thread.sleep(Math.min(MIN_INTERVAL_MS + elapsed.toMillis() / 100, MAX_INTERVAL_MS));
    }
    return true;
  }
}
