package io.milena.connect.copy;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;

/** A change event of Debezium, before a transform has replaced it with its row. */
public record ChangeEvent(Struct envelope) {

  private static final String UNAVAILABLE = "__debezium_unavailable_value";
  private static final byte[] UNAVAILABLE_BYTES = UNAVAILABLE.getBytes(UTF_8);

  /** Returns the event that a record's value is, or null if it is anything else. */
  public static @Nullable ChangeEvent of(@Nullable Object value) {
    return value instanceof Struct struct
            && struct.schema().field("op") != null
            && struct.schema().field("source") != null
            && struct.schema().field("after") != null
            && struct.get("source") instanceof Struct
        ? new ChangeEvent(struct)
        : null;
  }

  /** Returns c, u, d, r for a row of a snapshot, or t for TRUNCATE. */
  public String operation() {
    return String.valueOf(envelope.get("op"));
  }

  /** Returns the row after the change, or null if there is none. */
  public @Nullable Struct row() {
    return envelope.get("after") instanceof Struct row ? row : null;
  }

  /** Returns a field of the event's source as text; empty if it has no such field. */
  public String source(String name) {
    Struct source = envelope.getStruct("source");
    return source.schema().field(name) == null ? "" : Objects.toString(source.get(name), "");
  }

  /** Returns SCHEMA.TABLE, or DATABASE.TABLE for a database without schemas. */
  public String table() {
    return (source("schema").isEmpty() ? source("db") : source("schema")) + "." + source("table");
  }

  /**
   * Returns whether a column holds Debezium's placeholder for a large value that PostgreSQL has not
   * logged, because an update left it unchanged.
   */
  public static boolean isUnavailable(@Nullable Object column) {
    return switch (column) {
      case String text ->
          text.equals(UNAVAILABLE)
              || text.equals("{\"" + UNAVAILABLE + "\":\"" + UNAVAILABLE + "\"}");
      case byte[] bytes -> Arrays.equals(bytes, UNAVAILABLE_BYTES);
      case ByteBuffer bytes -> bytes.equals(ByteBuffer.wrap(UNAVAILABLE_BYTES));
      case List<?> items when items.size() == 1 -> isUnavailable(items.getFirst());
      case List<?> items ->
          items.size() == UNAVAILABLE_BYTES.length
              && items.toString().equals(Arrays.toString(UNAVAILABLE_BYTES));
      case null, default -> false;
    };
  }
}
