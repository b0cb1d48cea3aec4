package io.milena.http.view;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecordFilterTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          field | a.b=x                 | {"b": "y", "c": {"b": 1}, "a": {"b": "x"}} | true
          field | a.b=x                 | {"c": {"a": {"b": "x"}}, "b": "x"}         | false
          field | a.b=x                 | {"a": "x", "ab": "x"}                      | false
          field | a.b=x=y               | {"a.b": "x=y"}                             | true
          field | a=x                   | {"a": {"": "x"}}                           | false
          field | a=9223372036854775807 | {"a": 9223372036854775807}                 | true
          field | a=9223372036854775807 | {"a": 9223372036854775806}                 | false
          field | a=1.5                 | {"a": 15.0e-1}                             | true
          field | a=1                   | {"a": 1e99999999999}                       | false
          field | a=null                | {"a": null}                                | true
          field | a                     | {"a": {}}                                  | true
          field | a.b=2                 | {"a": [{"b": 1}, {"b": [2]}]}              | true
          field | a.1.b=2               | {"a": [{"b": 1}, {"b": 2}]}                | true
          field | a.0.b=2               | {"a": [{"b": 1}, {"b": 2}]}                | false
          field | a=1                   | {"a": [                                    | false
          field | a                     |                                            | false
          text  | ΟΔΌΣ                  | η οδός μου                                 | true
          text  | KEY                   |                                            | true
          text  | trace                 | x                                          | true
          text  | abc                   | x                                          | true
          text  | .*                    | x                                          | false
          """)
  void aFilterFindsWhatItSaysAndNothingElse(
      String name, String filter, String value, boolean isFound) {
    Header[] headers = {
      new RecordHeader("Trace-Id", Utils.utf8("0ABC")), new RecordHeader("none", null)
    };
    Record record =
        MemoryRecords.withRecords(
                Compression.NONE,
                new SimpleRecord(
                    0, Utils.utf8("a key"), value == null ? null : Utils.utf8(value), headers))
            .records()
            .iterator()
            .next();
    assertThat(
            new RecordFilter(asked -> asked.equals(name) ? List.of(filter) : List.of())
                .accepts(Decoding.NONE.show(record)))
        .isEqualTo(isFound);
  }
}
