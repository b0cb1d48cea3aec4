package io.milena.sql.engine;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.flink.ErasingStateBackend;
import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Erases the state of a query that has been paused or failing for a day, because only a job removes
 * deleted keys from it. {@link Recoveries} rebuilds the query when it can run again. A state is
 * kept if the sources could not reproduce it, or if a rebuild would delete the rows of other
 * writers. This class is not thread-safe.
 */
final class IdleErasure {

  private static final Logger LOG = LoggerFactory.getLogger(IdleErasure.class);
  private static final Duration IDLE_MAX = ErasingStateBackend.interval().multipliedBy(2);
  private static final Duration CHECK_INTERVAL =
      Collections.min(List.of(IDLE_MAX.dividedBy(4), Duration.ofMinutes(10)));

  /** A failing query is restarted within this time. */
  private static final Duration FAILING = Duration.ofMinutes(1);

  private final Function<String, User> users;
  private long checkedNanos = System.nanoTime();

  IdleErasure(Function<String, User> users) {
    this.users = users;
  }

  void check(Collection<QueryRun> runs, Metastore.Snapshot stored) {
    if (System.nanoTime() - checkedNanos < CHECK_INTERVAL.toNanos()) {
      return;
    }
    checkedNanos = System.nanoTime();
    for (QueryRun run : runs) {
      try {
        if (isDue(run, stored)) {
          new StagingTopics(users).validate(run.query());
          LOG.info(
              "Erasing the state of query {}, which is rebuilt when it continues",
              run.query().id());
          run.stop();
          run.checkpoints().erase();
        }
      } catch (IOException | UncheckedIOException | StatementException failure) {
        LOG.warn("Cannot erase the state of query {}: {}", run.query().id(), failure.getMessage());
      }
    }
  }

  private boolean isDue(QueryRun run, Metastore.Snapshot stored) throws IOException {
    StoredQuery query = run.query();
    return (query.isPaused() || run.hasFailedWithin(FAILING))
        && query.withPaused(false).needsJob()
        && Recoveries.otherWriters(query, stored).isEmpty()
        && run.checkpoints()
            .latestTimeMs()
            .filter(timeMs -> System.currentTimeMillis() - timeMs > IDLE_MAX.toMillis())
            .isPresent()
        && run.checkpoints().isAssignedTo(query)
        && !run.checkpoints().hasInsertedRows()
        && Recoveries.canStartOver(query, users.apply(query.owner()).cluster());
  }
}
