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
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The clients, tables and counters that the operators of a job share. Flink serializes operators,
 * so they find their context by its ID.
 */
public final class JobContext {

  private static final Map<String, JobContext> RUNNING = new ConcurrentHashMap<>();

  private final String id;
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
    this(UUID.randomUUID().toString(), cluster, tables, skipped, null);
  }

  private JobContext(
      String id,
      Cluster cluster,
      TableCache tables,
      SkippedRecords skipped,
      @Nullable TableWriters writers) {
    this.id = id;
    this.cluster = cluster;
    this.tables = tables;
    this.skipped = skipped;
    this.writers = writers;
    this.progress = new Progress(cluster);
  }

  /** Returns a context whose lookups wait for the queries that compute their tables. */
  public JobContext waitingFor(TableWriters tableWriters) {
    return new JobContext(id, cluster, tables, skipped, tableWriters);
  }

  static JobContext of(String id) {
    JobContext context = requireNonNull(RUNNING.get(id), "the query has ended");
    context.threadIds.add(Thread.currentThread().threadId());
    return context;
  }

  /** Makes this context available to the tasks of its job. */
  public void register() {
    RUNNING.put(id, this);
  }

  /** Reverts {@link #register} when the job has ended or could not be submitted. */
  public void unregister() {
    RUNNING.remove(id);
  }

  String id() {
    return id;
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

  /** Returns the progress of the tasks, and the records that they skipped. */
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

  /** Returns the counters of the routines. */
  public RowCounters counters() {
    return counters;
  }
}
