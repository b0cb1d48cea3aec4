package io.milena.sql.embedded;

import io.milena.sql.flink.JobContext;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A query that runs in the server's process, with or without Flink. */
public interface LocalJob {
  /** Returns what the threads of the job share. */
  JobContext context();

  /** Returns a future that completes when the job ends, with the cause if it has failed. */
  CompletableFuture<Optional<Throwable>> end();

  /** Cancels the job without waiting. */
  void cancel();

  /** Cancels the job, which then counts as failed. */
  void abort(Throwable reason);
}
