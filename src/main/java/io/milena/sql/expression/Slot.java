package io.milena.sql.expression;

import io.milena.sql.model.SqlType;
import java.io.Serializable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An input of expressions: a column at some stage of a query, or a lambda parameter.
 *
 * @param index the position of the value in a frame, which is positive and unique in a statement
 * @param name a description for error messages and query plans
 */
public record Slot(int index, String name, SqlType type) implements Serializable {
  /** Returns a frame that has a listener, and room for the values of some slots. */
  public static @Nullable Object[] newFrame(List<Slot> slots, ErrorListener errors) {
    int last = 0;
    for (Slot slot : slots) {
      last = Math.max(last, slot.index);
    }
    @Nullable Object[] frame = new Object[last + 1];
    frame[0] = errors;
    return frame;
  }
}
