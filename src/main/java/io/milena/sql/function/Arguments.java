package io.milena.sql.function;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The values that an operation receives for one row. The typed getters require a value. */
public final class Arguments {
  private final @Nullable Object[] values;

  /** The value of a lambda expression. */
  @FunctionalInterface
  interface Lambda {
    @Nullable Object call(@Nullable Object... arguments);
  }

  Arguments(@Nullable Object[] values) {
    this.values = values;
  }

  /** Returns all values. The list is also the value of a struct or an array of the arguments. */
  public List<@Nullable Object> all() {
    return Arrays.asList(values);
  }

  /** Returns a value, or null if it is NULL or was omitted. */
  public @Nullable Object nullable(int index) {
    return has(index) ? values[index] : null;
  }

  /** Returns a value that must not be NULL. */
  public Object get(int index) {
    return requireNonNull(values[index], "An argument is NULL");
  }

  /** Returns a number as a long. */
  public long bigint(int index) {
    return ((Number) get(index)).longValue();
  }

  /** Returns an array or a struct. */
  @SuppressWarnings("unchecked")
  public List<@Nullable Object> list(int index) {
    return (List<@Nullable Object>) get(index);
  }

  boolean has(int index) {
    return index < values.length;
  }

  boolean hasNull() {
    for (Object value : values) {
      if (value == null) {
        return true;
      }
    }
    return false;
  }

  String string(int index) {
    return (String) get(index);
  }

  String string(int index, String omitted) {
    return has(index) ? string(index) : omitted;
  }

  int integer(int index) {
    return (Integer) get(index);
  }

  int integer(int index, int omitted) {
    return has(index) ? integer(index) : omitted;
  }

  double real(int index) {
    return ((Number) get(index)).doubleValue();
  }

  byte[] bytes(int index) {
    return Values.bytes((ByteBuffer) get(index));
  }

  @SuppressWarnings("unchecked")
  Map<@Nullable Object, @Nullable Object> map(int index) {
    return (Map<@Nullable Object, @Nullable Object>) get(index);
  }

  Lambda lambda(int index) {
    return (Lambda) get(index);
  }
}
