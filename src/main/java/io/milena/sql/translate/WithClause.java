package io.milena.sql.translate;

import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.TimePatterns;
import io.milena.sql.model.TimestampColumn;
import io.milena.sql.model.Window;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement.Property;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The properties of a WITH clause. Any property that is not listed here is rejected. */
final class WithClause {
  private static final List<String> FORMAT_OPTIONS =
      List.of(
          "VALUE_DELIMITER",
          "KEY_DELIMITER",
          Definition.TIME_PRECISION,
          Definition.WRAP_KEY,
          "WRAP_SINGLE_VALUE",
          "VALUE_SCHEMA_FULL_NAME",
          "KEY_SCHEMA_FULL_NAME",
          "VALUE_AVRO_SCHEMA_FULL_NAME");

  private static final List<String> NAMES =
      Grouping.concat(
          List.of(
              "KAFKA_TOPIC",
              "VALUE_FORMAT",
              "KEY_FORMAT",
              "FORMAT",
              "PARTITIONS",
              "REPLICAS",
              "RETENTION_MS",
              "TIMESTAMP",
              "TIMESTAMP_FORMAT",
              "WINDOW_TYPE",
              "WINDOW_SIZE"),
          FORMAT_OPTIONS);

  private final Position statement;
  private final Map<String, Property> properties = new HashMap<>();

  WithClause(Position statement, List<Property> list) {
    this.statement = statement;
    for (Property property : list) {
      if (!NAMES.contains(property.name())) {
        throw new SqlException(
            property.position(),
            "The property " + property.name() + " is not supported.",
            property.name().equals("KEY")
                ? "Write KEY or PRIMARY KEY after the type of the key column."
                : Names.suggest(property.name(), NAMES));
      } else if (properties.put(property.name(), property) != null) {
        throw error(property.name(), "is specified twice.", "Remove one of them.");
      }
    }
  }

  @Nullable String text(String name) {
    Property property = properties.get(name);
    return property == null ? null : property.value();
  }

  @Nullable Long number(String name, long min, long max) {
    String text = text(name);
    if (text == null) {
      return null;
    } else if (!text.matches("-?\\d{1,18}")
        || Long.parseLong(text) < min
        || Long.parseLong(text) > max) {
      throw error(name, "is invalid.", "Use a whole number from " + min + " to " + max + ".");
    }
    return Long.parseLong(text);
  }

  /** Returns KEY_FORMAT or VALUE_FORMAT, or else FORMAT. */
  @Nullable Format format(String name) {
    if (text(name) != null && text("FORMAT") != null) {
      throw error(name, "cannot be combined with FORMAT.", "Use KEY_FORMAT and VALUE_FORMAT.");
    }
    return constant(text(name) == null ? "FORMAT" : name, Format.values());
  }

  Map<String, String> formatOptions() {
    Map<String, String> options = new HashMap<>();
    properties.forEach((name, property) -> options.put(name, property.value()));
    options.keySet().retainAll(FORMAT_OPTIONS);
    for (String name : List.of("VALUE_DELIMITER", "KEY_DELIMITER")) {
      if (!options.getOrDefault(name, ",").matches("(?s).|SPACE|TAB")) {
        throw error(name, "is invalid.", "Use one character, 'SPACE' or 'TAB'.");
      }
    }
    for (String name : List.of(Definition.WRAP_KEY, "WRAP_SINGLE_VALUE")) {
      if (!options.getOrDefault(name, "true").matches("(?i)true|false")) {
        throw error(name, "is invalid.", "Use true or false.");
      }
    }
    if (!options.getOrDefault(Definition.TIME_PRECISION, "6").matches("[369]")) {
      throw error(Definition.TIME_PRECISION, "is invalid.", "Use 3, 6 or 9.");
    }
    return options;
  }

  @Nullable Window window() {
    Window.Type type = constant("WINDOW_TYPE", Window.Type.values());
    Property size = properties.get("WINDOW_SIZE");
    if ((size != null) != (type == Window.Type.TUMBLING || type == Window.Type.HOPPING)) {
      throw error(
          "WINDOW_SIZE",
          "is required for tumbling and hopping windows, and not allowed otherwise.",
          "Write, for example, WINDOW_TYPE = 'TUMBLING', WINDOW_SIZE = '1 HOUR'.");
    }
    long sizeMs =
        size == null ? 0 : Parser.parseDuration(new Script.Entry(size.value(), size.position()));
    return type == null ? null : new Window(type, sizeMs);
  }

  @Nullable TimestampColumn timestamp(List<Column> columns) {
    String name = text("TIMESTAMP");
    String format = text("TIMESTAMP_FORMAT");
    if (name == null && format != null) {
      throw error("TIMESTAMP_FORMAT", "needs a column.", "Name the column with TIMESTAMP.");
    } else if (name == null || (name.equalsIgnoreCase(Column.ROWTIME.name()) && format == null)) {
      return null;
    }
    Column column = column(name, columns);
    SqlType type = column.type();
    if (format == null
        ? type != Primitive.BIGINT && !type.isTimestamp()
        : type != Primitive.STRING) {
      throw error(
          "TIMESTAMP",
          "names a column of the type " + type + ".",
          "Use a BIGINT or TIMESTAMP column, or a STRING column together with TIMESTAMP_FORMAT.");
    }
    try {
      TimePatterns.formatter(format == null ? "" : format);
    } catch (IllegalArgumentException e) {
      throw error(
          "TIMESTAMP_FORMAT",
          "is invalid (" + e.getMessage() + ").",
          "Use a pattern such as 'yyyy-MM-dd HH:mm:ss'.");
    }
    return new TimestampColumn(column.name(), format);
  }

  private Column column(String name, List<Column> columns) {
    boolean quoted = name.matches("`.+`|\".+\"");
    String text = quoted ? name.substring(1, name.length() - 1) : name;
    List<Column> found = new Identifier(statement, text, quoted).select(columns, Column::name);
    if (found.size() != 1) {
      throw error(
          "TIMESTAMP",
          "names no column.",
          columns.isEmpty()
              ? "Declare the columns after the name."
              : Names.suggest(text, columns.stream().map(Column::name).toList()));
    }
    return found.getFirst();
  }

  private <E extends Enum<E>> @Nullable E constant(String name, E[] constants) {
    String text = text(name);
    if (text == null) {
      return null;
    }
    List<String> names = Arrays.stream(constants).map(Enum::name).toList();
    return Arrays.stream(constants)
        .filter(constant -> constant.name().equalsIgnoreCase(text))
        .findFirst()
        .orElseThrow(() -> error(name, "cannot be '" + text + "'.", Names.suggest(text, names)));
  }

  /** Returns an error at the property, or at the statement if the property is absent. */
  SqlException error(String name, String predicate, String suggestion) {
    Property property = properties.get(name);
    return new SqlException(
        property == null ? statement : property.position(), name + " " + predicate, suggestion);
  }
}
