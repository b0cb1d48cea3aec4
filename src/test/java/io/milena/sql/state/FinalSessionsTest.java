package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FinalSessionsTest {
  private static final long GAP_MS = 5;
  private static final long GRACE_MS = 2;
  private static final FinalSessions SESSIONS =
      new FinalSessions(new Sessions(List.of(), GAP_MS), GRACE_MS);

  @Test
  @Seeded
  void sessionsDoNotDependOnHowFarTheWatermarkLags() {
    for (long seed : Seeds.range(10)) {
      assertThat(sessions(seed, false))
          .as("seed %d", seed)
          .hasSizeGreaterThan(SessionWindows.CLOSED_SESSIONS_MAX)
          .isEqualTo(sessions(seed, true));
    }
  }

  @Test
  void partitionThatIsReplayedLaterJoinsTheSameSessions() {
    TestContext context = new TestContext("key");
    for (int partition = 0; partition < 2; partition++) {
      for (long time = 100; time <= 30_000; time += 100) {
        SESSIONS.process(List.of(time), time, context);
      }
    }
    context.advance(SESSIONS, Long.MAX_VALUE);
    assertThat(context.rows).hasSize(300);
  }

  private static List<List<?>> sessions(long seed, boolean isLive) {
    Random random = new Random(seed);
    TestContext context = new TestContext("key");
    long streamTime = 100;
    for (int i = 0; i < 1_500; i++) {
      long time = streamTime + random.nextInt(-12, 12);
      streamTime = Math.max(streamTime, time);
      SESSIONS.process(List.of(time), streamTime, context);
      if (isLive) {
        context.advance(SESSIONS, streamTime - GRACE_MS - 1);
      }
    }
    context.advance(SESSIONS, Long.MAX_VALUE);
    assertThat(context.state).isEmpty();
    return context.rows;
  }
}
