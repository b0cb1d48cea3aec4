package io.milena.cli;

import java.time.Duration;

/**
 * Writes messages to standard error, and a progress line that is updated in place on a terminal.
 */
public final class Progress {

  /** Set by {@code bin/milena}, because Java cannot detect whether standard error is a terminal. */
  public static final boolean IS_TERMINAL = Boolean.getBoolean("milena.terminal");

  private static final String CLEAR_LINE = "\r\033[K";

  private static volatile boolean isShown;

  private Progress() {}

  /** Shows an activity and its duration, if it has taken at least a second. */
  public static void show(String activity, Duration elapsed) {
    if (IS_TERMINAL && elapsed.toSeconds() > 0) {
      isShown = true;
      System.err.print(CLEAR_LINE + "milena: " + activity + " (" + elapsed.toSeconds() + " s)");
    }
  }

  /** Removes the progress line. */
  public static void clear() {
    if (isShown) {
      isShown = false;
      System.err.print(CLEAR_LINE);
    }
  }

  /** Replaces the progress line with a message. */
  public static void report(String message) {
    clear();
    System.err.println("milena: " + message);
  }

  /** Returns the time since a value of {@link System#nanoTime}. */
  public static Duration since(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}
