package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Other bytes would send an existing key to another partition. */
class JsonWriterTest {
  private static void assertSameAsTree(SqlType type, List<?> values) {
    SqlType.Struct struct =
        new SqlType.Struct(
            List.of(new SqlType.Field("a\"\né", type), new SqlType.Field("absent", type)));
    for (Object value : values) {
      List<Object> row = Arrays.asList(value, null);
      assertThat(new JsonWriter(type).write(value)).isEqualTo(tree(value, type));
      assertThat(new JsonWriter(struct).write(row)).isEqualTo(tree(row, struct));
    }
  }

  private static byte[] tree(Object value, SqlType type) {
    return JsonValues.toText(JsonValues.toJson(value, type, JsonStyle.RECORD)).getBytes(UTF_8);
  }

  @Test
  void textHasTheBytesOfATree() {
    assertSameAsTree(
        Primitive.STRING,
        IntStream.concat(IntStream.range(0, 0x101), IntStream.of(0x2028, 0xD800, 0x1F600))
            .mapToObj(code -> "a" + Character.toString(code) + "z")
            .toList());
  }

  @Test
  void otherValuesHaveTheBytesOfATree() {
    assertSameAsTree(Primitive.INTEGER, List.of(0, Integer.MIN_VALUE));
    assertSameAsTree(Primitive.BIGINT, List.of(-1L, Long.MAX_VALUE));
    assertSameAsTree(
        Primitive.DOUBLE, List.of(-0.0, 1e21, 2e-3, 1e-7, Double.NaN, Double.NEGATIVE_INFINITY));
    assertSameAsTree(
        new SqlType.Decimal(20, 10), List.of(new BigDecimal("0E-10"), new BigDecimal("-1.0E-9")));
    assertSameAsTree(Primitive.DECIMAL, List.of(BigDecimal.TEN));
    assertSameAsTree(Primitive.TIMESTAMP, List.of(Instant.ofEpochSecond(1, 1)));
    assertSameAsTree(new SqlType.ArrayOf(Primitive.BOOLEAN), List.of(Arrays.asList(true, null)));
  }
}
