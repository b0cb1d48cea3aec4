package io.milena.connect.copy.sink;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.util.Map;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.sink.SinkRecord;
import org.junit.jupiter.api.Test;

class SinkRowsTest {

  private final SinkRows rows =
      new SinkRows(
          Map.of("primary.key.mode", "record_key", "connection.url", "jdbc:mariadb://db/shop"));

  private Struct row(Schema type, Object value) {
    Schema schema =
        SchemaBuilder.struct().field("id", Schema.INT32_SCHEMA).field("c", type).build();
    Struct row = new Struct(schema).put("id", 1).put("c", value);
    return (Struct) rows.of(new SinkRecord("t", 0, schema, row, schema, row, 0), _ -> true).value();
  }

  @Test
  void aRequiredColumnBecomesOptionalAndKeepsItsValue() {
    Schema decimal =
        SchemaBuilder.struct()
            .name("io.debezium.data.VariableScaleDecimal")
            .field("scale", Schema.INT32_SCHEMA)
            .field("value", Schema.BYTES_SCHEMA)
            .build();
    Struct row = row(decimal, new Struct(decimal).put("scale", 2).put("value", new byte[] {125}));
    assertThat(row.schema().fields()).allMatch(field -> field.schema().isOptional());
    assertThat(Exact.number(row.get("c"))).isEqualTo(new BigDecimal("1.25"));
  }

  @Test
  void aNestedValueBecomesJsonAndAnInstantTextInUtc() {
    Schema nested = SchemaBuilder.struct().field("n", Schema.INT32_SCHEMA).build();
    assertThat(row(nested, new Struct(nested).put("n", 2)).get("c")).isEqualTo("{\"n\":2}");
    Schema instant = SchemaBuilder.string().name("io.debezium.time.ZonedTimestamp").build();
    assertThat(row(instant, "2027-01-05T01:00:00.5+02:00").get("c"))
        .isEqualTo("2027-01-04 23:00:00.5");
  }

  @Test
  void anUnavailableValueDoesNotOverwriteTheStoredOne() {
    assertThat(row(Schema.STRING_SCHEMA, "__debezium_unavailable_value").schema().fields())
        .extracting(Field::name)
        .containsExactly("id");
  }
}
