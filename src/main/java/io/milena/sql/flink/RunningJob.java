package io.milena.sql.flink;

import io.milena.sql.recovery.JobReport;
import io.milena.sql.recovery.Location;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A job that was submitted to Flink. The server starts another one after it has failed. */
public interface RunningJob {

  /** Returns a future that completes when the job ends, with the cause if it has failed. */
  CompletableFuture<Optional<Throwable>> end();

  /** Returns the progress, which can be a moment old. */
  JobReport report();

  /** Cancels the job without waiting. */
  void cancel();

  /** Takes a checkpoint, which writes the results of all records that the job has read. */
  CompletableFuture<?> checkpoint();

  /** Stops the job with a savepoint, so that it repeats no record when it resumes. */
  CompletableFuture<?> suspend(Location directory);

  /** Takes a savepoint while the job continues, and returns its URL. This commits no rows. */
  CompletableFuture<String> savepoint(Location directory);
}
