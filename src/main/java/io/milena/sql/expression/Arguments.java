package io.milena.sql.expression;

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
  public interface Lambda {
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

  /** Returns whether the call has an argument at this index. */
  public boolean has(int index) {
    return index < values.length;
  }

  /** Returns whether any value is NULL. */
  public boolean hasNull() {
    for (Object value : values) {
      if (value == null) {
        return true;
      }
    }
    return false;
  }

  /** Returns a STRING. */
  public String string(int index) {
    return (String) get(index);
  }

  /** Returns a STRING, or a default if the argument was omitted. */
  public String string(int index, String omitted) {
    return has(index) ? string(index) : omitted;
  }

  /** Returns an INTEGER. */
  public int integer(int index) {
    return (Integer) get(index);
  }

  /** Returns an INTEGER, or a default if the argument was omitted. */
  public int integer(int index, int omitted) {
    return has(index) ? integer(index) : omitted;
  }

  /** Returns a number as a double. */
  public double real(int index) {
    return ((Number) get(index)).doubleValue();
  }

  /** Returns a copy of a BYTES value. */
  public byte[] bytes(int index) {
    return Values.bytes((ByteBuffer) get(index));
  }

  /** Returns a map. */
  @SuppressWarnings("unchecked")
  public Map<@Nullable Object, @Nullable Object> map(int index) {
    return (Map<@Nullable Object, @Nullable Object>) get(index);
  }

  /** Returns a lambda. */
  public Lambda lambda(int index) {
    return (Lambda) get(index);
  }
}
