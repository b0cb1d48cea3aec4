package io.milena.common;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The clock of the operating system. */
enum SystemClock implements Clock {
  INSTANCE;

  @Override
  public long wallClockMs() {
    return System.currentTimeMillis();
  }

  @Override
  public long monotonicNanos() {
    return System.nanoTime();
  }

  @Override
  public int slowdown() {
    return Starvation.ofProcess().slowdown(System.nanoTime());
  }

  @Override
  public <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, @Nullable T value, Duration timeout) {
    return future.completeOnTimeout(value, NANOSECONDS.convert(timeout), NANOSECONDS);
  }

  @Override
  public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
    return future.orTimeout(NANOSECONDS.convert(timeout), NANOSECONDS);
  }
}
