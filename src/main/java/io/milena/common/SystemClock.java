package io.milena.common;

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
}
