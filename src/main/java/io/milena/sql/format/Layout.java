package io.milena.sql.format;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.SqlType;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The way in which the keys or the values of a topic hold columns.
 *
 * @param isWrapped whether the data is an object with a field for each column, as opposed to the
 *     value of the only column
 * @param path the names of the nested fields that contain the data
 * @param hasConnectSchema whether each record has the envelope that {@link ConnectJson} reads
 * @param truncates whether a fraction is discarded for an integer column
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
    boolean hasConnectSchema,
    boolean truncates,
    String delimiter,
    String schemaName) {

  static Layout of(Definition definition, boolean isKey) {
    Map<String, String> options = definition.formatOptions();
    String part = isKey ? "KEY" : "VALUE";
    Format format = isKey ? definition.keyFormat() : definition.valueFormat();
    List<Column> columns = definition.columns(isKey ? Column.Role.KEY : Column.Role.VALUE);
    String path = options.get(pathOption(isKey));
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
        path == null ? List.of() : List.of(path.split("/")),
        options.containsKey(connectSchemaOption(isKey)),
        // ksqlDB truncates, but a user has not chosen the types of an undeclared topic.
        format == Format.JSON
            && !isKey
            && !definition.columns().contains(TopicInference.HEADERS_COLUMN),
        options.getOrDefault(part + "_DELIMITER", ","),
        options.getOrDefault(
            part + "_SCHEMA_FULL_NAME",
            options.getOrDefault(
                part + "_AVRO_SCHEMA_FULL_NAME",
                isKey ? "io.milena.sql.Key" : "io.milena.sql.Value")));
  }

  /** Returns the name of the format option that overrides {@link #isWrapped}. */
  static String wrapOption(boolean isKey) {
    return isKey ? "WRAP_SINGLE_KEY" : "WRAP_SINGLE_VALUE";
  }

  /** Returns the name of the format option with the {@link #path}, separated by slashes. */
  static String pathOption(boolean isKey) {
    return isKey ? "KEY_PATH" : "VALUE_PATH";
  }

  /** Returns the name of the format option whose presence sets {@link #hasConnectSchema}. */
  static String connectSchemaOption(boolean isKey) {
    return isKey ? "KEY_CONNECT_SCHEMA" : "VALUE_CONNECT_SCHEMA";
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

  /** Returns the codec, or null for a key without columns. */
  @Nullable FieldsCodec codec(SchemaLookup schemas) {
    if (isKey && columns.isEmpty()) {
      return null;
    }
    if (columns.isEmpty() && format != Format.NONE && !format.hasSchema() && path.isEmpty()) {
      return new NoColumnsCodec(format);
    }
    return switch (format) {
      case NONE -> throw new InvalidPayloadException("the format NONE cannot hold columns");
      case KAFKA -> PrimitiveCodec.of(columns);
      case DELIMITED -> DelimitedCodec.of(columns, delimiter);
      case JSON, JSON_SR, AVRO, PROTOBUF -> new StructuredCodec(this, schemas);
    };
  }
}
