package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.AcknowledgedRecords.LoadRate;
import io.milena.NodeProcesses;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Gives three nodes with a heap of 512 MiB the events of a year within an hour, and checks that
 * their resources level off. It then kills all nodes, starts them with the same heap, and checks
 * the acknowledged records. The samples are in {@code target/aging/report.md}.
 *
 * <p>The year is one of counted events, which {@link AgingLoad} defines, and not one of bytes or of
 * clock time. No node restarts before the end, because that would hide a leak.
 */
@Timeout(value = 1, unit = TimeUnit.DAYS)
@Tag(FaultExtension.WHOLE_LIST)
@EnabledIfSystemProperty(named = AgingIT.DAYS, matches = "\\d+")
@Isolated
class AgingIT {

  /** The number of simulated days, which {@code mvn verify -Paging} sets to 365. */
  static final String DAYS = "milena.aging.days";

  /** In a shorter run, nothing expires. */
  private static final int DAYS_MIN = 12;

  /** In a shorter run, the metadata journal is still filling during the second quarter. */
  private static final int LEVEL_DAYS_MIN = 160;

  private static final int SAMPLES = 60;

  /** Long enough for the other nodes to elect a new metadata leader and to fence the old one. */
  private static final Duration MONTHLY_PAUSE = Duration.ofSeconds(6);

  @RegisterExtension
  static final FaultExtension CLUSTER = FaultExtension.large(3, 512).preparing(AgingIT::prepare);

  private static void prepare(NodeProcess node) {
    AgingLoad.NODE_SETTINGS.forEach(node::setting);
    try {
      // By default, three of four full collections leave some garbage, which would count as live.
      node.jvm(
          NodeProcesses.thisBuild()
              .withFlags("-XX:NativeMemoryTracking=summary", "-XX:MarkSweepAlwaysCompactCount=1"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void resourcesLevelOffAndOldNodesStartAgain() throws Exception {
    int days = Integer.getInteger(DAYS);
    assertThat(days).as(DAYS).isGreaterThanOrEqualTo(DAYS_MIN);
    FaultCluster cluster = CLUSTER.cluster();
    AgingSamples samples = new AgingSamples(Path.of("target", "aging"));
    long startNanos = System.nanoTime();
    try (AgingLoad load = new AgingLoad(cluster)) {
      for (int day = 1; day <= days; day++) {
        long dueNanos = System.nanoTime() + AgingLoad.DAY.toNanos();
        if (day % 30 == 4) {
          cluster.pause(cluster.metadataLeader(), MONTHLY_PAUSE);
          load.awaitHealed();
        }
        load.runDay();
        if (day % Math.max(1, days / SAMPLES) == 0) {
          samples.take(cluster, "day " + day);
          samples.write(notes(load, day, startNanos));
        }
        // Faster days would put more state into the period after which it expires.
        TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
      }
      List<String> growth = samples.growth();
      List<String> notes = notes(load, days, startNanos);
      notes.addAll(growth);
      samples.write(notes);

      killAndRestart(cluster, load);
      load.runDay();
      load.verify();
      samples.take(cluster, "after the restart");
      samples.write(notes);

      if (days >= LEVEL_DAYS_MIN) {
        assertThat(growth).as("resources that do not level off").isEmpty();
      }
    }
  }

  /** Kills all nodes while they acknowledge records, and checks those records afterwards. */
  private static void killAndRestart(FaultCluster cluster, AgingLoad load) throws Exception {
    try (FaultCase kill =
        FaultCase.begin("kill of aged nodes", cluster, 1, new LoadRate(500, 100), Map.of())) {
      cluster.ids().forEach(id -> cluster.node(id).kill());
      cluster.startAll();
      load.awaitHealed();
      kill.finish(FaultCase.STARTS);
    }
  }

  private static List<String> notes(AgingLoad load, int days, long startNanos) {
    List<String> notes = new ArrayList<>(load.counts());
    long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
    notes.addFirst("%d days in %,d s".formatted(days, seconds));
    return notes;
  }
}
