package io.milena.connect.copy.source;

import static io.milena.connect.copy.source.StaleKeys.State.CURRENT;
import static io.milena.connect.copy.source.StaleKeys.State.DELETED;
import static io.milena.connect.copy.source.StaleKeys.State.STALE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class StaleKeysTest {

  @AutoClose private final StaleKeys keys = new StaleKeys();

  private void add(String row, int partition, String bytes, StaleKeys.State... states) {
    for (StaleKeys.State state : states) {
      keys.add(new StaleKeys.Key("t", partition, bytes), row, state);
    }
  }

  private List<String> stale() {
    List<String> all = new ArrayList<>();
    for (var some = keys.next(1); some != null; some = keys.next(1)) {
      some.forEach(key -> all.add(key.bytes() + key.partition()));
    }
    return all;
  }

  @Test
  void theLatestRecordOfAKeyDecides() {
    add("1", 0, "a", STALE, CURRENT);
    add("2", 0, "b", STALE, DELETED);
    add("3", 0, "c", STALE, DELETED, STALE);
    add("4", 0, "d", STALE, STALE);
    assertThat(stale()).containsExactly("c0", "d0");
  }

  @Test
  void aRowThatIsCurrentUnderOtherBytesOrInAnotherPartitionIsNotDeleted() {
    add("1", 0, "int", STALE);
    add("1", 0, "long", CURRENT);
    add("2", 1, "b", CURRENT);
    add("2", 0, "b", STALE);
    assertThat(stale()).isEmpty();
  }

  @Test
  void everyRemainingKeyOfADeletedRowIsStale() {
    add("1", 0, "int", STALE);
    add("1", 1, "int", STALE);
    add("1", 0, "long", DELETED);
    assertThat(stale()).containsExactly("int0", "int1");
  }
}
