package io.milena.sql.remote;

import static java.util.Objects.requireNonNull;

import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.TableWriters;
import io.milena.sql.flink.Tolerance;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.flink.runtime.execution.Environment;
import org.apache.flink.runtime.jobgraph.tasks.TaskOperatorEventGateway;
import org.apache.flink.util.SerializedValue;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The context of one attempt of a job in a task manager, and the thread that connects it to the
 * {@link JobCoordinator}. It ends with the last of its tasks. This class is thread-safe.
 */
final class TaskProcess implements TableWriters {

  private static final Logger LOG = LoggerFactory.getLogger(TaskProcess.class);
  private static final Duration BUSY_INTERVAL = Duration.ofMillis(100);
  private static final Duration WAITING_INTERVAL = Duration.ofMillis(20);
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The jobs of a task manager share its heap, and each has its own tables. */
  private static final int HEAP_PER_TABLES = 4;

  /** The running instances by their attempts. Guarded by the class. */
  private static final Map<UUID, TaskProcess> RUNNING = new HashMap<>();

  private record Wait(String topic, CompletableFuture<String> outcome) {}

  private final UUID id = UUID.randomUUID();
  private final UUID attempt;
  private final TaskOperatorEventGateway coordinator;
  private final Cluster cluster;
  private final TableCache tables =
      new TableCache(Runtime.getRuntime().maxMemory() / HEAP_PER_TABLES);
  private final JobContext context;
  private final List<Thread> tasks = new ArrayList<>();
  private final Map<UUID, Wait> waits = new ConcurrentHashMap<>();
  private final Semaphore urgent = new Semaphore(0);
  private volatile Set<String> awaited;

  private TaskProcess(Messages.Board board, Environment task) {
    JobContext.Spec spec = requireNonNull(board.spec());
    this.attempt = board.attempt();
    this.coordinator = task.getOperatorCoordinatorEventGateway();
    this.awaited = board.orders().awaited();
    JobLogin.replace(spec.id(), board.orders().token());
    this.cluster =
        new Cluster(
            spec.clients(),
            () -> {
              Credentials.Token token = JobLogin.token(spec.id());
              return Credentials.privateClient(
                  token == null ? spec.clients() : Credentials.withToken(spec.clients(), token));
            });
    // The user has accepted only the records that were lost before the first attempt.
    this.context =
        new JobContext(
            task.getTaskInfo().getAttemptNumber() == 0
                ? spec
                : new JobContext.Spec(
                    spec.id(),
                    spec.name(),
                    spec.translation(),
                    Tolerance.of(spec.tolerance().isTotal()),
                    spec.clients(),
                    spec.limit(),
                    spec.hasBackups()),
            cluster,
            tables,
            this);
  }

  /** Makes the context available to the task of the calling thread, and returns its argument. */
  static Environment join(Environment task) throws Exception {
    String jobId = task.getTaskConfiguration().get(RemoteTasks.JOB);
    Messages.Board board =
        send(task.getOperatorCoordinatorEventGateway(), new Messages.Join(jobId));
    synchronized (TaskProcess.class) {
      TaskProcess process = RUNNING.get(board.attempt());
      if (process == null) {
        process = new TaskProcess(board, task);
        RUNNING.put(board.attempt(), process);
        process.start();
      }
      process.tasks.add(Thread.currentThread());
    }
    // Closing a client loads classes, which is impossible after the job has left this process.
    task.getUserCodeClassLoader()
        .registerReleaseHookIfAbsent(TaskProcess.class.getName(), () -> closeAll(jobId));
    return task;
  }

  private static Messages.Board send(TaskOperatorEventGateway coordinator, Messages.Request request)
      throws IOException, ExecutionException, TimeoutException, InterruptedException {
    return Messages.Board.of(
        coordinator
            .sendRequestToCoordinator(JobCoordinator.ID, new SerializedValue<>(request))
            .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
  }

  private void start() {
    context.register();
    Thread.ofPlatform().name("sql-job-relay").daemon().start(this::relay);
    Thread.ofVirtual().name("sql-job-tables").start(this::maintainTables);
  }

  private void relay() {
    Messages.Note posted = null;
    long postedNanos = 0;
    long writes = 0;
    while (!closeIfEnded()) {
      try {
        var _ =
            urgent.tryAcquire(
                (waits.isEmpty() ? BUSY_INTERVAL : WAITING_INTERVAL).toMillis(),
                TimeUnit.MILLISECONDS);
        writes += context.writes().drainPermits();
        Map<UUID, String> topics = new HashMap<>();
        waits.forEach((wait, each) -> topics.put(wait, each.topic()));
        Messages.Note note = new Messages.Note(context.localReport(), writes, topics);
        if (!note.equals(posted)
            || !topics.isEmpty()
            || System.nanoTime() - postedNanos > IDLE_INTERVAL.toNanos()) {
          onBoard(send(coordinator, new Messages.Post(context.id(), attempt, id, note)));
          posted = note;
          postedNanos = System.nanoTime();
        }
      } catch (IOException | ExecutionException | TimeoutException | InterruptedException failure) {
        // Flink cancels the tasks if it has lost the job manager.
        LOG.debug("Cannot reach the coordinator of the job", failure);
      }
    }
  }

  private void onBoard(Messages.Board board) {
    if (board.attempt().equals(attempt)) {
      JobLogin.replace(context.id(), board.orders().token());
      awaited = board.orders().awaited();
      context.setPeers(board.reportWithout(id));
      board
          .orders()
          .outcomes()
          .forEach((wait, error) ->
              Optional.ofNullable(waits.get(wait))
                  .ifPresent(each -> each.outcome().complete(error)));
    }
  }

  private void maintainTables() {
    while (!closeIfEnded()) {
      try {
        tables.maintain();
      } catch (StatementException | KafkaException failure) {
        LOG.debug("Cannot refresh a table", failure); // The next lookup reports this.
      }
      Utils.sleep(IDLE_INTERVAL.toMillis());
    }
  }

  @Override
  public boolean mustAwait(String topic) {
    return awaited.contains(topic);
  }

  /** The server limits the wait. Without a server, it lasts until the next one replaces the job. */
  @Override
  public void await(String topic) throws InterruptedException {
    UUID wait = UUID.randomUUID();
    CompletableFuture<String> outcome = new CompletableFuture<>();
    waits.put(wait, new Wait(topic, outcome));
    urgent.release();
    try {
      String error = outcome.get();
      if (!error.isEmpty()) {
        throw new StatementException(error);
      }
    } catch (ExecutionException impossible) {
      throw new IllegalStateException(impossible);
    } finally {
      waits.remove(wait);
    }
  }

  private static synchronized void closeAll(String jobId) {
    for (TaskProcess process : List.copyOf(RUNNING.values())) {
      if (process.context.id().equals(jobId)) {
        process.close();
      }
    }
  }

  private boolean closeIfEnded() {
    synchronized (TaskProcess.class) {
      if (tasks.stream().noneMatch(Thread::isAlive)) {
        close();
      }
      return !RUNNING.containsValue(this);
    }
  }

  private void close() {
    if (RUNNING.remove(attempt, this)) {
      context.unregister();
      try (cluster) {
        tables.close();
      }
    }
  }
}
