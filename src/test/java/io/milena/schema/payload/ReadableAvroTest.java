package io.milena.schema.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.Clock;
import io.milena.schema.type.ParsedSchema;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadableAvroTest {

  private static final String DECIMAL =
      "{'type':'bytes','logicalType':'decimal','precision':10,'scale':2}";

  private static final Map<String, String> TYPES =
      Map.of(
          "decimal",
          DECIMAL,
          "optional decimal",
          "['null'," + DECIMAL + "]",
          "fixed decimal",
          "{'type':'fixed','name':'F','size':4,'logicalType':'decimal','precision':9,'scale':2}",
          "fixed uuid",
          "{'type':'fixed','name':'F','size':16,'logicalType':'uuid'}",
          "duration",
          "{'type':'fixed','name':'F','size':12,'logicalType':'duration'}",
          "numeric",
          "{'type':'record','name':'VariableScaleDecimal','namespace':'io.debezium.data','fields':"
              + "[{'name':'scale','type':'int'},{'name':'value','type':'bytes'}]}",
          "MicroTimestamp",
          "{'type':'long','connect.name':'io.debezium.time.MicroTimestamp'}");

  private static Codec codec(String schema) throws Exception {
    return Codec.of(
        ParsedSchema.of("AVRO", schema.replace('\'', '"'), List.of(), false), Clock.system());
  }

  /** A record with one field {@code v}; {@code int:date} is an int of logical type date. */
  private static Codec field(String type) throws Exception {
    String schema =
        TYPES.getOrDefault(
            type, type.replaceAll("^(\\w+):(.*)", "{'type':'$1','logicalType':'$2'}"));
    return codec("{'type':'record','name':'R','fields':[{'name':'v','type':" + schema + "}]}");
  }

  private static String record(String value) {
    return "{\"v\":" + value + "}";
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          decimal                     | 41.07                          | "\\u0010\\u000B"
          decimal                     | 0.00                           | "\\u0000"
          optional decimal            | 41.07                          | {"bytes":"\\u0010\\u000B"}
          {'type':'bytes','logicalType':'decimal','scale':2} | 0.65    | "A"
          {'type':'bytes','connect.name':'org.apache.kafka.connect.data.Decimal','connect.parameters':{'scale':'2'}} | 0.65 | "A"
          optional decimal            | null                           | null
          fixed decimal               | -0.01                          | "ÿÿÿÿ"
          bytes:big-decimal           | 0.065                          | "\\u0002A\\u0006"
          numeric                     | 0.065                          | {"scale":3,"value":"A"}
          int:date                    | "1969-12-31"                   | -1
          int:time-millis             | "00:00:01.5"                   | 1500
          long:time-micros            | 90000000000                    | 90000000000
          long:timestamp-millis       | "2026-01-31T12:00:00.001Z"     | 1769860800001
          long:timestamp-micros       | "1969-12-31T23:59:59.999999Z"  | -1
          long:timestamp-nanos        | "2262-04-11T23:47:16.854775807Z" | 9223372036854775807
          long:local-timestamp-millis | "2026-01-31T12:00:00"          | 1769860800000
          MicroTimestamp              | "2026-01-31T12:00:00"          | 1769860800000000
          fixed uuid                  | "41414141-4141-4141-4141-414141414142" | "AAAAAAAAAAAAAAAB"
          duration                    | {"months":1094795585,"days":1094795585,"milliseconds":1094795586} | "AAAAAAAABAAA"
          ['null','string','long']    | 1                              | {"long":1}
          ['int','long']              | {"long":1}                     | {"long":1}
          ['null',{'type':'map','values':'int'}] | {"map":1}           | {"map":{"map":1}}
          """)
  void readableJsonAndAvroJsonDescribeTheSameBytes(String type, String readable, String encoded)
      throws Exception {
    Codec avro = field(type);
    byte[] payload = avro.fromJson(record(encoded));

    assertThat(avro.readable().toJson(payload)).isEqualTo(record(readable));
    assertThat(avro.readable().fromJson(record(readable))).isEqualTo(payload);
    assertThat(avro.toJson(payload)).isEqualTo(record(encoded));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          decimal               | 12.5                        | 12.50
          decimal               | "12.50"                     | 12.50
          decimal               | 12.500                      | 12.50
          optional decimal      | {"bytes":12}                | 12.00
          int:date              | 1                           | "1970-01-02"
          long:timestamp-millis | "2026-01-31 13:00:00+01:00" | "2026-01-31T12:00:00Z"
          """)
  void otherSpellingsAreAccepted(String type, String written, String shown) throws Exception {
    Codec codec = field(type).readable();
    assertThat(codec.toJson(codec.fromJson(record(written)))).isEqualTo(record(shown));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          decimal                     | 12.505                      | 2 after it
          optional decimal            | 123456789                   | 8 digits before the point
          decimal                     | "12,50"                     | a decimal number
          int:date                    | "2026-02-30"                | a valid date such as
          int:date                    | 3000000000                  | a valid date such as
          long:timestamp-millis       | "2026-01-31T12:00:00"       | with a zone
          long:timestamp-millis       | "2026-01-31T12:00:00.0001Z" | in whole millis
          long:timestamp-nanos        | "2300-01-01T00:00:00Z"      | with a zone
          long:local-timestamp-micros | "2026-01-31T12:00:00Z"      | without a zone
          string:uuid                 | "1-2-3-4-5"                 | a UUID
          'float'                     | 1e50                        | float expected
          'float'                     | 16777217                    | would be rounded
          'double'                    | 12345678901234567.89        | would be rounded
          """)
  void aValueThatTheTypeCannotHoldExactlyIsRejected(String type, String written, String message)
      throws Exception {
    Codec codec = field(type).readable();
    assertThatThrownBy(() -> codec.fromJson(record(written)))
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContainingAll("$.v", message);
  }

  @Test
  void aDefaultIsInAvroJsonEvenIfItLooksLikeANumber() throws Exception {
    Codec codec = field(DECIMAL + ",'default':'1'").readable();
    assertThat(codec.toJson(codec.fromJson("{}"))).isEqualTo(record("0.49"));
  }

  @Test
  void aTopLevelDecimalHasNoLengthPrefix() throws Exception {
    Codec codec = codec(DECIMAL).readable();
    assertThat(codec.fromJson("41.07")).isEqualTo(HexFormat.of().parseHex("100b"));
    assertThat(codec.toJson(HexFormat.of().parseHex("100b"))).isEqualTo("41.07");
    assertThatThrownBy(() -> codec.toJson(new byte[1_000_000])).hasMessageContaining("digits");
  }
}
