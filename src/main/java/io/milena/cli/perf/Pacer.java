package io.milena.cli.perf;

import java.util.concurrent.locks.LockSupport;

/**
 * Paces events at a fixed rate. Latencies are measured from the scheduled time that {@link
 * #awaitTurn} returns, so a server stall shows in every event that it delayed (no coordinated
 * omission).
 *
 * @param perSecond the number of events per second, or 0 for no limit
 */
record Pacer(double perSecond, long startNs) {

  /** Waits until event {@code index} is due and returns its scheduled {@link System#nanoTime}. */
  long awaitTurn(long index) {
    if (perSecond <= 0) {
      return System.nanoTime();
    }
    long dueNs = dueNs(index);
    for (long waitNs = dueNs - System.nanoTime(); waitNs > 0; waitNs = dueNs - System.nanoTime()) {
      LockSupport.parkNanos(waitNs);
    }
    return dueNs;
  }

  long dueNs(long index) {
    return startNs + (long) (index * (1e9 / perSecond));
  }
}
