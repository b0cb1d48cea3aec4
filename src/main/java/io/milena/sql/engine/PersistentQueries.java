package io.milena.sql.engine;

import static java.util.Objects.requireNonNull;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.flink.PlannedJob;
import io.milena.sql.http.QueryHealth;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.DirectoryClaim;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the jobs of this server in line with the stored queries: it starts them, restarts them
 * after failures, and stops those that were paused or removed. This class is thread-safe.
 */
final class PersistentQueries implements AutoCloseable {

  static final int QUERIES_MAX = EmbeddedFlink.SLOTS - ClientQueries.QUERIES_MAX;

  private static final Logger LOG = LoggerFactory.getLogger(PersistentQueries.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  /** A query whose job Flink has accepted as valid. Nothing has been stored or started. */
  record Prepared(QueryRun run, User owner, PlannedJob job) {
    StoredQuery query() {
      return run.query();
    }
  }

  private final EmbeddedFlink flink;
  private final Metastore metastore;
  private final TableCache tables;
  private final Function<String, User> users;
  private final String serverId;
  private final Path checkpoints;
  private final DirectoryClaim claim;
  private final Runnable onFatalError;
  private final ScheduledExecutorService supervisor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("sql-supervisor").daemon().factory());

  /** The queries of this server, by their UUID. */
  private final Map<String, QueryRun> runs = new ConcurrentHashMap<>();

  private final QueryGraph graph;

  private boolean isClosed;
  private boolean isFailing;

  PersistentQueries(
      EmbeddedFlink flink,
      Metastore metastore,
      TableCache tables,
      Function<String, User> users,
      String serverId,
      Path checkpoints,
      Runnable onFatalError) {
    this.flink = flink;
    this.metastore = metastore;
    this.tables = tables;
    this.users = users;
    this.serverId = serverId;
    this.checkpoints = checkpoints;
    this.graph = new QueryGraph(runs.values(), users);
    this.claim =
        new DirectoryClaim(
            checkpoints.resolve(serverId() + ".claim"),
            server -> metastore.putServer(serverId(), server));
    this.onFatalError = onFatalError;
    supervisor.scheduleWithFixedDelay(
        this::supervise, 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  String serverId() {
    return serverId;
  }

  /** Plans a new query, which validates it. */
  Prepared prepare(User owner, StoredQuery query, Translation translation) {
    if (runs.size() >= QUERIES_MAX && !runs.containsKey(query.uuid())) {
      throw new StatementException(
          "The server already has the maximum of %d persistent queries. TERMINATE one first."
              .formatted(QUERIES_MAX));
    }
    QueryRun run = newRun(query);
    return new Prepared(run, owner, run.plan(owner, translation));
  }

  private QueryRun newRun(StoredQuery query) {
    return new QueryRun(
        query, new Checkpoints(checkpoints.resolve(query.uuid())), flink, tables, graph);
  }

  /** Stores a query and starts it. If it fails, it is restarted like any other. */
  synchronized void start(Prepared prepared) {
    StoredQuery query = prepared.query();
    QueryRun run = prepared.run();
    QueryRun replaced = runs.get(query.uuid());
    try {
      claim.require(metastore.read().servers().get(serverId()));
      if (replaced != null) {
        replaced.stop();
      }
      run.checkpoints().assignTo(query);
    } catch (IOException failure) {
      throw new StatementException(
          "Cannot create the directory for checkpoints: " + failure, failure);
    }
    if (replaced != null) {
      update(query);
      return;
    }
    metastore.putQuery(query.id(), query);
    runs.put(query.uuid(), run);
    try {
      launch(run, prepared.owner(), prepared.job());
    } catch (IOException | StatementException failure) {
      run.onFailure(failure);
    }
  }

  /** Stores a changed query, and applies the change. */
  synchronized void update(StoredQuery query) {
    metastore.putQuery(query.id(), query);
    reconcile();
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
    metastore.putQuery(query.id(), null);
    QueryRun run = runs.remove(query.uuid());
    try {
      if (run != null) {
        run.stop();
        run.checkpoints().delete();
      }
      if (QueryRun.isExactlyOnce(query)) {
        users
            .apply(query.owner())
            .cluster()
            .abortTransactions(QueryRun.transactionalIdPrefix(query));
      }
      metastore.putPositions(query, null);
    } catch (IOException | StatementException failure) {
      LOG.warn("Cannot clean up after query {}", query.id(), failure);
    }
  }

  private synchronized void supervise() {
    if (isClosed) {
      return;
    }
    try {
      if (!flink.repair()) {
        onFatalError.run();
      }
      reconcile();
      graph.prune();
      tables.maintain();
      isFailing = false;
    } catch (RuntimeException | OutOfMemoryError failure) {
      if (!isFailing) {
        LOG.warn("Cannot check the persistent queries: {}", failure.toString());
      }
      isFailing = true;
    }
  }

  private void reconcile() {
    Metastore.Snapshot stored = metastore.read();
    Map<String, StoredQuery> own =
        stored.queries().values().stream()
            .filter(query -> query.serverId().equals(serverId()))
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
    if (!own.isEmpty() && holdsClaim(stored)) {
      runs.forEach((uuid, run) -> reconcile(run, requireNonNull(own.get(uuid))));
    }
  }

  private boolean holdsClaim(Metastore.Snapshot stored) {
    try {
      claim.require(stored.servers().get(serverId()));
      return true;
    } catch (IOException | StatementException failure) {
      for (QueryRun run : runs.values()) {
        run.stop();
        run.onFailure(failure);
      }
      return false;
    }
  }

  private void reconcile(QueryRun run, StoredQuery query) {
    try {
      run.update(query);
      run.check();
      if (query.isPaused()) {
        run.stop();
      } else if (run.isIdle()) {
        run.fenceEarlierRuns();
        User owner = users.apply(query.owner());
        launch(run, owner, run.plan(owner, QueryRun.translate(query)));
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

  private void verify(QueryRun run) throws IOException {
    try {
      run.verify(users.apply(run.query().owner()));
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
        .map(run -> run.status(users.apply(run.query().owner()).cluster()).health(run.query()))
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
