package io.milena.sql.embedded;

import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.recovery.Location;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.JobID;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.client.JobInitializationException;
import org.apache.flink.runtime.jobmaster.JobResult;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A job in the server's process. */
final class EmbeddedJob implements RunningJob, LocalJob {

  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedJob.class);
  private static final int CLEANUP_TIMEOUT_SECONDS = 25;

  private final MiniCluster cluster;
  private final JobID id;
  private final JobContext context;
  private final CompletableFuture<Optional<Throwable>> end;
  private volatile @Nullable Throwable abortReason;

  EmbeddedJob(MiniCluster cluster, JobID id, JobContext context, CompletableFuture<Void> cleanup) {
    this.cluster = cluster;
    this.id = id;
    this.context = context;
    this.end =
        cluster
            .requestJobResult(id)
            .handle(this::failure)
            .thenCompose(
                failure -> awaitCleanup(cleanup, failure.orElse(null)).thenApply(_ -> failure));
  }

  private CompletableFuture<Void> awaitCleanup(
      CompletableFuture<Void> cleanup, @Nullable Throwable failure) {
    if (failure instanceof JobInitializationException) {
      cleanup.complete(null); // The job has written no checkpoint, and Flink reports no cleanup.
    }
    // Flink retries a cleanup forever, which must not prevent the restart of a query.
    return cleanup
        .orTimeout(CLEANUP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .exceptionally(_ -> {
          LOG.error(
              "Flink has not released job {} within {} s. Check the disk of the server's"
                  + " directory.",
              id,
              CLEANUP_TIMEOUT_SECONDS);
          return null;
        });
  }

  private Optional<Throwable> failure(@Nullable JobResult result, @Nullable Throwable unknown) {
    if (result == null) {
      return Optional.ofNullable(unknown);
    }
    return result.isSuccess()
        ? Optional.empty()
        : Optional.ofNullable(abortReason)
            .or(() ->
                result
                    .getSerializedThrowable()
                    .map(cause -> cause.deserializeError(EmbeddedJob.class.getClassLoader())));
  }

  @Override
  public JobContext context() {
    return context;
  }

  @Override
  public void abort(Throwable reason) {
    abortReason = reason;
    cancel();
  }

  @Override
  public CompletableFuture<Optional<Throwable>> end() {
    return end;
  }

  @Override
  public JobReport report() {
    return context.report();
  }

  @Override
  public void cancel() {
    if (!end.isDone()) {
      cluster.cancelJob(id);
    }
  }

  @Override
  public CompletableFuture<?> checkpoint() {
    return cluster.triggerCheckpoint(id);
  }

  @Override
  public CompletableFuture<?> suspend(Location directory) {
    return cluster.stopWithSavepoint(id, directory.url(), false, SavepointFormatType.NATIVE);
  }

  @Override
  public CompletableFuture<String> savepoint(Location directory) {
    return cluster.triggerSavepoint(id, directory.url(), false, SavepointFormatType.NATIVE);
  }
}
