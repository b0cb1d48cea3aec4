package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import io.milena.sql.bridge.ComputedRow;
import io.milena.sql.bridge.CurrentRow;
import io.milena.sql.bridge.FlinkValues;
import io.milena.sql.bridge.Rejections;
import io.milena.sql.catalog.Cut;
import io.milena.sql.format.JsonStyle;
import io.milena.sql.format.JsonValues;
import io.milena.sql.format.RowCodec;
import io.milena.sql.http.QueryPositions;
import io.milena.sql.kafka.CachedSchemas;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.SkippedRecords;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.RowCounters;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.JobReport;
import java.io.Serializable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The clients, tables and counters that the operators of a job share. Flink serializes operators,
 * so they find their context by its ID. Each process that runs tasks of the job has an instance,
 * and so has the server. An instance learns the progress of the others through {@link #setPeers}.
 */
public final class JobContext implements Rejections {

  private static final Map<String, JobContext> RUNNING = new ConcurrentHashMap<>();

  /**
   * The arguments with which another process creates its instance.
   *
   * @param clients the bootstrap servers and the security settings of its clients
   * @param limit see {@link #replayUpTo}
   */
  public record Spec(
      String id,
      String name,
      Translation translation,
      Tolerance tolerance,
      Map<String, String> clients,
      @Nullable Cut limit,
      boolean hasBackups)
      implements Serializable {
    /** Omits the credentials. */
    @Override
    public String toString() {
      return "Spec[" + name + "]";
    }
  }

  private final String id;
  private final String name;
  private final Translation translation;
  private final Cluster cluster;
  private final TableCache tables;
  private final Tolerance tolerance;
  private final @Nullable TableWriters writers;
  private final SkippedRecords skipped;
  private final SkippedRecords late;
  private final Progress progress;
  private final Semaphore writes = new Semaphore(0);
  private final Set<SkippedRecords> skippedInTables = ConcurrentHashMap.newKeySet();
  private final Set<Long> threadIds = ConcurrentHashMap.newKeySet();
  private final ResultBuffer results = new ResultBuffer();
  private final RowCounters counters = new RowCounters();
  private volatile JobReport peers = JobReport.NONE;
  private Map<String, String> clients = Map.of();
  private @Nullable Cut limit;
  private boolean hasBackups;

  /**
   * Creates the context of a job that has the permissions of {@code cluster}.
   *
   * @param name the ID of a persistent query, or the kind of another one, for its client IDs
   * @param writers the queries that lookups wait for, or null if they do not wait
   */
  public JobContext(
      String name,
      Translation translation,
      Cluster cluster,
      TableCache tables,
      Tolerance tolerance,
      @Nullable TableWriters writers) {
    this(
        new Spec(UUID.randomUUID().toString(), name, translation, tolerance, Map.of(), null, false),
        cluster,
        tables,
        writers);
  }

  /** Creates the instance of another process. */
  public JobContext(Spec spec, Cluster cluster, TableCache tables, @Nullable TableWriters writers) {
    this.id = spec.id();
    this.name = spec.name();
    this.translation = spec.translation();
    this.cluster = cluster;
    this.tables = tables;
    this.tolerance = spec.tolerance();
    this.writers = writers;
    this.skipped = new SkippedRecords(cluster.deadLetters(), isPersistent(), "invalid");
    this.late = new SkippedRecords(cluster.deadLetters(), isPersistent(), "late");
    this.progress = new Progress(cluster, tolerance);
    if (translation.scans().stream().anyMatch(scan -> scan.kind() != Scan.Kind.RECORDS)) {
      skipped.expectRowsOfTables();
      late.expectRowsOfTables();
    }
    this.hasBackups = spec.hasBackups();
    if (spec.limit() != null) {
      replayUpTo(spec.limit());
    }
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
    RUNNING.remove(id, this);
  }

  /** Gives the tasks other connection settings than the server has. This must precede planning. */
  public void connectTasksWith(Map<String, String> settings) {
    clients = settings;
  }

  /**
   * Makes the job compute the state at a cut, and stay there. It writes neither rows nor dead
   * letters, because another query has processed that input. This must precede planning.
   */
  public void replayUpTo(Cut cut) {
    limit = cut;
    skipped.mute();
    late.mute();
  }

  /** Makes the checkpoints of the job suitable as backups. This must precede planning. */
  public void prepareForBackups() {
    hasBackups = true;
  }

  boolean hasBackups() {
    return hasBackups;
  }

  boolean isReplaying() {
    return limit != null;
  }

  /** Returns the position that a scan must not pass, if the job is replaying. */
  Cut.@Nullable Position limit(String scan) {
    return limit == null ? null : limit.of(scan);
  }

  /** Returns the settings of one of the server's clients, changed for the same client of a task. */
  Properties forTasks(Properties client) {
    if (!clients.isEmpty()) {
      client.keySet().removeIf(key -> key.toString().matches("(sasl|ssl)\\..*"));
      client.putAll(clients);
    }
    return client;
  }

  public Spec spec() {
    return new Spec(id, name, translation, tolerance, clients, limit, hasBackups);
  }

  public String id() {
    return id;
  }

  String name() {
    return name;
  }

  /** Returns the threads that have used this context, which include the sources and the sink. */
  public Set<Long> threadIds() {
    return threadIds;
  }

  /** Returns whether the job runs a persistent query rather than a client's query. */
  public boolean isPersistent() {
    return translation.mode() == Mode.PERSISTENT;
  }

  Translation translation() {
    return translation;
  }

  FlinkValues flink() {
    return new FlinkValues(translation.version());
  }

  /** Returns whether an error makes its value NULL, as opposed to rejecting the row. */
  public boolean makesErrorsNull() {
    return tolerance.isTotal() || translation.version() == PlanVersion.V2;
  }

  @Override
  public void onError(Throwable error, String expression, ComputedRow row) {
    counters.onError(error);
    if (makesErrorsNull()) {
      return;
    }
    if (translation.mode() == Mode.ONE_SHOT) {
      throw new StatementException(counters.failure().orElseThrow());
    }
    reject(expression + " has failed: " + StatementException.describe(error), row);
  }

  /**
   * Rejects the row that the calling task is processing. It is reported as its record, if that is
   * known.
   */
  void reject(String reason, ComputedRow computed) {
    CurrentRow row = CurrentRow.get();
    if (row.reject()) {
      ConsumerRecord<byte[], byte[]> record = row.record();
      skipped.add(record == null ? asRecord(computed) : record, reason);
    }
  }

  /**
   * Fails a continuous query whose columns are outdated, because it would drop valid records and
   * delete their rows. A one-shot query fails for any record that it skips.
   *
   * @param outgrown why a valid record of the topic does not fit, or null if it does
   */
  void requireFit(String topic, @Nullable String outgrown) {
    if (outgrown != null && !makesErrorsNull() && translation.mode() != Mode.ONE_SHOT) {
      throw new StatementException(
          "The schema of topic '%s' has changed, and a record no longer fits the query's columns (%s). Run the statement again with CREATE OR REPLACE. If the source is declared, declare it with the new types first."
              .formatted(topic, outgrown));
    }
  }

  @Override
  public void onExpired(ComputedRow row) {
    late.add(asRecord(row), "its window was closed while its partition was idle");
  }

  @Override
  public void onNullGroup() {
    counters.onSkipped();
  }

  @Override
  public long lowestStreamTime() {
    return Math.min(progress.lowestStreamTime(), peers.lowestStreamTime());
  }

  /** Returns a computed row as a JSON record of the query's sink, or else of its first source. */
  ConsumerRecord<byte[], byte[]> asRecord(ComputedRow row) {
    Translation.Sink sink = translation.sink();
    Definition definition =
        sink == null ? translation.scans().getFirst().definition() : sink.definition();
    return new ConsumerRecord<>(
        definition.topic(),
        -1,
        -1,
        row.key().isEmpty() ? null : json(row.key(), row.keyType()),
        json(row.values(), row.type()));
  }

  private static byte[] json(List<?> values, SqlType.Struct type) {
    return Utils.utf8(JsonValues.toText(JsonValues.toJson(values, type, JsonStyle.RESULT)));
  }

  /** Notes that the sink has written a row. */
  public void onWrite() {
    if (writes.availablePermits() == 0) {
      writes.release();
    }
  }

  /**
   * Returns a semaphore that has a permit if the sink has written a row since the last one was
   * taken.
   */
  public Semaphore writes() {
    return writes;
  }

  SkippedRecords late() {
    return late;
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

  public @Nullable TableWriters writers() {
    return writers;
  }

  Progress progress() {
    return progress;
  }

  /** Returns the progress of the tasks, and the records that they skipped. */
  public JobReport report() {
    return localReport().plus(peers);
  }

  /** Sets the combined report of the tasks in other processes. */
  public void setPeers(JobReport report) {
    peers = report;
  }

  /** Like {@link #report}, for the tasks in this process. */
  public JobReport localReport() {
    return progress.report(
        skipped.count() + counters.skipped(),
        skippedInTables.stream().mapToLong(SkippedRecords::count).sum(),
        late.count(),
        counters.errors());
  }

  /** Returns the offsets below which no restart reads again, once all sources know them. */
  public Optional<QueryPositions> restartPositions() {
    Map<String, List<Long>> byTopic = new TreeMap<>();
    JobReport report = report();
    for (Scan scan : translation.scans()) {
      if (scan.kind() == Scan.Kind.LOOKUP) {
        continue;
      }
      Map<TopicPartition, Long> offsets = new HashMap<>();
      report.retained().stream()
          .filter(position -> position.scan().equals(scan.name()))
          .forEach(position -> offsets.put(position.topicPartition(), position.offset()));
      if (offsets.isEmpty()) {
        return Optional.empty();
      }
      String topic = scan.definition().topic();
      List<Long> other = byTopic.get(topic);
      // The partitions beyond the end of a list count as unread.
      byTopic.put(
          topic,
          IntStream.range(
                  0, Math.min(offsets.size(), other == null ? offsets.size() : other.size()))
              .mapToObj(i ->
                  Math.min(
                      Math.max(0, offsets.getOrDefault(new TopicPartition(topic, i), 0L)),
                      other == null ? Long.MAX_VALUE : other.get(i)))
              .toList());
    }
    return Optional.of(new QueryPositions(byTopic));
  }

  /** Returns the rows that a query has produced for its client. */
  public ResultBuffer results() {
    return results;
  }

  /** Returns whether {@link #warnings} describes any record. This is cheap enough for each row. */
  public boolean hasSkipped() {
    return skipped.count() > 0
        || late.count() > 0
        || (!skippedInTables.isEmpty()
            && skippedInTables.stream().anyMatch(table -> table.count() > 0));
  }

  /** Describes the records that the job has skipped, and those that its tables lack. */
  public List<String> warnings() {
    return Stream.concat(Stream.of(skipped, late), skippedInTables.stream())
        .flatMap(records -> records.warning().stream())
        .toList();
  }

  /** Returns the counters of the routines. */
  public RowCounters counters() {
    return counters;
  }
}
