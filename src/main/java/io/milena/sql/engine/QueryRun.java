package io.milena.sql.engine;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.TopicCatalog;
import io.milena.sql.flink.Durability;
import io.milena.sql.flink.EmbeddedFlink;
import io.milena.sql.flink.ExpiredTransactionException;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.Offsets;
import io.milena.sql.flink.PlannedJob;
import io.milena.sql.flink.Progress;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.SkippedRecords;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.kafka.Topic;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Catalog;
import io.milena.sql.translate.Translator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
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
  private static final Duration RETRY_DELAY_MAX = Duration.ofSeconds(30);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  private final Checkpoints checkpoints;
  private volatile StoredQuery query;
  private volatile @Nullable RunningJob job;
  private volatile @Nullable SkippedRecords skipped;
  private volatile QueryStatus.@Nullable Failure failure;
  private volatile double recordsPerSecond;
  private Path runDirectory;
  private Duration retryDelay = Duration.ZERO;
  private long retryNanos = System.nanoTime();
  private long startedNanos;
  private long measuredNanos;
  private long measuredRecords;

  QueryRun(StoredQuery query, Checkpoints checkpoints) {
    this.query = query;
    this.checkpoints = checkpoints;
    this.runDirectory = checkpoints.nextRun();
  }

  /** Translates a stored query with the definitions that it was created with. */
  static Translation translate(StoredQuery query) {
    Catalog catalog = TopicCatalog.of(query.definitions());
    return switch (Parser.parse(Script.Entry.of(query.statement()), query.types())) {
      case Statement.CreateAs create ->
          Setting.applyCache(Translator.createAs(create, catalog), query.properties());
      case Statement.InsertSelect insert -> Translator.insertInto(insert, catalog);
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
    return Setting.GUARANTEE.in(query.properties()).startsWith("exactly_once");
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

  /** Plans a job that continues at the newest checkpoint. */
  PlannedJob plan(User owner, Translation translation, TableCache tables) {
    SkippedRecords counter =
        Objects.requireNonNullElseGet(
            skipped, () -> new SkippedRecords(owner.cluster().deadLetters(), true));
    skipped = counter;
    runDirectory = checkpoints.nextRun();
    Durability durability =
        new Durability(
            runDirectory,
            checkpoints.latest().orElse(null),
            duration(Setting.COMMIT_INTERVAL),
            isExactlyOnce(query)
                ? new Durability.Transactions(
                    transactionalIdPrefix(query), duration(Setting.TRANSACTION_TIMEOUT))
                : null);
    return JobPlanner.forTopic(
        translation,
        new JobContext(owner.cluster(), tables, counter),
        new Offsets(startOffsets(), Map.of()),
        durability);
  }

  private Duration duration(Setting setting) {
    return Duration.ofMillis(Long.parseLong(setting.in(query.properties())));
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

  /** Returns whether the query should be started now. */
  boolean isDue() {
    return job == null && !query.isPaused() && System.nanoTime() - retryNanos >= 0;
  }

  /** Submits a planned job, unless it would skip or repeat records without anyone noticing. */
  RunningJob start(User owner, Translation translation, PlannedJob planned, EmbeddedFlink flink) {
    owner.requireExistence();
    if (!checkpoints.isAssignedTo(query)) {
      throw new StatementException(
          "The checkpoints in %s are missing, or belong to another definition of the query. TERMINATE the query and create it again."
              .formatted(checkpoints.directory()));
    }
    var _ = owner.cluster().require(query.sink().topic(), AclOperation.WRITE);
    boolean isRestored = checkpoints.latest().isPresent();
    for (Scan scan : translation.scans()) {
      Topic topic = owner.cluster().require(scan.definition().topic(), AclOperation.READ);
      if (!topic.id().toString().equals(query.topicIds().get(topic.name()))) {
        throw new StatementException(
            "Topic '%s' was deleted and created again, so the query's offsets are invalid. TERMINATE the query and create it again."
                .formatted(topic.name()));
      }
      if (scan.kind() != Scan.Kind.LOOKUP) {
        // A restored source that is behind reports its position with its first fetch.
        Map<TopicPartition, Long> positions =
            isRestored
                ? owner.cluster().endOffsets(topic.partitions())
                : owner.cluster().startOffsets(topic.partitions());
        if (!isRestored && scan.kind() == Scan.Kind.RECORDS) {
          startOffsets().forEach(positions::replace);
        }
        planned.context().progress().assume(scan.name(), positions);
      }
    }
    RunningJob started = flink.submit(planned);
    job = started;
    startedNanos = measuredNanos = System.nanoTime();
    measuredRecords = 0;
    return started;
  }

  /**
   * Handles the failure of the job, if any, and otherwise updates its rate and deletes old files.
   */
  void check() throws IOException {
    RunningJob running = job;
    if (running != null && running.end().isDone()) {
      Throwable cause =
          running.end().join().orElseGet(() -> new StatementException("The job has ended."));
      if (ExpiredTransactionException.isCauseOf(cause)) {
        checkpoints.discardLatest();
        cause =
            new StatementException(
                "A transaction expired before it was committed. The query repeats it from the"
                    + " previous checkpoint, so no row is lost.",
                cause);
      }
      job = null;
      if (System.nanoTime() - startedNanos > RETRY_DELAY_MAX.toNanos()) {
        retryDelay = Duration.ZERO;
      }
      onFailure(cause);
    } else if (running != null
        && System.nanoTime() - measuredNanos > Duration.ofSeconds(1).toNanos()) {
      long now = System.nanoTime();
      long records = running.context().progress().processed();
      recordsPerSecond = (records - measuredRecords) * 1e9 / (now - measuredNanos);
      measuredRecords = records;
      measuredNanos = now;
      checkpoints.prune(runDirectory);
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
    retryNanos = System.nanoTime() + retryDelay.toNanos();
    retryDelay =
        Collections.min(List.of(retryDelay.multipliedBy(2).plusSeconds(1), RETRY_DELAY_MAX));
  }

  /** Adopts a changed query. The job is stopped, so that it restarts with the change. */
  void update(StoredQuery changed) {
    if (!changed.equals(query)) {
      stop();
      query = changed;
      retryNanos = System.nanoTime();
    }
  }

  /** Stops the job with a savepoint if possible, and waits until it has ended. */
  void stop() {
    RunningJob running = job;
    if (running == null) {
      return;
    }
    try {
      running.suspend(runDirectory).get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException failed) {
      LOG.info(
          "Query {} stops without a savepoint: {}",
          query.id(),
          StatementException.describe(failed));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    running.cancel();
    var _ = running.end().join();
    job = null;
  }

  /** Returns the status, which takes a request for the end offsets. */
  QueryStatus status(Cluster cluster) {
    Optional<Progress> progress = job().map(running -> running.context().progress());
    QueryStatus.State idle = failure == null ? QueryStatus.State.STARTING : QueryStatus.State.ERROR;
    SkippedRecords counter = skipped;
    return new QueryStatus(
        query.isPaused()
            ? QueryStatus.State.PAUSED
            : progress.isPresent() ? QueryStatus.State.RUNNING : idle,
        progress.map(current -> lag(current, cluster)).orElse(null),
        progress.isPresent() ? recordsPerSecond : 0,
        job()
            .map(running -> running.context().allSkipped())
            .orElse(counter == null ? List.of() : List.of(counter))
            .stream()
            .mapToLong(SkippedRecords::count)
            .sum(),
        checkpoints
            .latestTimeMs()
            .map(time -> Math.max(0, System.currentTimeMillis() - time))
            .orElse(null),
        failure);
  }

  private static @Nullable Long lag(Progress progress, Cluster cluster) {
    try {
      return progress.lag(cluster.endOffsets(progress.partitions()));
    } catch (StatementException _) {
      return null; // The query reports the same problem as its failure.
    }
  }
}
