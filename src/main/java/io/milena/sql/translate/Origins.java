package io.milena.sql.translate;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.function.Functions;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.Routine;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.ExpressionText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Remembers where the terms of a statement come from, so that a dead letter can name them. */
final class Origins {
  private static final int TEXT_LENGTH_MAX = 200;

  /** The expressions of the clauses and the arguments of aggregate functions, by fingerprint. */
  private final Map<String, Expression> expressions = new LinkedHashMap<>();

  private final Map<String, String> columns = new HashMap<>();
  private final Map<Slot, Expression> inputs = new HashMap<>();

  /** Records the expression of a term that is evaluated on its own. */
  void add(Term term, Expression expression) {
    if (term.slot() == null && !term.isConstant()) {
      expressions.putIfAbsent(term.fingerprint(), expression);
    }
  }

  /** Records an operand. The name of an aggregate's or a joined column's slot is not unique. */
  void addOperand(Term term, Expression expression) {
    boolean namesSlot =
        switch (expression) {
          case Expression.Reference column -> column.source() != null;
          case Expression.Call call -> Functions.isAggregate(call.name());
          default -> false;
        };
    if (namesSlot && term.inputs().size() == 1) {
      inputs.putIfAbsent(term.inputs().getFirst(), expression);
    }
  }

  void addColumn(Term term, String name) {
    columns.putIfAbsent(term.fingerprint(), name);
  }

  /** Describes a term, which can wrap the statement's expressions in conversions or a tuple. */
  Routine.Origin of(Term term, List<Slot> key) {
    List<String> found =
        expressions.containsKey(term.fingerprint())
            ? List.of(term.fingerprint())
            : expressions.keySet().stream().filter(term.fingerprint()::contains).toList();
    return new Routine.Origin(
        found.isEmpty()
            ? "an expression"
            : found.stream().map(this::describe).collect(joining(" or ")),
        struct(
            term.inputs(), slot -> inputs.containsKey(slot) ? text(inputs.get(slot)) : slot.name()),
        struct(key, Slot::name));
  }

  private static SqlType.Struct struct(List<Slot> slots, Function<Slot, String> naming) {
    Set<String> taken = new HashSet<>();
    List<SqlType.Field> fields = new ArrayList<>();
    for (Slot slot : slots) {
      String name = SelectList.unique(naming.apply(slot), taken);
      taken.add(name);
      fields.add(new SqlType.Field(name, slot.type()));
    }
    return new SqlType.Struct(fields);
  }

  private String describe(String fingerprint) {
    String column = columns.get(fingerprint);
    return "the expression "
        + text(requireNonNull(expressions.get(fingerprint)))
        + (column == null ? "" : " of the column " + Names.quote(column));
  }

  private static String text(Expression expression) {
    String text = ExpressionText.of(expression);
    return text.length() > TEXT_LENGTH_MAX ? text.substring(0, TEXT_LENGTH_MAX) + "..." : text;
  }
}
