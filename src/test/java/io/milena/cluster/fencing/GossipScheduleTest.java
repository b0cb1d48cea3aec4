package io.milena.cluster.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GossipScheduleTest {

  private final GossipSchedule schedule = new GossipSchedule();

  @Test
  void runsAFewFastRoundsAlthoughTheMembershipAppearsSettled() {
    assertThat(delays(true)).hasSize(4).containsOnly(Duration.ofMillis(50));
  }

  @Test
  void backsOffUntilThePeriodicRoundsTakeOver() {
    List<Duration> delays = delays(false);

    assertThat(delays).isSorted().hasSizeLessThanOrEqualTo(20);
    assertThat(delays.stream().reduce(Duration.ZERO, Duration::plus))
        .isGreaterThan(Duration.ofSeconds(5));
  }

  @Test
  void startsOverAfterAMembershipChange() {
    List<Duration> first = delays(false);
    assertThat(delays(false)).isEmpty();

    schedule.restart();

    assertThat(delays(false)).isEqualTo(first);
  }

  @Test
  void pausesWhileRemotingLags() {
    assertThat(schedule.nextRound(false, Duration.ofMillis(100))).contains(Duration.ofMillis(400));
    assertThat(schedule.nextRound(false, Duration.ofMinutes(1))).contains(Duration.ofSeconds(1));
    assertThat(schedule.nextRound(false, Duration.ZERO)).contains(Duration.ofMillis(50));
  }

  private List<Duration> delays(boolean isSettled) {
    return Stream.generate(() -> schedule.nextRound(isSettled, Duration.ZERO))
        .limit(1_000)
        .takeWhile(Optional::isPresent)
        .map(Optional::orElseThrow)
        .toList();
  }
}
