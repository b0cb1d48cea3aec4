package io.milena.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.notation.InputException;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Temporal;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CellTypesTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          STRING  | , |   | 007           | "007"
          STRING  | ; |   | 1.234         | "1.234"
          ANY     | , |   | 007           | "007"
          ANY     | , |   | 1.234         | 1.234
          ANY     | , |   | [true]        | [true]
          INT32   | , |   | +007          | 7
          INT32   | , |   | 0             | 0
          INT32   | ; | , | 1.000         | 1000
          FLOAT64 | , |   | 1.234         | 1.234
          FLOAT64 | , |   | -.5E+3        | -0.5E+3
          FLOAT64 | ; | , | 1.234,5       | 1234.5
          FLOAT64 | ; | , | 1,234         | 1.234
          FLOAT64 | ; | . | 1,234.5       | 1234.5
          FLOAT64 | , |   | 1.2346E+15    | 1.2346E+15
          INT64   | , |   | 1.2346e15     | 1.2346e15
          BOOLEAN | , |   | FALSE         | false
          INSTANT | , |   | 1769860800000 | "1769860800000"
          """)
  void cellFollowsItsType(
      String type, char delimiter, Character decimal, String cell, String json) {
    assertThat(new CellTypes(delimiter, decimal, null).json(cell, field(type))).hasToString(json);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          FLOAT64 | ; |   | 1.234      | --decimal-separator
          ANY     | ; |   | 1.234      | --decimal-separator
          INT32   | , |   | 1.000      | --decimal-separator
          FLOAT64 | , |   | 1,234      | --decimal-separator
          FLOAT64 | ; | , | 12.5       | --decimal-separator
          FLOAT64 | , |   | 3d         | not a number
          FLOAT64 | , |   | -          | --null-marker
          INT64   | , |   | 1.2346E+15 | spreadsheet
          INT64   | ; | , | 1,5E+11    | spreadsheet
          BOOLEAN | , |   | maybe      | neither
          DATE    | , |   | 20260131   | ISO 8601
          INSTANT | , |   | 1769860800 | ISO 8601
          """)
  void ambiguousCellIsRejectedWithItsValueAndTheRemedy(
      String type, char delimiter, Character decimal, String cell, String remedy) {
    assertThatThrownBy(() -> new CellTypes(delimiter, decimal, null).json(cell, field(type)))
        .isInstanceOf(InputException.class)
        .hasMessageContainingAll("'" + cell + "'", remedy);
  }

  private static Field field(String type) {
    return new Field(
        "f",
        switch (type) {
          case "DATE" -> DataType.of(Temporal.DATE);
          case "INSTANT" -> DataType.of(new Temporal(Temporal.Kind.INSTANT, ChronoUnit.MILLIS));
          default -> DataType.of(Shape.Primitive.valueOf(type));
        });
  }
}
