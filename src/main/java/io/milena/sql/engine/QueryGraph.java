package io.milena.sql.engine;

import static java.util.stream.Collectors.toSet;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.flink.TableWriters;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.model.Definition;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.state.SourceClock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;

/**
 * The dependencies between the persistent queries of this server. It lets the reader of a topic
 * wait for the queries that compute the topic. This class is thread-safe.
 */
final class QueryGraph implements TableWriters {

  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  /** A join with a busy table would otherwise request one checkpoint after another. */
  private static final Duration FLUSH_INTERVAL_MIN = Duration.ofMillis(250);

  /** A source reports a checkpoint shortly after its completion. */
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(1);

  /** The offsets before which a query has committed the results of its input, and when it did. */
  private record Flush(Map<TopicPartition, Long> inputEnds, long timeNanos) {}

  private static final class Deadline {
    private final Duration timeout;
    private final boolean restartsOnProgress;
    private long startNanos = System.nanoTime();
    private long processed;

    Deadline(Duration timeout, boolean restartsOnProgress) {
      this.timeout = timeout;
      this.restartsOnProgress = restartsOnProgress;
    }

    void observe(JobReport report) {
      if (restartsOnProgress && report.processed() > processed) {
        processed = report.processed();
        startNanos = System.nanoTime();
      }
    }

    long remainingNanos() {
      return timeout.toNanos() - (System.nanoTime() - startNanos);
    }

    boolean hasPassed() {
      return remainingNanos() <= 0;
    }
  }

  private final Collection<QueryRun> runs;
  private final Function<String, User> users;

  /** The queries that may not have processed what statements have written. */
  private final Map<QueryRun, Object> behind = new ConcurrentHashMap<>();

  private final Map<QueryRun, Flush> flushes = new ConcurrentHashMap<>();

  /**
   * @param runs a thread-safe view of the server's queries
   */
  QueryGraph(Collection<QueryRun> runs, Function<String, User> users) {
    this.runs = runs;
    this.users = users;
  }

  /** Notes that a query has a new job. */
  void onLaunch(QueryRun run) {
    flushes.remove(run);
    behind.put(run, new Object());
    onWrite(run.query().sink().topic());
  }

  /** Notes that a statement has written to a topic. */
  void onWrite(String topic) {
    downstream(topic).forEach(run -> behind.put(run, new Object()));
  }

  /** Forgets the queries that have been removed. */
  void prune() {
    behind.keySet().retainAll(runs);
    flushes.keySet().retainAll(runs);
  }

  /** Returns the queries that a record of a topic reaches, directly or through other queries. */
  List<QueryRun> downstream(String topic) {
    List<QueryRun> found = new ArrayList<>();
    for (Deque<String> topics = new ArrayDeque<>(List.of(topic)); !topics.isEmpty(); ) {
      String next = topics.remove();
      for (QueryRun run : runs) {
        if (run.query().reads(next) && !found.contains(run)) {
          found.add(run);
          topics.add(run.query().sink().topic());
        }
      }
    }
    return found;
  }

  /** Returns the active queries that compute a topic, each after those whose results it reads. */
  private List<QueryRun> upstream(String topic, Predicate<QueryRun> isRelevant) {
    List<QueryRun> found = new ArrayList<>();
    Set<QueryRun> visited = new HashSet<>();
    addUpstream(topic, isRelevant.and(visited::add), found);
    return found;
  }

  private void addUpstream(String topic, Predicate<QueryRun> isRelevant, List<QueryRun> found) {
    for (QueryRun run : runs) {
      if (writes(run, topic) && !run.query().isPaused() && isRelevant.test(run)) {
        run.query().sources().forEach(source -> addUpstream(source.topic(), isRelevant, found));
        found.add(run);
      }
    }
  }

  private static boolean writes(QueryRun run, String topic) {
    return run.query().feedsSink() && run.query().sink().topic().equals(topic);
  }

  /** Returns all queries in groups, in which a join precedes the queries that it may wait for. */
  List<List<QueryRun>> stopOrder() {
    List<List<QueryRun>> groups = new ArrayList<>();
    for (List<QueryRun> remaining = new ArrayList<>(runs); !remaining.isEmpty(); ) {
      Set<QueryRun> awaited =
          remaining.stream()
              .flatMap(run -> run.query().joinedTables().stream())
              .filter(table -> mustAwait(table.topic()))
              .flatMap(table -> upstream(table.topic(), _ -> true).stream())
              .collect(toSet());
      groups.add(remaining.stream().filter(run -> !awaited.contains(run)).toList());
      remaining.retainAll(awaited);
    }
    return groups;
  }

  /** A join whose results reach its own table would wait for itself. */
  @Override
  public boolean mustAwait(String topic) {
    return runs.stream().anyMatch(run -> writes(run, topic))
        && downstream(topic).stream().noneMatch(run -> writes(run, topic));
  }

  @Override
  public void await(String topic) throws InterruptedException {
    // A rebuild can take the place of a query during the wait.
    Set<QueryRun> awaited = new HashSet<>();
    for (boolean hasWaited = true; hasWaited; ) {
      hasWaited = false;
      for (QueryRun run : upstream(topic, _ -> true)) {
        if (awaited.add(run)) {
          await(run);
          hasWaited = true;
        }
      }
    }
  }

  private void await(QueryRun run) throws InterruptedException {
    Deadline deadline = new Deadline(STALL_TIMEOUT, true);
    while (runs.contains(run)
        && !run.query().isPaused()
        && (run.query().rebuilds() || !catchUp(run, deadline))) {
      if (run.query().rebuilds() && !run.hasFailedWithin(STALL_TIMEOUT)) {
        deadline = new Deadline(STALL_TIMEOUT, true); // Each of its steps has its own deadline.
      } else if (deadline.hasPassed()) {
        throw new StatementException(
            "The join needs the results of query %s, which has made no progress for %d s. Repair that query, or PAUSE it to join with the rows that it has written."
                .formatted(run.query().id(), STALL_TIMEOUT.toSeconds()));
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  /**
   * Waits until the tables that a query joins with a stream reflect the earlier statements. A join
   * whose results reach its own table cannot {@link #await} them itself.
   */
  void awaitJoinedTables(StoredQuery query) throws InterruptedException {
    for (Definition table : query.joinedTables()) {
      var _ = awaitStatements(table.topic());
    }
  }

  /**
   * Waits until a topic reflects the earlier CREATE and INSERT statements on this server, so that a
   * script can query what it has just built. Records from other producers cause no wait.
   *
   * @return the IDs of the queries that are still behind, because they have failed or are slow
   */
  List<String> awaitStatements(String topic) throws InterruptedException {
    Map<QueryRun, Object> marks = Map.copyOf(behind);
    Deadline deadline = new Deadline(STATEMENT_TIMEOUT, false);
    List<String> late = new ArrayList<>();
    for (QueryRun run :
        upstream(topic, each -> marks.containsKey(each) && !each.query().rebuilds())) {
      while (run.isAboutToStart() && runs.contains(run) && !deadline.hasPassed()) {
        Thread.sleep(POLL_INTERVAL);
      }
      if (!catchUp(run, deadline)) {
        late.add(run.query().id());
      } else {
        behind.remove(run, marks.get(run));
      }
    }
    return late;
  }

  /** Returns whether a query has committed the results of its current input within a time. */
  boolean catchUp(StoredQuery query, Duration timeout) throws InterruptedException {
    QueryRun run = find(query).orElse(null);
    return run != null && catchUp(run, new Deadline(timeout, false));
  }

  /**
   * Returns whether the event time of a query has passed its idle partitions within a time. Until
   * then, it holds back rows of the input that it has already processed.
   */
  boolean awaitEventTime(StoredQuery query, Duration timeout) throws InterruptedException {
    QueryRun run = find(query).orElse(null);
    RunningJob job = run == null ? null : run.job().orElse(null);
    if (run == null || job == null) {
      return false;
    }
    JobReport first = job.report();
    Deadline deadline = new Deadline(timeout, false);
    for (JobReport report = first;
        run.isComplete(report) && !job.end().isDone() && !deadline.hasPassed();
        report = job.report()) {
      if (report.clockRounds() == JobReport.NONE.clockRounds()
          || report.clockRounds() - first.clockRounds() >= SourceClock.SETTLING_ROUNDS) {
        return true;
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return false;
  }

  private Optional<QueryRun> find(StoredQuery query) {
    return runs.stream().filter(run -> run.query().uuid().equals(query.uuid())).findAny();
  }

  /** Returns whether the query has committed the results of its current input in time. */
  private boolean catchUp(QueryRun run, Deadline deadline) throws InterruptedException {
    RunningJob job = run.job().orElse(null);
    if (job == null) {
      return false;
    }
    Cluster cluster = users.apply(run.query().owner()).cluster();
    Map<TopicPartition, Long> ends = null;
    long target = Long.MAX_VALUE;
    while (!job.end().isDone() && !deadline.hasPassed()) {
      JobReport report = job.report();
      deadline.observe(report);
      if (ends == null && run.isComplete(report)) {
        ends = cluster.endOffsets(report.partitions());
      }
      if (ends != null && report.unfetched(ends) == 0) {
        target = Math.min(target, report.fetched());
        if (report.processed() >= target && flush(run, job, ends, deadline)) {
          return true;
        }
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return false;
  }

  /** Commits the results of the processed input, or returns false if that is not possible yet. */
  private boolean flush(
      QueryRun run, RunningJob job, Map<TopicPartition, Long> inputEnds, Deadline deadline)
      throws InterruptedException {
    Flush last = flushes.get(run);
    if (last != null && hasReached(last.inputEnds(), inputEnds)) {
      return true;
    }
    if (last != null && System.nanoTime() - last.timeNanos() < FLUSH_INTERVAL_MIN.toNanos()) {
      return false;
    }
    try {
      job.checkpoint().get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
      if (!awaitCheckpoint(run, job, inputEnds)
          || (QueryRun.isExactlyOnce(run.query()) && !awaitCommit(run.query(), job, deadline))) {
        return false;
      }
    } catch (ExecutionException | TimeoutException _) {
      return false; // Flink declines a checkpoint until all tasks are running.
    }
    flushes.put(run, new Flush(inputEnds, System.nanoTime()));
    return true;
  }

  /** The total of the processed records does not show whether each task has processed its own. */
  private static boolean awaitCheckpoint(
      QueryRun run, RunningJob job, Map<TopicPartition, Long> inputEnds)
      throws InterruptedException {
    Deadline deadline = new Deadline(REPORT_TIMEOUT, false);
    for (JobReport report = job.report();
        !run.isComplete(report) || JobReport.at(report.committed()).unfetched(inputEnds) > 0;
        report = job.report()) {
      if (deadline.hasPassed()) {
        return false;
      }
      Thread.sleep(POLL_INTERVAL.dividedBy(4));
    }
    return true;
  }

  /**
   * A transaction is committed after its checkpoint, and is visible once its markers are written.
   */
  private boolean awaitCommit(StoredQuery query, RunningJob job, Deadline deadline)
      throws InterruptedException, ExecutionException, TimeoutException {
    Cluster cluster = users.apply(query.owner()).cluster();
    Map<TopicPartition, Long> written =
        cluster.highWatermarks(
            cluster.require(query.writtenTopic(), AclOperation.WRITE).partitions());
    // Some of those records may belong to the next transaction already.
    job.checkpoint().get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
    while (!hasReached(cluster.endOffsets(written.keySet()), written)) {
      if (job.end().isDone() || deadline.hasPassed()) {
        return false;
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return true;
  }

  private static boolean hasReached(
      Map<TopicPartition, Long> offsets, Map<TopicPartition, Long> targets) {
    return targets.entrySet().stream()
        .allMatch(target -> offsets.getOrDefault(target.getKey(), -1L) >= target.getValue());
  }
}
