package io.milena.sql.function;

import io.milena.sql.model.SqlType;
import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * Folds the values of a group into a state, which is itself a SQL value so that Flink can store it.
 * The state is null before the first value. A method can modify and return the state it is given.
 */
public interface Aggregator extends Serializable {

  /** Returns the type of the state. A change makes existing checkpoints unreadable. */
  SqlType stateType();

  /** Returns the type of {@link #result}. */
  default SqlType resultType() {
    return stateType();
  }

  /** Returns the state after one more row, whose input is not NULL. */
  Object add(@Nullable Object state, Object input);

  /** Returns the state of the rows of both states. */
  Object merge(Object first, Object second);

  /** Returns the aggregate value. */
  default @Nullable Object result(@Nullable Object state) {
    return state;
  }

  /**
   * Returns the call of Flink's equivalent function, with {@code %s} for the input, or null if
   * there is none. Flink's functions are faster, and all of them can aggregate a table.
   */
  default @Nullable String flinkCall() {
    return null;
  }

  /**
   * An aggregator of distinct values. A caller can avoid its large state by removing duplicates.
   */
  interface Distinct extends Aggregator {
    /** Returns the type of the values. */
    SqlType type();

    /** Returns the aggregator that has the same result if it gets each value only once. */
    Aggregator ofNewValues();
  }

  /** An aggregator that can aggregate a table, whose rows are replaced and deleted. */
  interface Retractable extends Aggregator {
    /** Returns the state without a row that was added earlier. */
    Object remove(Object state, Object input);
  }
}
