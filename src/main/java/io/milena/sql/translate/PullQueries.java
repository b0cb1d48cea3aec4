package io.milena.sql.translate;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.plan.DirectQuery;
import io.milena.sql.syntax.Expression;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Plans the pull queries, and the one-shot queries of a stream, that need no Flink job. */
final class PullQueries {
  private PullQueries() {}

  static DirectQuery plan(
      Source table, @Nullable Expression where, Binder binder, List<SelectList.Item> items) {
    return new DirectQuery(
        table.slots(),
        where == null || !table.relation().isTable() ? null : key(table.relation(), where, binder),
        where == null ? null : binder.plan().routine(binder.condition(where)),
        items.stream().map(item -> binder.plan().routine(item.term())).toList());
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
