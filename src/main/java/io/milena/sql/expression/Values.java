package io.milena.sql.expression;

import static java.util.stream.Collectors.joining;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.TimePatterns;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Compares and prints the Java values that {@link SqlType} describes. */
public final class Values {
  /** The most characters or elements that a function adds to a value. */
  static final int MAX_GENERATED = 1_000_000;

  private Values() {}

  /** Returns the result of a cast to STRING. BYTES are printed in Base64. */
  public static String text(SqlType type, @Nullable Object value) {
    return switch (value) {
      case null -> "null";
      case BigDecimal number -> number.toPlainString();
      case Instant instant -> TimePatterns.TIMESTAMP.format(instant);
      case LocalTime time -> DateTimeFormatter.ISO_LOCAL_TIME.format(time);
      case ByteBuffer buffer -> Base64.getEncoder().encodeToString(bytes(buffer));
      case List<?> fields when type instanceof SqlType.Struct struct -> text(struct, fields);
      case List<?> elements ->
          elements.stream()
              .map(element -> text(type.components().getFirst(), element))
              .collect(joining(", ", "[", "]"));
      case Map<?, ?> map ->
          map.entrySet().stream()
              .map(e ->
                  text(Primitive.STRING, e.getKey())
                      + "="
                      + text(type.components().getLast(), e.getValue()))
              .collect(joining(", ", "{", "}"));
      default -> value.toString();
    };
  }

  private static String text(SqlType.Struct struct, List<?> values) {
    StringJoiner joiner = new StringJoiner(",", "Struct{", "}");
    for (int i = 0; i < values.size(); i++) {
      SqlType.Field field = struct.fields().get(i);
      if (values.get(i) != null) {
        joiner.add(field.name() + "=" + text(field.type(), values.get(i)));
      }
    }
    return joiner.toString();
  }

  /** Returns a copy of the content of a BYTES value. */
  public static byte[] bytes(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    return bytes;
  }

  /** Compares two values of the same {@linkplain SqlType#isOrdered ordered} type. */
  @SuppressWarnings("unchecked")
  public static int compare(Object first, Object second) {
    return switch (first) {
      // Adding zero turns -0.0 into 0.0.
      case Double number -> Double.compare(number + 0.0, (Double) second + 0.0);
      case ByteBuffer buffer -> Arrays.compareUnsigned(bytes(buffer), bytes((ByteBuffer) second));
      default -> ((Comparable<Object>) first).compareTo(second);
    };
  }

  /** Returns whether two values of the same type are equal. NULL equals NULL. */
  public static boolean same(@Nullable Object first, @Nullable Object second) {
    if (first == null || second == null) {
      return first == null && second == null;
    }
    return first instanceof Double ? compare(first, second) == 0 : first.equals(second);
  }

  /** Fails the evaluation if a function is about to generate an excessive value. */
  public static void checkGenerated(long size) {
    if (size > MAX_GENERATED) {
      throw new IllegalArgumentException("The result would exceed the size " + MAX_GENERATED);
    }
  }
}
