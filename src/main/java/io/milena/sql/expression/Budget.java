package io.milena.sql.expression;

import java.util.Arrays;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Limits the work of one evaluation. Queries share a heap, and nested lambdas could otherwise build
 * a value of any size. The outermost lambda keeps its budget at index 0 of the frame, in place of
 * the {@link ErrorListener}.
 */
final class Budget {
  /** The most characters and elements that an operation, or a lambda in total, can compute. */
  private static final long LIMIT = 16 << 20;

  /** The charge for an error, which takes much longer than a result. */
  private static final long ERROR_COST = 100;

  private final @Nullable ErrorListener errors;
  private long used;

  private Budget(@Nullable ErrorListener errors) {
    this.errors = errors;
  }

  /** Returns a copy of a frame, of at least the given size, for the body of a lambda. */
  static @Nullable Object[] enterLambda(@Nullable Object[] frame, int size) {
    @Nullable Object[] copy = Arrays.copyOf(frame, Math.max(frame.length, size));
    if (!(copy[0] instanceof Budget)) {
      copy[0] = new Budget((ErrorListener) copy[0]);
    }
    return copy;
  }

  /** Accounts for the result of an operation, and returns it. */
  static @Nullable Object charge(@Nullable Object[] frame, @Nullable Object result) {
    long used =
        result instanceof String text
            ? text.length()
            : result instanceof Collection<?> elements ? elements.size() : 0;
    if (frame.length > 0 && frame[0] instanceof Budget budget) {
      budget.used += used + 1;
      used = budget.used;
    }
    if (used > LIMIT) {
      throw new IllegalArgumentException("The expression computes too much data for one row");
    }
    return result;
  }

  /**
   * Returns the listener for the error of an operation, or null if the error must propagate. After
   * a lambda has exhausted its budget, the error belongs to the function that has called the
   * lambda.
   */
  static @Nullable ErrorListener chargeError(@Nullable Object[] frame) {
    Object context = frame.length == 0 ? null : frame[0];
    if (context instanceof Budget budget) {
      budget.used += ERROR_COST;
      return budget.used > LIMIT ? null : budget.errors;
    }
    return (ErrorListener) context;
  }
}
