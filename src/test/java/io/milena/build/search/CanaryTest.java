package io.milena.build.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import org.junit.jupiter.api.Test;

/**
 * Passes with the fixed seeds, and fails with new ones. A search that does not report this failure
 * would not report any other either.
 */
@Seeded
class CanaryTest {

  private static final int SEEDS = 10;
  private static final long FIXED_SEED_MAX = 1L << 31;

  @Test
  void failsWithEveryTenthNewSeed() {
    for (long seed : Seeds.range(SEEDS)) {
      assertThat(seed <= FIXED_SEED_MAX || seed % SEEDS != 0).as("seed %d", seed).isTrue();
    }
  }
}
