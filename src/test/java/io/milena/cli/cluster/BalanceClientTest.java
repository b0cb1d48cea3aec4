package io.milena.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BalanceClientTest {

  @Test
  void pollsOftenAtFirstAndEveryFiveSecondsLater() {
    assertThat(BalanceClient.pauseMs(2_000)).isEqualTo(500);
    assertThat(BalanceClient.pauseMs(10_000)).isEqualTo(2_000);
    assertThat(BalanceClient.pauseMs(3_600_000)).isEqualTo(5_000);
  }
}
