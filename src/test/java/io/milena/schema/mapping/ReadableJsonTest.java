package io.milena.schema.mapping;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.schema.payload.InvalidPayloadException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadableJsonTest {
  private static final String DECIMAL =
      "{'type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'%d'}}";
  private static final String DATE = "{'type':'int32','name':'io.debezium.time.Date'}";

  private static String unwrap(String json) {
    return ConnectJson.readable(UTF_8.encode(json.replace('\'', '"')));
  }

  private static String row(String schema, String payload) {
    return unwrap("{'schema':%s,'payload':%s}".formatted(schema, payload)).replace('"', '\'');
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{'schema'",
        "{'payload':1}",
        "{'schema':'v1','payload':1}",
        "{'schema':{'type':'object'},'payload':1}",
        "{'schema':null,'payload':1,'id':2}"
      })
  void otherDataIsNotAnEnvelope(String json) {
    assertThat(unwrap(json)).isNull();
  }

  @Test
  void convertsScalarsAndMapsAndKeepsInvalidValues() {
    assertThat(row(DATE, "19965")).isEqualTo("'2024-08-30'");
    assertThat(row(DATE, "2146033979")).isEqualTo("'infinity'");
    assertThat(row(DATE, "-2147472691")).isEqualTo("'-infinity'");
    assertThat(row(DATE.replace("Date", "MicroTimestamp"), "" + Long.MAX_VALUE))
        .isEqualTo("'infinity'");
    assertThat(row(DATE, "null")).isEqualTo("null");
    assertThat(row(DATE, "'soon'")).isEqualTo("'soon'");
    assertThat(
            row(
                "{'type':'map','keys':%s,'values':%s}".formatted(DATE, DECIMAL.formatted(2)),
                "[[0,'BOI=']]"))
        .isEqualTo("[['1970-01-01',12.50]]");
  }

  @Test
  void convertsValuesAcrossTheParsersBuffers() {
    assertThat(
            row(
                "{'type':'array','items':%s}".formatted(DATE),
                "[" + "19965,'é',".repeat(20_000) + "0]"))
        .isEqualTo("[" + "'2024-08-30','é',".repeat(20_000) + "'1970-01-01']");
  }

  @Test
  void decimalsCannotExpandWithoutLimit() {
    assertThat(row(DECIMAL.formatted(2_000_000_000), "'AQ=='")).isEqualTo("'AQ=='");
    assertThatThrownBy(() ->
            row(
                "{'type':'array','items':%s}".formatted(DECIMAL.formatted(1_000)),
                "[" + "'AQ==',".repeat(50_000) + "null]"))
        .isInstanceOf(InvalidPayloadException.class);
  }
}
