package io.milena.sql.engine;

import io.milena.sql.flink.RunningJob;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;

/**
 * Takes a checkpoint soon after an exactly-once query has written a row, because that commits the
 * row. A short interval of Flink's own checkpoints would write to the disk even while a query is
 * idle.
 */
final class PromptCommits {
  /**
   * The interval of Flink's own checkpoints, which store the offsets of records without results.
   */
  static final Duration IDLE_INTERVAL = Duration.ofSeconds(2);

  private PromptCommits() {}

  /**
   * Starts a thread that ends with the job. The delay collects further rows for each checkpoint.
   */
  static void start(RunningJob job, Semaphore writes, Duration delay) {
    Thread thread = Thread.ofVirtual().name("sql-commits").start(() -> run(job, writes, delay));
    var _ = job.end().thenRun(thread::interrupt);
  }

  private static void run(RunningJob job, Semaphore writes, Duration delay) {
    try {
      while (!job.end().isDone()) {
        writes.acquire();
        Thread.sleep(delay);
        writes.drainPermits();
        try {
          job.checkpoint().get();
        } catch (ExecutionException _) {
          writes.release(); // Flink declines a checkpoint until all tasks are running.
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
