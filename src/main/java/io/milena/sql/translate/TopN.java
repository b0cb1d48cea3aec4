package io.milena.sql.translate;

import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Expression.Operator;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Query;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A subquery of which only the first rows of each partition are used.
 *
 * @param rows the highest row number that passes the filter of the query that reads it
 * @param needsNumbers whether that query distinguishes those rows by their numbers. If not, a new
 *     row need not update all rows after it.
 */
record TopN(long rows, boolean needsNumbers) {
  /**
   * Returns the limit of a subquery, or null if it has none.
   *
   * @param query a subquery, which may select {@code ROW_NUMBER()} under an alias
   * @param reader the query whose only source it is
   */
  static @Nullable TopN of(Query query, @Nullable Query reader) {
    Expression filter = reader == null ? null : reader.where();
    for (Query.Item item : query.select()) {
      if (reader != null
          && filter != null
          && item instanceof Query.Single(Expression.Over over, Identifier alias)
          && alias != null
          && over.call().name().equals(OverWindows.ROW_NUMBER)
          && over.graceMs() == null) {
        List<Expression> tests = Binder.conjuncts(filter);
        return tests.stream()
            .flatMap(test -> Stream.ofNullable(limit(test, alias)))
            .min(Long::compare)
            .map(rows -> new TopN(rows, needsNumbers(reader, tests, alias)))
            .orElse(null);
      }
    }
    return null;
  }

  /** The number is in the key of the rows, which only an aggregation discards. */
  private static boolean needsNumbers(Query reader, List<Expression> tests, Identifier alias) {
    return !QueryPlanner.aggregates(reader)
        || reader.select().stream().anyMatch(Query.AllColumns.class::isInstance)
        || Stream.of(
                QueryPlanner.selected(reader),
                reader.groupBy().stream(),
                Stream.ofNullable(reader.having()),
                tests.stream().filter(test -> !isUpperBound(test, alias)))
            .flatMap(expressions -> expressions)
            .anyMatch(expression -> mayRead(expression, alias));
  }

  private static boolean isUpperBound(Expression test, Identifier alias) {
    return limit(test, alias) != null
        && test instanceof Expression.Operation(_, Operator operator, _)
        && (operator == Operator.LESS || operator == Operator.LESS_OR_EQUAL);
  }

  private static boolean mayRead(Expression expression, Identifier alias) {
    return expression instanceof Expression.Exists
        || names(expression, alias)
        || expression.operands().stream().anyMatch(operand -> mayRead(operand, alias));
  }

  private static boolean names(Expression expression, Identifier alias) {
    return expression instanceof Expression.Reference column
        && !column.name().select(List.of(alias), Identifier::name).isEmpty();
  }

  private static @Nullable Long limit(Expression test, Identifier alias) {
    if (test instanceof Expression.Operation(_, Operator operator, List<Expression> operands)
        && !operands.isEmpty()
        && names(operands.getFirst(), alias)
        && operands.getLast() instanceof Expression.Literal(_, Integer bound, _)) {
      return switch (operator) {
        case EQUAL, LESS_OR_EQUAL, BETWEEN -> Math.max(1L, bound);
        case LESS -> Math.max(1L, bound - 1L);
        default -> null;
      };
    }
    return null;
  }
}
