package io.milena.connect.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestartBackoffTest {

  @Test
  void backoffDoublesUpToOneMinuteAndResetsAfterStablePeriod() {
    RestartBackoff restarts = RestartBackoff.NONE;
    List<Long> seconds = new ArrayList<>();
    for (long nowMs = 0; seconds.size() < 100; nowMs = restarts.dueMs()) {
      restarts = restarts.failed("", nowMs);
      seconds.add((restarts.dueMs() - nowMs) / 1_000);
    }
    assertThat(seconds).startsWith(1L, 2L, 4L, 8L, 16L, 32L, 60L).endsWith(60L);
    assertThat(restarts.failed("", restarts.dueMs() + 600_000).failures()).isOne();
  }

  @Test
  void stopsRetryingOnlyIfSameRecordFailsTwiceInARow() {
    RestartBackoff once = RestartBackoff.NONE.failed("a", 0);
    assertThat(once.failed("b", 1).isGivenUp()).isFalse();
    assertThat(once.failed("a", 1).isGivenUp()).isTrue();
    assertThat(once.failed("a", 1).failed("", 2).dueMs()).isEqualTo(1_002);
  }
}
