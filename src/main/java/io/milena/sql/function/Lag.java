package io.milena.sql.function;

import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The function LAG, as an aggregator of the rows up to the current one. Its input is a struct with
 * the value, which can be NULL, and its state has the last inputs.
 *
 * @param distance the number of rows by which the result precedes the current row
 */
public record Lag(SqlType resultType, int distance) implements Aggregator {
  @Override
  public SqlType stateType() {
    return new SqlType.ArrayOf(Types.tuple(List.of(resultType)));
  }

  @Override
  public Object add(@Nullable Object state, Object input) {
    return merge(state == null ? List.of() : state, List.of(input));
  }

  @Override
  public Object merge(Object first, Object second) {
    List<Object> rows = new ArrayList<>((List<?>) first);
    rows.addAll((List<?>) second);
    rows.subList(0, Math.max(0, rows.size() - distance - 1)).clear();
    return rows;
  }

  @Override
  public @Nullable Object result(@Nullable Object state) {
    return state instanceof List<?> rows && rows.size() > distance
        ? ((List<?>) rows.getFirst()).getFirst()
        : null;
  }
}
