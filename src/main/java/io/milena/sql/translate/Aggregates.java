package io.milena.sql.translate;

import io.milena.sql.expression.Term;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlType.Primitive;
import java.util.List;

/** Receives the calls of aggregate functions on some rows, such as those of a group. */
interface Aggregates {
  /** Adds a call, and returns its result. */
  Term add(Position position, Aggregator aggregator, Term argument);

  /**
   * Implements {@link io.milena.sql.function.CallSite#arrivalOrder} for rows that arrive in order.
   */
  default List<Term> arrivalOrder() {
    Term none = Term.literal(null, Primitive.BIGINT);
    return List.of(none, none);
  }

  /** Implements {@link io.milena.sql.function.CallSite#retractsRows}. */
  default boolean retractsRows() {
    return false;
  }
}
