package io.milena.sql.engine;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.Rebuild.Phase;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.StoredSource;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StagingCopy;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.StreamDiff;
import io.milena.sql.kafka.TableCache;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the {@link RebuildSteps} of this server's queries, with a thread for each. Statements
 * control queries through this class, so that they do not overwrite its changes. It is thread-safe.
 */
final class Rebuilds implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Rebuilds.class);
  private static final Duration SCAN_INTERVAL = Duration.ofSeconds(2);
  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

  private final Metastore metastore;
  private final PersistentQueries persistent;
  private final TableCache tables;
  private final Function<String, User> users;
  private final StagingTopics staging;
  private final ScheduledExecutorService scanner =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("sql-rebuilds").daemon().factory());

  /** The threads, and the failures of their last steps, by the UUIDs of the queries. */
  private final Map<String, Thread> workers = new ConcurrentHashMap<>();

  private final Map<String, String> failures = new ConcurrentHashMap<>();

  Rebuilds(
      Metastore metastore,
      PersistentQueries persistent,
      TableCache tables,
      Function<String, User> users) {
    this.metastore = metastore;
    this.persistent = persistent;
    this.tables = tables;
    this.users = users;
    this.staging = new StagingTopics(users);
    var _ =
        scanner.scheduleWithFixedDelay(
            this::scan, 0, SCAN_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  StagingTopics staging() {
    return staging;
  }

  private void scan() {
    try {
      metastore.read().queries().values().stream()
          .filter(query -> query.rebuilds() && query.serverId().equals(persistent.serverId()))
          .forEach(this::start);
    } catch (RuntimeException | OutOfMemoryError _) {
      // PersistentQueries reads the same topic, and reports this.
    }
  }

  private void start(StoredQuery query) {
    workers.computeIfAbsent(
        query.uuid(),
        _ -> Thread.ofPlatform().name("sql-rebuild").daemon().start(() -> work(query.uuid())));
  }

  private void work(String uuid) {
    try {
      for (StoredQuery query; (query = findOwn(uuid).orElse(null)) != null; ) {
        advance(query);
        if (failures.containsKey(uuid) || find(uuid).equals(Optional.of(query))) {
          Thread.sleep(failures.containsKey(uuid) ? RETRY_DELAY : PAUSE);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (StatementException | KafkaException | UncheckedIOException _) {
      // The next scan that can read the service's topic and the checkpoints starts another thread.
    } finally {
      failures.remove(uuid);
      workers.remove(uuid);
    }
  }

  /** Any writer of the metastore could otherwise empty a topic with another user's permissions. */
  private Optional<StoredQuery> findOwn(String uuid) {
    return find(uuid)
        .filter(query -> !scanner.isShutdown() && query.rebuilds() && persistent.isLocal(query));
  }

  private void advance(StoredQuery query) throws InterruptedException {
    try {
      if (query.takesOverStream()
          && (query.phase() == Phase.BUILDING || query.phase() == Phase.FINISHING)) {
        new StreamHandover(metastore, persistent, this).advance(query);
      } else {
        RebuildSteps.advance(query.phase(), new Steps(query));
      }
      failures.remove(query.uuid());
    } catch (CancellationException _) {
      failures.remove(query.uuid());
    } catch (IOException | RuntimeException failure) {
      failures.put(query.uuid(), StatementException.describe(failure));
      persistent.onFailure(query, failure);
    }
  }

  private Optional<StoredQuery> find(String uuid) {
    return metastore.read().query(uuid);
  }

  /** Returns whether this server should still work on a query as it is. */
  boolean isCurrent(StoredQuery query) {
    return !scanner.isShutdown() && find(query.uuid()).equals(Optional.of(query));
  }

  /** Stores a changed rebuild and returns it, unless the stored one is no longer as expected. */
  synchronized Optional<StoredQuery> replace(StoredQuery expected, StoredQuery changed) {
    if (!isCurrent(expected)) {
      return Optional.empty();
    }
    if (changed.phase() != expected.phase()) {
      LOG.info("The rebuild by query {} is now {}", changed.id(), changed.phase());
    }
    persistent.update(changed);
    return Optional.of(changed);
  }

  private StoredQuery require(StoredQuery query) {
    return find(query.uuid())
        .orElseThrow(() -> new StatementException("Query " + query.id() + " was terminated."));
  }

  /**
   * Waits until a rebuild is complete or a time has come, and returns whether it is complete.
   *
   * @throws StatementException if it has been abandoned, or is failing at that time
   */
  boolean await(StoredQuery query, long deadlineNanos, Cluster cluster)
      throws InterruptedException {
    start(query);
    while (true) {
      StoredQuery current = require(query);
      if (!current.rebuilds()) {
        return true;
      } else if (System.nanoTime() - deadlineNanos > 0) {
        requireHealth(current, persistent.status(current, cluster));
        return false;
      }
      Thread.sleep(PAUSE);
    }
  }

  private void requireHealth(StoredQuery query, QueryStatus status) {
    String failure =
        status.state() == QueryStatus.State.ERROR && status.failure() != null
            ? status.failure().message()
            : failures.get(query.uuid());
    if (failure != null) {
      throw new StatementException(
          "Query %s, which rebuilds %s, has failed, and is retried until you correct the statement or run TERMINATE %s. The result keeps its rows. %s"
              .formatted(query.id(), query.sink().name(), query.id(), failure));
    }
  }

  /** Pauses or resumes a query, if it still exists. */
  synchronized void setPaused(StoredQuery query, boolean isPaused) {
    find(query.uuid()).ifPresent(current -> persistent.update(current.withPaused(isPaused)));
  }

  /** See {@link PersistentQueries#move}. */
  synchronized String move(StoredQuery query, String name, String value) {
    return persistent.move(require(query), name, value);
  }

  /** Removes a query, and the staging topic if it is a rebuild. */
  void terminate(StoredQuery query) throws InterruptedException {
    abandon(query);
    remove(query.uuid());
  }

  private synchronized void remove(String uuid) {
    find(uuid).ifPresent(persistent::terminate);
  }

  /** Ends a rebuild. Afterward, its query is either removed or has replaced the table's rows. */
  void abandon(StoredQuery query) throws InterruptedException {
    if (!query.rebuilds()) {
      return;
    }
    synchronized (this) {
      find(query.uuid())
          .filter(current -> RebuildSteps.canAbandon(current.phase()))
          .ifPresent(current -> persistent.update(current.in(Phase.ABANDONED)));
    }
    start(query);
    Thread worker = workers.get(query.uuid());
    if (worker != null && !worker.join(STOP_TIMEOUT)) {
      throw new StatementException(
          "Query %s is still stopping. See SHOW QUERIES, and try again.".formatted(query.id()));
    }
    // No thread removes the rebuild of a server whose directory is lost.
    find(query.uuid())
        .filter(StoredQuery::rebuilds)
        .ifPresent(lost -> {
          new Steps(lost).deleteStaging();
          remove(lost.uuid());
        });
  }

  @Override
  public void close() {
    scanner.shutdown();
  }

  private final class Steps implements RebuildSteps.Effects {
    private final StoredQuery query;

    Steps(StoredQuery query) {
      this.query = query;
    }

    private Cluster cluster() {
      return users.apply(query.owner()).cluster();
    }

    @Override
    public boolean catchUp(Duration timeout) throws InterruptedException {
      var _ = staging.require(query);
      return persistent.graph().catchUp(query, timeout)
          && (query.phase() != Phase.FINISHING
              || persistent.graph().awaitEventTime(query, timeout));
    }

    @Override
    public void retirePredecessor() {
      query
          .predecessor()
          .flatMap(Rebuilds.this::find)
          .ifPresent(predecessor -> {
            if (query.takesOverStream()) {
              setPaused(query, predecessor.isPaused());
            } else {
              setPaused(predecessor, true);
            }
            // Termination only tries this, but an open transaction would block the copy.
            if (QueryRun.isExactlyOnce(predecessor)) {
              cluster().abortTransactions(QueryRun.transactionalIdPrefix(predecessor));
            }
            remove(predecessor.uuid());
          });
    }

    @Override
    public boolean isSuspended() {
      return persistent.isSuspended(query);
    }

    @Override
    public void copy() throws IOException {
      users.apply(query.owner()).requireExistence();
      StagingCopy copy =
          new StagingCopy(
              cluster(),
              cluster().require(query.sink().topic(), AclOperation.WRITE),
              QueryRun.isExactlyOnce(query)
                  ? new StagingCopy.Transactions(
                      QueryRun.transactionalIdPrefix(query) + "-copy",
                      Duration.ofMillis(
                          Long.parseLong(Setting.TRANSACTION_TIMEOUT.in(query.properties()))))
                  : null,
              () -> inSamePhase().filter(persistent::isLocal).isPresent());
      List<Long> offsets = Objects.requireNonNull(query.rebuild()).sinkOffsets();
      if (offsets == null) {
        copy.toTable(staging.require(query));
      } else {
        StreamDiff.Trust trust = Recoveries.trust(query, metastore.read(), cluster());
        copy.toStream(
            staging.require(query), offsets, trust, cause -> requireToleratedDoubt(cause, trust));
      }
    }

    /** A query that is not exactly once may repeat rows, but must not write wrong ones. */
    private void requireToleratedDoubt(String cause, StreamDiff.Trust trust) {
      if ((QueryRun.isExactlyOnce(query) || trust == StreamDiff.Trust.OTHER_INPUT)
          && !persistent.acceptsDowntime(query)) {
        throw new StatementException(
            "The cluster was restored from a backup, and it is unknown which of its rows %s has, because %s. To append the rows that it lacks in this form, which can repeat or omit some, run SET 'errors.tolerance' = 'all'; RESUME %s;"
                .formatted(query.sink().name(), cause, query.id()));
      }
    }

    private Optional<StoredQuery> inSamePhase() {
      return find(query.uuid()).filter(current -> current.phase() == query.phase());
    }

    @Override
    public void publish() {
      if (query.takesOverStream()) {
        retirePredecessor();
      }
      if (QueryStatements.isInsert(query)) {
        return;
      }
      Metastore.Snapshot stored = metastore.read();
      StoredSource old = stored.sources().get(query.sink().name());
      metastore.putSource(query.sink().name(), StoredSource.of(query));
      if (old != null) {
        tables.evict(old.definition());
      }
      if (stored.dropped().containsKey(query.sink().topic())) {
        metastore.putDropped(query.sink().topic(), null);
      }
    }

    @Override
    public void deleteStaging() {
      try {
        staging.delete(query);
      } catch (StatementException failure) {
        if (failure.isRetriable()) {
          throw failure;
        }
        LOG.error("Query {} leaves its staging topic: {}", query.id(), failure.getMessage());
      }
    }

    @Override
    public void terminate() {
      remove(query.uuid());
    }

    @Override
    public void store(Phase next) {
      synchronized (Rebuilds.this) {
        var _ = inSamePhase().flatMap(current -> replace(current, current.in(next)));
      }
    }
  }
}
