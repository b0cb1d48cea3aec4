package io.milena.cli.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** SqlCommandIT tests the supervisor as a process. */
class SupervisorTest {

  @Test
  void delayDoublesUpToOneMinuteWhileServiceKeepsFailing() {
    Stream<Duration> delays =
        Stream.iterate(Duration.ZERO, delay -> Supervisor.nextDelay(delay, Duration.ofSeconds(5)));

    assertThat(delays.skip(1).limit(8).map(Duration::toSeconds))
        .containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 60L, 60L);
  }

  @Test
  void delayIsResetAfterServiceHasRunForLong() {
    assertThat(Supervisor.nextDelay(Duration.ofMinutes(1), Duration.ofHours(1))).hasSeconds(1);
  }
}
