package io.milena.sql.function;

import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The functions RANK and DENSE_RANK, as an aggregator of the sorted rows up to the current one. Its
 * state has the rank, the number of rows and the last input.
 *
 * @param order the type of the input, which is a struct of the values by which the rows are sorted
 * @param isDense whether rows that rank equally leave no gap in the ranks
 */
public record Rank(SqlType order, boolean isDense) implements Aggregator {
  @Override
  public SqlType stateType() {
    return Types.tuple(List.of(Primitive.BIGINT, Primitive.BIGINT, order));
  }

  @Override
  public SqlType resultType() {
    return Primitive.BIGINT;
  }

  @Override
  public Object add(@Nullable Object state, Object input) {
    if (!(state instanceof List<?> earlier)) {
      return List.of(1L, 1L, input);
    }
    long rank = (Long) earlier.getFirst();
    long rows = (Long) earlier.get(1) + 1;
    return List.of(input.equals(earlier.getLast()) ? rank : isDense ? rank + 1 : rows, rows, input);
  }

  @Override
  public Object merge(Object first, Object second) {
    throw new UnsupportedOperationException("OVER adds one row at a time");
  }

  @Override
  public @Nullable Object result(@Nullable Object state) {
    return state instanceof List<?> fields ? fields.getFirst() : null;
  }
}
