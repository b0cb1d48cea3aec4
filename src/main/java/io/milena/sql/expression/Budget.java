package io.milena.sql.expression;

import java.util.Arrays;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Limits the work of one evaluation. Queries share a heap, and nested lambdas could otherwise build
 * a value of any size. The outermost lambda keeps its budget at index 0 of the frame.
 */
final class Budget {
  /** The most characters and elements that an operation, or a lambda in total, can compute. */
  private static final long LIMIT = 16 << 20;

  private long used;

  private Budget() {}

  /** Returns a copy of a frame, of at least the given size, for the body of a lambda. */
  static @Nullable Object[] enterLambda(@Nullable Object[] frame, int size) {
    @Nullable Object[] copy = Arrays.copyOf(frame, Math.max(frame.length, size));
    if (copy[0] == null) {
      copy[0] = new Budget();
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
}
