package io.milena.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.milena.InvariantViolation;
import io.milena.Seeded;
import io.milena.Seeds;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that one faulty node never harms the others.
 *
 * <p>{@link Seeds} describes how to run more seeds and how to replay one. The property {@code
 * milena.simulation.trace} sets how many events a failure shows.
 */
@Tag("slow")
@Order(1)
class ClusterSimulationTest {

  /** The number of seeds within which a planted bug must be detected. */
  private static final int SEEDS_PER_BUG = 300;

  private static final int REPLAYED_SEEDS = 20;

  @Test
  @Seeded
  @Tag("extended")
  void flippedLeaderEpochsDoNotSpread() {
    List<Long> seeds = Seeds.range(20);
    long damages = 0;
    for (long seed : seeds) {
      ClusterSimulation simulation = new ClusterSimulation(seed, PlantedBug.NONE);
      simulation.faults.targetLeaderEpochs();
      assertThatCode(simulation::run)
          .as("Replay with -Dmilena.seed=%d", seed)
          .doesNotThrowAnyException();
      damages += simulation.faults.damages;
    }
    if (!Seeds.isReplay()) {
      assertThat(damages).isGreaterThanOrEqualTo(seeds.size() / 2);
    }
  }

  @Test
  @Seeded
  void everySeedPreservesInvariantsAndRecovers() {
    List<Long> seeds = Seeds.range(20);
    ClusterSimulation.Counts counts = ClusterSimulation.Counts.NONE;
    for (long seed : seeds) {
      try {
        counts = counts.plus(new ClusterSimulation(seed, PlantedBug.NONE).run());
      } catch (AssertionError failure) {
        throw new InvariantViolation(
            "Replay with -Dmilena.seed=" + seed + ": " + failure.getMessage(), failure);
      }
    }
    System.out.println(seeds.size() + " seeds: " + counts);
    if (!Seeds.isReplay()) {
      // Guards against a simulation so hostile, or so tame, that nothing happens in it.
      assertThat(counts.acknowledged()).as("%s", counts).isGreaterThan(30L * seeds.size());
      assertThat(counts.pipelinedResponses()).as("%s", counts).isGreaterThan(30L * seeds.size());
      assertThat(counts.damages()).as("%s", counts).isGreaterThan(seeds.size());
      assertThat(counts.losses()).as("%s", counts).isLessThan(seeds.size() / 4);
    }
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void plantedBugIsCaught(PlantedBug bug) {
    for (long seed = 1; seed <= SEEDS_PER_BUG; seed++) {
      try {
        new ClusterSimulation(seed, bug).run();
      } catch (AssertionError failure) {
        // Only a loss of records after the damage counts.
        String message = failure.getMessage();
        if (message.contains("Damage: DiskDamage")
            && message
                .lines()
                .findFirst()
                .orElseThrow()
                .matches(".*(discarded committed|leads with).*")) {
          return;
        }
      }
    }
    throw new AssertionError("no invariant detected " + bug);
  }

  @Test
  @Tag("extended")
  void aSeedReplays() {
    assertThat(fingerprints()).isEqualTo(fingerprints());
  }

  private static List<Integer> fingerprints() {
    return LongStream.rangeClosed(1, REPLAYED_SEEDS)
        .mapToObj(seed -> {
          ClusterSimulation simulation = new ClusterSimulation(seed, PlantedBug.NONE);
          simulation.run();
          return simulation.time.fingerprint();
        })
        .toList();
  }
}
