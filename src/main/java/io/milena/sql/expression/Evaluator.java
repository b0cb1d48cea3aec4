package io.milena.sql.expression;

import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/** The code of an expression. It is serializable, because Flink sends it to its tasks. */
@FunctionalInterface
public interface Evaluator extends Serializable {

  /**
   * Computes the value for one row.
   *
   * @param frame the values of the row, at the {@linkplain Slot#index indexes of their slots}
   * @throws RuntimeException if a value is invalid for an operation, as in a division by zero, and
   *     the frame has no {@link ErrorListener}
   */
  @Nullable Object evaluate(@Nullable Object[] frame);
}
