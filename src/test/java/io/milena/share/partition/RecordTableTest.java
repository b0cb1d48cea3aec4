package io.milena.share.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

@Seeded
class RecordTableTest {
  private final RecordTable table = new RecordTable();
  private final Random random = new Random(Seeds.single());
  private final BitSet incomplete = new BitSet();
  private final BitSet started = new BitSet();

  /** The estimate limits the stored state, so an error that accumulates would stall a queue. */
  @Test
  void estimateOfTheStoredStateMatchesARecount() {
    for (int offset = 0; offset < 1_000; offset++) {
      incomplete.set(offset);
      switch (random.nextInt(6)) {
        case 0 -> incomplete.clear(offset);
        case 1, 2 -> table.defer(offset);
        default -> table.append(offset, RecordState.BLOCKED, 1, 0, 0);
      }
      int chosen = incomplete.nextSetBit(random.nextInt(offset + 1));
      if (chosen >= 0) {
        change(chosen);
      }

      long runs = incomplete.stream().filter(each -> !incomplete.get(each + 1)).count();
      assertThat(table.stateBytes())
          .as("seed %d", Seeds.single())
          .isEqualTo(4 * runs + 8L * started.cardinality());
      assertThat(table.size() + table.deferred().size()).isEqualTo(incomplete.cardinality());
      assertThat(table.count(RecordState.BLOCKED)).isEqualTo(table.size());
    }
  }

  private void change(int offset) {
    int index = table.indexOf(offset);
    if (random.nextBoolean()) {
      table.markStored(index < 0 ? table.restore(offset, 1, 0, 0) : index);
      started.set(offset);
      return;
    }
    if (index < 0) {
      table.removeDeferred(offset, offset + 1);
    } else {
      table.remove(index);
    }
    incomplete.clear(offset);
    started.clear(offset);
  }
}
