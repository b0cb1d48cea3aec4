package io.milena.sql.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.sql.engine.RebuildSimulation.Bug;
import io.milena.sql.kafka.TableDiff;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RebuildStepsTest {

  @Test
  @Seeded
  void readerEndsWithExactlyTheResultOfTheRemainingQuery() {
    for (long seed : Seeds.range(2_000)) {
      assertThatCode(new RebuildSimulation(seed, Bug.NONE)::run)
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void simulationDetectsAWrongEffect(Bug bug) {
    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < 2_000; seed++) {
                new RebuildSimulation(seed, bug).run();
              }
            })
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void rowsFromBeforePartitionsWereAddedAreDeletedWhereTheyAre() {
    TableDiff diff = new TableDiff(RebuildSimulation.sortedBytes(), 1);
    byte[] value = Utils.utf8("v");
    for (String key : List.of("", "same", "moved", "later")) {
      diff.addWanted(Utils.utf8(key), 5, value);
    }
    diff.addExisting(0, Utils.utf8("same"), 5, value);
    diff.addExisting(0, Utils.utf8("later"), 6, value);
    diff.addExisting(1, Utils.utf8("moved"), 5, value);
    diff.addExisting(0, Utils.utf8("gone"), 5, value);
    diff.addExisting(1, Utils.utf8("gone"), 5, value);

    List<String> writes = new ArrayList<>();
    diff.forEachWrite(write ->
        writes.add(write.partition() + " " + Utils.utf8(write.key()) + " " + write.timestamp()));

    assertThat(writes)
        .containsExactlyInAnyOrder("0  5", "0 moved 5", "0 later 5", "0 gone null", "1 gone null");
  }
}
