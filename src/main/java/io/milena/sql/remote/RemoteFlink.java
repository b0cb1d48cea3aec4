package io.milena.sql.remote;

import static java.util.stream.Collectors.joining;

import io.milena.sql.flink.FlinkCluster;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.PlannedJob;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.recovery.Checkpoints;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.flink.api.common.JobID;
import org.apache.flink.client.program.rest.RestClusterClient;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.client.JobStatusMessage;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.rest.messages.ClusterConfigurationInfoHeaders;
import org.apache.flink.runtime.rest.messages.EmptyMessageParameters;
import org.apache.flink.runtime.rest.messages.EmptyRequestBody;
import org.apache.flink.runtime.rest.messages.MessageHeaders;
import org.apache.flink.runtime.rest.messages.ResponseBody;
import org.apache.flink.runtime.rest.messages.taskmanager.TaskManagerInfo;
import org.apache.flink.runtime.rest.messages.taskmanager.TaskManagersHeaders;
import org.apache.flink.runtime.util.EnvironmentInformation;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Flink session cluster. Each job brings the jars that a Flink distribution lacks, so the cluster
 * needs only the server's versions of Flink and Java, and access to the nodes and the checkpoints.
 */
public final class RemoteFlink implements FlinkCluster {

  private static final Logger LOG = LoggerFactory.getLogger(RemoteFlink.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(15);
  private static final Duration SUBMISSION_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(10);
  private static final Duration CANCEL_PAUSE = Duration.ofMillis(100);

  private final RestClusterClient<String> client;
  private final Map<String, String> server;
  private final String nameSuffix;

  /** The jobs of this process. Any other job with the suffix belongs to one that has ended. */
  private final Set<JobID> own = ConcurrentHashMap.newKeySet();

  /**
   * Creates a client without contacting the cluster.
   *
   * @param settings Flink's settings for the client
   * @param server the bootstrap servers and the security settings of the SQL server
   * @param serverId distinguishes the jobs of this service from others
   */
  public RemoteFlink(Map<String, String> settings, Map<String, String> server, String serverId)
      throws Exception {
    Map<String, String> all =
        new HashMap<>(Map.of("rest.retry.max-attempts", "0", "rest.connection-timeout", "5 s"));
    all.putAll(settings);
    this.client = new RestClusterClient<>(Configuration.fromMap(all), serverId);
    this.server = server;
    this.nameSuffix = " (" + serverId + ")";
  }

  /**
   * Regularly cancels the jobs that earlier servers have left. Only the active server may call
   * this.
   */
  public void startSweeping() {
    Thread.ofVirtual()
        .name("sql-stray-jobs")
        .start(() -> {
          while (true) {
            try {
              var _ = cancelStrayJobs();
            } catch (StatementException failure) {
              LOG.debug("Cannot list the jobs of the Flink cluster", failure);
            }
            Utils.sleep(SWEEP_INTERVAL.toMillis());
          }
        });
  }

  /** Returns whether any of these jobs has not ended yet. */
  private boolean cancelStrayJobs() {
    List<JobStatusMessage> stray =
        await(client.listJobs(), "list the jobs").stream()
            .filter(job -> job.getJobName().endsWith(nameSuffix) && !own.contains(job.getJobId()))
            .filter(job -> !job.getJobState().isGloballyTerminalState())
            .toList();
    for (JobStatusMessage job : stray) {
      var _ = client.cancel(job.getJobId());
    }
    return !stray.isEmpty();
  }

  /** Without a task manager, a job gets one task, for which an elastic cluster then starts one. */
  @Override
  public int parallelism(int wanted, boolean isExplicit, int held) {
    requireVersion();
    requireRetention();
    // A new server replaces the jobs of the previous one, whose slots are therefore available.
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (cancelStrayJobs() && System.nanoTime() - deadlineNanos < 0) {
      Utils.sleep(CANCEL_PAUSE.toMillis());
    }
    Collection<TaskManagerInfo> machines =
        get(TaskManagersHeaders.getInstance(), "list the task managers").getTaskManagerInfos();
    int cores =
        machines.stream()
            .mapToInt(each -> each.getHardwareDescription().getNumberOfCPUCores())
            .sum();
    int slots = held + machines.stream().mapToInt(TaskManagerInfo::getNumberAvailableSlots).sum();
    // Later queries and rebuilds need a slot too.
    int reserved = machines.stream().mapToInt(TaskManagerInfo::getNumberSlots).sum() / 4;
    return isExplicit
        ? wanted
        : Math.clamp(Math.min(cores, Math.max(held, slots - reserved)), 1, wanted);
  }

  /** A job graph contains serialized classes of Flink, which change with each minor release. */
  private void requireVersion() {
    String actual = await(client.getClusterOverview(), "get the version").getVersion();
    String needed = EnvironmentInformation.getVersion().replaceFirst("\\.\\d+$", ".");
    if (!actual.startsWith(needed)) {
      throw new StatementException(
          "The Flink cluster has version %s, but this release needs %sx on Java %d."
              .formatted(actual, needed, Runtime.version().feature()));
    }
  }

  /** A query whose transaction has expired needs an earlier checkpoint. A job cannot set this. */
  private void requireRetention() {
    Configuration settings = new Configuration();
    get(ClusterConfigurationInfoHeaders.getInstance(), "get the settings")
        .forEach(entry -> settings.setString(entry.getKey(), entry.getValue()));
    if (settings.get(CheckpointingOptions.MAX_RETAINED_CHECKPOINTS) < Checkpoints.RETAINED) {
      throw new StatementException(
          "The Flink cluster keeps too few checkpoints for a query to recover from an expired transaction. Set %s to %d in its job manager."
              .formatted(
                  CheckpointingOptions.MAX_RETAINED_CHECKPOINTS.key(), Checkpoints.RETAINED));
    }
  }

  private <T extends ResponseBody> T get(
      MessageHeaders<EmptyRequestBody, T, EmptyMessageParameters> resource, String action) {
    return await(
        client.sendRequest(
            resource, EmptyMessageParameters.getInstance(), EmptyRequestBody.getInstance()),
        action);
  }

  /** Flink restarts the tasks after a few failures. The server then starts another job. */
  @Override
  public Map<String, String> prepare(JobContext job) {
    job.connectTasksWith(JobClients.of(server, job.id()));
    return Map.of(
        "pipeline.name", "Milena SQL " + job.spec().name() + nameSuffix,
        "restart-strategy.type", "fixed-delay",
        "restart-strategy.fixed-delay.attempts", "3",
        "restart-strategy.fixed-delay.delay", "1 s",
        "state.backend.rocksdb.memory.managed", "true");
  }

  @Override
  public RunningJob submitPersistent(PlannedJob planned, Supplier<Credentials.Token> tokens) {
    JobGraph graph = planned.graph();
    JobID id = graph.getJobID();
    RemoteJob job =
        new RemoteJob(
            client,
            id,
            planned.context(),
            () -> JobClients.needsToken(server) ? tokens.get() : null);
    for (String jar : System.getProperty("milena.sql.job.jars", "").split(File.pathSeparator, -1)) {
      graph.addJar(new org.apache.flink.core.fs.Path("file:" + jar));
    }
    own.add(id);
    var _ = job.end().thenRun(() -> own.remove(id));
    try {
      RemoteTasks.install(
          graph, new JobCoordinator.Factory(planned.context().spec(), job.orders()));

    } catch (IOException | RuntimeException failure) {
      own.remove(id);
      throw new StatementException(StatementException.describe(failure), failure);
    }
    job.start(() -> await(client.submitJob(graph), SUBMISSION_TIMEOUT, "submit the job"));
    return job;
  }

  static <T> T await(CompletableFuture<T> response, String action) {
    return await(response, TIMEOUT, action);
  }

  private static <T> T await(CompletableFuture<T> response, Duration timeout, String action) {
    try {
      return StatementException.await(
          response.orTimeout(timeout.toSeconds(), TimeUnit.SECONDS),
          action + " in the Flink cluster of flink.url");
    } catch (StatementException failure) {
      // The text of a rejection contains a stack trace.
      throw new StatementException(
          String.valueOf(failure.getMessage())
              .lines()
              .filter(line -> !line.startsWith("\t"))
              .collect(joining(" ")),
          failure);
    }
  }
}
