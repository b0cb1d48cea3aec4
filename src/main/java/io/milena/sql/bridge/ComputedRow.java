package io.milena.sql.bridge;

import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlType;
import java.util.List;

/**
 * The known parts of a row that a query rejects, for a dead letter that has no record to copy.
 *
 * @param key a value for each field of the key's type, which has none if the key is unknown
 */
public record ComputedRow(
    SqlType.Struct keyType, List<?> key, SqlType.Struct type, List<?> values) {

  /** Returns a row without a key, whose fields are named by their position. */
  public static ComputedRow of(List<SqlType> types, List<?> values) {
    return new ComputedRow(Types.tuple(List.of()), List.of(), Types.tuple(types), values);
  }
}
