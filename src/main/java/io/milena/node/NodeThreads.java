package io.milena.node;

import io.milena.common.CarrierThread;
import io.milena.common.ElasticExecutor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads on which one life of a node works with its disks. They start with their first task.
 * Further tasks wait; there are at most a few for each partition, as none waits for two things of
 * one kind.
 *
 * @param io for what nobody waits for: checkpoints, flushes, the removal of files. A disk that
 *     stands still may hold up this work for the others too
 * @param openers open and recover logs
 * @param flushers flush logs in fsync mode
 */
record NodeThreads(ExecutorService io, ElasticExecutor openers, ExecutorService flushers) {

  /** That work with disks side by side, on each of the two kinds of work. */
  private static final int DISK_THREADS = 16;

  /**
   * @param openers how many logs are opened at a time
   */
  static NodeThreads of(int openers) {
    ElasticExecutor opening =
        new ElasticExecutor(
            openers, Thread.ofPlatform().daemon().name("milena-open-", 0).factory());
    opening.setElastic(false);
    DiskThreads flushing = new DiskThreads(DISK_THREADS, carriers("milena-flush"));
    flushing.setElastic(true);
    return new NodeThreads(new DiskThreads(DISK_THREADS, carriers("milena-io")), opening, flushing);
  }

  /**
   * Keeps a log that opens slowly from delaying others from now on. During the startup, {@code
   * num.recovery.threads.per.data.dir} is a strict limit, because recovery is expected to be slow.
   */
  void onLogsRecovered() {
    openers.setElastic(true);
  }

  /**
   * Threads that carry the replica actors they tell of a flush: one hand-over less in fsync mode.
   */
  private static ThreadFactory carriers(String name) {
    AtomicInteger number = new AtomicInteger();
    return task -> {
      CarrierThread thread = new CarrierThread(task, name + "-" + number.getAndIncrement());
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Opens another number of logs at a time from now on. */
  void resizeOpeners(int threads) {
    openers.resize(threads);
  }

  /** Ends them once they have done what they were given. Returns at once. */
  void shutdown() {
    io.shutdown();
    flushers.shutdown();
    openers.shutdown();
  }

  /** Interrupts what they do, and ends them. Returns at once. */
  void shutdownNow() {
    io.shutdownNow();
    flushers.shutdownNow();
    openers.shutdownNow();
  }
}
