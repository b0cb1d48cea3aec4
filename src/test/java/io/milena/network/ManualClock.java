package io.milena.network;

import io.milena.common.Clock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that advances only when the test advances it. */
public final class ManualClock implements Clock {
  private final AtomicLong nanos = new AtomicLong();
  private volatile int slowdown = 1;

  public void setSlowdown(int slowdown) {
    this.slowdown = slowdown;
  }

  @Override
  public int slowdown() {
    return slowdown;
  }

  public void advanceMs(long ms) {
    nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(ms));
  }

  @Override
  public long wallClockMs() {
    return TimeUnit.NANOSECONDS.toMillis(nanos.get());
  }

  @Override
  public long monotonicNanos() {
    return nanos.get();
  }
}
