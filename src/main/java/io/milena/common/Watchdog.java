package io.milena.common;

import io.milena.common.threads.Threads;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Runs a check periodically, but only while there is something to check, so that an idle process
 * does not wake up for it. All watchdogs of a process share one thread, and check less often while
 * the process is {@linkplain Starvation starved}. Thread-safe.
 */
public final class Watchdog {

  private static final ScheduledThreadPoolExecutor THREAD =
      new ScheduledThreadPoolExecutor(1, Threads.platform("watchdog").factory());

  static {
    // Started early, because the process may not get a thread at the moment when it needs this one.
    THREAD.prestartCoreThread();
  }

  private final long periodMs;
  private final BooleanSupplier check;
  private final AtomicBoolean isArmed = new AtomicBoolean();

  /**
   * @param periodMs the minimum time between two checks
   * @param check must not block; returns whether it needs to run again
   */
  public Watchdog(long periodMs, BooleanSupplier check) {
    this.periodMs = periodMs;
    this.check = check;
  }

  /**
   * Ensures that the check runs within one (possibly stretched) period, and that it sees everything
   * that the caller has written to volatile fields. Costs one volatile read if a check is already
   * scheduled.
   */
  public void arm() {
    if (!isArmed.get() && isArmed.compareAndSet(false, true)) {
      long nowNanos = System.nanoTime();
      long delayNanos = Durations.toNanos(periodMs * Starvation.ofProcess().slowdown(nowNanos));
      THREAD.schedule(() -> runCheck(nowNanos + delayNanos), delayNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void runCheck(long dueNanos) {
    Starvation.ofProcess().onTimer(dueNanos, System.nanoTime());
    isArmed.set(false);
    if (check.getAsBoolean()) {
      arm();
    }
  }
}
