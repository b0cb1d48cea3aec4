package io.milena.sql.translate;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeds;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SessionsTest {
  private static final long GAP = 10;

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
  void recordsInAnyOrderGiveTheSessionsOfTheSortedRecords() {
    for (long seed : Seeds.range(300)) {
      Random random = new Random(seed);
      List<Long> times = random.longs(1 + random.nextInt(30), 0, 300).boxed().toList();
      Map<List<?>, Object> expected = sortAndSplit(times);
      assertThat(table(times, Long.MAX_VALUE, true)).as("seed %d", seed).isEqualTo(expected);
      assertThat(table(times, Long.MAX_VALUE, false)).as("seed %d", seed).isEqualTo(expected);
    }
  }

  @Test
  void aLateRecordCountsOnlyIfItsSessionIsOpen() {
    assertThat(table(List.of(0L, 50L, 60L, 70L, 1L, 45L), 5, true))
        .isEqualTo(Map.of(List.of(0L, 0L), 1, List.of(45L, 70L), 4));
  }

  /** Returns the count of each window, as a consumer of the results would see it. */
  private static Map<List<?>, Object> table(List<Long> times, long graceMs, boolean incremental) {
    Sessions sessions = new Sessions(List.of(new Count()), GAP, graceMs, incremental);
    Map<List<?>, Object> table = new HashMap<>();
    Object state = null;
    long streamTime = 0;
    for (long time : times) {
      streamTime = Math.max(streamTime, time);
      state = sessions.add(state, List.of(time, streamTime, "value"));
      if (!incremental) {
        table.clear();
      }
      for (Object change : (List<?>) sessions.result(state)) {
        List<?> row = (List<?>) change;
        boolean isDeleted = row.get(Sessions.STATUS).equals(Sessions.DELETED);
        table.compute(row.subList(0, Sessions.STATUS), (_, _) -> isDeleted ? null : row.getLast());
      }
    }
    return table;
  }

  private static Map<List<?>, Object> sortAndSplit(List<Long> times) {
    Map<List<?>, Object> table = new HashMap<>();
    List<Long> sorted = new ArrayList<>(times.stream().sorted().toList());
    for (int first = 0, i = 0; i < sorted.size(); i++) {
      if (i + 1 == sorted.size() || sorted.get(i + 1) - sorted.get(i) > GAP) {
        table.put(List.of(sorted.get(first), sorted.get(i)), i + 1 - first);
        first = i + 1;
      }
    }
    return table;
  }
}
