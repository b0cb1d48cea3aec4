package io.milena.connect.converters;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.json.JsonConverter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExactJsonConverterTest {
  private static final Schema ROW =
      SchemaBuilder.struct()
          .optional()
          .field("note", SchemaBuilder.string().optional().defaultValue("none").build())
          .build();

  private static ExactJsonConverter converter(boolean hasSchemas) {
    ExactJsonConverter converter = new ExactJsonConverter();
    converter.configure(Map.of("schemas.enable", hasSchemas), false);
    return converter;
  }

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  @Test
  void aNullValueWithASchemaIsATombstone() {
    assertThat(converter(true).fromConnectData("t", ROW, null)).isNull();
    assertThat(
            converter(true)
                .toConnectData("t", json("{'schema':{'type':'struct','fields':[]},'payload':null}"))
                .value())
        .isNull();
  }

  @Test
  void nullIsNotReplacedWithTheDefault() {
    byte[] record = converter(true).fromConnectData("t", ROW, new Struct(ROW));
    assertThat(new String(record, UTF_8)).endsWith("{\"note\":null}}");
    assertThat(
            ((Struct) converter(true).toConnectData("t", record).value()).getWithoutDefault("note"))
        .isNull();
  }

  @Test
  void schemalessNumbersKeepAllDigits() {
    byte[] record =
        json("{'a':18446744073709551617,'b':[12345678901234567.89],'c':0.1,'d':7,'e':-0.0}");
    Object value = converter(false).toConnectData("t", record).value();
    assertThat(value)
        .isEqualTo(
            Map.of(
                "a",
                new BigDecimal("18446744073709551617"),
                "b",
                List.of(new BigDecimal("12345678901234567.89")),
                "c",
                0.1,
                "d",
                7L,
                "e",
                -0.0));
    assertThat(converter(false).fromConnectData("t", null, value)).isEqualTo(record);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{'type':'int8'} | 300 | is not between",
        "{'type':'int32'} | 1.9 | is not an integer",
        "{'type':'int64'} | 'x' | requires int64",
        "{'type':'double'} | 9007199254740993 | would be rounded",
        "{'type':'struct','fields':[]} | {'a':1} | does not declare the field 'a'"
      })
  void aValueThatItsSchemaCannotHoldFails(String schema, String payload, String reason) {
    assertThatThrownBy(() ->
            converter(true)
                .toConnectData("t", json("{'schema':%s,'payload':%s}".formatted(schema, payload))))
        .isInstanceOf(DataException.class)
        .hasMessageContaining(reason);
  }

  @Test
  @Seeded
  void recordsOfKafkasConverterAreReadWithTheSameSchemaAndValue() {
    try (JsonConverter kafka = new JsonConverter()) {
      kafka.configure(Map.of("replace.null.with.default", false), false);
      for (long seed : Seeds.range(100)) {
        RandomData random = new RandomData(seed, false);
        Schema schema = random.struct(3).build();
        byte[] record = kafka.fromConnectData("t", schema, random.value(schema));
        SchemaAndValue expected = kafka.toConnectData("t", record);
        SchemaAndValue read = converter(true).toConnectData("t", record);
        assertThat(kafka.asJsonSchema(read.schema()))
            .as("seed %d", seed)
            .isEqualTo(kafka.asJsonSchema(expected.schema()));
        assertThat(RandomData.comparable(read.value()))
            .as("seed %d", seed)
            .isEqualTo(RandomData.comparable(expected.value()));
      }
    }
  }
}
