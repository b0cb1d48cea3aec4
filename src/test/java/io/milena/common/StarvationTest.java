package io.milena.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class StarvationTest {

  private static final long MS = 1_000_000;

  private long nowMs = 1_000_000;
  private long cpuMs;

  /** The operating system counts the CPU time in steps of 10 ms. */
  private Starvation starvation = new Starvation(() -> cpuMs / 10 * 10 * MS);

  /** Lets time pass, and fires a timer at its end. */
  private void timerAfter(long elapsedMs, long lateMs, long usedMs) {
    nowMs += elapsedMs;
    cpuMs += usedMs;
    starvation.onTimer((nowMs - lateMs) * MS, nowMs * MS);
  }

  /** Runs under a CPU limit with a period of 100 ms, of which half is seen as a late timer. */
  private void throttle(int percentOfCore, long durationMs) {
    for (long leftMs = durationMs; leftMs > 0; leftMs -= 100) {
      timerAfter(100, 50, percentOfCore);
    }
  }

  private int slowdown() {
    return starvation.slowdown(nowMs * MS);
  }

  @Test
  void reactsBeforeTheShortestElectionTimeout() {
    assertThat(slowdown()).isOne();
    throttle(3, 600);
    assertThat(slowdown()).isGreaterThan(1);
  }

  @Test
  void slowdownDependsOnTheShareOfACore() {
    throttle(1, 5_000);
    assertThat(slowdown()).isEqualTo(Starvation.SLOWDOWN_MAX);
    throttle(6, 3_000);
    assertThat(slowdown()).isEqualTo(4);
    throttle(15, 3_000);
    assertThat(slowdown()).isOne();
  }

  @Test
  void recoversGraduallyWithinFourSeconds() {
    throttle(3, 600_000);
    for (int i = 0; i < 8; i++) {
      int before = slowdown();
      timerAfter(500, 0, 10);
      assertThat(slowdown()).isBetween(before - 1, before);
    }
    assertThat(slowdown()).isOne();
  }

  @Test
  void onePauseIsNoStarvationHoweverManyTimersItDelays() {
    timerAfter(20_000, 19_000, 0);
    for (int i = 0; i < 1_000; i++) {
      timerAfter(1, 15_000, 0);
    }
    assertThat(slowdown()).isOne();
  }

  @Test
  void anIdleProcessOnABusyMachineIsNotStarved() {
    for (int i = 0; i < 1_000; i++) {
      timerAfter(50, i % 20 == 0 ? 90 : 25, 0);
      assertThat(slowdown()).isOne();
    }
  }

  @Test
  void earlierWorkDoesNotHideStarvation() {
    throttle(100, 5_000);
    timerAfter(60_000, 0, 60_000);
    throttle(3, 600);
    assertThat(slowdown()).isGreaterThan(1);
  }

  @Test
  void aProcessThatCannotMeasureItsCpuTimeIsNeverStarved() {
    starvation = new Starvation(() -> Starvation.UNKNOWN);
    throttle(3, 5_000);
    assertThat(slowdown()).isOne();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void readsTheCpuTimeOfThisProcess() {
    long before = cpuNanosOfJdk();
    assertThat(Starvation.readCpuNanos()).isBetween(before, Long.MAX_VALUE);
    assertThat(Starvation.readCpuNanos()).isLessThanOrEqualTo(cpuNanosOfJdk());
  }

  private static long cpuNanosOfJdk() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }
}
