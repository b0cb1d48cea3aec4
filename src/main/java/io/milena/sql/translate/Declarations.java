package io.milena.sql.translate;

import static java.util.Objects.requireNonNullElse;

import io.milena.sql.expression.Types;
import io.milena.sql.model.Column;
import io.milena.sql.model.Column.Role;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.Window;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds and validates the definition that a CREATE statement declares. */
public final class Declarations {
  /** The type of a HEADERS column. */
  public static final SqlType HEADERS = Parser.parseType("ARRAY<STRUCT<KEY STRING, VALUE BYTES>>");

  private static final Set<SqlType> KAFKA_TYPES =
      Set.of(
          Primitive.INTEGER, Primitive.BIGINT, Primitive.DOUBLE, Primitive.STRING, Primitive.BYTES);

  private Declarations() {}

  /** Finds the columns that a statement does not declare. */
  @FunctionalInterface
  public interface Schemas {
    /**
     * Returns the columns of a topic's keys or values, or none if they are unknown. It is called
     * for keys only if their format {@linkplain Format#hasSchema has a schema}.
     */
    List<Column> columns(String topic, Format format, boolean isKey);
  }

  /**
   * Returns the stream or table that reads an existing or new topic.
   *
   * @throws SqlException if the columns or the properties are invalid
   */
  public static Translation.Sink declare(Statement.Create statement, Schemas schemas) {
    WithClause with = new WithClause(statement.position(), statement.properties());
    String topic = with.text("KAFKA_TOPIC");
    Format keyFormat = requireNonNullElse(with.format("KEY_FORMAT"), Format.KAFKA);
    Format valueFormat = with.format("VALUE_FORMAT");
    if (topic == null || valueFormat == null) {
      throw with.error(
          topic == null ? "KAFKA_TOPIC" : "VALUE_FORMAT",
          "is missing.",
          "Write, for example, WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'JSON').");
    }
    List<Column> columns = declaredColumns(statement);
    if (with.format("KEY_FORMAT") == null
        && valueFormat.hasSchema()
        && columns.stream().anyMatch(c -> c.role() == Role.KEY)
        && !schemas.columns(topic, valueFormat, true).isEmpty()) {
      keyFormat = valueFormat; // The format KAFKA would take the schema ID for a part of the key.
    }
    if (keyFormat.hasSchema() && columns.stream().noneMatch(c -> c.role() == Role.KEY)) {
      columns.addAll(0, schemas.columns(topic, keyFormat, true));
    }
    if (columns.stream().noneMatch(c -> c.role() == Role.VALUE)) {
      // A value can repeat a field of the key. The key column then represents both.
      List<String> declared = columns.stream().map(Column::name).toList();
      valueColumns(schemas.columns(topic, valueFormat, false), with).stream()
          .filter(column -> declared.stream().noneMatch(column.name()::equalsIgnoreCase))
          .forEach(columns::add);
    }
    Definition definition =
        new Definition(
            statement.name().name(),
            statement.kind(),
            topic,
            columns,
            keyFormat,
            valueFormat,
            with.formatOptions(),
            with.timestamp(columns),
            with.window());
    checkColumns(statement.position(), definition);
    return validated(definition, with);
  }

  /**
   * Returns a statement that reads keys as the query that has created its topic writes them, unless
   * the statement specifies otherwise. The default format would silently misread a record with
   * fields.
   *
   * @throws SqlException if the statement has other key columns
   */
  public static Statement.Create withKeysOf(Definition result, Statement.Create statement) {
    WithClause with = new WithClause(statement.position(), statement.properties());
    List<String> declared =
        statement.columns().stream()
            .map(Statement.ColumnDeclaration::column)
            .filter(c -> c.role() == Role.KEY)
            .map(c -> Names.folded(c.name()))
            .toList();
    Format format = with.format("KEY_FORMAT");
    if (!result.topic().equals(with.text("KAFKA_TOPIC"))
        || !Boolean.parseBoolean(result.formatOptions().get(Definition.WRAP_KEY))
        || with.text(Definition.WRAP_KEY) != null
        || declared.isEmpty()
        || (format != null && format != result.keyFormat())) {
      return statement;
    }
    List<String> written =
        result.columns(Role.KEY).stream().map(c -> Names.folded(c.name())).toList();
    if (!written.containsAll(declared)) {
      throw new SqlException(
          statement.position(),
          "The keys of topic '%s' have the fields %s."
              .formatted(result.topic(), String.join(", ", written)),
          "Give the key columns these names.");
    }
    List<Statement.Property> properties = new ArrayList<>(statement.properties());
    properties.add(new Statement.Property(statement.position(), Definition.WRAP_KEY, "true"));
    if (format == null) {
      properties.add(
          new Statement.Property(statement.position(), "KEY_FORMAT", result.keyFormat().name()));
    }
    return new Statement.Create(
        statement.position(),
        statement.kind(),
        statement.name(),
        statement.ifExists(),
        statement.readOnly(),
        statement.columns(),
        properties);
  }

  /** Returns the columns of a schema. An unwrapped record is the single column ROWVAL. */
  private static List<Column> valueColumns(List<Column> fields, WithClause with) {
    if (!"false".equalsIgnoreCase(with.text("WRAP_SINGLE_VALUE"))
        || fields.stream().allMatch(field -> field.name().equals("ROWVAL"))) {
      return fields;
    }
    return List.of(
        Column.value(
            "ROWVAL",
            new SqlType.Struct(
                fields.stream()
                    .map(field -> new SqlType.Field(field.name(), field.type()))
                    .toList())));
  }

  /**
   * Returns the sink of CREATE ... AS SELECT. Its formats default to those of the source, except
   * where a sink connector could not read them.
   */
  static Translation.Sink derive(
      Statement.CreateAs statement,
      List<Column> columns,
      Definition source,
      @Nullable Window window,
      Plan plan) {
    WithClause with = new WithClause(statement.position(), statement.properties());
    if (with.window() != null) {
      throw with.error("WINDOW_TYPE", "is determined by the query.", "Remove it.");
    }
    String name = statement.name().name();
    boolean suitsSinks = plan.version() != PlanVersion.V2;
    Format valueFormat =
        requireNonNullElse(
            with.format("VALUE_FORMAT"),
            suitsSinks && hasConnectSchema(source)
                ? withSchema(columns)
                : inherited(source.valueFormat(), columns, Role.VALUE));
    Format keyFormat =
        requireNonNullElse(
            with.format("KEY_FORMAT"), inherited(source.keyFormat(), columns, Role.KEY));
    Map<String, String> options = new HashMap<>(source.formatOptions());
    options
        .keySet()
        .removeIf(option ->
            !option.endsWith("_DELIMITER")
                && !(suitsSinks && option.equals(Definition.TIME_PRECISION)));
    if (suitsSinks && statement.kind() == Definition.Kind.TABLE) {
      boolean getsRecordKey =
          with.format("KEY_FORMAT") == null
              && isStructured(valueFormat)
              && (valueFormat.hasSchema() || window != null || !isText(keyFormat, columns));
      keyFormat = getsRecordKey ? valueFormat : keyFormat;
      if (getsRecordKey
          || (isStructured(keyFormat)
              && Boolean.parseBoolean(source.formatOptions().get(Definition.WRAP_KEY)))) {
        options.put(Definition.WRAP_KEY, "true");
      }
    }
    if (statement.kind() == Definition.Kind.TABLE && plan.storesNullKeys()) {
      options.put(Definition.NULLABLE_KEY, "true");
    }
    options.putAll(with.formatOptions());
    String topic = requireNonNullElse(with.text("KAFKA_TOPIC"), name);
    return validated(
        new Definition(
            name,
            statement.kind(),
            topic,
            columns,
            keyFormat,
            valueFormat,
            options,
            with.timestamp(columns),
            window),
        with);
  }

  private static boolean hasConnectSchema(Definition source) {
    return Stream.of(Definition.CONNECT_SCHEMA, Definition.FOUND_CONNECT_SCHEMA)
        .anyMatch(source.formatOptions()::containsKey);
  }

  /** Returns a format with a schema that allows the names of the columns. */
  private static Format withSchema(List<Column> columns) {
    return new SqlType.Struct(
                columns.stream().map(c -> new SqlType.Field(c.name(), c.type())).toList())
            .hasPlainNames()
        ? Format.AVRO
        : Format.JSON_SR;
  }

  private static boolean isStructured(Format format) {
    return format == Format.JSON || format.hasSchema();
  }

  /** Returns whether keys are text, which a reader can use without knowing their format. */
  private static boolean isText(Format keyFormat, List<Column> columns) {
    return keyFormat != Format.KAFKA
        || columns.stream().allMatch(c -> c.role() != Role.KEY || c.type() == Primitive.STRING);
  }

  /** Returns the format of the source if it can hold the columns, and otherwise JSON. */
  private static Format inherited(Format format, List<Column> columns, Role role) {
    return holds(format, columns.stream().filter(c -> c.role() == role).toList())
        ? format
        : Format.JSON;
  }

  static boolean holds(Format format, List<Column> columns) {
    return switch (format) {
      case NONE -> columns.isEmpty();
      case KAFKA ->
          columns.size() <= 1 && columns.stream().allMatch(c -> KAFKA_TYPES.contains(c.type()));
      case DELIMITED -> columns.stream().allMatch(c -> c.type().components().isEmpty());
      default -> true;
    };
  }

  private static List<Column> declaredColumns(Statement.Create statement) {
    List<Column> columns = new ArrayList<>();
    Set<String> names = new HashSet<>();
    for (Statement.ColumnDeclaration declaration : statement.columns()) {
      Column column = declaration.column();
      checkName(declaration.position(), column.name(), names);
      SqlType required =
          switch (column.role()) {
            case HEADERS -> HEADERS;
            case HEADER -> Primitive.BYTES;
            default -> column.type();
          };
      if (!required.equals(column.type())) {
        throw new SqlException(
            declaration.position(),
            "The header column has the wrong type.",
            "Declare it as " + required + ".");
      } else if (column.role() == Role.KEY && Types.hasMap(column.type())) {
        throw new SqlException(
            declaration.position(),
            "A key cannot contain a map.",
            "Declare it as a STRUCT or a STRING.");
      }
      columns.add(column);
    }
    return columns;
  }

  private static void checkColumns(Position position, Definition definition) {
    Set<String> names = new HashSet<>();
    definition.columns().forEach(column -> checkName(position, column.name(), names));
    if (definition.columns().isEmpty()
        || (definition.columns(Role.VALUE).isEmpty() && definition.valueFormat().hasSchema())) {
      throw new SqlException(
          position,
          "No value columns are declared, and the topic '"
              + definition.topic()
              + "' has no schema.",
          "List the columns after the name, as in (id INT KEY, name STRING).");
    } else if (definition.kind() == Definition.Kind.TABLE
        && definition.columns(Role.KEY).isEmpty()) {
      throw new SqlException(
          position, "A table needs a key.", "Declare a column such as (id STRING PRIMARY KEY).");
    }
  }

  /** Rejects the name of a stored column if it is reserved or taken, and otherwise takes it. */
  static void checkName(Position position, String name, Set<String> taken) {
    if (isReserved(name) || !taken.add(name)) {
      throw new SqlException(
          position,
          "The column name "
              + Names.quote(name)
              + (isReserved(name) ? " is reserved." : " is used twice."),
          "Give the column another name.");
    }
  }

  static boolean isReserved(String name) {
    return Stream.of(
            Column.ROWTIME,
            Column.ROWPARTITION,
            Column.ROWOFFSET,
            Column.WINDOWSTART,
            Column.WINDOWEND)
        .anyMatch(column -> column.name().equals(name));
  }

  private static Translation.Sink validated(Definition definition, WithClause with) {
    if (!holds(definition.keyFormat(), definition.columns(Role.KEY))) {
      throw with.error(
          "KEY_FORMAT",
          definition.keyFormat() + " cannot hold the key columns.",
          "Use KEY_FORMAT = 'JSON'.");
    } else if (!holds(definition.valueFormat(), definition.columns(Role.VALUE))) {
      throw with.error(
          "VALUE_FORMAT",
          definition.valueFormat() + " cannot hold the value columns.",
          "Use VALUE_FORMAT = 'JSON'.");
    } else if ("false".equalsIgnoreCase(with.text("WRAP_SINGLE_VALUE"))
        && definition.columns(Role.VALUE).size() > 1) {
      throw with.error("WRAP_SINGLE_VALUE", "applies only to a single value column.", "Remove it.");
    } else if ("true".equalsIgnoreCase(with.text(Definition.WRAP_KEY))
        && !isStructured(definition.keyFormat())) {
      throw with.error(
          Definition.WRAP_KEY, "needs a key format with fields.", "Use KEY_FORMAT = 'JSON'.");
    } else if (!definition.topic().matches("[\\w.-]{1,249}")) {
      throw with.error(
          "KAFKA_TOPIC",
          "'" + definition.topic() + "' is invalid.",
          "Specify a name of up to 249 letters, digits, '.', '_' and '-'.");
    }
    Long partitions = with.number("PARTITIONS", 1, Integer.MAX_VALUE);
    Long replicas = with.number("REPLICAS", 1, Short.MAX_VALUE);
    return new Translation.Sink(
        definition,
        partitions == null ? null : partitions.intValue(),
        replicas == null ? null : replicas.shortValue(),
        with.number("RETENTION_MS", -1, Long.MAX_VALUE));
  }
}
