package io.milena.sql.engine;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.Offsets;
import io.milena.sql.flink.RunSettings;
import io.milena.sql.flink.Tolerance;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.recovery.Location;
import io.milena.sql.recovery.RunDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.utils.Utils;
import org.rocksdb.RocksDB;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Plans the stored queries while a server is a standby, and discards the jobs. A cold planner takes
 * many seconds, which a takeover would add to the outage. Planning has no side effects.
 */
public final class Rehearsal {

  private static final Logger LOG = LoggerFactory.getLogger(Rehearsal.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private Rehearsal() {}

  /** Plans each query once in the background, until the server is active. */
  public static void start(Metastore metastore, Cluster cluster, BooleanSupplier isActive) {
    Thread.ofPlatform()
        .name("sql-rehearsal")
        .daemon()
        .start(() -> {
          RocksDB.loadLibrary();
          Set<StoredQuery> planned = new HashSet<>();
          while (!isActive.getAsBoolean()) {
            try {
              Collection<StoredQuery> queries = metastore.read().queries().values();
              planned.retainAll(queries);
              for (StoredQuery query : queries) {
                if (!isActive.getAsBoolean() && planned.add(query)) {
                  plan(query, cluster);
                }
              }
            } catch (RuntimeException
                | LinkageError
                | StackOverflowError
                | OutOfMemoryError failure) {
              LOG.debug("Cannot plan a query", failure); // The active server reports this.
            }
            Utils.sleep(INTERVAL.toMillis());
          }
        });
  }

  private static void plan(StoredQuery query, Cluster cluster) {
    var _ =
        JobPlanner.forTopic(
            new JobContext(
                query.id(),
                QueryRun.translate(query),
                cluster,
                new TableCache(0),
                Tolerance.of(false),
                null),
            new Offsets(Map.of(), Map.of()),
            new RunSettings(
                query.id(),
                query.writtenTopic(),
                new RunDirectory(Location.of(Path.of("unused"))),
                1,
                Map.of(),
                Map.of(),
                INTERVAL,
                new RunSettings.Transactions("unused", INTERVAL)));
  }
}
