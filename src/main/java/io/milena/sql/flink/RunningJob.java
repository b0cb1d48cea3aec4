package io.milena.sql.flink;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.JobID;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.jobmaster.JobResult;
import org.apache.flink.runtime.minicluster.MiniCluster;

/** A job that was submitted to Flink. It is not restarted if it fails. */
public final class RunningJob {

  private final MiniCluster cluster;
  private final JobID id;
  private final JobContext context;
  private final CompletableFuture<Optional<Throwable>> end;

  RunningJob(
      MiniCluster cluster, JobID id, JobContext context, CompletableFuture<JobResult> result) {
    this.cluster = cluster;
    this.id = id;
    this.context = context;
    this.end =
        result.handle((outcome, failure) ->
            failure != null
                ? Optional.of(failure)
                : outcome
                    .getSerializedThrowable()
                    .map(cause -> cause.deserializeError(RunningJob.class.getClassLoader())));
  }

  public JobContext context() {
    return context;
  }

  /** Returns a future that completes when the job ends, with the cause if it has failed. */
  public CompletableFuture<Optional<Throwable>> end() {
    return end;
  }

  /** Cancels the job without waiting. */
  public void cancel() {
    if (!end.isDone()) {
      cluster.cancelJob(id);
    }
  }

  /** Takes a checkpoint, which writes the results of all records that the job has read. */
  public CompletableFuture<?> checkpoint() {
    return cluster.triggerCheckpoint(id);
  }

  /** Stops the job with a savepoint, so that it repeats no record when it resumes. */
  public CompletableFuture<?> suspend(Path directory) {
    return cluster.stopWithSavepoint(
        id, directory.toUri().toString(), false, SavepointFormatType.NATIVE);
  }
}
