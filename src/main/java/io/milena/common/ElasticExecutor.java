package io.milena.common;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A thread pool for tasks that are usually quick but may block on a slow disk. It has a fixed size
 * while it makes progress. If tasks wait and none has finished for about 50 ms, it adds threads, so
 * that the blocked tasks do not delay the others. The added threads end about a minute after they
 * were last needed.
 */
public class ElasticExecutor extends ThreadPoolExecutor {

  /** A pool does not grow beyond this size. If that many tasks are blocked, the others wait. */
  public static final int THREADS_MAX = 256;

  private static final long CHECK_MS = 20;
  private static final int CHECKS_WITHOUT_PROGRESS = 2;
  private static final int GROWTH_MIN = 16;
  private static final long SHRINK_MS = 60_000;
  private static final long IDLE_SECONDS = 10;

  private final AtomicInteger submitted = new AtomicInteger();
  private final AtomicInteger finished = new AtomicInteger();
  private final Watchdog growth = new Watchdog(CHECK_MS, this::growIfStalled);
  private final Watchdog shrinking = new Watchdog(SHRINK_MS, this::shrink);

  private volatile int threads;
  private volatile boolean isElastic = true;

  // Used by the watchdog's thread only.
  private int finishedAtLastCheck;
  private int checksWithoutProgress;

  /**
   * @param threads the size of the pool while no task is blocked
   */
  public ElasticExecutor(int threads, ThreadFactory factory) {
    super(threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
    this.threads = threads;
  }

  /** Sets whether the pool may add threads, which it may by default. */
  public final void setElastic(boolean elastic) {
    isElastic = elastic;
    if (elastic && !getQueue().isEmpty()) {
      growth.arm();
    }
  }

  /** Changes the size that the pool has while no task is blocked. */
  public final synchronized void resize(int newThreads) {
    threads = newThreads;
    // The core size must never exceed the maximum size.
    setMaximumPoolSize(Math.max(newThreads, getCorePoolSize()));
    setCorePoolSize(newThreads);
    setMaximumPoolSize(newThreads);
  }

  @Override
  public void execute(Runnable task) {
    super.execute(task);
    if (submitted.incrementAndGet() - finished.get() > threads && isElastic) {
      growth.arm();
    }
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable failure) {
    finished.incrementAndGet();
  }

  private boolean growIfStalled() {
    int finishedNow = finished.get();
    int waiting = getQueue().size();
    boolean isStalled = waiting > 0 && finishedNow == finishedAtLastCheck;
    finishedAtLastCheck = finishedNow;
    checksWithoutProgress = isStalled ? checksWithoutProgress + 1 : 0;
    if (checksWithoutProgress >= CHECKS_WITHOUT_PROGRESS) {
      grow(waiting);
    }
    return waiting > 0 && !isShutdown();
  }

  private synchronized void grow(int waiting) {
    int size = Math.max(threads, getPoolSize());
    int wanted = Math.min(THREADS_MAX, size + Math.min(waiting, Math.max(GROWTH_MIN, 3 * size)));
    if (wanted <= size) {
      return;
    }
    setMaximumPoolSize(wanted);
    try {
      // Raising the core size starts threads for the waiting tasks. Lowering it ends none of them.
      setCorePoolSize(wanted);
    } catch (OutOfMemoryError noThread) {
      // The process gets no more threads. The next check tries again.
    } finally {
      setCorePoolSize(threads);
    }
    shrinking.arm();
  }

  /** The idle timeout is not enough: under steady load all threads take turns. */
  private synchronized boolean shrink() {
    int running = getActiveCount();
    setMaximumPoolSize(Math.min(getMaximumPoolSize(), threads + running));
    return running > 0 && !isShutdown();
  }
}
