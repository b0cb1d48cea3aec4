package io.milena.common;

import io.milena.common.threads.PoolSize;
import io.milena.common.threads.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides where the event loops of a node run <i>disk tasks</i>, which are tasks that may block on
 * a file. Normally a loop runs them on its own thread. After one has stalled a loop (see {@link
 * LoopThreads}), all loops pass them to a thread pool until the disks have been fast for a while.
 * Thread-safe.
 *
 * <p>A disk task must be written as if it always ran on another thread: it must not use the state
 * of its loop, and it reports its result through the loop's task queue.
 */
public final class DiskTasks {

  private static final Logger LOG = LoggerFactory.getLogger(DiskTasks.class);

  /** A task in the pool that takes this long shows that a disk is still slow. */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Shorter stalls also occur on a machine that is merely busy, and are not logged. */
  private static final long LOGGED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * After a slow task, the pool remains in use for this multiple of its duration: a minute after a
   * write of 3 s, but only seconds after a brief pause.
   */
  private static final int COOLDOWN_FACTOR = 20;

  private static final long COOLDOWN_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

  private final Clock clock;
  private final ElasticExecutor pool =
      new ElasticExecutor(PoolSize.DISK_TASKS.threads(), Threads.numbered("disk"));

  /** The number of tasks that have stalled a loop and are still running. */
  private final AtomicInteger stalled = new AtomicInteger();

  /** Written under the lock of this object. */
  private volatile long cooldownEndNanos;

  /** Saves reading the clock while the disks are fast. Written under the lock of this object. */
  private volatile boolean mayBeSlow;

  private boolean isLogged;

  public DiskTasks(Clock clock) {
    this.clock = clock;
    this.cooldownEndNanos = clock.monotonicNanos();
    // The pool is never shut down: a stopping loop may still pass it tasks, and its threads end.
    pool.allowCoreThreadTimeOut(true);
  }

  /**
   * Runs a disk task: after the current step if the caller is an event loop, and otherwise at once.
   */
  public static void run(Runnable task) {
    if (!LoopThreads.defer(task)) {
      task.run();
    }
  }

  /**
   * Runs an action at once. If the caller is a loop, the disk tasks that the action starts run in
   * the pool, so that bulk work does not delay the loop's other connections.
   */
  public static void inBackground(Runnable action) {
    LoopThreads.inBackground(action);
  }

  /** Computes a value in a disk task; see {@link #run}. */
  public static <T> CompletableFuture<T> supply(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, DiskTasks::run);
  }

  /** Returns whether a disk is slow or has been slow recently. */
  public boolean isDiskSlow() {
    return mayBeSlow && (isCoolingDown() || !endCooldown());
  }

  private boolean isCoolingDown() {
    return stalled.get() > 0 || clock.monotonicNanos() - cooldownEndNanos < 0;
  }

  private synchronized boolean endCooldown() {
    if (isCoolingDown()) {
      return false;
    }
    mayBeSlow = false;
    if (isLogged) {
      isLogged = false;
      LOG.info("Disk operations are fast again and run on the network threads.");
    }
    return true;
  }

  /** Runs a task in the pool if a disk is slow. Returns false if the loop must run it. */
  boolean offload(Runnable task) {
    return isDiskSlow() && runInPool(task);
  }

  /** Returns false if no thread can be started for the task. */
  boolean runInPool(Runnable task) {
    try {
      pool.execute(() -> runTimed(task));
      return true;
    } catch (OutOfMemoryError noThread) {
      return false;
    }
  }

  private void runTimed(Runnable task) {
    long startNanos = clock.monotonicNanos();
    runGuarded(task);
    long nanos = diskNanos(clock.monotonicNanos() - startNanos);
    if (nanos >= SLOW_NANOS) {
      onSlowTask(nanos);
    }
  }

  static void runGuarded(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error failure) {
      LOG.error("A disk task failed", failure);
    }
  }

  long nowNanos() {
    return clock.monotonicNanos();
  }

  synchronized void onStallStarted() {
    stalled.incrementAndGet();
    mayBeSlow = true;
  }

  void onStallEnded(long nanos) {
    onSlowTask(diskNanos(nanos));
    stalled.decrementAndGet();
  }

  /** A task of a starved process spends most of its time waiting for a CPU. */
  private long diskNanos(long taskNanos) {
    return taskNanos < SLOW_NANOS ? taskNanos : taskNanos / clock.slowdown();
  }

  private synchronized void onSlowTask(long nanos) {
    long end = clock.monotonicNanos() + Math.min(COOLDOWN_NANOS_MAX, COOLDOWN_FACTOR * nanos);
    if (end - cooldownEndNanos > 0) {
      cooldownEndNanos = end;
    }
    mayBeSlow = true;
    if (nanos >= LOGGED_NANOS && !isLogged) {
      isLogged = true;
      LOG.warn(
          "Reading or writing a log took {} ms. Until the disks are fast again, separate threads"
              + " access the logs, which uses more CPU. Check the latency of the disks of log.dirs"
              + " (iostat -x).",
          TimeUnit.NANOSECONDS.toMillis(nanos));
    }
  }
}
