package io.milena.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.InvariantViolation;
import io.milena.Seeds;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the cluster simulation with a faulty object store. {@link TierChecker} lists the invariants.
 */
@Tag("slow")
class TierSimulationTest {
  private static final List<Long> SEEDS = Seeds.range(100);
  private static final int DEFAULT_BUILD_SEEDS = Math.ceilDiv(SEEDS.size(), 12);

  @Test
  void everySeedKeepsAndRestoresItsRecords() {
    simulate(SEEDS.subList(0, DEFAULT_BUILD_SEEDS));
  }

  @Test
  @Tag("extended")
  @Timeout(value = 10, unit = TimeUnit.HOURS)
  void remainingSeedsKeepAndRestoreTheirRecords() {
    simulate(SEEDS.subList(DEFAULT_BUILD_SEEDS, SEEDS.size()));
  }

  private static void simulate(List<Long> seeds) {
    long remoteBatches = 0;
    long restores = 0;
    long deletedObjects = 0;
    for (long seed : seeds) {
      ClusterSimulation simulation = new ClusterSimulation(seed, PlantedBug.NONE);
      TierChecker checker = simulation.addTier(true).checker;
      try {
        simulation.run();
      } catch (AssertionError failure) {
        throw new InvariantViolation(
            "Replay with -Dmilena.seed=" + seed + ": " + failure.getMessage(), failure);
      }
      remoteBatches += checker.remoteBatches;
      restores += checker.restores;
      deletedObjects += checker.deletedObjects();
    }
    // A few seeds may all have topics that are only backed up.
    if (seeds.size() > DEFAULT_BUILD_SEEDS) {
      assertThat(List.of(remoteBatches, restores, deletedObjects))
          .allMatch(count -> count > 3L * seeds.size());
    }
  }

  @Test
  @Tag("extended")
  void restorePointThatIgnoresCommitsIsCaught() {
    assertThatThrownBy(
            () -> {
              for (long seed = 1; seed <= 100; seed++) {
                ClusterSimulation simulation = new ClusterSimulation(seed, PlantedBug.NONE);
                simulation.addTier(false);
                simulation.run();
              }
            })
        .hasMessageContaining("a restore splits a transaction");
  }
}
