package io.milena.sql.format;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.SqlType;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The way in which the keys or the values of a topic hold columns.
 *
 * @param isWrapped whether the data is an object with a field for each column, as opposed to the
 *     value of the only column
 * @param path the names of the nested fields that contain the data, within a Connect envelope if
 *     there is one
 * @param isInferred whether the columns were derived for an undeclared topic
 * @param delimiter the delimiter of the format DELIMITED
 * @param schemaName the full name of the record or message in a generated schema
 */
record Layout(
    String topic,
    boolean isKey,
    Format format,
    List<Column> columns,
    boolean isWrapped,
    List<String> path,
    Enveloping envelope,
    boolean isInferred,
    String delimiter,
    String schemaName,
    ChronoUnit timeUnit) {
  /** Whether the data is the payload next to a schema, as Connect's JsonConverter writes it. */
  enum Enveloping {
    NEVER,
    IF_PRESENT,
    ALWAYS
  }

  static Layout of(Definition definition, boolean isKey) {
    Map<String, String> options = definition.formatOptions();
    String part = isKey ? "KEY" : "VALUE";
    Format format = isKey ? definition.keyFormat() : definition.valueFormat();
    List<Column> columns =
        new ArrayList<>(definition.columns(isKey ? Column.Role.KEY : Column.Role.VALUE));
    if (isKey && hasWindowFields(definition)) {
      columns.addAll(List.of(Column.WINDOWSTART, Column.WINDOWEND));
    }
    List<String> path =
        Stream.ofNullable(options.get(pathOption(isKey)))
            .flatMap(names -> Stream.of(names.split("/")))
            .toList();
    Enveloping envelope = enveloping(definition, isKey);
    // As in ksqlDB, a single value column is wrapped by default, and a single key column is not,
    // except in Protobuf, which has only messages.
    boolean isWrapped =
        columns.size() != 1
            || Boolean.parseBoolean(
                options.getOrDefault(
                    wrapOption(isKey), Boolean.toString(!isKey || format == Format.PROTOBUF)));
    return new Layout(
        definition.topic(),
        isKey,
        format,
        columns,
        isWrapped,
        envelope == Enveloping.ALWAYS ? path.subList(1, path.size()) : path,
        envelope,
        definition.columns().contains(TopicInference.HEADERS_COLUMN),
        options.getOrDefault(part + "_DELIMITER", ","),
        options.getOrDefault(
            part + "_SCHEMA_FULL_NAME",
            options.getOrDefault(
                part + "_AVRO_SCHEMA_FULL_NAME",
                isKey ? "io.milena.sql.Key" : "io.milena.sql.Value")),
        switch (options.getOrDefault(Definition.TIME_PRECISION, "6")) {
          case "3" -> ChronoUnit.MILLIS;
          case "9" -> ChronoUnit.NANOS;
          default -> ChronoUnit.MICROS;
        });
  }

  /**
   * A declared stream or table reads the payload, unless its columns describe the envelope itself.
   */
  private static Enveloping enveloping(Definition definition, boolean isKey) {
    if (definition.formatOptions().containsKey(connectSchemaOption(isKey))) {
      return Enveloping.ALWAYS;
    }
    boolean readsPayload =
        definition.valueFormat() == Format.JSON
            && !definition.columns().contains(TopicInference.HEADERS_COLUMN)
            && !"false".equalsIgnoreCase(definition.formatOptions().get(wrapOption(false)))
            && definition.columns().stream()
                .noneMatch(column ->
                    column.name().matches("(?i)schema")
                        || (column.name().matches("(?i)payload")
                            && column.type() instanceof SqlType.Struct));
    return readsPayload ? Enveloping.IF_PRESENT : Enveloping.NEVER;
  }

  /**
   * Returns whether the bounds of the window are fields of the key, as opposed to bytes that follow
   * it.
   */
  static boolean hasWindowFields(Definition definition) {
    return definition.window() != null
        && Boolean.parseBoolean(definition.formatOptions().get(wrapOption(true)));
  }

  /** Returns the name of the format option that overrides {@link #isWrapped}. */
  static String wrapOption(boolean isKey) {
    return isKey ? Definition.WRAP_KEY : "WRAP_SINGLE_VALUE";
  }

  /** Returns the name of the format option with the {@link #path}, separated by slashes. */
  static String pathOption(boolean isKey) {
    return isKey ? "KEY_PATH" : "VALUE_PATH";
  }

  /** Returns the name of the format option whose presence means {@link Enveloping#ALWAYS}. */
  static String connectSchemaOption(boolean isKey) {
    return isKey ? "KEY_CONNECT_SCHEMA" : Definition.CONNECT_SCHEMA;
  }

  /** Returns the type of the data. */
  SqlType type() {
    return isWrapped
        ? new SqlType.Struct(
            columns.stream()
                .map(column -> new SqlType.Field(column.name(), column.type()))
                .toList())
        : columns.getFirst().type();
  }

  /** Returns the type of the data together with the fields of its {@link #path}. */
  SqlType outerType() {
    SqlType type = type();
    for (String name : path.reversed()) {
      type = new SqlType.Struct(List.of(new SqlType.Field(name, type)));
    }
    return type;
  }

  /**
   * Returns the number of structs in {@link #outerType} around the one that has the columns, or -1
   * if none has.
   */
  int columnDepth() {
    return isWrapped ? path.size() : -1;
  }

  /** Returns the codec, or null for a key without columns. */
  @Nullable FieldsCodec codec(SchemaLookup schemas) {
    if (isKey && columns.isEmpty()) {
      return null;
    }
    if (columns.isEmpty()
        && format != Format.NONE
        && !format.hasSchema()
        && path.isEmpty()
        && envelope != Enveloping.ALWAYS) {
      return new NoColumnsCodec(format, envelope == Enveloping.IF_PRESENT);
    }
    return switch (format) {
      case NONE -> throw new InvalidPayloadException("the format NONE cannot hold columns");
      case KAFKA ->
          PrimitiveCodec.of(
              columns,
              isKey && envelope == Enveloping.IF_PRESENT
                  ? new StructuredCodec(this, schemas)
                  : null);
      case DELIMITED -> DelimitedCodec.of(columns, delimiter);
      case JSON, JSON_SR, AVRO, PROTOBUF -> new StructuredCodec(this, schemas);
    };
  }
}
