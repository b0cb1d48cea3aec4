package io.milena.common;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Logs messages with a rate limit for each subject, such as a topic or a peer's address. The first
 * {@link #BURST_MAX} messages in an interval are logged individually. The rest are summarized at
 * the end of the interval by their count and the last message. Further intervals then get only a
 * summary line, until one has no messages. This class is thread-safe.
 */
public class RateLimitedLog {
  public static final long INTERVAL_MS = 10_000;

  /** The number of messages about one subject that are logged individually in an interval. */
  public static final int BURST_MAX = 20;

  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(INTERVAL_MS);

  /**
   * The maximum number of tracked subjects. The oldest is evicted first, together with its count.
   */
  private static final int SUBJECTS_MAX = 1024;

  private final Consumer<String> output;
  private final Clock clock;
  private final Consumer<Runnable> afterInterval;

  private final Map<String, Interval> intervals =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Interval> eldest) {
          return size() > SUBJECTS_MAX;
        }
      };

  /**
   * Creates a log.
   *
   * @param afterInterval runs a task once after {@link #INTERVAL_MS}. If it fails to, a later
   *     message starts a new interval.
   * @param output writes one line
   */
  public RateLimitedLog(Clock clock, Consumer<Runnable> afterInterval, Consumer<String> output) {
    this.output = output;
    this.clock = clock;
    this.afterInterval = afterInterval;
  }

  /** Logs a message, or only counts it if the subject has exceeded its rate limit. */
  public final void log(String subject, String message) {
    boolean isLogged;
    boolean isFirstCounted;
    synchronized (this) {
      Interval interval = current(subject);
      isLogged = interval.linesLeft > 0;
      if (isLogged) {
        interval.linesLeft--;
      } else {
        interval.counted++;
        interval.last = message;
      }
      isFirstCounted = interval.counted == 1 && !isLogged;
    }
    if (isLogged) {
      output.accept(message);
    } else if (isFirstCounted) {
      afterInterval.accept(() -> logSuppressed(subject));
    }
  }

  private Interval current(String subject) {
    long now = clock.monotonicNanos();
    Interval interval = intervals.get(subject);
    if (interval != null) {
      // The summary is due within two intervals of the first line, unless its task was lost.
      long lifetime = interval.counted > 0 ? 2 * INTERVAL_NANOS : INTERVAL_NANOS;
      if (now - interval.startNanos < lifetime) {
        return interval;
      }
      intervals.remove(subject);
    }
    Interval fresh = new Interval(now, BURST_MAX);
    intervals.put(subject, fresh);
    return fresh;
  }

  /** Logs the number of suppressed messages about a subject, and the last of them. */
  private void logSuppressed(String subject) {
    int counted;
    String last;
    synchronized (this) {
      Interval interval = intervals.remove(subject);
      if (interval == null) {
        return;
      }
      counted = interval.counted;
      last = interval.last;
      intervals.put(subject, new Interval(clock.monotonicNanos(), 0));
    }
    if (counted == 1) {
      output.accept(last);
    } else if (counted > 1) {
      output.accept(
          "%s (the last of %d suppressed messages about %s in %d s)"
              .formatted(last, counted, subject, INTERVAL_MS / 1000));
    }
  }

  private static final class Interval {
    final long startNanos;
    int linesLeft;
    int counted;
    String last = "";

    Interval(long startNanos, int linesLeft) {
      this.startNanos = startNanos;
      this.linesLeft = linesLeft;
    }
  }
}
