package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class TableHistoryTest {
  private static final List<Object> KEY = List.of("k");
  private static final List<Object> CURRENT = List.of("current");

  private final TableHistory history = new TableHistory(1_000);

  private void replace(long time, String old, long bytes) {
    history.onRecord(time);
    history.add(KEY, time, old == null ? null : List.of(old), bytes);
  }

  @Test
  void findsTheRowAsOfATime() {
    history.onRecord(5);
    replace(10, null, 0);
    replace(20, "first", 0);

    assertThat(history.rowAt(KEY, 4, CURRENT)).isEqualTo(CURRENT);
    assertThat(history.rowAt(KEY, 9, CURRENT)).isNull();
    assertThat(history.rowAt(KEY, 10, CURRENT)).containsExactly("first");
    assertThat(history.rowAt(KEY, 19, CURRENT)).containsExactly("first");
    assertThat(history.rowAt(KEY, 20, CURRENT)).isEqualTo(CURRENT);
  }

  @Test
  void appliesAnOutOfOrderRecordAtItsOwnTime() {
    replace(10, null, 0);
    replace(30, "first", 0);
    replace(40, "second", 0);
    assertThat(history.keysWith(List.of(0), List.of("second"))).containsExactly(KEY);
    replace(20, "third", 0);

    assertThat(history.rowAt(KEY, 19, CURRENT)).containsExactly("first");
    assertThat(history.rowAt(KEY, 20, CURRENT)).isEqualTo(CURRENT);
    assertThat(history.rowAt(KEY, 35, CURRENT)).isEqualTo(CURRENT);
    assertThat(history.keysWith(List.of(0), List.of("second"))).isEmpty();

    replace(50, "too large to keep", 1_000);
    assertThat(history.bytes()).isZero();
  }

  @Test
  void usesTheNextRowAfterItHasForgottenOne() {
    replace(10, "first", 400);
    assertThat(history.keysWith(List.of(0), List.of("first"))).containsExactly(KEY);
    history.onRecord(1);
    replace(20, "second", 400);

    assertThat(history.bytes()).isLessThanOrEqualTo(1_000);
    assertThat(history.rowAt(KEY, 5, CURRENT)).containsExactly("second");
    assertThat(history.keysWith(List.of(0), List.of("first"))).isEmpty();
    assertThat(history.keysWith(List.of(0), List.of("second"))).containsExactly(KEY);
  }
}
