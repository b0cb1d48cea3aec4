package io.milena.connect.transforms;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.junit.jupiter.api.Test;

class ExactFlattenTest {
  private static Object flattened(Schema schema, Object value) {
    try (ExactFlatten<SinkRecord> values = new ExactFlatten.Value<>();
        ExactFlatten<SinkRecord> keys = new ExactFlatten.Key<>()) {
      values.configure(Map.of("delimiter", "_"));
      keys.configure(Map.of("delimiter", "_"));
      SinkRecord record =
          keys.apply(values.apply(new SinkRecord("t", 0, schema, value, schema, value, 0)));
      assertThat(record.key()).isEqualTo(record.value());
      return record.value();
    }
  }

  @Test
  void nullRemainsNullInAFieldWithADefault() {
    Schema inner =
        SchemaBuilder.struct()
            .optional()
            .field("note", SchemaBuilder.string().optional().defaultValue("none").build())
            .field("count", SchemaBuilder.int32().defaultValue(1).build())
            .build();
    Schema outer = SchemaBuilder.struct().field("a", inner).field("b", inner).build();

    Struct row =
        (Struct) flattened(outer, new Struct(outer).put("a", new Struct(inner).put("count", 2)));

    assertThat(Stream.of("a_note", "a_count", "b_note", "b_count").map(row::getWithoutDefault))
        .containsExactly(null, 2, null, null);
    assertThat(flattened(outer, null)).isNull();
  }

  @Test
  void schemalessDataLosesNothing() {
    assertThat(flattened(null, Map.of("a", Map.of("n", BigDecimal.TEN, "empty", Map.of()))))
        .isEqualTo(Map.of("a_n", BigDecimal.TEN, "a_empty", Map.of()));
    assertThatThrownBy(() -> flattened(null, Map.of("a", Map.of("b", 1), "a_b", 2)))
        .isInstanceOf(DataException.class)
        .hasMessageContaining("two fields the name 'a_b'");
  }
}
