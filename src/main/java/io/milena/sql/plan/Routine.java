package io.milena.sql.plan;

import io.milena.sql.expression.Evaluator;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlType;
import io.milena.sql.state.Processor;
import java.io.Serializable;
import java.util.List;

/**
 * A function or a view that the generated SQL refers to. Flink plans the scans, joins, groups and
 * windows of a query, but each expression is a routine, so that it has ksqlDB's semantics, and an
 * error affects only its row.
 */
public sealed interface Routine extends Serializable {

  /**
   * The text of the dead letter of a row for which a function has failed.
   *
   * @param expression the subject of a sentence, such as "the expression 10 / V"
   * @param inputs a field for each input of the function
   * @param key a field for each column that identifies the row, if these are known
   */
  record Origin(String expression, SqlType.Struct inputs, SqlType.Struct key)
      implements Serializable {}

  /** A scalar function. It is called with the values of its inputs, and then of the row's key. */
  record Scalar(
      List<Slot> inputs, SqlType type, Evaluator evaluator, boolean deterministic, Origin origin)
      implements Routine {

    /** Returns the routine that evaluates a term. */
    public static Scalar of(Term term, Origin origin) {
      return new Scalar(
          List.copyOf(term.inputs()), term.type(), term.evaluator(), term.deterministic(), origin);
    }
  }

  /** A table function. It returns a row for each struct in the array that {@code rows} computes. */
  record Table(Scalar rows) implements Routine {}

  /** A function without arguments that counts a row as skipped, and returns false. */
  record Skip() implements Routine {}

  /** An aggregate function with one argument. */
  record Aggregate(SqlType input, Aggregator aggregator) implements Routine {}

  /**
   * A view that a processor computes from another query. It has the key columns and the results.
   *
   * @param sql a SELECT of the key columns, the stream time and the inputs, which are named f0, f1
   *     and so on
   * @param updating whether the processor retracts rows
   */
  record Operator(
      String sql,
      List<SqlType> keys,
      List<SqlType> inputs,
      Processor processor,
      List<SqlType> results,
      boolean updating)
      implements Routine {}
}
