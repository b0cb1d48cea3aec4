package io.milena.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.InvariantViolation;
import io.milena.Seeded;
import io.milena.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the cluster simulation with a faulty object store. {@link TierChecker} lists the invariants.
 */
@Tag("slow")
@Tag("ci")
class TierSimulationTest {

  @Test
  @Seeded
  void everySeedKeepsAndRestoresItsRecords() {
    List<Long> seeds = Seeds.range(8);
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
    if (!Seeds.isReplay()) {
      assertThat(List.of(remoteBatches, restores, deletedObjects))
          .allMatch(count -> count > 3L * seeds.size());
    }
  }

  @Test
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
