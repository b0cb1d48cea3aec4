package io.milena.common.budget;

import io.milena.common.Clock;
import io.milena.common.Principals;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A limited resource that users share by the rule of {@link FairShares}: when it is full, its
 * largest users are stopped, and the others continue from a reserve of half the capacity. While
 * users are stopped, the log names the largest ones once a minute.
 *
 * <p>A user should be something that a client cannot invent, which is normally its {@linkplain
 * Principals#tenant tenant}. This class is thread-safe, and its methods synchronize on the
 * instance.
 */
public final class SharedBudget {

  private static final Logger LOG = LoggerFactory.getLogger(SharedBudget.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int LOGGED_USERS_MAX = 5;
  private static final int NAME_LENGTH_MAX = 100;

  private final String unit;
  private final FairShares shares;
  private final Clock clock;
  private volatile long total;
  private long nextLogNanos;

  /**
   * Creates an empty budget.
   *
   * @param unit what the amounts count, as it follows a number: "open console views"
   */
  public SharedBudget(long capacity, String unit) {
    this(capacity, unit, Clock.system());
  }

  SharedBudget(long capacity, String unit, Clock clock) {
    this.unit = unit;
    this.shares = new FairShares(capacity);
    this.clock = clock;
    this.nextLogNanos = clock.monotonicNanos();
  }

  /** Changes the capacity. Users keep what they hold. */
  public synchronized void resize(long capacity) {
    shares.resize(capacity);
  }

  /** Returns the amount that all users hold, without taking the lock. */
  public long total() {
    return total;
  }

  /** Returns the amount that a user may add now, which is 0 if it must stop. */
  public synchronized long headroom(String user) {
    return shares.headroom(user);
  }

  /**
   * Returns whether a user would stay within a part of its fair share after adding an amount. This
   * is for a caller that has its own condition for the budget being full.
   *
   * @param percent the part of the fair share, from 1 to 100
   */
  public synchronized boolean isWithinShare(String user, long amount, int percent) {
    return shares.heldBy(user) + amount <= shares.shareOf(user) * (percent / 100.0);
  }

  /** Adds an amount if the user may take it, and otherwise reports the rejection. */
  public synchronized boolean tryAcquire(String user, long amount) {
    if (!admits(user, amount)) {
      if (total == 0 && isLogDue()) {
        LOG.warn(
            "The limit of {} {} is too small for one request of {} with {}",
            shares.capacity(),
            unit,
            shown(user),
            amount);
      }
      reportFull();
      return false;
    }
    add(user, amount);
    return true;
  }

  /**
   * Like {@link #tryAcquire}, but throws if the user must stop.
   *
   * @param failure creates the exception from the {@link #rejection}
   */
  public synchronized void acquire(
      String user, long amount, Function<String, ? extends RuntimeException> failure) {
    if (!admits(user, amount)) {
      throw failure.apply(rejection(user));
    }
    add(user, amount);
  }

  private boolean admits(String user, long amount) {
    return amount <= 0 || total + amount <= shares.capacity() || amount <= shares.headroom(user);
  }

  /** Adds an amount that is already in use, or releases one if it is negative. */
  public synchronized void add(String user, long amount) {
    shares.add(user, amount);
    total = shares.total();
  }

  /** Releases an amount that the user holds. */
  public void release(String user, long amount) {
    add(user, -amount);
  }

  /**
   * Reports that a user is stopped, and returns the reason as a clause for its error message. The
   * clause names no other user, because the client may have no permission to know of them.
   */
  public synchronized String rejection(String user) {
    reportFull();
    return "the limit of %d %s is reached, and %s holds %d with a fair share of %d"
        .formatted(shares.capacity(), unit, shown(user), shares.heldBy(user), shares.shareOf(user));
  }

  /** Reports that a user is stopped, which logs the largest users at most once a minute. */
  public synchronized void reportFull() {
    if (total > 0 && isLogDue()) {
      LOG.warn(
          "The limit of {} {} is reached, so users above their fair share are stopped. The largest"
              + " users are: {}",
          shares.capacity(),
          unit,
          shares.largest(LOGGED_USERS_MAX).stream()
              .map(user -> shown(user) + " with " + shares.heldBy(user))
              .collect(Collectors.joining(", ")));
    }
  }

  private boolean isLogDue() {
    long nowNanos = clock.monotonicNanos();
    boolean isDue = nowNanos - nextLogNanos >= 0;
    if (isDue) {
      nextLogNanos = nowNanos + LOG_INTERVAL_NANOS;
    }
    return isDue;
  }

  /** Clients choose the names of groups, which can be long and can contain line breaks. */
  private static String shown(String user) {
    return user.substring(0, Math.min(user.length(), NAME_LENGTH_MAX))
        .replaceAll("\\p{Cntrl}", "?");
  }
}
