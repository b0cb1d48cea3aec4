package io.milena.connect.copy.verify;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.connect.copy.sink.Column;
import io.milena.connect.pipeline.message.Comparison;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RowSetTest {

  @AutoClose private final RowSet source = new RowSet();
  @AutoClose private final RowSet copy = new RowSet();

  private static RowSet.Row row(String key, boolean isRecent, String value) {
    return new RowSet.Row(key, "", isRecent, value.equals("deleted") ? null : Map.of("n", value));
  }

  @Test
  void theLatestRowsAreComparedByKey() {
    String text = "x".repeat(100);
    Stream.of("equal", "missing", "changed", "changing")
        .forEach(key -> source.add(row(key, false, text)));
    copy.add(row("equal", false, "old"));
    copy.add(row("equal", true, text));
    copy.add(row("missing", false, text));
    copy.add(row("missing", false, "deleted"));
    copy.add(row("changed", false, text + "y"));
    copy.add(row("changing", true, "deleted"));
    copy.add(row("extra", false, text));
    copy.add(row("gone", false, "deleted"));
    Tally tally = new Tally();

    source.compareWith(copy, result -> tally.add(result, result.row().key()));

    assertThat(tally.result("a", "b", ""))
        .isEqualTo(
            new Comparison(
                "a",
                "b",
                Comparison.Outcome.DIFFERENT,
                4,
                1,
                1,
                1,
                1,
                List.of("changed changed in n", "extra extra", "missing missing"),
                ""));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DECIMAL   | 12.50                       | 12.5000                  | true
          DOUBLE    | 12345678901234567.89        | 1.2345678901234568e+16   | false
          TIMESTAMP | 2024-08-30T09:00:00.120000Z | 2024-08-30 11:00:00.12+02 | true
          TIMESTAMP | 2024-08-30T09:00:00.123456  | 2024-08-30 09:00:00.123  | false
          TIME      | 09:00:10                    | 09:00:10.000000          | true
          JSON      | {"b":1.0,"a":[]}            | {"a": [], "b": 1}        | true
          TEXT      | 1.0                         | 1                        | false
          """)
  void aDatabaseValueEqualsOnlyTheSameValueOfARecord(
      Column.Kind kind, String ofRecord, String stored, boolean isEqual) {
    assertThat(
            Objects.equals(
                ColumnText.of(kind, TextNode.valueOf(ofRecord)),
                ColumnText.of(kind, TextNode.valueOf(stored))))
        .isEqualTo(isEqual);
  }
}
