package io.milena.connect.copy.verify;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.milena.connect.copy.RowText;
import io.milena.connect.copy.sink.Column;
import java.math.BigDecimal;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes a record's value and a database's value as the same text if they are equal. The kind of
 * the column decides how, because a sink may store a value in another type than its source.
 */
final class ColumnText {

  private static final Pattern TIME =
      Pattern.compile(
          "(?:(\\d{4}-\\d\\d-\\d\\d)[T"
              + " ])?(-?\\d{2,}:\\d\\d:\\d\\d)(?:\\.(\\d*?)0*)?(Z|[+-]\\d\\d(?::\\d\\d)?)?");

  private ColumnText() {}

  /** Returns the text for a value as {@link RowText#tree} shows it, or null for NULL. */
  static @Nullable String of(Column.Kind kind, JsonNode value) {
    if (value.isNull()) {
      return null;
    }
    return switch (kind) {
      case ARRAY -> RowText.of(elements(value));
      default -> normalized(kind, value.isContainerNode() ? RowText.of(value) : value.asText());
    };
  }

  /** Reads a column in a form that the database accepts again; bytes are in Base64. */
  static JsonNode read(Column.Kind kind, ResultSet row, int index) throws SQLException {
    JsonNodeFactory nodes = JsonNodeFactory.instance;
    if (kind == Column.Kind.ARRAY) {
      Array array = row.getArray(index);
      if (array == null) {
        return nodes.nullNode();
      }
      ArrayNode items = nodes.arrayNode();
      try (ResultSet item = array.getResultSet()) {
        while (item.next()) {
          items.add(read(Column.Kind.of(array.getBaseType(), array.getBaseTypeName()), item, 2));
        }
      }
      return items;
    }
    String text =
        switch (kind) {
          case BYTES -> {
            byte[] bytes = row.getBytes(index);
            yield bytes == null ? null : Base64.getEncoder().encodeToString(bytes);
          }
          case BOOLEAN -> row.getString(index) == null ? null : "" + row.getBoolean(index);
          default -> row.getString(index);
        };
    return text == null ? nodes.nullNode() : nodes.textNode(text);
  }

  /** The type of an array's elements is unknown here, so it is inferred from each. */
  private static JsonNode elements(JsonNode array) {
    ArrayNode items = JsonNodeFactory.instance.arrayNode();
    for (JsonNode item : array) {
      String text = item.asText();
      items.add(
          item.isNull()
              ? null
              : TIME.matcher(text).matches() ? time(text) : RowText.of(RowText.parse(text)));
    }
    return items;
  }

  private static String normalized(Column.Kind kind, String text) {
    try {
      return switch (kind) {
        case INTEGER, DECIMAL, BOOLEAN ->
            text.equals("true")
                ? "1"
                : text.equals("false") ? "0" : RowText.of(new BigDecimal(text));
        case FLOAT -> Float.toString(Float.parseFloat(text));
        case DOUBLE -> RowText.of(new BigDecimal(text));
        case JSON -> RowText.of(RowText.parse(text));
        case TIME, TIMESTAMP ->
            time(text.matches("\\d{4}-\\d\\d-\\d\\d") ? text + " 00:00:00" : text);
        default -> text;
      };
    } catch (NumberFormatException | DateTimeException _) {
      return text;
    }
  }

  /** Returns a time in UTC, without trailing zeros. A time without a zone is left where it is. */
  private static String time(String text) {
    Matcher parts = TIME.matcher(text);
    if (!parts.matches()) {
      return text;
    }
    String fraction = "." + Objects.toString(parts.group(3), "");
    String date = parts.group(1);
    if (parts.group(4) == null || parts.group(4).matches("Z|\\+00(:00)?")) {
      return Objects.toString(date, "") + " " + parts.group(2) + fraction;
    }
    LocalDateTime utc =
        LocalDateTime.parse(Objects.toString(date, "2000-01-01") + "T" + parts.group(2))
            .minusSeconds(ZoneOffset.of(parts.group(4)).getTotalSeconds());
    return (date == null ? "" : utc.toLocalDate())
        + " "
        + DateTimeFormatter.ISO_LOCAL_TIME.format(utc)
        + fraction;
  }
}
