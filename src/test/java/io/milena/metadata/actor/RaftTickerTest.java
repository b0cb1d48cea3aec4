package io.milena.metadata.actor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RaftTickerTest {

  private int slowdown = 1;
  private final RaftTicker ticking = new RaftTicker(50, () -> slowdown);
  private long now = 1_000_000;

  private int ticksAfter(long nanos) {
    now += nanos;
    return ticking.due(now);
  }

  @Test
  void lateTimersDoNotSlowTimeDown() {
    int ticks = 0;
    for (int i = 0; i < 1_000; i++) {
      ticks += ticksAfter(66);
    }
    assertThat(ticks).isBetween(1_319, 1_322);
  }

  @Test
  void aPauseCountsAsFourTicksHoweverLongItWas() {
    ticksAfter(50);
    assertThat(ticksAfter(5_000)).isEqualTo(4);
    assertThat(ticksAfter(1) + ticksAfter(1) + ticksAfter(1)).isLessThanOrEqualTo(1);
    assertThat(ticksAfter(50)).isEqualTo(1);
  }

  @Test
  void elapsedTimeIsCountedOnceAndExcludesPauses() {
    ticksAfter(50);
    ticking.takeElapsedNanos();
    ticksAfter(70);
    ticksAfter(5_000);
    assertThat(ticking.takeElapsedNanos()).isEqualTo(70 + 4 * 50);
    assertThat(ticking.takeElapsedNanos()).isZero();
  }

  @Test
  void timerIdlesWithoutDeadlinesAndIsRescheduledForNewOnes() {
    assertThat(ticking.timer(now, 18)).isEqualTo(6 * 50);
    assertThat(ticking.timer(now + 100, 18)).as("the timer is already scheduled").isZero();
    assertThat(ticking.timer(now + 100, 0))
        .as("the scheduled timer would fire too late")
        .isEqualTo(2 * 50);
    assertThat(ticking.timer(now + 100, 0)).isZero();
    ticking.timerIsOff();
    assertThat(ticking.timer(now + 200, 3)).as("exactly when it is due").isEqualTo(3 * 50);
  }

  @Test
  void ticksAndTimersAreLongerWhileTheProcessIsStarved() {
    ticksAfter(50);
    ticking.takeElapsedNanos();
    slowdown = 4;
    assertThat(ticking.timer(now, 18)).isEqualTo(6 * 200);
    assertThat(ticksAfter(1_000)).isEqualTo(5);
    assertThat(ticking.takeElapsedNanos()).isEqualTo(250);

    slowdown = 1;
    assertThat(ticking.timer(now - 1_000, 18)).as("the long timer is replaced").isEqualTo(6 * 50);
  }

  @Test
  void allTicksOfIdleTimerAreDue() {
    ticksAfter(50);
    ticking.timer(now, 18);
    assertThat(ticksAfter(310)).isEqualTo(6);
    assertThat(ticksAfter(5_000)).isEqualTo(8);
  }
}
