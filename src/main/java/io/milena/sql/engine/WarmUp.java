package io.milena.sql.engine;

import io.milena.sql.client.ServerDirectory;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.Offsets;
import io.milena.sql.flink.Tolerance;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.Column;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.ChangeTime;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a trivial query while the server starts. The first query loads ten thousand classes, which
 * takes seconds. They are also missing from the startup cache unless the first server process has
 * run a query.
 */
public final class WarmUp {

  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

  private WarmUp() {}

  /**
   * Plans and submits the query, but does not wait for its result. It sends no request to the
   * cluster. With {@link ServerDirectory#EARLY_START}, all of that happens in the background.
   *
   * @throws StatementException if Flink cannot start or rejects the query, for example because a
   *     library is corrupt
   */
  public static void run(EmbeddedFlink flink, Cluster cluster) {
    if (!Boolean.getBoolean(ServerDirectory.EARLY_START)) {
      submit(flink, cluster);
      return;
    }
    Thread.ofPlatform()
        .name("sql-warm-up")
        .daemon()
        .uncaughtExceptionHandler((_, failure) -> LOG.error("Flink cannot run queries", failure))
        .start(() -> {
          flink.awaitStart(); // Until then, a core remains for the first statement.
          submit(flink, cluster);
        });
  }

  private static void submit(EmbeddedFlink flink, Cluster cluster) {

    Translation.Output output =
        new Translation.Output(
            List.of(Column.value("n", Primitive.INTEGER)),
            1,
            false,
            List.of(0),
            null,
            Translation.Buffering.NONE,
            ChangeTime.OWN);
    Translation translation =
        new Translation(
            Mode.ONE_SHOT,
            PlanVersion.LATEST,
            "SELECT 1 AS n",
            List.of(),
            Map.of(),
            true,
            false,
            output,
            null,
            null);
    JobContext context =
        new JobContext(
            "warm-up", translation, cluster, new TableCache(0), Tolerance.of(false), null);
    var _ = flink.submit(JobPlanner.forClient(context, new Offsets(Map.of(), Map.of())));
  }
}
