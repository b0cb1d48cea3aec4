package io.milena.sql.function;

import io.milena.sql.expression.Term;
import io.milena.sql.model.SqlType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A call of a function, through which the function reaches its arguments and its query. */
public interface CallSite {

  /** Returns the number of arguments. */
  int size();

  /** Returns an argument, or null if it is a lambda expression. */
  @Nullable Term argument(int index);

  /** Returns the name that an argument consists of, such as MINUTES, or else null. */
  @Nullable String keyword(int index);

  /** Returns an argument as a {@link Term#lambda} with these parameters, or null if it is none. */
  @Nullable Term lambda(int index, List<SqlType> parameters);

  /** Adds an aggregation to the query, and returns its result for the current group. */
  Term aggregate(Aggregator aggregator, Term input);

  /**
   * Returns two BIGINT terms that order the rows of a group by their arrival. They are NULL if the
   * rows reach the aggregator in that order anyway.
   */
  List<Term> arrivalOrder();

  /**
   * Returns whether rows can leave their group again, as those of a table do in a continuous query.
   */
  boolean retractsRows();

  /** Returns whether the query has version 2 of the plans, whose aggregates have lower limits. */
  boolean hasVersion2Limits();

  /** Makes the query return a row for each element of an array, and returns the element. */
  Term explode(Term array);
}
