package io.milena.sql.engine;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.flink.FlinkCluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.plan.Placement;
import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.Location;
import io.milena.sql.remote.RemoteFlink;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The places at which a server keeps the checkpoints of persistent queries and runs their jobs.
 *
 * @param directoryId identifies the server's own directory
 * @param directory the checkpoints in that directory
 * @param shared the checkpoints that the server shares with its standbys instead, if any
 * @param cluster the Flink session cluster, if the server has one
 * @param history how far back a restore of the cluster can reach, or zero without {@link Backups}
 */
public record QueryHost(
    String directoryId,
    Path directory,
    @Nullable Location shared,
    EmbeddedFlink embedded,
    @Nullable RemoteFlink cluster,
    Duration history) {

  /** Returns the {@link StoredQuery#serverId} of the queries that belong to this host. */
  public String serverId() {
    return shared == null ? directoryId : shared.url();
  }

  /** Returns the directory that has the checkpoints of all queries. */
  Location root() {
    return shared == null ? Location.of(directory) : shared;
  }

  /** Returns the root of a query, if it is this host's or that of another cluster in its place. */
  Optional<Location> rootOf(StoredQuery query) {
    if (query.serverId().equals(serverId())) {
      return Optional.of(root());
    }
    return shared != null
            && query.serverId().matches(Pattern.quote(shared.parent().url()) + "/[\\w-]+")
        ? Optional.of(new Location(query.serverId()))
        : Optional.empty();
  }

  Checkpoints checkpoints(StoredQuery query) {
    return new Checkpoints(root().resolve(query.uuid()));
  }

  /**
   * Returns the placement that a query should have now.
   *
   * @param partitions the most partitions that one of its sources has
   * @param held the slots that its job has, or 0
   * @throws StatementException if it needs a cluster that is missing or unavailable
   */
  Placement placement(StoredQuery query, int partitions, int held) {
    boolean isOnCluster = isOnCluster(query);
    String setting = Setting.PARALLELISM.in(query.properties());
    boolean isExplicit = !setting.equals(Setting.AUTO);
    int wanted = isExplicit ? Integer.parseInt(setting) : partitions;
    return new Placement(
        isOnCluster,
        flink(isOnCluster)
            .parallelism(Math.min(wanted, Placement.PARALLELISM_MAX), isExplicit, held));
  }

  private boolean isOnCluster(StoredQuery query) {
    String engine = Setting.ENGINE.in(query.properties());
    return engine.equals(Setting.AUTO) ? cluster != null : engine.equals("cluster");
  }

  FlinkCluster flink(boolean isOnCluster) {
    if (!isOnCluster) {
      return embedded;
    } else if (cluster == null) {
      throw new StatementException(
          "The SQL server has no Flink cluster. Start it with -o flink.url=URL and"
              + " -o checkpoints.url=URL, or set 'engine' to 'embedded'.");
    }
    return cluster;
  }
}
