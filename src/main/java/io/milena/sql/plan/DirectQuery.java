package io.milena.sql.plan;

import io.milena.sql.expression.ErrorListener;
import io.milena.sql.expression.Slot;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A one-shot query that only filters and projects the rows of one table or stream, and therefore
 * needs no Flink job. That source is the only scan of the translation.
 *
 * @param slots the slots of the source's scanned columns
 * @param key the values of the key columns of all rows that can match, or null if any row can. In a
 *     windowed table, each window of the key has a row.
 */
public record DirectQuery(
    List<Slot> slots,
    @Nullable List<Object> key,
    Routine.@Nullable Scalar filter,
    List<Routine.Scalar> columns)
    implements Serializable {

  /**
   * Returns the result for a row of the source, or null if the row does not match. An invalid value
   * makes its operation NULL, and is reported to {@code errors}.
   *
   * @param row the values of the source's {@code scannedColumns()}
   */
  public @Nullable List<@Nullable Object> apply(
      List<? extends @Nullable Object> row, ErrorListener errors) {
    @Nullable Object[] frame = Slot.newFrame(slots, errors);
    for (int i = 0; i < slots.size(); i++) {
      frame[slots.get(i).index()] = row.get(i);
    }
    if (filter != null && !Boolean.TRUE.equals(filter.evaluator().evaluate(frame))) {
      return null;
    }
    List<@Nullable Object> result = new ArrayList<>();
    columns.forEach(column -> result.add(column.evaluator().evaluate(frame)));
    return result;
  }
}
