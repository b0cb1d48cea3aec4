package io.milena.sql.engine;

import static java.util.Objects.requireNonNull;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.flink.PlannedJob;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.http.QueryHealth;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.plan.Placement;
import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.DirectoryClaim;
import io.milena.sql.recovery.Location;
import io.milena.sql.recovery.RunDirectory;
import io.milena.sql.syntax.QueryText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the jobs of this server in line with the stored queries: it starts them, restarts them
 * after failures, and stops those that were paused or removed. This class is thread-safe.
 */
final class PersistentQueries implements AutoCloseable {

  static final int QUERIES_MAX = EmbeddedFlink.JOBS_MAX - ClientQueries.QUERIES_MAX;

  private static final Logger LOG = LoggerFactory.getLogger(PersistentQueries.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
  private static final Duration FIRST_CHECK_TIMEOUT = Duration.ofMinutes(2);

  /** A query whose job Flink has accepted as valid. Nothing has been stored or started. */
  record Prepared(QueryRun run, User owner, PlannedJob job) {
    StoredQuery query() {
      return run.query();
    }
  }

  private final QueryHost host;
  private final Metastore metastore;
  private final TableCache tables;
  private final Function<String, User> users;

  private final DirectoryClaim claim;
  private final Recoveries recoveries;
  private final IdleErasure erasure;
  private final Runnable onFatalError;
  private final ScheduledExecutorService supervisor =
      Executors.newScheduledThreadPool(
          2, Thread.ofPlatform().name("sql-supervisor").daemon().factory());

  /** The queries of this server, by their UUID. */
  private final Map<String, QueryRun> runs = new ConcurrentHashMap<>();

  private final QueryGraph graph;
  private final CountDownLatch firstCheck = new CountDownLatch(1);

  private boolean isClosed;
  private boolean isFailing;

  PersistentQueries(
      QueryHost host,
      Metastore metastore,
      TableCache tables,
      Function<String, User> users,
      Runnable onFatalError) {
    this.host = host;
    this.metastore = metastore;
    this.tables = tables;
    this.users = users;

    this.graph = new QueryGraph(runs.values(), users);
    this.claim = DirectoryClaim.of(host.directory(), host.directoryId(), metastore);
    this.recoveries = new Recoveries(host, metastore, users);
    this.erasure = new IdleErasure(users);
    this.onFatalError = onFatalError;
    supervisor.scheduleWithFixedDelay(
        this::supervise, 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    var _ =
        supervisor.scheduleWithFixedDelay(
            this::maintainTables, 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** This can read a whole topic, so it must not delay the supervision of the queries. */
  private void maintainTables() {
    try {
      tables.maintain();
    } catch (RuntimeException | OutOfMemoryError failure) {
      LOG.debug("Cannot refresh a table", failure); // The next lookup reports this.
    }
  }

  String serverId() {
    return host.serverId();
  }

  /** Plans a new query, which validates it. */
  Prepared prepare(User owner, StoredQuery query, Translation translation) {
    if (runs.size() >= QUERIES_MAX && !runs.containsKey(query.uuid())) {
      throw new StatementException(
          "The server already has the maximum of %d persistent queries. TERMINATE one first."
              .formatted(QUERIES_MAX));
    }
    QueryRun run = newRun(query);
    try {
      return new Prepared(run, owner, run.plan(owner, translation));
    } catch (IOException failure) {
      throw new StatementException("Cannot read the checkpoints: " + failure, failure);
    }
  }

  private QueryRun newRun(StoredQuery query) {
    return new QueryRun(query, host, tables, graph);
  }

  /** Keeps {@link IdleErasure} from the query of a table that gets rows from a statement. */
  void beforeInsert(String topic) {
    for (QueryRun run : runs.values()) {
      try {
        if (run.query().sink().topic().equals(topic) && !run.checkpoints().hasInsertedRows()) {
          run.checkpoints().markInsertedRows();
        }
      } catch (IOException failure) {
        throw new StatementException("Cannot write to the checkpoints: " + failure, failure);
      }
    }
  }

  /** Stores a query and starts it. If it fails, it is restarted like any other. */
  synchronized void start(Prepared prepared) {
    StoredQuery query = prepared.query();
    QueryRun run = prepared.run();
    QueryRun replaced = runs.get(query.uuid());
    try {
      requireClaim(metastore.read());
      if (replaced != null) {
        replaced.stop();
        if (!QueryText.of(replaced.query().statement()).equals(QueryText.of(query.statement()))) {
          run.checkpoints().markReplaced();
        }
        run.checkpoints().assignTo(replaced.query(), query);
        metastore.putQuery(query.id(), query);
      }
      run.checkpoints().assignTo(query);
    } catch (IOException failure) {
      throw new StatementException(
          "Cannot create the directory for checkpoints: " + failure, failure);
    }
    if (replaced != null) {
      reconcile();
      return;
    }
    metastore.putQuery(query.id(), query);
    runs.put(query.uuid(), run);
    try {
      if (query.needsJob()) {
        launch(run, prepared.owner(), prepared.job());
      }
    } catch (IOException | StatementException failure) {
      run.onFailure(failure);
    }
  }

  /**
   * Waits until the queries of a restored cluster have their new UUIDs. A statement that has read
   * the earlier ones could not change them.
   */
  void awaitFirstCheck() throws InterruptedException {
    if (!firstCheck.await(FIRST_CHECK_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      throw new StatementException("The server is still starting its queries. Try again later.");
    }
  }

  /** Stores a changed query, and applies the change. */
  synchronized void update(StoredQuery query) {
    if (metastore.read().query(query.uuid()).isEmpty()) {
      throw new StatementException(
          "Query %s has just been replaced. See SHOW QUERIES, and try again."
              .formatted(query.id()));
    }
    metastore.putQuery(query.id(), query);
    reconcile();
  }

  /**
   * Changes where a query runs. Its job stops with a savepoint, from which the next one resumes.
   *
   * @return the message for the user
   */
  synchronized String move(StoredQuery query, String name, String value) {
    Map<String, String> change = Setting.validated(Map.of(name, value));
    if (!Placement.PROPERTIES.containsAll(change.keySet())) {
      throw new StatementException(
          "ALTER QUERY can set only 'engine' and 'parallelism'. To change another setting of a"
              + " table's query, SET it and repeat the statement with CREATE OR REPLACE.");
    }
    Map<String, String> properties = new TreeMap<>(query.properties());
    properties.putAll(change);
    StoredQuery moved = query.withProperties(properties);
    if (query.serverId().equals(serverId())) {
      var _ = host.placement(moved, 1, 0); // A query must not stop for a cluster that is missing.
    }
    update(moved);
    Optional<QueryRun> run = find(query);
    return run.flatMap(QueryRun::placement)
        .map(now ->
            "%s continues with the engine '%s' and the parallelism %d."
                    .formatted(query.id(), now.engine(), now.parallelism())
                + run.flatMap(QueryRun::parallelismLimit).map(limit -> " " + limit).orElse(""))
        .orElse(query.id() + " will use this setting when it starts. See SHOW QUERIES.");
  }

  /** Lets the next job of a query continue without the records that were deleted meanwhile. */
  synchronized void acceptDowntime(StoredQuery query) {
    QueryRun run = runs.get(query.uuid());
    if (run != null) {
      run.acceptDowntime();
    }
  }

  /** Removes a query and its checkpoints. */
  synchronized void terminate(StoredQuery query) {
    QueryRun run = runs.remove(query.uuid());
    try {
      if (run != null) {
        run.stop();
        run.checkpoints().delete(); // After a crash, only the entry would lead to these files.
      }
    } catch (IOException failure) {
      LOG.warn("Cannot delete the checkpoints of query {}", query.id(), failure);
    }
    metastore.putQuery(query.id(), null);
    try {
      if (QueryRun.isExactlyOnce(query)) {
        users
            .apply(query.owner())
            .cluster()
            .abortTransactions(QueryRun.transactionalIdPrefix(query));
      }
      metastore.forgetCheckpoints(query);
    } catch (StatementException failure) {
      LOG.warn("Cannot clean up after query {}", query.id(), failure);
    }
  }

  private synchronized void supervise() {
    if (isClosed) {
      return;
    }
    try {
      if (!host.embedded().repair()) {
        onFatalError.run();
      }
      reconcile();
      graph.prune();
      isFailing = false;
    } catch (RuntimeException | OutOfMemoryError failure) {
      if (!isFailing) {
        LOG.warn("Cannot check the persistent queries: {}", failure.toString());
      }
      isFailing = true;
    } finally {
      firstCheck.countDown();
    }
  }

  private void reconcile() {
    Metastore.Snapshot stored = metastore.read();
    if (align(stored).isEmpty() || !holdsClaim(stored)) {
      return;
    }
    // No job may start before the queries that it waits for have been recovered.
    Set<QueryRun> failed = new HashSet<>();
    if (recover(stored, failed)) {
      stored = metastore.read();
    }
    for (StoredQuery query : inStartOrder(align(stored).values())) {
      QueryRun run = requireNonNull(runs.get(query.uuid()));
      if (!failed.contains(run)) {
        reconcile(run, query, stored);
      }
    }
    erasure.check(runs.values(), stored);
  }

  /** A join can do nothing before the queries that write its tables have started. */
  private static List<StoredQuery> inStartOrder(Collection<StoredQuery> queries) {
    return queries.stream()
        .sorted(Comparator.comparing(query -> !query.joinedTables().isEmpty()))
        .toList();
  }

  /**
   * Returns whether a query was replaced. A rebuild decides about its predecessor, so it is first.
   */
  private boolean recover(Metastore.Snapshot stored, Set<QueryRun> failed) {
    boolean hasChanged = false;
    recoveries.retain(runs.keySet());
    for (QueryRun run :
        runs.values().stream()
            .sorted(Comparator.comparing(each -> !each.query().rebuilds()))
            .toList()) {
      try {
        stored.query(run.query().uuid()).ifPresent(run::update);
        if (run.isIdle() && recoveries.recover(run.query())) {
          runs.remove(run.query().uuid());
          hasChanged = true;
        }
      } catch (IOException | RuntimeException failure) {
        run.onFailure(failure);
        failed.add(run);
      }
    }
    return hasChanged;
  }

  /** Gives each query of this server a run, and returns the queries by their UUIDs. */
  private Map<String, StoredQuery> align(Metastore.Snapshot stored) {
    Map<String, StoredQuery> own =
        stored.queries().values().stream()
            .filter(query -> host.rootOf(query).isPresent())
            .collect(Collectors.toMap(StoredQuery::uuid, query -> query, (first, _) -> first));
    for (QueryRun run : List.copyOf(runs.values())) {
      // The checkpoints remain, because the topic may be missing only temporarily.
      if (!own.containsKey(run.query().uuid())) {
        LOG.warn(
            "Stopping query {}, whose stored definition was deleted or is unreadable",
            run.query().id());
        run.stop();
        runs.remove(run.query().uuid());
      }
    }
    own.forEach((uuid, query) -> runs.computeIfAbsent(uuid, _ -> newRun(query)));
    return own;
  }

  /** Only the active one of the servers that share their checkpoints has persistent queries. */
  private void requireClaim(Metastore.Snapshot stored) throws IOException {
    if (host.shared() == null) {
      claim.require(stored.servers().get(serverId()));
    }
  }

  private boolean holdsClaim(Metastore.Snapshot stored) {
    try {
      requireClaim(stored);
      return true;
    } catch (IOException | StatementException failure) {
      for (QueryRun run : runs.values()) {
        run.stop();
        run.onFailure(failure);
      }
      return false;
    }
  }

  private void reconcile(QueryRun run, StoredQuery query, Metastore.Snapshot stored) {
    try {
      run.update(query);
      run.check();
      if (!query.needsJob()
          || stored
              .successor(query)
              .filter(next -> next.takesOverStream() && next.feedsSink())
              .isPresent()) {
        run.stop();
      } else if (run.isIdle()) {
        long startNanos = System.nanoTime();

        User owner = users.apply(query.owner());
        launch(run, owner, run.plan(owner, QueryRun.translate(query)));
        LOG.info(
            "Submitted query {} after {} ms",
            query.id(),
            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
      } else if (run.takeVerification()) {
        verify(run);
      }
      run.publishPositions(metastore);
    } catch (IOException
        | RuntimeException
        | AssertionError
        | LinkageError
        | StackOverflowError
        | OutOfMemoryError failure) {
      run.onFailure(failure);
    }
  }

  private void verify(QueryRun run) {
    try {
      run.verify(users.apply(run.query().owner()));
      run.stopIfOutgrown();
    } catch (IOException | UncheckedIOException unavailable) {
      // The job fails too if it cannot write its checkpoints.
      LOG.debug("Cannot verify query {}", run.query().id(), unavailable);
    } catch (StatementException failure) {
      if (!failure.isRetriable()) {
        run.stop();
        throw failure;
      }
    }
  }

  private void launch(QueryRun run, User owner, PlannedJob job) throws IOException {
    run.start(owner, job);
    graph.onLaunch(run);
  }

  /**
   * Returns whether this server may run a query now, and has the checkpoints of this very query.
   */
  synchronized boolean isLocal(StoredQuery query) {
    QueryRun run = runs.get(query.uuid());
    try {
      return !isClosed
          && run != null
          && holdsClaim(metastore.read())
          && run.checkpoints().isAssignedTo(query)
          && !run.checkpoints().belongsToOtherCluster(metastore.clusterId());
    } catch (IOException unavailable) {
      throw new UncheckedIOException(unavailable);
    }
  }

  private Optional<QueryRun> find(StoredQuery query) {
    return Optional.ofNullable(runs.get(query.uuid()));
  }

  Checkpoints checkpoints(StoredQuery query) {
    return host.checkpoints(query);
  }

  /** Stops the job of a query on any server, and returns its last checkpoint. */
  synchronized Optional<Location> fence(StoredQuery query, RunDirectory next) throws IOException {
    find(query).ifPresent(QueryRun::stop);
    return checkpoints(query).begin(next);
  }

  /** Returns the job of this very query, once all of its sources have started. */
  synchronized Optional<RunningJob> readingJob(StoredQuery query) {
    return find(query)
        .filter(run -> run.query().equals(query))
        .flatMap(run -> run.job().filter(job -> run.isComplete(job.report())));
  }

  boolean hasFailedWithin(StoredQuery query, Duration time) {
    return find(query).filter(run -> run.hasFailedWithin(time)).isPresent();
  }

  /** Returns whether the user has called {@link #acceptDowntime} since the query's last job. */
  synchronized boolean acceptsDowntime(StoredQuery query) {
    return find(query).filter(QueryRun::acceptsDowntime).isPresent();
  }

  /** See {@link QueryRun#isSuspended}. It is false if this process has not stopped the job. */
  synchronized boolean isSuspended(StoredQuery query) {
    QueryRun run = runs.get(query.uuid());
    return run != null && run.isSuspended();
  }

  /** Shows a failure in the status of a query. */
  synchronized void onFailure(StoredQuery query, Throwable failure) {
    find(query).ifPresent(run -> run.onFailure(failure));
  }

  /** See {@link QueryRun#onBackup}. */
  synchronized void onBackup(StoredQuery query, @Nullable String problem) {
    find(query).ifPresent(run -> run.onBackup(problem));
  }

  QueryGraph graph() {
    return graph;
  }

  /** Returns whether the joins of this server's queries can wait for another query. */
  boolean canAwait(StoredQuery writer) {
    return writer.serverId().equals(serverId());
  }

  /** Returns the health of the queries of this server, as their owners see it. */
  List<QueryHealth> health() {
    return runs.values().stream()
        .map(run -> run.health(users.apply(run.query().owner()).cluster()))
        .toList();
  }

  QueryStatus status(StoredQuery query, Cluster cluster) {
    QueryRun run = runs.get(query.uuid());
    if (run != null) {
      return run.status(cluster);
    }
    return QueryStatus.of(
        query.serverId().equals(serverId())
            ? QueryStatus.State.STARTING
            : QueryStatus.State.ELSEWHERE);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    supervisor.shutdown();
    for (List<QueryRun> group : graph.stopOrder()) {
      try (ExecutorService parallel = Executors.newVirtualThreadPerTaskExecutor()) {
        group.forEach(run -> parallel.execute(run::stop));
      }
    }
  }
}
