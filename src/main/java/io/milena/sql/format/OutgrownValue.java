package io.milena.sql.format;

import io.milena.schema.data.Choice;
import io.milena.schema.data.DataType;
import io.milena.schema.data.InvalidValue;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of a value that is valid in its record's schema, but does not fit its column.
 *
 * @param written the type that the schema gives the value
 */
record OutgrownValue(String reason, SqlType written) {
  /**
   * Returns what takes the place of a value that its column has rejected. It is an {@link
   * InvalidValue} if no other type of the column would help.
   */
  static Object orInvalid(String reason, @Nullable Object value, DataType from, SqlType column) {
    SqlType written = SchemaTypes.of(from);
    return isValid(value) && !written.equals(column)
        ? new OutgrownValue(reason, written)
        : new InvalidValue(reason);
  }

  private static boolean isValid(@Nullable Object value) {
    return switch (value) {
      case InvalidValue _ -> false;
      case Choice choice -> isValid(choice.value());
      case List<?> items -> items.stream().allMatch(OutgrownValue::isValid);
      case Map<?, ?> map -> map.values().stream().allMatch(OutgrownValue::isValid);
      case null, default -> true;
    };
  }

  /**
   * Returns the name of the format option which states that a column's field had a type before the
   * column was defined. A value of that type that does not fit is merely invalid.
   */
  static String knownOption(String column, SqlType written) {
    return Definition.KNOWN_TYPE + Names.quote(Names.folded(column)) + " " + written;
  }
}
