package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.CachedSchemas;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.SkippedRecords;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.Definition;
import io.milena.sql.plan.RowCounters;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.recovery.RunDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.flink.util.UserCodeClassLoader;
import org.jspecify.annotations.Nullable;

/**
 * The clients, tables and counters that the operators of a job share. Flink serializes operators,
 * so they find their context by its ID. In the embedded cluster, it is the object that the server
 * has created. On a remote cluster, the ID is the path of the {@link RunDirectory}, from which each
 * TaskManager creates a context of its own.
 */
public final class JobContext {

  private static final Map<String, JobContext> EMBEDDED = new ConcurrentHashMap<>();
  private static final Map<String, RemoteContext> REMOTE = new ConcurrentHashMap<>();

  private final String id;
  private final Map<String, String> clientSettings;
  private final Cluster cluster;
  private final TableCache tables;
  private final SkippedRecords skipped;
  private final @Nullable TableWriters writers;
  private final Progress progress;
  private final Set<SkippedRecords> skippedInTables = ConcurrentHashMap.newKeySet();
  private final Set<Long> threadIds = ConcurrentHashMap.newKeySet();
  private final ResultBuffer results = new ResultBuffer();
  private final RowCounters counters = new RowCounters();

  /** Creates the context of a job that has the permissions of {@code cluster}. */
  public JobContext(Cluster cluster, TableCache tables, SkippedRecords skipped) {
    this(UUID.randomUUID().toString(), cluster.settings(), cluster, tables, skipped, null);
  }

  private JobContext(
      String id,
      Map<String, String> clientSettings,
      Cluster cluster,
      TableCache tables,
      SkippedRecords skipped,
      @Nullable TableWriters writers) {
    this.id = id;
    this.clientSettings = clientSettings;
    this.cluster = cluster;
    this.tables = tables;
    this.skipped = skipped;
    this.writers = writers;
    this.progress = new Progress(cluster);
  }

  /** Returns a context whose lookups wait for the queries that compute their tables. */
  public JobContext waitingFor(TableWriters tableWriters) {
    return new JobContext(id, clientSettings, cluster, tables, skipped, tableWriters);
  }

  /**
   * Returns a context with which a job is planned for a remote cluster.
   *
   * @param settings the settings of the job's clients, which become part of its plan
   */
  public JobContext forRemoteCluster(RunDirectory run, Map<String, String> settings) {
    return new JobContext(
        run.path().toAbsolutePath().toString(), settings, cluster, tables, skipped, null);
  }

  static JobContext of(String id) {
    JobContext context =
        isRemote(id)
            ? REMOTE
                .computeIfAbsent(
                    id, _ -> new RemoteContext(new RunDirectory(Path.of(id)), () -> release(id)))
                .context()
            : requireNonNull(EMBEDDED.get(id), "the query has ended");
    context.threadIds.add(Thread.currentThread().threadId());
    return context;
  }

  /** Returns the context, which a remote TaskManager closes before it unloads the job's classes. */
  static JobContext open(String id, UserCodeClassLoader classes) {
    if (isRemote(id)) {
      classes.registerReleaseHookIfAbsent(id, () -> release(id));
    }
    return of(id);
  }

  /** Returns what the TaskManagers of a remote cluster have last reported for a job. */
  static JobReport remoteReports(String id) {
    return isRemote(id) ? new RunDirectory(Path.of(id)).readReports() : JobReport.NONE;
  }

  private static boolean isRemote(String id) {
    return id.startsWith("/");
  }

  private static void release(String id) {
    RemoteContext context = REMOTE.remove(id);
    if (context != null) {
      context.close();
    }
  }

  /** Makes this context available to the tasks of a job that runs in this process. */
  public void register() {
    EMBEDDED.put(id, this);
  }

  /** Reverts {@link #register} when the job has ended or could not be submitted. */
  public void unregister() {
    EMBEDDED.remove(id);
  }

  String id() {
    return id;
  }

  /** Returns the bootstrap servers and the security settings of the job's sources and sinks. */
  Map<String, String> clientSettings() {
    return clientSettings;
  }

  /** Returns the threads that have used this context, which include the sources and the sink. */
  public Set<Long> threadIds() {
    return threadIds;
  }

  /** Returns whether the job runs a persistent query rather than a client's query. */
  public boolean isPersistent() {
    return skipped.isPersistent();
  }

  Cluster cluster() {
    return cluster;
  }

  SkippedRecords skipped() {
    return skipped;
  }

  RowCodec codec(Definition definition) {
    return new RowCodec(definition, new CachedSchemas(cluster.schemas()));
  }

  TableCache.Lease lease(Definition table) {
    TableCache.Lease lease = tables.lease(cluster, table);
    skippedInTables.add(lease.table().skipped());
    return lease;
  }

  @Nullable TableWriters writers() {
    return writers;
  }

  Progress progress() {
    return progress;
  }

  /** Returns the progress of the tasks in this process, and the records that they skipped. */
  public JobReport report() {
    return progress.report(
        skipped.count() + counters.skipped(),
        skippedInTables.stream().mapToLong(SkippedRecords::count).sum(),
        counters.errors());
  }

  /** Returns the rows that a query has produced for its client. */
  public ResultBuffer results() {
    return results;
  }

  /** Returns the records that the job has skipped, and those that its tables lack. */
  public List<SkippedRecords> allSkipped() {
    return Stream.concat(Stream.of(skipped), skippedInTables.stream()).toList();
  }

  /** Returns the counters of the routines in this process. */
  public RowCounters counters() {
    return counters;
  }
}
