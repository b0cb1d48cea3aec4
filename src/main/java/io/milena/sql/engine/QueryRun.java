package io.milena.sql.engine;

import static java.util.Objects.requireNonNull;

import io.milena.common.Backoff;
import io.milena.common.Durations;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.Rebuild;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.TopicCatalog;
import io.milena.sql.flink.AbortedTransactionException;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.Offsets;
import io.milena.sql.flink.PlannedJob;
import io.milena.sql.flink.RunSettings;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.flink.TableWriters;
import io.milena.sql.flink.Tolerance;
import io.milena.sql.http.QueryHealth;
import io.milena.sql.http.QueryPositions;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.Placement;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.recovery.QueryTotals;
import io.milena.sql.recovery.RunDirectory;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Query;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Catalog;
import io.milena.sql.translate.ResultFormats;
import io.milena.sql.translate.StreamTiming;
import io.milena.sql.translate.Translator;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.flink.util.ExceptionUtils;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A persistent query of this server, across the restarts of its job. {@link PersistentQueries}
 * serializes the calls that change it. Any thread can read its status.
 */
final class QueryRun {

  private static final Logger LOG = LoggerFactory.getLogger(QueryRun.class);
  private static final Duration STABLE_AFTER = Duration.ofSeconds(30);
  private static final Backoff BACKOFF = new Backoff(1_000, 31_000);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  /** A savepoint copies the whole state. */
  private static final Duration SAVEPOINT_TIMEOUT = Duration.ofMinutes(10);

  /** The interval at which the owner, the permissions and the topics of a job are checked. */
  private static final Duration VERIFY_INTERVAL = Duration.ofSeconds(5);

  /** Retention keeps records for days, so a position that is an hour old delays it little. */
  private static final Duration PUBLISH_INTERVAL = Duration.ofHours(1);

  private static final Pattern RESTORE_FAILURE =
      Pattern.compile(
          "CheckpointCoordinator\\.restoreSavepoint|Could not restore \\w+ state backend");

  private final Checkpoints checkpoints;
  private final QueryHost host;
  private final TableCache tables;
  private final TableWriters writers;
  private final OpenTransactions transactions = new OpenTransactions();
  private volatile StoredQuery query;
  private volatile @Nullable RunningJob job;
  private volatile QueryStatus.@Nullable Failure failure;
  private volatile QueryStatus.@Nullable Failure backupFailure;
  private volatile double recordsPerSecond;

  /** The totals, and the report of the current job up to which they count. */
  private record Tally(QueryTotals totals, JobReport counted) {
    Tally with(JobReport report) {
      return new Tally(totals.plus(counted, report, System.currentTimeMillis()), report);
    }
  }

  private volatile Tally tally;

  /** The number of positions that the job reports once all of its sources have started. */
  private volatile int readerCount;

  /** The most partitions that one source had at the last verification. */
  private int partitionsMax = 1;

  /** The placement that the last job was planned for, and the one that its stages could use. */
  private volatile Placement granted = new Placement(false, 1);

  private volatile Placement placement = granted;
  private @Nullable RunDirectory directory;
  private @Nullable PromptCommits commits;
  private @Nullable JobContext context;
  private @Nullable QueryPositions published;
  private long publishNanos;
  private @Nullable String reportedProblem;
  private int failures;
  private boolean acceptsDowntime;
  private boolean isSuspended;
  private long retryNanos = System.nanoTime();
  private long startedNanos;
  private long verifiedNanos;
  private long measuredNanos;
  private long measuredRecords;

  QueryRun(StoredQuery query, QueryHost host, TableCache tables, TableWriters writers) {
    this.query = query;
    this.checkpoints = host.checkpoints(query);
    this.host = host;
    this.tables = tables;
    this.writers = writers;
    this.tally = new Tally(QueryTotals.read(checkpoints.totals()), JobReport.NONE);
  }

  /**
   * Translates a stored query with the definitions that it was created with.
   *
   * @throws StatementException if this release rejects the statement, or would write other records
   */
  static Translation translate(StoredQuery query) {
    String problem;
    try {
      Translation translation =
          query.knownVersion().map(version -> translateStatement(query, version)).orElse(null);
      if (translation == null) {
        problem = "It was created by a release with other query plans.";
      } else if (requireNonNull(translation.sink()).definition().equals(query.sink())) {
        return translation;
      } else {
        problem = "It would change the columns or the formats of " + query.sink().name() + ".";
      }
    } catch (SqlException rejected) {
      problem = rejected.getMessage();
    }
    throw new StatementException(
        "This release cannot run query %s. %s %s"
            .formatted(query.id(), problem, QueryChecks.START_OVER));
  }

  private static Translation translateStatement(StoredQuery query, PlanVersion version) {
    Catalog catalog = TopicCatalog.of(query.definitions());
    return switch (Parser.parse(Script.Entry.of(query.statement()), query.types())) {
      case Statement.CreateAs create ->
          Setting.applyCache(
              ResultFormats.inherit(
                  query.sink(), create, Translator.createAs(create, version, catalog)),
              Setting.of(query));
      case Statement.InsertSelect insert -> Translator.insertInto(insert, version, catalog);
      default ->
          throw new StatementException(
              "The stored statement of " + query.id() + " is not a query.");
    };
  }

  static StreamTiming timing(StoredQuery query) {
    return StreamTiming.of(select(query));
  }

  static Query select(StoredQuery query) {
    Statement statement = Parser.parse(Script.Entry.of(query.statement()), query.types());
    return statement instanceof Statement.CreateAs create
        ? create.query()
        : ((Statement.InsertSelect) statement).query();
  }

  static String transactionalIdPrefix(StoredQuery query) {
    return "milena-sql-"
        + (query.owner().equals(User.OPERATOR) ? "" : query.owner() + "-")
        + query.uuid();
  }

  static boolean isExactlyOnce(StoredQuery query) {
    return Setting.GUARANTEE.in(Setting.of(query)).startsWith("exactly_once");
  }

  StoredQuery query() {
    return query;
  }

  Checkpoints checkpoints() {
    return checkpoints;
  }

  Optional<RunningJob> job() {
    return Optional.ofNullable(job).filter(running -> !running.end().isDone());
  }

  /** Returns whether the query is between two jobs without having failed, as after a rebuild. */
  boolean isAboutToStart() {
    return job == null && failure == null && query.needsJob();
  }

  /** Returns whether a report of the job covers all partitions of all its sources. */
  boolean isComplete(JobReport report) {
    return !report.positions().isEmpty() && report.positions().size() >= readerCount;
  }

  /** Returns where the job runs, if there is one. */
  Optional<Placement> placement() {
    return job().map(_ -> placement);
  }

  /** Returns a sentence if the job has fewer tasks than the user has set. */
  Optional<String> parallelismLimit() {
    String setting = Setting.PARALLELISM.in(query.properties());
    return placement()
        .filter(
            now -> !setting.equals(Setting.AUTO) && now.parallelism() < Integer.parseInt(setting))
        .map(now ->
            "%s has %d instead of %s tasks per stage, because %s. See docs/operations/scale-sql.md."
                .formatted(
                    query.id(),
                    now.parallelism(),
                    setting,
                    now.equals(granted)
                        ? "the server's process limits the tasks of each stage, and those of all"
                            + " queries together. Lower the parallelism of other queries, or use"
                            + " a Flink cluster"
                        : "each partition has one reader, and the order of its rows allows no more"
                            + " in the other stages"));
  }

  /** Plans the next run, which continues at the newest checkpoint. */
  PlannedJob plan(User owner, Translation translation) throws IOException {
    directory = checkpoints.nextRun();
    Map<String, Integer> partitions = new HashMap<>();
    for (Scan scan : translation.scans()) {
      String topic = scan.definition().topic();
      if (scan.kind() != Scan.Kind.LOOKUP) {
        // In a dry run, an earlier statement has not created the topic.
        partitions.put(topic, owner.cluster().find(topic).map(Topic::partitionCount).orElse(1));
      }
    }
    granted = host.placement(query, partitions.values().stream().reduce(1, Math::max), 0);
    Tolerance tolerance =
        new Tolerance(
            Setting.toleratesErrors(query.properties()),
            acceptsDowntime,
            Duration.ofMillis(checkpoints.latestTimeMs().map(QueryRun::ageMs).orElse(0L)));
    JobContext next =
        new JobContext(query.id(), translation, owner.cluster(), tables, tolerance, writers);
    query.cut().ifPresent(next::replayUpTo);
    if (host.history().isPositive()) {
      next.prepareForBackups();
    }
    return JobPlanner.forTopic(
        next,
        new Offsets(startOffsets(translation), Map.of()),
        new RunSettings(
            "Milena SQL " + query.id(),
            query.writtenTopic(),
            directory,
            granted.parallelism(),
            partitions,
            host.flink(granted.isOnCluster()).prepare(next),
            Collections.max(
                List.of(duration(Setting.COMMIT_INTERVAL), PromptCommits.IDLE_INTERVAL)),
            isExactlyOnce(query)
                ? new RunSettings.Transactions(
                    transactionalIdPrefix(query), duration(Setting.TRANSACTION_TIMEOUT))
                : null));
  }

  private Optional<Long> checkpointAgeMs() {
    try {
      return checkpoints.latestTimeMs().map(QueryRun::ageMs);
    } catch (IOException _) {
      return Optional.empty(); // The query reports the same problem as its failure.
    }
  }

  private static long ageMs(long timeMs) {
    return Math.max(0, System.currentTimeMillis() - timeMs);
  }

  /** Lets the next job continue without the records that were deleted, and starts it at once. */
  void acceptDowntime() {
    acceptsDowntime = job().isEmpty() || tally.counted().positions().isEmpty();
    retryNanos = System.nanoTime();
  }

  boolean acceptsDowntime() {
    return acceptsDowntime;
  }

  private Duration duration(Setting setting) {
    return Duration.ofMillis(Long.parseLong(setting.in(Setting.of(query))));
  }

  private Map<TopicPartition, Long> startOffsets(Translation translation) {
    Map<TopicPartition, Long> starts = new HashMap<>();
    query
        .startOffsets()
        .forEach((topic, offsets) ->
            IntStream.range(0, offsets.size())
                .forEach(i -> starts.put(new TopicPartition(topic, i), offsets.get(i))));
    // A query without state needs no replay. The earliest scan of a topic decides.
    if (query.cut().isPresent() && !translation.stateful()) {
      Map<TopicPartition, Long> earliest = new HashMap<>();
      for (Scan scan : translation.scans()) {
        query
            .cut()
            .get()
            .of(scan.name())
            .offsetsIn(scan.definition().topic())
            .forEach((partition, offset) -> earliest.merge(partition, offset, Math::min));
      }
      starts.putAll(earliest);
    }
    return starts;
  }

  /** Returns whether the query has no job, and the delay after its last failure has passed. */
  boolean isIdle() {
    return job == null && System.nanoTime() - retryNanos >= 0;
  }

  /** Submits the job that was planned last, unless it would skip or repeat records unnoticed. */
  void start(User owner, PlannedJob planned) throws IOException {
    verify(owner);
    isSuspended = false;
    RunDirectory run = requireNonNull(directory);
    checkpoints.begin(run).ifPresent(planned::resumeFrom);
    checkpoints.prune(run);
    RunningJob started =
        host.flink(granted.isOnCluster()).submitPersistent(planned, owner.tokens());
    placement = new Placement(granted.isOnCluster(), planned.parallelism());
    job = started;
    context = planned.context();
    publishNanos = System.nanoTime();
    Duration delay = duration(Setting.COMMIT_INTERVAL);
    commits =
        delay.compareTo(PromptCommits.IDLE_INTERVAL) < 0
            ? new PromptCommits(started, planned.context().writes(), delay)
            : null;
    startedNanos = verifiedNanos = measuredNanos = System.nanoTime();
    measuredRecords = started.report().processed();
    recordsPerSecond = 0;
  }

  /**
   * Checks that the query may run.
   *
   * @throws StatementException otherwise, or if the cluster is unavailable
   */
  void verify(User owner) throws IOException {
    IntSummaryStatistics partitions =
        QueryChecks.verify(query, translate(query).scans(), owner, checkpoints);
    partitionsMax = partitions.getMax();
    readerCount = (int) partitions.getSum();
  }

  /**
   * Stops a job whose successor would have more tasks, because there are more partitions or slots.
   */
  void stopIfOutgrown() {
    try {
      if (System.nanoTime() - startedNanos > STABLE_AFTER.toNanos()
          && placement.equals(granted)
          && granted.parallelism() < partitionsMax
          && host.placement(query, partitionsMax, placement.parallelism()).parallelism()
              > granted.parallelism()) {
        LOG.info("Restarting query {} with more tasks", query.id());
        stop();
      }
    } catch (StatementException _) {
      // The job reports a cluster that is unavailable.
    }
  }

  /** Stores the positions of the running job for the retention of the nodes, if that is due. */
  void publishPositions(Metastore metastore) {
    if (job == null || context == null || System.nanoTime() - publishNanos < 0) {
      return;
    }
    QueryPositions positions = context.restartPositions().orElse(null);
    if (positions != null && !positions.equals(published)) {
      publishNanos = System.nanoTime() + PUBLISH_INTERVAL.toNanos();
      try {
        metastore.putPositions(query, positions);
        published = positions;
      } catch (StatementException | KafkaException failed) {
        LOG.warn("Cannot store the positions of query {}: {}", query.id(), failed.getMessage());
      }
    }
  }

  /** Returns whether the running job should be {@linkplain #verify verified} again now. */
  boolean takeVerification() {
    if (job == null || System.nanoTime() - verifiedNanos < VERIFY_INTERVAL.toNanos()) {
      return false;
    }
    verifiedNanos = System.nanoTime();
    return true;
  }

  /**
   * Handles the failure of the job, if any, and otherwise updates its rate and deletes old files.
   */
  void check() throws IOException {
    RunningJob running = job;
    if (running != null && running.end().isDone()) {
      if (System.nanoTime() - startedNanos > STABLE_AFTER.toNanos()) {
        failures = 0;
      }
      Throwable cause =
          running
              .end()
              .join()
              .orElseGet(() -> new StatementException("The job was canceled in Flink."));
      boolean isAborted = AbortedTransactionException.isCauseOf(cause);
      if (isAborted) {
        checkpoints.discardLatest(requireNonNull(directory));
      }
      onEnded(running);
      if (isAborted) {
        cause =
            new StatementException(
                "A transaction expired or was aborted before it was committed. The query repeats it"
                    + " from the previous checkpoint, so no row is lost.",
                cause);
      } else if (isRestoreFailure(cause)) {
        cause =
            new StatementException(
                "Cannot restore the checkpoint %s: %s. Restore its files. %s"
                    .formatted(
                        checkpoints.latest().orElse(checkpoints.directory()),
                        StatementException.describe(cause),
                        QueryChecks.START_OVER),
                cause);
      }
      onFailure(cause);
    } else if (running != null
        && System.nanoTime() - measuredNanos > Duration.ofSeconds(1).toNanos()) {
      long now = System.nanoTime();
      JobReport report = running.report();
      recordsPerSecond = (report.processed() - measuredRecords) * 1e9 / (now - measuredNanos);
      measuredRecords = report.processed();
      measuredNanos = now;
      noteProblem(report);
      count(report);
      acceptsDowntime &= !isComplete(report);
      checkpoints.prune(requireNonNull(directory));
    }
  }

  /** Flink has no exception for a checkpoint that it cannot read, and its causes name no file. */
  private static boolean isRestoreFailure(Throwable failure) {
    return ExceptionUtils.stringifyException(failure)
        .lines()
        .anyMatch(RESTORE_FAILURE.asPredicate());
  }

  private void noteProblem(JobReport report) {
    String problem = report.problem();
    if (problem != null && !problem.equals(reportedProblem)) {
      LOG.warn("Query {}: {}", query.id(), problem);
      failure = new QueryStatus.Failure(System.currentTimeMillis(), problem);
    }
    reportedProblem = problem;
  }

  private void onEnded(RunningJob ended) throws IOException {
    JobReport report = ended.report();
    noteProblem(report);
    job = null;
    context = null;
    try {
      count(report);
    } finally {
      tally = new Tally(tally.totals(), JobReport.NONE);
      requireNonNull(directory).revokeLease();
    }
  }

  private void count(JobReport report) throws IOException {
    QueryTotals stored = tally.totals();
    QueryTotals totals = tally.with(report).totals();
    tally = new Tally(isComplete(report) ? totals.at(report.committed()) : totals, report);
    if (!tally.totals().equals(stored)) {
      tally.totals().write(checkpoints.totals());
    }
  }

  /** Records a failure, and delays the next start by a time that doubles with each failure. */
  void onFailure(Throwable cause) {
    String message = StatementException.describe(cause);
    QueryStatus.Failure previous = failure;
    if (previous == null || !previous.message().equals(message)) {
      LOG.warn("Query {} has failed, and will be restarted", query.id(), cause);
    }
    failure = new QueryStatus.Failure(System.currentTimeMillis(), message);
    failures++;
    long delayMs = BACKOFF.delayMs(failures) - BACKOFF.initialMs(); // The first delay is 0.
    retryNanos = System.nanoTime() + Durations.toNanos(delayMs);
  }

  /**
   * Notes the result of a backup, whose failure does not stop the job.
   *
   * @param problem the cause of its failure, or null
   */
  void onBackup(@Nullable String problem) {
    backupFailure =
        problem == null
            ? null
            : new QueryStatus.Failure(
                System.currentTimeMillis(), "Cannot back up the query: " + problem);
  }

  boolean hasFailedWithin(Duration time) {
    QueryStatus.Failure last = failure;
    return last != null && System.currentTimeMillis() - last.timeMs() < time.toMillis();
  }

  /** Adopts a changed query. A job that the change affects is stopped, so that it restarts. */
  void update(StoredQuery changed) {
    if (!changed.equals(query)) {
      if (!changed.withoutProgress().equals(query.withoutProgress())
          || !changed.cut().equals(query.cut())
          || !changed.writtenTopic().equals(query.writtenTopic())) {
        stop();
      }
      query = changed;
      retryNanos = System.nanoTime();
    }
  }

  /** Stops the job with a savepoint if possible. A job that does not end in time is fenced. */
  void stop() {
    RunningJob running = job;
    if (running == null) {
      return;
    }
    if (commits != null) {
      await(commits.stop(), STOP_TIMEOUT, "during a checkpoint");
    }
    CompletableFuture<?> savepoint = running.suspend(requireNonNull(directory).path());
    // Other queries wait meanwhile, so only a rebuild, which needs its savepoint, takes long.
    await(
        savepoint,
        query.phase() == Rebuild.Phase.STOPPING ? SAVEPOINT_TIMEOUT : STOP_TIMEOUT,
        "without a savepoint");
    isSuspended = savepoint.state() == Future.State.SUCCESS;
    running.cancel();
    await(running.end(), STOP_TIMEOUT, "before Flink has confirmed the end of its job");
    try {
      onEnded(running);
    } catch (IOException cause) {
      onFailure(cause); // The next start tries again.
    }
  }

  /** Returns whether the last job has stopped with a savepoint, and has committed all its rows. */
  boolean isSuspended() {
    return isSuspended;
  }

  private void await(Future<?> step, Duration timeout, String otherwise) {
    try {
      step.get(timeout.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException failed) {
      LOG.info("Query {} stops {}: {}", query.id(), otherwise, StatementException.describe(failed));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the status, which takes requests for the end offsets and the next records. */
  QueryStatus status(Cluster cluster) {
    Tally counted = tally;
    Optional<JobReport> current = job().map(RunningJob::report);
    boolean isReading = current.filter(report -> !report.positions().isEmpty()).isPresent();
    QueryTotals totals = current.map(counted::with).orElse(counted).totals();
    JobReport read = current.filter(this::isComplete).orElse(JobReport.at(totals.positions()));
    Optional<Long> checkpointAgeMs = checkpointAgeMs();
    QueryLag lag = QueryLag.of(query, read, checkpointAgeMs, transactions, cluster);
    QueryStatus.Failure ofBackup = backupFailure;
    return new QueryStatus(
        state(current.isPresent(), isReading),
        lag.offsets(),
        lag.delayMs(),
        current.isPresent() ? recordsPerSecond : 0,
        totals.withSkipped(current.map(JobReport::skippedInTables).orElse(0L)),
        checkpointAgeMs.orElse(null),
        placement().orElse(null),
        parallelismLimit().orElse(null),
        isReading && ofBackup != null ? ofBackup : failure);
  }

  QueryHealth health(Cluster cluster) {
    return status(cluster).health(query, backupFailure != null && job().isPresent());
  }

  /** A query that fails whenever it starts must not appear to be running in between. */
  private QueryStatus.State state(boolean hasJob, boolean isReading) {
    if (query.isPaused()) {
      return QueryStatus.State.PAUSED;
    }
    if (failure != null && !isReading) {
      return QueryStatus.State.ERROR;
    }
    return hasJob ? QueryStatus.State.RUNNING : QueryStatus.State.STARTING;
  }
}
