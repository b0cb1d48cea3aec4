package io.milena.sql.translate;

import io.milena.sql.function.Casts;
import io.milena.sql.function.Slot;
import io.milena.sql.function.Term;
import io.milena.sql.syntax.Expression;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A pull query that only filters and projects the current rows of one table, and therefore needs no
 * Flink job. The table is the only scan of the translation.
 */
public final class DirectQuery {
  private final List<Slot> slots;
  private final @Nullable List<Object> key;
  private final Routine.@Nullable Scalar filter;
  private final List<Routine.Scalar> columns;

  DirectQuery(
      Source table, @Nullable Expression where, Binder binder, List<SelectList.Item> items) {
    slots = table.slots();
    key = where == null ? null : key(table.relation(), where, binder);
    filter = where == null ? null : Routine.Scalar.of(binder.condition(where));
    columns = items.stream().map(item -> Routine.Scalar.of(item.term())).toList();
  }

  /**
   * Returns the values of the key columns of all rows that can match, or null if any row can. In a
   * windowed table, each window of the key has a row.
   */
  public @Nullable List<Object> key() {
    return key;
  }

  /**
   * Returns the result for a row of the table, or null if the row does not match. An invalid value
   * makes its expression NULL.
   *
   * @param row the values of the table's {@code scannedColumns()}
   */
  public @Nullable List<@Nullable Object> apply(List<? extends @Nullable Object> row) {
    @Nullable Object[] frame = new Object[slots.getLast().index() + 1];
    for (int i = 0; i < slots.size(); i++) {
      frame[slots.get(i).index()] = row.get(i);
    }
    if (filter != null && !Boolean.TRUE.equals(filter.evaluate(frame, _ -> {}))) {
      return null;
    }
    List<@Nullable Object> result = new ArrayList<>();
    columns.forEach(column -> result.add(column.evaluate(frame, _ -> {})));
    return result;
  }

  private static @Nullable List<Object> key(Relation table, Expression where, Binder binder) {
    List<List<Term>> equalities =
        Binder.conjuncts(where).stream()
            .filter(Binder::isEquality)
            .map(equality -> equality.operands().stream().map(binder::bind).toList())
            .toList();
    List<Object> values = new ArrayList<>();
    for (Relation.KeyColumn column : table.keys()) {
      Object value = null;
      for (List<Term> sides : equalities) {
        List<Term> ordered = sides.getFirst().isConstant() ? sides.reversed() : sides;
        if (column.slot().equals(ordered.getFirst().slot())) {
          value = constant(ordered.getLast(), column.slot());
        }
      }
      if (value == null) {
        return null;
      }
      values.add(value);
    }
    return values.isEmpty() ? null : values;
  }

  private static @Nullable Object constant(Term term, Slot column) {
    try {
      return Casts.assign(term, column.type()).constant();
    } catch (RuntimeException e) {
      // No key has this value, as in id = 1.5. The filter then rejects each row.
      return null;
    }
  }
}
