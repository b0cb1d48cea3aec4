package io.milena.sql.engine;

import static java.util.Objects.requireNonNull;

import io.milena.common.Backoff;
import io.milena.common.Durations;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.TopicCatalog;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.flink.AbortedTransactionException;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.Offsets;
import io.milena.sql.flink.PlannedJob;
import io.milena.sql.flink.RunSettings;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.flink.TableWriters;
import io.milena.sql.flink.Tolerance;
import io.milena.sql.http.QueryPositions;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.recovery.QueryTotals;
import io.milena.sql.recovery.RunDirectory;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Catalog;
import io.milena.sql.translate.Translator;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.flink.util.ExceptionUtils;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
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

  /** The interval at which the owner, the permissions and the topics of a job are checked. */
  private static final Duration VERIFY_INTERVAL = Duration.ofSeconds(5);

  /** Retention keeps records for days, so a position that is an hour old delays it little. */
  private static final Duration PUBLISH_INTERVAL = Duration.ofHours(1);

  private static final Pattern RESTORE_FAILURE =
      Pattern.compile(
          "CheckpointCoordinator\\.restoreSavepoint|Could not restore \\w+ state backend");

  private final Checkpoints checkpoints;
  private final EmbeddedFlink flink;
  private final TableCache tables;
  private final TableWriters writers;
  private final OpenTransactions transactions = new OpenTransactions();
  private volatile StoredQuery query;
  private volatile @Nullable RunningJob job;
  private volatile QueryStatus.@Nullable Failure failure;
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

  private RunDirectory directory;
  private @Nullable PromptCommits commits;
  private @Nullable JobContext context;
  private @Nullable QueryPositions published;
  private long publishNanos;
  private @Nullable String reportedProblem;
  private int failures;
  private boolean acceptsDowntime;
  private long retryNanos = System.nanoTime();
  private long startedNanos;
  private long verifiedNanos;
  private long measuredNanos;
  private long measuredRecords;

  QueryRun(
      StoredQuery query,
      Checkpoints checkpoints,
      EmbeddedFlink flink,
      TableCache tables,
      TableWriters writers) {
    this.query = query;
    this.checkpoints = checkpoints;
    this.flink = flink;
    this.tables = tables;
    this.writers = writers;
    this.directory = checkpoints.nextRun();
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
        "This release cannot run query %s. %s TERMINATE the query and create it again."
            .formatted(query.id(), problem));
  }

  private static Translation translateStatement(StoredQuery query, PlanVersion version) {
    Catalog catalog = TopicCatalog.of(query.definitions());
    return switch (Parser.parse(Script.Entry.of(query.statement()), query.types())) {
      case Statement.CreateAs create ->
          Setting.applyCache(Translator.createAs(create, version, catalog), Setting.of(query));
      case Statement.InsertSelect insert -> Translator.insertInto(insert, version, catalog);
      default ->
          throw new StatementException(
              "The stored statement of " + query.id() + " is not a query.");
    };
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

  /** Returns whether a report of the job covers all partitions of all its sources. */
  boolean isComplete(JobReport report) {
    return !report.positions().isEmpty() && report.positions().size() >= readerCount;
  }

  /** Revokes the leases that a crash or a disk error has left. This must precede a restart. */
  void fenceEarlierRuns() throws IOException {
    for (RunDirectory leased : checkpoints.leasedRuns()) {
      leased.revokeLease();
    }
  }

  /** Plans the next run, which continues at the newest checkpoint. */
  PlannedJob plan(User owner, Translation translation) {
    directory = checkpoints.nextRun();
    Tolerance tolerance =
        new Tolerance(
            Setting.toleratesErrors(query.properties()),
            acceptsDowntime,
            Duration.ofMillis(checkpointAgeMs().orElse(0L)));
    return JobPlanner.forTopic(
        new JobContext(query.id(), translation, owner.cluster(), tables, tolerance, writers),
        new Offsets(startOffsets(), Map.of()),
        new RunSettings(
            "Milena SQL " + query.id(),
            directory,
            checkpoints.latest().orElse(null),
            Collections.max(
                List.of(duration(Setting.COMMIT_INTERVAL), PromptCommits.IDLE_INTERVAL)),
            isExactlyOnce(query)
                ? new RunSettings.Transactions(
                    transactionalIdPrefix(query), duration(Setting.TRANSACTION_TIMEOUT))
                : null));
  }

  private Optional<Long> checkpointAgeMs() {
    return checkpoints.latestTimeMs().map(time -> Math.max(0, System.currentTimeMillis() - time));
  }

  /** Lets the next job continue without the records that were deleted, and starts it at once. */
  void acceptDowntime() {
    acceptsDowntime = job().isEmpty() || tally.counted().positions().isEmpty();
    retryNanos = System.nanoTime();
  }

  private Duration duration(Setting setting) {
    return Duration.ofMillis(Long.parseLong(setting.in(Setting.of(query))));
  }

  private Map<TopicPartition, Long> startOffsets() {
    Map<TopicPartition, Long> starts = new HashMap<>();
    query
        .startOffsets()
        .forEach((topic, offsets) ->
            IntStream.range(0, offsets.size())
                .forEach(i -> starts.put(new TopicPartition(topic, i), offsets.get(i))));
    return starts;
  }

  /** Returns whether the query has no job, and the delay after its last failure has passed. */
  boolean isIdle() {
    return job == null && System.nanoTime() - retryNanos >= 0;
  }

  /** Submits the job that was planned last, unless it would skip or repeat records unnoticed. */
  void start(User owner, PlannedJob planned) throws IOException {
    verify(owner);
    directory.grantLease();
    checkpoints.prune(directory);
    RunningJob started = flink.submitPersistent(planned);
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
    owner.requireExistence();
    if (!checkpoints.isAssignedTo(query)) {
      throw new StatementException(
          "The checkpoints in %s are missing, or belong to another definition of the query. TERMINATE the query and create it again."
              .formatted(checkpoints.directory()));
    }
    Topic sink = owner.cluster().require(query.sink().topic(), AclOperation.WRITE);
    // The query writes only the rows that change, so a new topic would lack the others.
    if (query.sink().kind() == Definition.Kind.TABLE && !checkpoints.belongsToSink(sink.id())) {
      throw new StatementException(
          "Topic '%s' was deleted and created again, so it lacks the table's earlier rows. DROP the table and create it again."
              .formatted(sink.name()));
    }
    int readers = 0;
    for (Scan scan : translate(query).scans()) {
      String name = scan.definition().topic();
      Topic topic = owner.cluster().requireUnchanged(name, query.topicIds().getOrDefault(name, ""));
      readers += scan.kind() == Scan.Kind.LOOKUP ? 0 : topic.partitionCount();
    }
    readerCount = readers;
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
      onEnded(running);
      if (System.nanoTime() - startedNanos > STABLE_AFTER.toNanos()) {
        failures = 0;
      }
      Throwable cause =
          running
              .end()
              .join()
              .orElseGet(() -> new StatementException("The job was canceled in Flink."));
      if (AbortedTransactionException.isCauseOf(cause)) {
        checkpoints.discardLatest();
        cause =
            new StatementException(
                "A transaction expired or was aborted before it was committed. The query repeats it"
                    + " from the previous checkpoint, so no row is lost.",
                cause);
      } else if (isRestoreFailure(cause)) {
        cause =
            new StatementException(
                "Cannot restore the checkpoint %s: %s. Restore its files, or TERMINATE the query and create it again."
                    .formatted(
                        checkpoints.latest().orElse(checkpoints.directory()),
                        StatementException.describe(cause)),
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
      checkpoints.prune(directory);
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
      directory.revokeLease();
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

  /** Adopts a changed query. The job is stopped, so that it restarts with the change. */
  void update(StoredQuery changed) {
    if (!changed.equals(query)) {
      stop();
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
      await(commits.stop(), "during a checkpoint");
    }
    await(running.suspend(directory.path()), "without a savepoint");
    running.cancel();
    await(running.end(), "before Flink has confirmed the end of its job");
    try {
      onEnded(running);
    } catch (IOException cause) {
      onFailure(cause); // The next start tries again.
    }
  }

  private void await(Future<?> step, String otherwise) {
    try {
      step.get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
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
    JobReport committed = JobReport.at(read.committed());
    Long lag = null;
    Long delayMs = null;
    try {
      if (!committed.positions().isEmpty()) {
        // This fails quietly without a permission, whereas a request for offsets logs an error.
        query.topicIds().keySet().forEach(topic -> cluster.require(topic, AclOperation.READ));
        Map<TopicPartition, Long> written = cluster.highWatermarks(committed.partitions());
        Map<TopicPartition, Long> ends = cluster.endOffsets(committed.partitions());
        lag = Math.max(committed.unfetched(ends), committed.unfetched(written));
        delayMs = delayMs(committed.behind(ends), cluster);
        if (read.unfetched(ends) == 0) {
          // Whatever their timestamps are, the records were read after the last checkpoint.
          delayMs = Math.min(delayMs, checkpointAgeMs().orElse(delayMs));
        }
        delayMs = Math.max(delayMs, transactions.waitMs(ends, written, System.nanoTime()));
      }
    } catch (StatementException | KafkaException _) {
      // The query reports the same problem as its failure.
    }
    return new QueryStatus(
        state(current.isPresent(), isReading),
        lag,
        delayMs,
        current.isPresent() ? recordsPerSecond : 0,
        totals.withSkipped(current.map(JobReport::skippedInTables).orElse(0L)),
        checkpointAgeMs().orElse(null),
        failure);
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

  private static long delayMs(Map<TopicPartition, Long> behind, Cluster cluster) {
    long nowMs = System.currentTimeMillis();
    return behind.isEmpty() ? 0 : Math.max(0, nowMs - cluster.nextTimestamp(behind).orElse(nowMs));
  }
}
