package io.milena.common;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The source of time, delays and timeouts for the code of a node, which tests can replace. Pure
 * state machines do not use it; they take the time as an argument. The timers of actors and of
 * network loops are the only other schedulers.
 */
public interface Clock {

  /** The {@link #expiryTimeMs} at which nothing has expired, because it precedes all timestamps. */
  long NO_EXPIRY = -1;

  /**
   * Returns the wall-clock time in milliseconds since the epoch, which may jump. Use it for
   * timestamps that users and clients see.
   */
  long wallClockMs();

  /**
   * Returns the wall-clock time for decisions that delete something because of its age. While this
   * clock may be wrong, that is the earliest time of any known clock, or {@link #NO_EXPIRY} if no
   * other clock is known. It can therefore be far in the past, and must not be stored.
   */
  default long expiryTimeMs() {
    return wallClockMs();
  }

  /** Returns the wall-clock time, or {@link #NO_EXPIRY} while this clock may be wrong. */
  default long confirmedTimeMs() {
    return expiryTimeMs();
  }

  /**
   * Returns monotonic time in nanoseconds from an arbitrary origin. Use it for intervals and
   * deadlines.
   */
  long monotonicNanos();

  /**
   * Returns the factor by which a failure detector must stretch its intervals and timeouts now. It
   * is 1 unless this process is {@linkplain Starvation starved}. Do not apply it to a deadline that
   * a client has set, or that protects anything but availability.
   */
  default int slowdown() {
    return 1;
  }

  /** Returns an executor that passes each task to another executor after a delay. */
  default Executor delayed(long delayMs, Executor executor) {
    return CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, executor);
  }

  /** Returns an executor that runs each task in the common pool after a delay. */
  default Executor delayed(long delayMs) {
    return delayed(delayMs, ForkJoinPool.commonPool());
  }

  /**
   * Runs a task on an executor after a delay.
   *
   * @return an action that discards the timer, and cancels the task unless it has started
   */
  default Runnable schedule(long delayMs, Executor executor, Runnable task) {
    CompletableFuture<Boolean> due =
        completeOnTimeout(new CompletableFuture<>(), true, Durations.ofMillis(delayMs));
    CompletableFuture<Void> run = due.thenRunAsync(task, executor);
    return () -> {
      run.complete(null);
      due.complete(false);
    };
  }

  /**
   * Completes a future with a value, unless it completes within a timeout. The system clock
   * discards its timer as soon as the future completes, whereas this implementation, which serves
   * simulated clocks, does not. Dependent actions may run on the timer thread and must not block.
   *
   * @return the same future
   */
  default <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, @Nullable T value, Duration timeout) {
    return onTimeout(future, timeout, () -> future.complete(value));
  }

  /** Like {@link #completeOnTimeout}, but fails the future with a {@link TimeoutException}. */
  default <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
    return onTimeout(future, timeout, () -> future.completeExceptionally(new TimeoutException()));
  }

  private <T> CompletableFuture<T> onTimeout(
      CompletableFuture<T> future, Duration timeout, Runnable action) {
    if (!future.isDone()) {
      delayed(timeout.plusNanos(999_999).toMillis(), Runnable::run).execute(action);
    }
    return future;
  }

  /**
   * Blocks the calling thread for a duration, which may be negative.
   *
   * @return false if the thread is interrupted, in which case it keeps its interrupt status
   */
  default boolean sleep(Duration duration) {
    try {
      Thread.sleep(duration);
      return true;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Blocks until another thread has completed a future. A simulation, which has only one thread,
   * runs the other threads' work instead.
   */
  default <T> T await(Future<T> future) throws InterruptedException, ExecutionException {
    return future.get();
  }

  /** Returns the system clock. */
  static Clock system() {
    return SystemClock.INSTANCE;
  }
}
