package io.milena.sql.engine;

import io.milena.sql.flink.RunningJob;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;

/**
 * Takes a checkpoint soon after a query has written a row, because that commits the row. A short
 * interval of Flink's own checkpoints would write to the disk even while a query is idle.
 */
final class PromptCommits {
  /**
   * The interval of Flink's own checkpoints, which store the offsets of records without results.
   */
  static final Duration IDLE_INTERVAL = Duration.ofSeconds(2);

  private final RunningJob job;
  private final Semaphore writes;
  private final Duration delay;
  private final Thread thread = Thread.ofVirtual().name("sql-commits").unstarted(this::run);
  private CompletableFuture<?> checkpoint = CompletableFuture.completedFuture(null);
  private boolean isStopped;

  /**
   * Starts a thread that ends with the job.
   *
   * @param delay the time during which further rows are collected for each checkpoint
   */
  PromptCommits(RunningJob job, Semaphore writes, Duration delay) {
    this.job = job;
    this.writes = writes;
    this.delay = delay;
    thread.start();
    var _ = job.end().thenRun(thread::interrupt);
  }

  private void run() {
    try {
      while (!job.end().isDone()) {
        writes.acquire();
        Thread.sleep(delay);
        writes.drainPermits();
        try {
          trigger().get();
        } catch (ExecutionException _) {
          writes.release(); // Flink declines a checkpoint until all tasks are running.
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized CompletableFuture<?> trigger() {
    if (!isStopped) {
      checkpoint = job.checkpoint();
    }
    return checkpoint;
  }

  /**
   * Returns the last checkpoint. Flink mishandles one that follows the savepoint that stops a job.
   */
  synchronized CompletableFuture<?> stop() {
    isStopped = true;
    thread.interrupt();
    return checkpoint.handle((_, _) -> null);
  }
}
