package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlType;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WindowsTest {
  private static final long GAP = 10;
  private static final Sessions SESSIONS = new Sessions(List.of(new Count()), GAP);

  private record Count() implements Aggregator {
    @Override
    public SqlType stateType() {
      return SqlType.Primitive.INTEGER;
    }

    @Override
    public Object add(Object state, Object input) {
      return state == null ? 1 : (Integer) state + 1;
    }

    @Override
    public Object merge(Object first, Object second) {
      return (Integer) first + (Integer) second;
    }
  }

  @Test
  @Seeded
  void recordsInAnyOrderGiveTheSessionsOfTheSortedRecords() {
    for (long seed : Seeds.range(300)) {
      Random random = new Random(seed);
      List<Long> times = random.longs(1 + random.nextInt(30), 0, 300).boxed().toList();
      List<List<?>> expected = sortAndSplit(times);
      Object state = null;
      for (long time : times) {
        state = SESSIONS.add(state, List.of(time, "value"));
      }
      assertThat(SESSIONS.result(state)).as("seed %d", seed).isEqualTo(expected);
      assertThat(process(new SessionWindows(SESSIONS, 300), times).rows)
          .as("seed %d", seed)
          .containsExactlyInAnyOrderElementsOf(expected);
    }
  }

  @Test
  void aLateRecordCountsOnlyIfItsSessionIsOpen() {
    assertThat(process(new SessionWindows(SESSIONS, 5), List.of(0L, 50L, 60L, 70L, 1L, 45L)).rows)
        .containsExactly(List.of(0L, 0L, 1), List.of(45L, 70L, 4));
  }

  @Test
  void aLaggingPartitionExtendsASessionUntilTheHorizonPassesIt() {
    SessionWindows windows = new SessionWindows(SESSIONS, 5);
    TestContext context = process(windows, List.of(0L, 100L));
    windows.process(List.of(1L, "value"), 1, context);
    context.advance(windows, 17);
    windows.process(List.of(2L, "value"), 2, context);

    assertThat(context.rows).containsExactly(List.of(100L, 100L, 1), List.of(0L, 1L, 2));
    context.advance(windows, 116);
    assertThat(context.state).isEmpty();
  }

  @Test
  void aWindowKeepsItsStateUntilItClosesAndNeverStartsAgain() {
    FixedWindows windows = new FixedWindows(List.of(new Count()), 5);
    TestContext context = new TestContext(0L, 10L);
    windows.process(List.of("value"), 1, context);
    context.advance(windows, 14);
    windows.process(List.of("value"), 2, context);
    context.advance(windows, 15);
    windows.process(List.of("value"), 3, context);

    assertThat(context.rows).containsExactly(List.of(2));
    assertThat(context.expiredRows).isOne();
    assertThat(context.state).isEmpty();
  }

  @Test
  void theHorizonFollowsTheSlowestPartitionAndIgnoresPausesAndTheFuture() {
    long now = 1_000 * Horizon.PERIOD_MS;
    Horizon horizon = new Horizon(0);
    horizon.onRow(900, now);
    horizon.onRow(100, now + 1);
    assertThat(horizon.time()).isZero();

    assertThat(horizon.onRow(901, 2 * now)).isTrue();
    assertThat(horizon.time()).isEqualTo(100);

    horizon.onRow(Long.MAX_VALUE - 1, 3 * now);
    horizon.onRow(Long.MAX_VALUE - 1, 4 * now);
    assertThat(horizon.time()).isEqualTo(3 * now);
  }

  private static TestContext process(SessionWindows windows, List<Long> times) {
    TestContext context = new TestContext();
    long streamTime = 0;
    for (long time : times) {
      streamTime = Math.max(streamTime, time);
      windows.process(List.of(time, "value"), streamTime, context);
    }
    return context;
  }

  private static List<List<?>> sortAndSplit(List<Long> times) {
    List<List<?>> sessions = new ArrayList<>();
    List<Long> sorted = times.stream().sorted().toList();
    for (int first = 0, i = 0; i < sorted.size(); i++) {
      if (i + 1 == sorted.size() || sorted.get(i + 1) - sorted.get(i) > GAP) {
        sessions.add(List.of(sorted.get(first), sorted.get(i), i + 1 - first));
        first = i + 1;
      }
    }
    return sessions;
  }
}
