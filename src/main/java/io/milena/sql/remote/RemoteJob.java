package io.milena.sql.remote;

import io.milena.sql.flink.RunningJob;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.recovery.RunDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.JobStatus;
import org.apache.flink.client.program.rest.RestClusterClient;
import org.apache.flink.core.execution.CheckpointType;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.util.ExceptionUtils;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A job on a remote cluster. A thread polls its state and renews its token. While the cluster is
 * unreachable, the job counts as running, so it is not submitted a second time.
 */
final class RemoteJob implements RunningJob {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final RestClusterClient<String> client;
  private final JobID id;
  private final RunDirectory directory;
  private final Supplier<RunDirectory.Access> access;
  private final CompletableFuture<Optional<Throwable>> end = new CompletableFuture<>();
  private RunDirectory.@Nullable Access written;
  private volatile JobReport lastReport = JobReport.NONE;
  private volatile @Nullable String problem;
  private volatile boolean isCanceled;

  private RemoteJob(
      RestClusterClient<String> client,
      JobID id,
      RunDirectory directory,
      Supplier<RunDirectory.Access> access) {
    this.client = client;
    this.id = id;
    this.directory = directory;
    this.access = access;
  }

  /** Starts to monitor a job that the cluster has accepted. */
  static RunningJob monitor(
      RestClusterClient<String> client,
      JobID id,
      RunDirectory directory,
      Supplier<RunDirectory.Access> access) {
    RemoteJob job = new RemoteJob(client, id, directory, access);
    Thread.ofVirtual().name("sql-remote-job").start(job::run);
    return job;
  }

  private void run() {
    while (!end.isDone()) {
      try {
        poll();
        problem = null;
      } catch (IOException | RuntimeException failure) {
        problem = StatementException.describe(failure);
      }
      Utils.sleep(POLL_INTERVAL.toMillis());
    }
  }

  private void poll() throws IOException {
    try {
      pollState();
    } finally {
      // A job continues while only Flink's REST API is unreachable, so it still needs its token.
      renewToken();
    }
  }

  private void renewToken() throws IOException {
    if (!end.isDone() && !isCanceled) {
      RunDirectory.Access current = access.get();
      if (!current.equals(written)) {
        directory.writeAccess(current);
        written = current;
      }
    }
  }

  private void pollState() {
    String action = "reach Flink at " + client.getClusterId();
    try {
      JobStatus status = StatementException.await(client.getJobStatus(id), action);
      if (status.isGloballyTerminalState()) {
        end.complete(
            StatementException.await(client.requestJobResult(id), action)
                .getSerializedThrowable()
                .map(cause -> explain(cause.deserializeError(RemoteJob.class.getClassLoader()))));
      } else if (isCanceled) {
        client.cancel(id);
      }
    } catch (StatementException _) {
      // If the cluster is unreachable, this request fails too.
      if (StatementException.await(client.listJobs(), action).stream()
          .noneMatch(job -> job.getJobId().equals(id))) {
        end.complete(
            Optional.of(
                new StatementException(
                    "Flink no longer has the job, probably because its JobManager was"
                        + " restarted.")));
      }
    }
  }

  /** Adds the remedy to the failures that are caused by the setup of the cluster. */
  static Throwable explain(Throwable failure) {
    String trace = ExceptionUtils.stringifyException(failure);
    if (trace.contains(UnsupportedClassVersionError.class.getSimpleName())) {
      return new StatementException(
          "Flink runs on an older Java than Milena. Start its JobManager and TaskManagers with Java"
              + " "
              + Runtime.version().feature()
              + ".",
          failure);
    }
    if (trace.contains("NoResourceAvailableException")) {
      return new StatementException(
          "Flink has too few free slots for the query. Add TaskManagers, or stop other jobs.",
          failure);
    }
    return failure;
  }

  @Override
  public CompletableFuture<Optional<Throwable>> end() {
    return end;
  }

  @Override
  public JobReport report() {
    try {
      lastReport = directory.readReports();
    } catch (UncheckedIOException _) {
      // A network file system can fail to read a file that is being replaced.
    }
    String current = problem;
    return current == null ? lastReport : lastReport.withProblem(current);
  }

  /** The request is repeated until the job has ended, because the cluster may be unreachable. */
  @Override
  public void cancel() {
    isCanceled = true;
  }

  @Override
  public CompletableFuture<?> checkpoint() {
    return client.triggerCheckpoint(id, CheckpointType.CONFIGURED);
  }

  @Override
  public CompletableFuture<?> suspend(Path target) {
    return client.stopWithSavepoint(
        id, false, target.toUri().toString(), SavepointFormatType.NATIVE);
  }
}
