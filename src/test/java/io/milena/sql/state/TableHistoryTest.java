package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

/** Compares the history with a search through all records. */
@Seeded
class TableHistoryTest {

  private record Written(String key, long time, String value) {}

  private static final class MemoryStore implements TableHistory.Store {
    private final NavigableMap<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);

    @Override
    public void put(byte[] key, byte[] value) {
      entries.compute(key, (_, _) -> value);
    }

    @Override
    public Map.Entry<byte[], byte[]> floor(byte[] key) {
      return entries.floorEntry(key);
    }

    @Override
    public void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) {
      Map.Entry<byte[], byte[]> next = entries.ceilingEntry(from);
      while (next != null && visitor.test(next.getKey(), next.getValue())) {
        next = entries.higherEntry(next.getKey());
      }
    }
  }

  private final TableHistory history = new TableHistory(new MemoryStore());

  private static String valueAt(TableHistory history, String key, long time) {
    byte[] record = history.recordAt(Utils.utf8(key), time);
    return record == null ? null : Utils.utf8(record);
  }

  @Test
  void findsTheLastWrittenRecordThatIsNotLaterThanTheTime() {
    List<String> keys = List.of("", "a", "aa", "b");
    for (long seed : Seeds.range(100)) {
      Random random = new Random(seed);
      TableHistory actual = new TableHistory(new MemoryStore());
      List<Written> log = new ArrayList<>();
      for (int i = 0; i < 40; i++) {
        Written next =
            new Written(
                keys.get(random.nextInt(4)),
                i - random.nextInt(8),
                random.nextInt(4) == 0 ? null : "v" + i);
        log.add(next);
        actual.add(
            Utils.utf8(next.key()),
            next.time(),
            next.value() == null ? null : Utils.utf8(next.value()),
            false);
        String key = keys.get(random.nextInt(4));
        long time = random.nextInt(-10, 45);

        assertThat(valueAt(actual, key, time))
            .as("seed %d: %s at %d in %s", seed, key, time, log)
            .isEqualTo(
                log.reversed().stream()
                    .filter(each -> each.key().equals(key) && each.time() <= time)
                    .findFirst()
                    .map(Written::value)
                    .orElse(null));
      }
    }
  }

  @Test
  void theNextRowReplacesOneThatTheLogHasLost() {
    history.add(Utils.utf8("k"), 10, null, true);
    history.add(Utils.utf8("k"), 20, Utils.utf8("next"), true);
    history.add(Utils.utf8("deleted"), 20, null, true);

    assertThat(valueAt(history, "k", 5)).isEqualTo("next");
    assertThat(valueAt(history, "k", 15)).isNull();
    assertThat(valueAt(history, "deleted", 5)).isNull();
  }

  @Test
  void theCurrentRowsApplyOnlyOutsideTheTimesOfTheRecords() {
    history.add(Utils.utf8("a"), 20, null, false);
    history.add(Utils.utf8("b"), 10, null, false);

    assertThat(List.of(9, 10, 19, 20))
        .map(time -> history.isCurrent(time))
        .containsExactly(true, false, false, true);
  }
}
