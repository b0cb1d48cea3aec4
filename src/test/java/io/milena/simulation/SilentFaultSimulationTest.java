package io.milena.simulation;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.milena.Seeded;
import io.milena.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the {@link SilentFaultScenario}, with each value of {@code min.insync.replicas} in turn. */
@Tag("slow")
@Tag("ci")
class SilentFaultSimulationTest {

  @ParameterizedTest
  @EnumSource
  @Seeded
  void writesContinueOrTheFaultIsNamed(SilentFault fault) {
    for (long seed : Seeds.range(3)) {
      int minIsr = 1 + (int) (seed % 3);
      ClusterSimulation cluster =
          new ClusterSimulation(seed, PlantedBug.NONE, it -> it.withDefaultTimeouts(minIsr));
      assertThatCode(() -> cluster.run(new SilentFaultScenario(cluster, fault)::run))
          .as("Replay with -Dmilena.seed=%d", seed)
          .doesNotThrowAnyException();
    }
  }
}
