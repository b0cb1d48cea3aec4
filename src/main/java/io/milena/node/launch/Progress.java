package io.milena.node.launch;

import java.time.Duration;

/**
 * Writes messages to standard error, and a progress line that is updated in place on a terminal.
 */
final class Progress {

  /** Set by {@code bin/milena}, because Java cannot detect whether standard error is a terminal. */
  private static final boolean IS_TERMINAL = Boolean.getBoolean("milena.terminal");

  private static final String CLEAR_LINE = "\r\033[K";

  private Progress() {}

  /** Shows an activity and its duration, if it has taken at least a second. */
  static void show(String activity, Duration elapsed) {
    if (IS_TERMINAL && elapsed.toSeconds() > 0) {
      System.err.print(CLEAR_LINE + "milena: " + activity + " (" + elapsed.toSeconds() + " s)");
    }
  }

  /** Removes the progress line. */
  static void clear() {
    if (IS_TERMINAL) {
      System.err.print(CLEAR_LINE);
    }
  }

  /** Replaces the progress line with a message. */
  static void report(String message) {
    clear();
    System.err.println("milena: " + message);
  }

  /** Returns the time since a value of {@link System#nanoTime}. */
  static Duration since(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}
