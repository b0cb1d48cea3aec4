package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.milena.sql.model.SqlType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the values of one type as the JSON of a record. The bytes are those of {@link JsonValues},
 * on which the partitions of keys depend, but the common types need no tree. This class is not
 * thread-safe.
 */
final class JsonWriter {
  /** A buffer that a large record has grown beyond this many characters is not kept. */
  private static final int KEPT_CAPACITY_MAX = 1 << 16;

  private interface ValueWriter {
    void write(Object value, StringBuilder out);
  }

  private final ValueWriter root;
  private StringBuilder buffer = new StringBuilder();

  JsonWriter(SqlType type) {
    this.root = writer(type);
  }

  /** Returns the UTF-8 text of a value. */
  byte[] write(Object value) {
    buffer.setLength(0);
    root.write(value, buffer);
    byte[] json = buffer.toString().getBytes(UTF_8);
    if (buffer.capacity() > KEPT_CAPACITY_MAX) {
      buffer = new StringBuilder();
    }
    return json;
  }

  private static ValueWriter writer(SqlType type) {
    return switch (type) {
      case SqlType.Struct struct -> struct(struct);
      case SqlType.Primitive.STRING -> (value, out) -> string((String) value, out);
      case SqlType.Primitive.INTEGER, SqlType.Primitive.BIGINT ->
          (value, out) -> out.append(((Number) value).longValue());
      case SqlType.Primitive.DOUBLE ->
          (value, out) -> {
            if (Double.isFinite((Double) value)) {
              out.append((double) value);
            } else {
              string(value.toString(), out);
            }
          };
      case SqlType.Decimal _ -> (value, out) -> out.append(Scalars.toText(value, JsonStyle.RECORD));
      default ->
          (value, out) ->
              out.append(JsonValues.toText(JsonValues.toJson(value, type, JsonStyle.RECORD)));
    };
  }

  private static ValueWriter struct(SqlType.Struct type) {
    ValueWriter[] writers =
        type.components().stream().map(JsonWriter::writer).toArray(ValueWriter[]::new);
    String[] prefixes = new String[writers.length];
    for (int i = 0; i < prefixes.length; i++) {
      StringBuilder prefix = new StringBuilder(i == 0 ? "" : ",");
      string(type.fields().get(i).name(), prefix);
      prefixes[i] = prefix.append(':').toString();
    }
    return (struct, out) -> {
      List<?> values = (List<?>) struct;
      out.append('{');
      for (int i = 0; i < values.size(); i++) {
        nullable(writers[i], values.get(i), out.append(prefixes[i]));
      }
      out.append('}');
    };
  }

  private static void nullable(ValueWriter writer, @Nullable Object value, StringBuilder out) {
    if (value == null) {
      out.append("null");
    } else {
      writer.write(value, out);
    }
  }

  private static void string(String text, StringBuilder out) {
    out.append('"');
    if (needsEscapes(text)) {
      JsonStringEncoder.getInstance().quoteAsString(text, out);
    } else {
      out.append(text);
    }
    out.append('"');
  }

  private static boolean needsEscapes(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c == '"' || c == '\\') {
        return true;
      }
    }
    return false;
  }
}
