package io.milena.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ServedLoadTest {
  private final ServedLoad load = new ServedLoad();

  @Test
  void eachCheckTakesOnlyTheNewLoad() {
    load.appended(1_000);
    assertThat(load.takeNanos()).isEqualTo(44_000);
    load.read(1_000);

    assertThat(load.takeNanos()).isEqualTo(21_000);
    assertThat(load.totalNanos()).isEqualTo(65_000);
  }

  @Test
  void longJobStaysRecentForSixChecks() {
    load.longLock();
    assertThat(load.takeLongLock()).isTrue();
    for (int check = 0; check < 6; check++) {
      assertThat(load.hasRecentLongLock()).isTrue();
      assertThat(load.takeLongLock()).isFalse();
    }
    assertThat(load.hasRecentLongLock()).isFalse();
  }
}
