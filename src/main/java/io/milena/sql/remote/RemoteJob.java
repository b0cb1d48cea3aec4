package io.milena.sql.remote;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toSet;

import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.flink.TableWriters;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.plan.Scan;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.recovery.Location;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.JobStatus;
import org.apache.flink.client.program.rest.RestClusterClient;
import org.apache.flink.core.execution.CheckpointType;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.jobmaster.JobResult;
import org.apache.flink.runtime.messages.FlinkJobNotFoundException;
import org.apache.flink.runtime.rest.util.RestClientException;
import org.apache.flink.util.ExceptionUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A job on a Flink cluster. Its thread copies the progress of the tasks into the server's context,
 * renews their token, and waits on their behalf for the writers of tables.
 */
final class RemoteJob implements RunningJob {

  private static final Logger LOG = LoggerFactory.getLogger(RemoteJob.class);

  /** Each request opens a connection. The end of a wait or of a checkpoint is handled at once. */
  private static final Duration BUSY_INTERVAL = Duration.ofMillis(200);

  private static final Duration IDLE_INTERVAL = Duration.ofMillis(500);

  /** The job counts as busy for this long after its last change. */
  private static final Duration BUSY_TIME = Duration.ofSeconds(2);

  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(1);

  /** A job manager with high availability resumes its jobs within this time. */
  private static final Duration OUTAGE_MAX = Duration.ofSeconds(60);

  /** A job that has no tasks for this long is replaced by one that fits the free slots. */
  private static final Duration WAITING_MAX = Duration.ofMinutes(5);

  private static final String NO_TASKS =
      "The Flink cluster has not started the tasks. Check that it has free slots.";

  private final RestClusterClient<?> client;
  private final JobID id;
  private final JobContext context;
  private final Supplier<Credentials.@Nullable Token> tokens;
  private final CompletableFuture<Optional<Throwable>> end = new CompletableFuture<>();
  private final Semaphore urgent = new Semaphore(0);
  private final Map<UUID, Thread> waits = new HashMap<>();
  private final Map<UUID, String> outcomes = new ConcurrentHashMap<>();
  private Messages.@Nullable Board board;

  /** The counts of the earlier attempts. */
  private JobReport earlier = JobReport.NONE;

  private long changedNanos = System.nanoTime();
  private long hadTasksNanos;
  private volatile boolean isCanceled;

  RemoteJob(
      RestClusterClient<?> client,
      JobID id,
      JobContext context,
      Supplier<Credentials.@Nullable Token> tokens) {
    this.client = client;
    this.id = id;
    this.context = context;
    this.tokens = tokens;
  }

  Messages.Orders orders() {
    TableWriters writers = requireNonNull(context.writers());
    return new Messages.Orders(
        tokens.get(),
        context.spec().translation().scans().stream()
            .filter(scan -> scan.kind() == Scan.Kind.LOOKUP)
            .map(scan -> scan.definition().topic())
            .filter(writers::mustAwait)
            .collect(toSet()),
        Map.copyOf(outcomes));
  }

  /**
   * Submits the job in the background, because that uploads its jars, and follows it to its end.
   */
  void start(Supplier<JobID> submission) {
    Thread.ofVirtual()
        .name("sql-remote-job")
        .start(() -> {
          try {
            var _ = submission.get();
            if (isCanceled) {
              cancel(); // Flink did not know the job before.
            }
            end.complete(follow());
          } catch (InterruptedException | RuntimeException | OutOfMemoryError failure) {
            end.complete(Optional.of(failure));
          } finally {
            waits.values().forEach(Thread::interrupt);
          }
        });
  }

  private Optional<Throwable> follow() throws InterruptedException {
    long checkedNanos = System.nanoTime();
    hadTasksNanos = checkedNanos;
    JobStatus status = JobStatus.INITIALIZING;
    while (true) {
      boolean isBusy = System.nanoTime() - changedNanos < BUSY_TIME.toNanos();
      var _ =
          urgent.tryAcquire(
              (isBusy ? BUSY_INTERVAL : IDLE_INTERVAL).toMillis(), TimeUnit.MILLISECONDS);
      // Flink logs an error for a request to a job that has no coordinator yet.
      if (status == JobStatus.RUNNING
          && exchange()
          && System.nanoTime() - checkedNanos < STATUS_INTERVAL.toNanos()) {
        continue;
      }
      try {
        status = RemoteFlink.await(client.getJobStatus(id), "get the status of the job");
        checkedNanos = System.nanoTime();
        if (status.isGloballyTerminalState()) {
          JobResult result =
              RemoteFlink.await(client.requestJobResult(id), "get the result of the job");
          return result
              .getSerializedThrowable()
              .map(cause -> cause.deserializeError(RemoteJob.class.getClassLoader()));
        } else if (checkedNanos - hadTasksNanos > WAITING_MAX.toNanos()) {
          return Optional.of(new StatementException(NO_TASKS));
        } else if (checkedNanos - hadTasksNanos > OUTAGE_MAX.toNanos() / 2) {
          context.setPeers(context.report().afterRestart(NO_TASKS));
        }
      } catch (StatementException failure) {
        status = JobStatus.RECONCILING;
        // The next run fences the job if it still exists.
        if (isCanceled
            || isUnknown(failure)
            || System.nanoTime() - checkedNanos > OUTAGE_MAX.toNanos()) {
          return Optional.of(
              isUnknown(failure)
                  ? new StatementException(
                      "The Flink cluster has lost the job. The query resumes from its last"
                          + " checkpoint.")
                  : failure);
        }
      }
    }
  }

  /** Flink reports an unknown job as an internal error, which names its exception only as text. */
  private static boolean isUnknown(StatementException failure) {
    return String.valueOf(failure.getMessage()).contains(FlinkJobNotFoundException.class.getName())
        || ExceptionUtils.findThrowable(failure, RestClientException.class)
            .filter(rejection ->
                rejection.getHttpResponseStatus().code() == HttpURLConnection.HTTP_NOT_FOUND)
            .isPresent();
  }

  /** Returns false if the job is not running, or if the cluster is unavailable. */
  private boolean exchange() {
    try {
      onBoard(
          Messages.Board.of(
              RemoteFlink.await(
                  client.sendCoordinationRequest(
                      id, JobPlanner.WRITER_UID, new Messages.Order(context.id(), orders())),
                  "reach the job")));
      return true;
    } catch (IOException | StatementException failure) {
      LOG.debug("Cannot reach job {}", id, failure);
      return false;
    }
  }

  private void onBoard(Messages.Board next) {
    Messages.Board previous = board;
    board = next;
    if (previous != null
        && !previous.attempt().equals(next.attempt())
        && !previous.notes().isEmpty()) {
      earlier =
          earlier
              .plus(previous.reportWithout(null))
              .afterRestart(
                  "Flink has restarted the tasks"
                      + (next.failure() == null ? "." : ": " + next.failure()));
    }
    if (previous == null || !previous.notes().equals(next.notes())) {
      changedNanos = System.nanoTime();
    }
    if (!next.notes().isEmpty()) {
      hadTasksNanos = System.nanoTime();
    }
    context.setPeers(next.reportWithout(null).plus(earlier));
    if (writes(next) != (previous == null ? 0 : writes(previous))) {
      context.onWrite();
    }
    Map<UUID, String> wanted = new HashMap<>();
    next.notes().values().forEach(note -> wanted.putAll(note.waits()));
    waits.forEach((wait, thread) -> {
      if (!wanted.containsKey(wait)) {
        thread.interrupt();
      }
    });
    waits.keySet().retainAll(wanted.keySet());
    outcomes.keySet().retainAll(wanted.keySet());
    wanted.forEach((wait, topic) ->
        waits.computeIfAbsent(wait, _ -> Thread.startVirtualThread(() -> serve(wait, topic))));
  }

  private static long writes(Messages.Board board) {
    return board.notes().values().stream().mapToLong(Messages.Note::writes).sum();
  }

  private void serve(UUID wait, String topic) {
    try {
      requireNonNull(context.writers()).await(topic);
      outcomes.put(wait, "");
    } catch (InterruptedException | RuntimeException failure) {
      outcomes.put(wait, StatementException.describe(failure));
    }
    urgent.release();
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
    isCanceled = true;
    if (!end.isDone()) {
      var _ = client.cancel(id).whenComplete((_, _) -> urgent.release());
    }
  }

  @Override
  public CompletableFuture<?> checkpoint() {
    return client
        .triggerCheckpoint(id, CheckpointType.CONFIGURED)
        .whenComplete((_, _) -> urgent.release());
  }

  @Override
  public CompletableFuture<?> suspend(Location directory) {
    return client.stopWithSavepoint(id, false, directory.url(), SavepointFormatType.NATIVE);
  }

  @Override
  public CompletableFuture<String> savepoint(Location directory) {
    return client.triggerSavepoint(id, directory.url(), SavepointFormatType.NATIVE);
  }
}
