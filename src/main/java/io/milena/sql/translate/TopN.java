package io.milena.sql.translate;

import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Expression.Operator;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Query;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Recognizes the subqueries of which only the first rows of each partition are used. */
final class TopN {
  private TopN() {}

  /**
   * Returns the highest row number that passes a filter, or null if there is no such limit.
   *
   * @param query a subquery, which may select {@code ROW_NUMBER()} under an alias
   * @param filter the WHERE condition of the query that reads it
   */
  static @Nullable Long limit(Query query, @Nullable Expression filter) {
    for (Query.Item item : query.select()) {
      if (filter != null
          && item instanceof Query.Single(Expression.Over over, Identifier alias)
          && alias != null
          && over.call().name().equals(OverWindows.ROW_NUMBER)
          && over.graceMs() == null) {
        return Binder.conjuncts(filter).stream()
            .flatMap(test -> Stream.ofNullable(limit(test, alias)))
            .min(Long::compare)
            .orElse(null);
      }
    }
    return null;
  }

  private static @Nullable Long limit(Expression test, Identifier alias) {
    if (test instanceof Expression.Operation(_, Operator operator, List<Expression> operands)
        && operands.getFirst() instanceof Expression.Reference column
        && !column.name().select(List.of(alias), Identifier::name).isEmpty()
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
