package io.milena.network;

import io.milena.common.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs warnings about peers, with a rate limit per address. The first {@link #BURST_MAX} warnings
 * in an interval are logged individually. The rest are summarized at the end of the interval by
 * their count and the last message. Further intervals then get only a summary line, until one has
 * no warnings. Every failed connection is thus normally logged, but a client in a reconnect loop
 * cannot fill the disk. This class is thread-safe.
 */
public final class PeerLog {
  public static final long INTERVAL_MS = 10_000;

  /** The number of warnings about one address that are logged individually in an interval. */
  static final int BURST_MAX = 20;

  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(INTERVAL_MS);

  /**
   * The maximum number of tracked addresses. The oldest is evicted first, together with its count.
   */
  static final int ADDRESSES_MAX = 1024;

  private static final Logger log = LoggerFactory.getLogger("io.milena.network");

  private final Clock clock;
  private final Consumer<Runnable> afterInterval;

  /** The code locations whose stack trace has been logged. The size of the code bounds this set. */
  private final Set<String> traced = ConcurrentHashMap.newKeySet();

  private final Map<String, Interval> intervals =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Interval> eldest) {
          return size() > ADDRESSES_MAX;
        }
      };

  /**
   * Creates a log.
   *
   * @param afterInterval runs a task once after {@link #INTERVAL_MS}. If it fails to, a later
   *     warning starts a new interval.
   */
  public PeerLog(Clock clock, Consumer<Runnable> afterInterval) {
    this.clock = clock;
    this.afterInterval = afterInterval;
  }

  /** Logs a warning, or only counts it if the address has exceeded its rate limit. */
  public void warn(String address, String message) {
    boolean isLogged;
    boolean isFirstCounted;
    synchronized (this) {
      Interval interval = current(address);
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
      log.warn("{}", message);
    } else if (isFirstCounted) {
      afterInterval.accept(() -> logSuppressed(address));
    }
  }

  /**
   * Logs an internal error. The stack trace is logged only once per code location, because a client
   * that triggers the error could repeat it at will.
   */
  void failed(String address, String message, @Nullable Throwable cause) {
    if (cause != null && traced.add(codeLocation(cause))) {
      log.error("{}", message, cause);
    } else {
      warn(address, message + ": " + cause);
    }
  }

  private static String codeLocation(Throwable cause) {
    StackTraceElement[] trace = cause.getStackTrace();
    return cause.getClass().getName() + (trace.length == 0 ? "" : " at " + trace[0]);
  }

  private Interval current(String address) {
    long now = clock.monotonicNanos();
    Interval interval = intervals.get(address);
    if (interval != null) {
      // The summary is due within two intervals of the first line, unless its task was lost.
      long lifetime = interval.counted > 0 ? 2 * INTERVAL_NANOS : INTERVAL_NANOS;
      if (now - interval.startNanos < lifetime) {
        return interval;
      }
      intervals.remove(address);
    }
    Interval fresh = new Interval(now, BURST_MAX);
    intervals.put(address, fresh);
    return fresh;
  }

  /** Logs the number of suppressed warnings about an address, and the last of them. */
  private void logSuppressed(String address) {
    int counted;
    String last;
    synchronized (this) {
      Interval interval = intervals.remove(address);
      if (interval == null) {
        return;
      }
      counted = interval.counted;
      last = interval.last;
      intervals.put(address, new Interval(clock.monotonicNanos(), 0));
    }
    if (counted == 1) {
      log.warn("{}", last);
    } else if (counted > 1) {
      log.warn(
          "{} (the last of {} suppressed warnings about {} in {} s)",
          last,
          counted,
          address,
          TimeUnit.MILLISECONDS.toSeconds(INTERVAL_MS));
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
