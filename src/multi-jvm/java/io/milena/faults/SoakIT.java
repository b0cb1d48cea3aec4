package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.faults.FaultCluster.Disks;
import io.milena.testing.process.NodeJvm;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs every kind of client on a secured cluster, while a seeded schedule upgrades, adds,
 * decommissions, kills and powers off nodes and corrupts their files (docs/internals/faults.md).
 */
@Tag(WHOLE_LIST)
@Timeout(value = 1, unit = TimeUnit.HOURS)
@Isolated
@Seeded
class SoakIT {

  private static final int STEPS = Integer.getInteger("milena.soak.steps", SoakSchedule.STEPS_MIN);

  private static NodeJvm previous;

  @RegisterExtension
  static final FaultExtension CLUSTER =
      FaultExtension.secured(SoakSchedule.NODES_MIN, SoakSchedule.NODES_MAX, Disks.LOOP)
          .preparing(node -> {
            node.jvm(previous);
            SoakOperator.prepare(node);
          });

  @BeforeAll
  static void buildPreviousRelease() throws IOException, InterruptedException {
    previous = PreviousRelease.build();
  }

  @Test
  void everyAcknowledgedRecordIsReadExactlyOnce() throws Exception {
    CLUSTER.assumePowerCuts();
    long seed = Seeds.single();
    String name = "soak with -Dmilena.seed=%d -Dmilena.soak.steps=%d".formatted(seed, STEPS);
    List<SoakStep> schedule = SoakSchedule.of(seed, STEPS);
    log("%s:", name);
    schedule.forEach(step -> log("  %s", step));

    String phase = "the start";
    try (SoakLoad load = new SoakLoad(name, CLUSTER.cluster())) {
      load.start();
      SoakOperator operator = new SoakOperator(CLUSTER.cluster(), load, seed);
      for (int i = 0; i < schedule.size(); i++) {
        phase = "step %d, %s".formatted(i + 1, schedule.get(i));
        log("%s", phase);
        operator.perform(schedule.get(i));
      }
      phase = "the final checks";
      log("%s", phase);
      load.finish();
      operator.finish();
    } catch (Exception | AssertionError failure) {
      throw new AssertionError("The %s failed in %s".formatted(name, phase), failure);
    }
  }

  /** Prints a line with the time, by which it can be compared with the nodes' logs. */
  static void log(String format, Object... arguments) {
    System.out.printf("%tT %s%n", System.currentTimeMillis(), format.formatted(arguments));
  }
}
