package io.milena.sql.engine;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredBackup;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.flink.CheckpointContent;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.recovery.Backups;
import io.milena.sql.recovery.CommitLog;
import io.milena.sql.recovery.RunDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes the {@link Backups} of this server's queries while they run, and deletes the old ones. */
final class QueryBackups implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(QueryBackups.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(20);
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final QueryHost host;
  private final Backups backups;
  private final Metastore metastore;
  private final PersistentQueries persistent;
  private final Function<String, User> users;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("sql-backups").daemon().factory());

  QueryBackups(
      QueryHost host,
      Metastore metastore,
      PersistentQueries persistent,
      Function<String, User> users) {
    this.host = host;
    this.backups = new Backups(host.root());
    this.metastore = metastore;
    this.persistent = persistent;
    this.users = users;
    long checkMs =
        host.history().isZero()
            ? TIMEOUT.toMillis()
            : Math.clamp(intervalMs(), 1000, CHECK_INTERVAL.toMillis());
    var _ = thread.scheduleWithFixedDelay(this::check, checkMs, checkMs, TimeUnit.MILLISECONDS);
  }

  private long intervalMs() {
    return host.history().toMillis() / Backups.PER_HISTORY;
  }

  private void check() {
    try {
      Metastore.Snapshot stored = metastore.read();
      for (StoredQuery query : stored.queries().values()) {
        if (host.history().isPositive() && !query.rebuilds()) {
          backUpIfDue(query, stored.backups().get(query.uuid()));
        }
      }
      backups.expire(
          stored.queries().values().stream().map(StoredQuery::uuid).collect(Collectors.toSet()),
          host.history(),
          System.currentTimeMillis());
    } catch (IOException | RuntimeException | OutOfMemoryError failure) {
      LOG.warn("Cannot check the backups of the queries: {}", failure.toString());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void backUpIfDue(StoredQuery query, @Nullable StoredBackup newest)
      throws IOException, InterruptedException {
    long nowMs = System.currentTimeMillis();
    RunningJob job = persistent.readingJob(query).orElse(null);
    if (job == null
        || (newest != null
            && nowMs - newest.timeMs() < intervalMs()
            && backups.at(query.uuid(), newest.timeMs()).isOf(query))) {
      return;
    }
    Backups.Backup backup = backups.at(query.uuid(), nowMs);
    try {
      Cluster cluster = users.apply(query.owner()).cluster();
      if (Recoveries.canStartOver(query, cluster)) {
        backup.complete(query, List.of());
      } else {
        take(query, job, backup, cluster);
      }
    } catch (IOException | ExecutionException | TimeoutException | RuntimeException failure) {
      String problem = StatementException.describe(failure);
      LOG.warn("Cannot back up query {}: {}", query.id(), problem);
      if (!job.end().isDone()) {
        persistent.onBackup(query, problem);
      }
      backup.delete();
      return;
    }
    metastore.putBackup(query, new StoredBackup(nowMs));
    persistent.onBackup(query, null);
  }

  private void take(StoredQuery query, RunningJob job, Backups.Backup backup, Cluster cluster)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    var _ = job.savepoint(backup.directory()).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    Topic sink = cluster.require(query.sink().topic(), AclOperation.WRITE);
    // Without transactions, rows may be repeated, so any later offsets will do.
    List<Long> ends = sink.inOrder(cluster.highWatermarks(sink.partitions()));
    CheckpointContent content = new CheckpointContent(backup.savepoint().orElseThrow());
    // A savepoint commits nothing, but each restore point that has the entry needs its rows.
    var _ = job.checkpoint().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    RunDirectory any = host.checkpoints(query).nextRun();
    long deadlineNanos = System.nanoTime() + CHECK_INTERVAL.toNanos();
    while (QueryRun.isExactlyOnce(query) && !content.isCommitted(new CommitLog(any))) {
      if (job.end().isDone() || System.nanoTime() - deadlineNanos > 0) {
        throw new StatementException("its last rows are not committed");
      }
      Thread.sleep(POLL_INTERVAL);
    }
    backup.complete(query, content.sinkOffsets().orElse(ends));
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
