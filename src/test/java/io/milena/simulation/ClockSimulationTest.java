package io.milena.simulation;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.simulation.ClockFaults.Protection;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Removes protections against the wrong clocks that {@link ClusterSimulationTest} always has. */
@Tag("slow")
class ClockSimulationTest {

  @Test
  @Seeded
  void recordsThatOneNodeHasWronglyExpiredRemainOnTheOthers() {
    for (long seed : Seeds.range(5)) {
      assertThatCode(() -> run(seed, Protection.FOLLOWERS_ONLY))
          .as("Replay with -Dmilena.seed=%d", seed)
          .doesNotThrowAnyException();
    }
  }

  @Test
  void plantedBugIsCaught() {
    assertThatThrownBy(
            () -> LongStream.rangeClosed(1, 100).forEach(seed -> run(seed, Protection.NONE)))
        .hasMessageContaining("now starts at");
  }

  private static void run(long seed, Protection protection) {
    ClusterSimulation simulation = new ClusterSimulation(seed, PlantedBug.NONE);
    // The checker finds quarantined records by their offsets, which compaction may have removed.
    if (!simulation.settings.isCompacted()) {
      simulation.clocks.protection = protection;
      simulation.run();
    }
  }
}
