package io.milena.common.notation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RoutingFilterTest {

  private static final Record ORDER =
      record(
          "orders.new.eu",
          "{\"total\": 120, \"route\": \"eu.north\", \"first name\": \"Ann\", \"tags\": [\"a.b\"]}",
          new RecordHeader("type", "credit note".getBytes(UTF_8)),
          new RecordHeader("trace.id", null));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                             | true
          key                                            | true
          key = orders.new.eu                            | true
          key=orders.*.eu                                | true
          key = "orders.*.eu"                            | false
          key != orders.#                                | false
          header.type = "credit note"                    | true
          header.'trace.id'                              | true
          header.trace.id                                | true
          header.other != x                              | false
          field.total > 100                              | true
          field.total = 120.0                            | true
          field.route = eu.*                             | true
          field.route != eu.*                            | false
          field.tags[*] = *.b                            | true
          field['first name'] = Ann                      | true
          field.coupon                                   | false
          key = a and field.total > 100 or header.type   | true
          key = a or field.total > 100 AND header.other  | false
          """)
  void evaluatesConditions(String filter, boolean expected) {
    assertThat(RoutingFilter.parse(filter).matches(ORDER)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "#, '', true",
    "*, '', false",
    "*, a.b, false",
    "a.#, a, true",
    "a.*, a, false",
    "#.c, a.c.b.c, true",
    "#.c, a.c.b, false",
    "a.#.b.*, a.b.b.b, true",
    "a.#.#.b, a.b, true",
    "a.*.b, a..b, true"
  })
  void matchesWordsAsAmqpDoes(String pattern, String key, boolean expected) {
    assertThat(RoutingFilter.parse("key = " + pattern).matches(record(key, "")))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "orders.*",
        "keys = a",
        "fields.a = 1",
        "key = orders*",
        "key = a b",
        "key = a,b",
        "key = a or",
        "key = a || key = b",
        "(key = a)",
        "key > 5",
        "key =",
        "header = a",
        "header.a*",
        "field.total > high",
        "field.route > eu.*"
      })
  void rejectsWhatItDoesNotUnderstand(String filter) {
    assertThatThrownBy(() -> RoutingFilter.parse(filter)).isInstanceOf(InputException.class);
  }

  @Test
  void comparesJsonStringKeyWithoutItsQuotes() {
    assertThat(RoutingFilter.parse("key = a.*").matches(record("\"a.b\"", ""))).isTrue();
  }

  @Test
  void recordWithoutKeyOrFieldMatchesNoConditionOnThem() {
    assertThat(
            RoutingFilter.parse("key != a or key = # or field.a != 1").matches(record(null, "{}")))
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          field.a != 1                | {a                  | not a JSON object
          field.a                     | 2                   | not a JSON object
          field.a > 5                 | {"a": "2026-01-31"} | a is not a number
          field.a > 5                 | {"a": {"b": 7}}     | a is not a number
          field.a > 5                 | {"a": [1, "x"]}     | a is not a number
          field.a < 2026-01-31        | {"a": 7}            | a is not a date or time
          field.a > 5                 | {"a": ["x", 7]}     | true
          field.a > 5                 | {"a": null}         | false
          field.a = 5                 | {"a": "x"}          | false
          field.a > 5 or key = k      | text                | true
          field.a > 5 and key = other | text                | false
          field.a > 5 and key = k     | text                | not a JSON object
          key = other or field.a > 5  | text                | not a JSON object
          """)
  void failsOnlyIfTheResultDependsOnAConditionThatCannotBeApplied(
      String filter, String value, String expected) {
    String result;
    try {
      result = String.valueOf(RoutingFilter.parse(filter).matches(record("k", value)));
    } catch (InputException inapplicable) {
      result = inapplicable.getMessage();
    }
    assertThat(result).contains(expected);
  }

  private static Record record(String key, String value, Header... headers) {
    byte[] keyBytes = key == null ? null : key.getBytes(UTF_8);
    return MemoryRecords.withRecords(
            Compression.NONE, new SimpleRecord(0, keyBytes, value.getBytes(UTF_8), headers))
        .records()
        .iterator()
        .next();
  }
}
