package io.milena.share.partition;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.share.partition.ShareSimulation.Bug;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class ShareSimulationTest {

  static List<Long> seeds() {
    return Seeds.range(100);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  @Seeded
  void keepsItsInvariants(long seed) {
    new ShareSimulation(seed, Bug.NONE).run();
  }

  @ParameterizedTest
  @Tag("planted-bugs")
  @CsvSource({
    "CONFIRMS_BEFORE_REPLICATION, after its acknowledgement",
    "STORE_DROPS_DUE_TIMES, delivered early",
    "STORE_SKIPS_A_RECORD, was lost",
    "STORE_DROPS_DELIVERY_COUNTS, the reloaded state",
    "IGNORES_KEYS, overtook",
    "IGNORES_DELAYS, delivered early",
    "EXPIRES_LOCKS_EARLY, two locks",
    "REREAD_MISSES_RECORDS, was lost",
    "SUCCESSOR_IGNORES_LEASE, two leaders",
    "COUNTS_DISCARDS_AS_LETTERS, the count of dead letters",
    "DROPS_DEAD_LETTERS, was lost"
  })
  void detectsPlantedBugs(Bug bug, String violation) {
    assertThatThrownBy(
            () -> {
              for (long seed = 0; seed < 50; seed++) {
                new ShareSimulation(seed, bug).run();
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(violation);
  }
}
