package io.milena.sql.translate;

import io.milena.sql.expression.Arguments;
import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The EXPLODE calls of one SELECT list, which advance through their arrays together. */
final class Explosion {
  private final Plan plan;
  private final Relation input;
  private final List<Term> arrays = new ArrayList<>();
  private final List<Slot> elements = new ArrayList<>();

  Explosion(Plan plan, Relation input) {
    this.plan = plan;
    this.input = input;
  }

  /** Adds a call, and returns the current element. */
  Term add(Term array) {
    if (input.isTable() && plan.isContinuous()) {
      throw new InvalidCallException(
          "EXPLODE would give a table several rows with the same key.",
          "Declare the topic as a stream, or omit EMIT CHANGES.");
    } else if (array.inputs().stream().anyMatch(elements::contains)) {
      throw new InvalidCallException("EXPLODE cannot be nested.", "Move one call to a subquery.");
    }
    arrays.add(array);
    elements.add(plan.slot("ELEMENT", array.type().components().getFirst()));
    return Term.of(elements.getLast());
  }

  boolean isEmpty() {
    return arrays.isEmpty();
  }

  void apply() {
    if (!isEmpty()) {
      SqlType row = Types.tuple(elements.stream().map(Slot::type).toList());
      // Each array is a column of its own, so that an invalid one does not remove the others.
      List<Term> columns =
          arrays.stream().map(a -> Term.of(input.stage().compute("ARRAY", a))).toList();
      input
          .stage()
          .flatten(
              Term.lenient("EXPLODE", new SqlType.ArrayOf(row), columns, Explosion::zip), elements);
    }
  }

  private static Object zip(Arguments arguments) {
    List<? extends List<?>> lists =
        arguments.all().stream().map(array -> array == null ? List.of() : (List<?>) array).toList();
    List<Object> rows = new ArrayList<>();
    for (int i = 0, count = lists.stream().mapToInt(List::size).max().orElse(0); i < count; i++) {
      List<@Nullable Object> row = new ArrayList<>();
      for (List<?> list : lists) {
        row.add(i < list.size() ? list.get(i) : null);
      }
      rows.add(row);
    }
    return rows;
  }
}
