package io.milena.http.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.Clock;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.StrictJson;
import io.milena.schema.client.DataDecoder;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.type.ParsedSchema;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordFilterTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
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
          field | id = ORD-1            | {"id": "ORD-1"}                            | true
          field | $.id=="ORD-1"         | {"id": "ORD-1"}                            | true
          field | .id != 'ORD-1'        | {"id": "ORD-1"}                            | false
          field | id != ORD-2           | {"id": "ORD-1"}                            | true
          field | a != null             | {"a": {}}                                  | true
          field | a[1].b=2              | {"a": [{"b": 1}, {"b": 2}]}                | true
          field | a[0].b=2              | {"a": [{"b": 1}, {"b": 2}]}                | false
          field | $.a[*].b>=2           | {"a": [{"b": 1}, {"b": 2}]}                | true
          field | $['a b'] = x y        | {"a b": "x y"}                             | true
          field | total>498             | {"total": 498.01}                          | true
          field | total>498             | {"total": 498.00}                          | false
          field | total <= 498          | {"total": "60"}                            | true
          field | zip = 7               | {"zip": "007"}                             | false
          field | $ > 41                | 42                                         | true
          field | a=1 and b<2           | {"a": 1, "b": 1}                           | true
          field | a=1&&b<2              | {"a": 1, "b": 2}                           | false
          field | a="x and *"           | {"a": "x and *"}                           | true
          field | a > "b"               | {"a": "c"}                                 | true
          field | at > 2026-01-31       | {"at": "2026-01-31T00:00:00.5Z"}           | true
          field | at=2026-01-31 13:00:00 +01:00 | {"at": "2026-01-31T12:00:00Z"}     | true
          field | at < 12:30            | {"at": "12:00:00"}                         | true
          header | Trace-Id = "0ABC"    |                                            | true
          header | Trace-Id=0AB         |                                            | false
          header | attempt=42           |                                            | true
          text  | café                  | {"a": "caf\\u00e9"}                       | true
          text  | ΟΔΌΣ                  | η οδός μου                                 | true
          text  | KEY                   |                                            | true
          text  | trace                 | x                                          | true
          text  | abc                   | x                                          | true
          text  | .*                    | x                                          | false
          """)
  void aFilterFindsWhatItSaysAndNothingElse(
      String name, String filter, String value, boolean isFound) {
    Header[] headers = {
      new RecordHeader("Trace-Id", Utils.utf8("0ABC")),
      new RecordHeader("none", null),
      new RecordHeader("attempt", new byte[] {0, 0, 0, 42})
    };
    Record record =
        MemoryRecords.withRecords(
                Compression.NONE,
                new SimpleRecord(
                    0, Utils.utf8("a key"), value == null ? null : Utils.utf8(value), headers))
            .records()
            .iterator()
            .next();
    assertThat(filter(name, filter).accepts(Decoding.NONE.show(record))).isEqualTo(isFound);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "=1",
        "a=",
        "a:1",
        "a like x",
        "a=>1",
        "a<>1",
        "a=~x",
        "a===1",
        "a=1 or a=2",
        "a=1||a=2",
        "a=x|y",
        "a=x;",
        "a=ORD-%",
        "a=“x”",
        "@.a=1",
        "/a/b=1",
        "a=1,b=2",
        "a=1 b=2",
        "a=1 and",
        "a=Tom and Jerry",
        "a=ORD-*",
        "a=/x/",
        "a={\"b\":1}",
        "a=\"x",
        "a>abc",
        "a>4,98",
        "$..a",
        "a[-1]=1",
        "a[?(@.b)]",
        "a[0",
        "a.*.b=1",
        "a.length()>1",
        "not a=1",
        "a.=1"
      })
  void aFieldFilterThatIsNotUnderstoodIsRejected(String filter) {
    assertThatThrownBy(() -> filter("field", filter)).hasMessageContaining("Invalid field filter");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "=x", "a!=x", "a>1", "a: x"})
  void aHeaderFilterThatIsNotUnderstoodIsRejected(String filter) {
    assertThatThrownBy(() -> filter("header", filter))
        .hasMessageContaining("Invalid header filter");
  }

  @ParameterizedTest
  @CsvSource({
    "line_items.unit_price, true",
    "lineItems.unitPrice, true",
    "lineItems[0].unit_price, true",
    "by_name.unit_price.unit_price, true",
    "by_name.unitPrice.unit_price, false",
    "tax_rate, true",
    "vat, true",
    "taxRate, false"
  })
  void aProtobufFieldHasItsDeclaredNameAndItsJsonName(String path, boolean isFound)
      throws Exception {
    String schema =
        """
        syntax = "proto3";
        message Item { int32 unit_price = 1; }
        message Order { repeated Item line_items = 1; map<string, Item> by_name = 2; int32 tax_rate = 3 [json_name = "vat"]; }
        """;
    Codec codec = Codec.of(ParsedSchema.of("PROTOBUF", schema, List.of(), true), Clock.system());
    String order =
        "{'lineItems':[{'unitPrice':5}],'byName':{'unit_price':{'unitPrice':5}},'vat':5}";
    byte[] value = Envelope.write(1, codec.message("Order"), order.replace('\'', '"'));
    var decoder = new DataDecoder(_ -> Optional.of(new DataDecoder.Schema(1, "PROTOBUF", codec)));
    DecodedRecord record =
        new Decoding(DataFormat.AUTO, DataFormat.AUTO, decoder)
            .show(
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(value))
                    .records()
                    .iterator()
                    .next());
    var columns = new ByteArrayOutputStream();
    try (var json = StrictJson.generator(columns)) {
      json.writeStartObject();
      Columns.parse(path).write(record, json);
    }

    assertThat(filter("field", path + "=5").accepts(record)).isEqualTo(isFound);
    assertThat(columns).asString().contains(isFound ? "[\"5\"]" : "[null]");
  }

  private static RecordFilter filter(String name, String filter) {
    return new RecordFilter(requested -> requested.equals(name) ? List.of(filter) : List.of());
  }
}
