package io.milena.common.threads;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PoolSizeTest {

  @Test
  void everyPoolGrowsWithTheMachine() {
    for (PoolSize pool : PoolSize.values()) {
      assertThat(pool.threads(1)).as("%s", pool).isPositive();
      assertThat(pool.threads(32)).as("%s", pool).isGreaterThan(pool.threads(2));
    }
  }

  @Test
  void loopsLeaveAProcessorToTheOtherThreads() {
    for (int processors = 2; processors <= 256; processors++) {
      assertThat(PoolSize.NETWORK_LOOPS.threads(processors))
          .isBetween(processors * 3 / 4, processors - 1);
    }
  }
}
