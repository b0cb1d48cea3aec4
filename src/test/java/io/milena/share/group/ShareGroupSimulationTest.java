package io.milena.share.group;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.share.group.SimulatedCoordinator.Bug;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link ShareGroupSimulation} with and without planted bugs. */
class ShareGroupSimulationTest {

  @Test
  @Tag("slow")
  @Seeded
  void groupConvergesAndKeepsItsStateConsistent() {
    for (long seed : Seeds.range(20)) {
      try {
        new ShareGroupSimulation(seed, Bug.NONE).run();
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("-Dmilena.seed=" + seed + ": " + failure.getMessage(), failure);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void plantedBugIsCaught(Bug bug) {
    assertThatThrownBy(
            () -> {
              for (long seed = 0; seed < 200; seed++) {
                new ShareGroupSimulation(seed, bug).run();
              }
            })
        .isInstanceOf(AssertionError.class);
  }
}
