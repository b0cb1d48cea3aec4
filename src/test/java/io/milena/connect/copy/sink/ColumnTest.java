package io.milena.connect.copy.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ColumnTest {

  private static Schema decimal(int precision, int scale) {
    return Decimal.builder(scale).parameter("connect.decimal.precision", "" + precision).build();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DECIMAL | numeric      | 10 | 2 | 12 | 4 | 3.1400               |                 |
          DECIMAL | numeric      | 10 | 2 | 12 | 4 | 3.1415               | numeric(12, 4)  | numeric(12, 4)
          DECIMAL | numeric      | 10 | 2 | 6  | 4 | 3.1415               | numeric(12, 4)  | numeric(12, 4)
          DECIMAL | numeric      | 4  | 2 | 12 | 2 | 100                  | numeric(12, 2)  | numeric(12, 2)
          DECIMAL | numeric      | 2  | 2 | 12 | 2 | 0                    |                 |
          DECIMAL | numeric      | 10 | 2 | 0  | 3 | 0.001                | numeric         | numeric(11, 3)
          INTEGER | int          | 10 | 0 | 12 | 2 | -2147483648          |                 |
          INTEGER | int          | 10 | 0 | 12 | 2 | 1.5                  | numeric         | numeric(12, 2)
          INTEGER | bigint       | 19 | 0 | 20 | 0 | 18446744073709551615 | numeric         | numeric(20, 0)
          INTEGER | int unsigned | 10 | 0 | 20 | 0 | 4294967295           |                 |
          DOUBLE  | float8       | 17 | 0 | 12 | 2 | 0.10                 |                 |
          """)
  void aColumnIsWidenedOnlyForANumberThatItWouldChange(
      Column.Kind kind,
      String type,
      int precision,
      int scale,
      int fieldPrecision,
      int fieldScale,
      BigDecimal value,
      String postgres,
      String mySql) {
    Column column = new Column("c", kind, type, precision, scale);
    assertThat(column.typeFor(decimal(fieldPrecision, fieldScale), value, true))
        .isEqualTo(postgres);
    assertThat(column.typeFor(decimal(fieldPrecision, fieldScale), value, false)).isEqualTo(mySql);
  }

  @Test
  void aValueForWhichTheDatabaseHasNoTypeIsRejected() {
    Column floating = new Column("c", Column.Kind.DOUBLE, "double", 17, 0);
    BigDecimal amount = new BigDecimal("12345678901234567.89");
    assertThat(floating.typeFor(decimal(0, 2), amount, true)).isEqualTo("numeric");
    assertThatThrownBy(() -> floating.typeFor(decimal(0, 2), amount, false))
        .hasMessageContaining("would round 12345678901234567.89");
    assertThatThrownBy(() ->
            new Column("c", Column.Kind.DECIMAL, "decimal", 65, 30)
                .typeFor(decimal(0, 31), new BigDecimal("1e-31"), false))
        .hasMessageContaining("no DECIMAL is wide enough");
  }

  @Test
  void timesAreNeverRounded() {
    Column millis = new Column("c", Column.Kind.TIMESTAMP, "timestamp", 26, 3);
    Schema nanos = SchemaBuilder.int64().name("io.debezium.time.NanoTimestamp").build();
    assertThat(millis.typeFor(nanos, 1_001_000_000L, true)).isNull();
    assertThat(millis.typeFor(nanos, -1_000L, true)).isEqualTo("timestamp(6)");
    assertThat(millis.typeFor(Schema.STRING_SCHEMA, "2027-01-05T10:00:00.123400Z", true))
        .isEqualTo("timestamp(6)");
    assertThatThrownBy(() -> millis.typeFor(nanos, 1L, true))
        .hasMessageContaining("9 fractional digits");
  }

  @Test
  void textIsMeasuredInCharacters() {
    Column two = new Column("c", Column.Kind.TEXT, "varchar", 2, 0);
    assertThat(two.typeFor(Schema.STRING_SCHEMA, "😀😀", true)).isNull();
    assertThat(two.typeFor(Schema.STRING_SCHEMA, "ab ", true)).isEqualTo("text");
  }
}
