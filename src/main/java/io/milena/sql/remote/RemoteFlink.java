package io.milena.sql.remote;

import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobHost;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.Offsets;
import io.milena.sql.flink.PlannedJob;
import io.milena.sql.flink.RunSettings;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TokenSource;
import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.RunDirectory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.flink.api.common.JobID;
import org.apache.flink.client.program.rest.RestClusterClient;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.rest.handler.legacy.messages.ClusterOverviewWithVersion;
import org.apache.flink.runtime.util.EnvironmentInformation;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.utils.Utils;

/**
 * An existing Flink session cluster. It needs no files of Milena, because each job brings its jars.
 * This class is thread-safe.
 */
public final class RemoteFlink implements JobHost {

  /**
   * The libraries that a job does not bring: those that Flink's distribution has, and those that
   * only the server uses. The names of the downloaded libraries begin with their Maven group.
   */
  private static final Pattern NOT_IN_JOBS =
      Pattern.compile(
          "(slf4j|logback|jline)-.*"
              + "|(?!org\\.apache\\.kafka\\.|org\\.apache\\.flink\\.flink-connector-kafka-)"
              + "(com\\.|org\\.|commons-).*");

  /** RocksDB takes its memory from the slot, so that a query cannot exhaust the TaskManager's. */
  private static final Map<String, String> JOB_SETTINGS =
      Map.of("state.backend.rocksdb.memory.managed", "true");

  private final RemoteSettings settings;
  private final Admin admin;
  private final RestClusterClient<String> client;
  private final List<Path> jars = jobJars();
  private final Map<String, TokenSource> tokens = new ConcurrentHashMap<>();

  /**
   * Creates a client without waiting for the cluster.
   *
   * @param admin a client with the server's own credentials
   */
  public RemoteFlink(RemoteSettings settings, Admin admin) throws Exception {
    this.settings = settings;
    this.admin = admin;
    Map<String, String> options = new HashMap<>(settings.restClient());
    // The callers retry, and must not be blocked for minutes by a cluster that is down.
    options.put("rest.retry.max-attempts", "0");
    options.put("rest.connection-timeout", "5 s");
    options.put("rest.idleness-timeout", "1 min");
    this.client = new RestClusterClient<>(Configuration.fromMap(options), settings.url());
  }

  private static List<Path> jobJars() {
    List<Path> jars =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .map(entry -> Path.of(entry).toAbsolutePath())
            .filter(jar -> !NOT_IN_JOBS.matcher(String.valueOf(jar.getFileName())).matches())
            .toList();
    if (!jars.stream().allMatch(Files::isRegularFile)) {
      throw new StatementException("A remote Flink cluster needs Milena's jar. Run 'mvn package'.");
    }
    return jars;
  }

  @Override
  public PlannedJob plan(
      Translation translation, JobContext context, Offsets offsets, RunSettings runSettings) {
    requireCompatibleCluster();
    RunDirectory run = runSettings.run();
    return JobPlanner.forTopic(
        translation,
        context.forRemoteCluster(run, clientSettings(run)),
        offsets,
        runSettings,
        JOB_SETTINGS);
  }

  /** The free slots are not checked, because some deployments add TaskManagers on demand. */
  private void requireCompatibleCluster() {
    ClusterOverviewWithVersion overview =
        StatementException.await(client.getClusterOverview(), "reach Flink at " + settings.url());
    String required = EnvironmentInformation.getVersion().replaceFirst("\\d+$", "");
    if (!overview.getVersion().startsWith(required)) {
      throw new StatementException(
          "Flink at %s has version %s, but this release of Milena needs %sx."
              .formatted(settings.url(), overview.getVersion(), required));
    }
  }

  private boolean usesTokens() {
    return Credentials.protocol(settings.kafkaClient()).startsWith("SASL");
  }

  private Map<String, String> clientSettings(RunDirectory run) {
    return usesTokens() ? TokenLogin.settings(settings.kafkaClient(), run) : settings.kafkaClient();
  }

  /** The operator's queries use a token too, so that the server's password stays in the server. */
  private RunDirectory.Access access(Run run) {
    return new RunDirectory.Access(
        clientSettings(run.directory()),
        usesTokens()
            ? tokens
                .computeIfAbsent(
                    run.owner(), owner -> new TokenSource(admin, owner.isEmpty() ? null : owner))
                .current()
            : null);
  }

  /** Derives the ID from the query's UUID and the run's number, so that it need not be stored. */
  private static JobID jobId(Run run) {
    RunDirectory directory = run.directory();
    UUID id =
        UUID.nameUUIDFromBytes(
            Utils.utf8(directory.query().getFileName() + "/" + directory.path().getFileName()));
    return new JobID(id.getLeastSignificantBits(), id.getMostSignificantBits());
  }

  @Override
  public RunningJob submit(PlannedJob job, Run run) throws IOException {
    run.directory().writeAccess(access(run));
    JobGraph graph = job.graph();
    graph.setJobID(jobId(run));
    jars.forEach(jar -> graph.addJar(new org.apache.flink.core.fs.Path(jar.toUri())));
    var _ =
        StatementException.await(
            client
                .submitJob(graph)
                .exceptionallyCompose(
                    failure -> CompletableFuture.failedFuture(RemoteJob.explain(failure))),
            "submit the query to Flink at " + settings.url());
    return RemoteJob.monitor(client, jobId(run), run.directory(), () -> access(run));
  }

  @Override
  public Optional<RunningJob> find(Run run) {
    JobID id = jobId(run);
    return StatementException.await(client.listJobs(), "reach Flink at " + settings.url()).stream()
        .filter(job -> job.getJobId().equals(id) && !job.getJobState().isGloballyTerminalState())
        .findAny()
        .map(_ -> RemoteJob.monitor(client, id, run.directory(), () -> access(run)));
  }
}
