package io.milena.http.records;

import io.milena.http.HttpFailure;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * The threads that search, and what all searches of a node may take together: half a core, and the
 * memory of {@value #THREADS} pages. There are no threads while nobody searches.
 */
final class Searchers {

  /** More than one, as some wait for other nodes. */
  private static final int THREADS = 3;

  private static final int WAITING_MAX = 32;
  private static final int IDLE_SECONDS = 10;
  private static final double CORES = 0.5;

  /** So much idle time is saved up: who turns pages by hand never waits. */
  private static final Duration SAVED_MAX = Duration.ofSeconds(2);

  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(WAITING_MAX),
          Thread.ofPlatform().name("milena-search-", 1).daemon().factory());

  /** When the CPU time that was used so far is within the budget. */
  private final AtomicLong paidNanos = new AtomicLong(System.nanoTime() - SAVED_MAX.toNanos());

  Searchers() {
    threads.allowCoreThreadTimeOut(true);
  }

  /**
   * Runs a search when its turn has come.
   *
   * @throws HttpFailure 503 where too many wait
   */
  <T> CompletionStage<T> run(Supplier<T> search) {
    try {
      return CompletableFuture.supplyAsync(() -> paced(search), threads);
    } catch (RejectedExecutionException _) {
      throw new HttpFailure(
          503, 503, WAITING_MAX + " searches wait at this node already: ask again, or at another");
    }
  }

  private <T> T paced(Supplier<T> search) {
    while (paidNanos.get() - System.nanoTime() > 0) {
      LockSupport.parkNanos(paidNanos.get() - System.nanoTime());
    }
    paidNanos.accumulateAndGet(System.nanoTime() - SAVED_MAX.toNanos(), Math::max);
    ThreadMXBean meter = ManagementFactory.getThreadMXBean();
    long beforeNanos = meter.getCurrentThreadCpuTime();
    try {
      return search.get();
    } finally {
      paidNanos.addAndGet((long) ((meter.getCurrentThreadCpuTime() - beforeNanos) / CORES));
    }
  }
}
