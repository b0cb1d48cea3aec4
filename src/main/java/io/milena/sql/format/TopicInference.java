package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.Utf8;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.data.DataType;
import io.milena.schema.mapping.ConnectJson;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ExactJson;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Derives a definition for an undeclared topic, from its registered schemas and a sample of its
 * records.
 */
public final class TopicInference {

  private static final String KEY_COLUMN = "ROWKEY";
  private static final String VALUE_COLUMN = "ROWVALUE";

  /** All headers of a record. As a system column, it is not part of {@code SELECT *}. */
  static final Column HEADERS_COLUMN =
      new Column(
          "ROWHEADERS",
          new SqlType.ArrayOf(
              new SqlType.Struct(
                  List.of(
                      new SqlType.Field("KEY", Primitive.STRING),
                      new SqlType.Field("VALUE", Primitive.BYTES)))),
          Column.Role.SYSTEM,
          null);

  /**
   * An envelope counts if it is among this many of the newest records, so an invalid one does not
   * hide it.
   */
  private static final int ENVELOPES_EXAMINED = 10;

  /** The fields by which Debezium's change events are recognized. */
  static final List<String> EVENT_FIELDS = List.of("before", "after", "source", "op");

  /** The headers with which pipelines mark the rows of a captured table. */
  private static final Set<String> CAPTURE_HEADERS =
      Set.of("__milena.table", "__debezium.context.connectorName");

  /** The format and the type of a topic's keys or values, and the fields that enclose them. */
  private record Shape(Format format, SqlType type, List<String> path) {

    List<SqlType.Field> fields() {
      return type instanceof SqlType.Struct struct ? struct.fields() : List.of();
    }

    boolean has(String... names) {
      return fields().stream().map(SqlType.Field::name).toList().containsAll(List.of(names));
    }

    Shape inside(String name) {
      SqlType inner =
          fields().stream()
              .filter(field -> field.name().equals(name))
              .findFirst()
              .orElseThrow()
              .type();
      return new Shape(format, inner, Stream.concat(path.stream(), Stream.of(name)).toList());
    }
  }

  private final String topic;
  private final List<ConsumerRecord<byte[], byte[]>> sample;
  private final SchemaLookup schemas;
  private final List<Column> columns = new ArrayList<>();
  private final Map<String, String> options = new HashMap<>();

  private TopicInference(
      String topic, List<ConsumerRecord<byte[], byte[]>> sample, SchemaLookup schemas) {
    this.topic = topic;
    this.sample = sample;
    this.schemas = schemas;
  }

  /**
   * Returns a table for a compacted topic or a captured table, and otherwise a stream.
   *
   * @throws InvalidPayloadException if a registered schema cannot be used
   */
  public static Definition infer(
      String topic,
      boolean isCompacted,
      List<ConsumerRecord<byte[], byte[]>> sample,
      SchemaLookup schemas) {
    return new TopicInference(topic, sample, schemas).definition(isCompacted);
  }

  /**
   * Returns the format options that the existing records and schemas imply for a declared stream or
   * table.
   */
  public static Map<String, String> optionsFor(
      Definition declared, List<ConsumerRecord<byte[], byte[]>> sample, SchemaLookup schemas) {
    TopicInference inference = new TopicInference(declared.topic(), sample, schemas);
    try {
      var _ = declared.valueFormat().hasSchema() ? inference.shape(false) : inference.json(false);
      inference.addKnownTypes(declared.columns(), declared.valueFormat());
    } catch (InvalidPayloadException _) {
      return Map.of();
    }
    if (inference.options.remove(Definition.CONNECT_SCHEMA) != null) {
      inference.options.put(Definition.FOUND_CONNECT_SCHEMA, "true");
    }
    return inference.options;
  }

  private Definition definition(boolean isCompacted) {
    Shape key = shape(true);
    Shape value =
        Objects.requireNonNullElse(
            shape(false), new Shape(Format.KAFKA, Primitive.STRING, List.of()));
    boolean isDebezium =
        key != null
            && value.has(EVENT_FIELDS.toArray(String[]::new))
            && !value.inside("after").fields().isEmpty();
    // Debezium's outbox router adds the same headers to events, but their keys are not structs.
    boolean isCaptured = isDebezium || (key != null && hasCaptureHeader() && hasFields(key));
    if (key != null) {
      key = isCaptured ? asJson(key) : key;
      addKey(key, isCaptured);
    }
    addValue(isDebezium ? value.inside("after") : value);
    add(HEADERS_COLUMN);
    addKnownTypes(columns, value.format());
    return new Definition(
        topic,
        key != null && (isCompacted || isCaptured) ? Definition.Kind.TABLE : Definition.Kind.STREAM,
        topic,
        columns,
        key == null ? Format.NONE : key.format(),
        value.format(),
        options,
        null,
        null);
  }

  /** Records the fields to which an existing schema gives another type than their column has. */
  private void addKnownTypes(List<Column> all, Format format) {
    List<Column> values =
        all.stream().filter(column -> column.role() == Column.Role.VALUE).toList();
    for (SqlType type : knownTypes(format)) {
      Shape value = new Shape(format, type, List.of());
      List<SqlType.Field> fields = new ArrayList<>(value.fields());
      fields.addAll(value.has("after") ? value.inside("after").fields() : List.of());
      for (Column column : values) {
        Stream.concat(
                fields.stream()
                    .filter(field -> Names.folded(field.name()).equals(Names.folded(column.name())))
                    .map(SqlType.Field::type),
                Stream.of(type).filter(_ -> values.size() == 1 && value.fields().isEmpty()))
            .filter(written -> !written.equals(column.type()))
            .forEach(
                written -> options.put(OutgrownValue.knownOption(column.name(), written), "true"));
      }
    }
  }

  /** Returns the types of the registered versions, or of the oldest and the newest envelopes. */
  private List<SqlType> knownTypes(Format format) {
    List<Supplier<DataType>> versions = new ArrayList<>();
    if (format.hasSchema()) {
      List<Envelope> envelopes = envelopes(false);
      schemas
          .versions(topic, false)
          .forEach(version ->
              versions.add(() -> SchemaLookup.values(version, message(version, envelopes)).type()));
    } else {
      List<byte[]> data = data(false);
      Stream.of(data, data.reversed())
          .flatMap(each -> each.stream().limit(ENVELOPES_EXAMINED))
          .map(StructuredCodec::envelope)
          .filter(Objects::nonNull)
          .map(envelope -> envelope.path("schema"))
          .filter(schema -> schema.has("type"))
          .distinct()
          .forEach(schema -> versions.add(() -> ConnectJson.type(schema)));
    }
    List<SqlType> types = new ArrayList<>();
    for (Supplier<DataType> version : versions) {
      try {
        types.add(SchemaTypes.of(version.get()));
      } catch (InvalidPayloadException _) {
        // The records with this schema are invalid as a whole.
      }
    }
    return types;
  }

  private boolean hasCaptureHeader() {
    return sample.stream()
        .anyMatch(record ->
            CAPTURE_HEADERS.stream().anyMatch(name -> record.headers().lastHeader(name) != null));
  }

  private boolean hasFields(Shape key) {
    return !new TopicInference(topic, sample, schemas).asJson(key).fields().isEmpty();
  }

  /** The fields of a captured key are the primary key, so they replace those of the value. */
  private void addKey(Shape key, boolean isCaptured) {
    if (isCaptured && !key.fields().isEmpty()) {
      key.fields().forEach(field -> add(Column.key(field.name(), field.type())));
      options.put(Layout.wrapOption(true), "true");
    } else {
      add(Column.key(KEY_COLUMN, key.type()));
      options.put(Layout.wrapOption(true), "false");
    }
    addPath(key, true);
  }

  private void addValue(Shape value) {
    for (SqlType.Field field : value.fields()) {
      // Fields are matched regardless of case, so this keeps a field that has a reserved name.
      String lowerCase = field.name().toLowerCase(Locale.ROOT);
      boolean isRenamed = isReserved(field.name()) && !value.has(lowerCase);
      add(Column.value(isRenamed ? lowerCase : field.name(), field.type()));
    }
    if (value.fields().isEmpty()) {
      add(Column.value(VALUE_COLUMN, value.type()));
      options.put(Layout.wrapOption(false), "false");
    }
    addPath(value, false);
  }

  private boolean isReserved(String name) {
    return Stream.concat(
            columns.stream().filter(column -> column.name().equals(KEY_COLUMN)),
            Stream.of(Column.ROWTIME, Column.ROWPARTITION, Column.ROWOFFSET, HEADERS_COLUMN))
        .anyMatch(column -> column.name().equals(name));
  }

  private void addPath(Shape shape, boolean isKey) {
    if (!shape.path().isEmpty()) {
      options.put(Layout.pathOption(isKey), String.join("/", shape.path()));
    }
  }

  /** Adds a column unless its name is taken by another column or by a system column. */
  private void add(Column column) {
    if (Stream.concat(
            columns.stream(), Stream.of(Column.ROWTIME, Column.ROWPARTITION, Column.ROWOFFSET))
        .noneMatch(other -> other.name().equals(column.name()))) {
      columns.add(column);
    }
  }

  private List<byte[]> data(boolean isKey) {
    return sample.stream()
        .sorted(Comparator.comparingLong(ConsumerRecord::timestamp))
        .map(record -> isKey ? record.key() : record.value())
        .filter(Objects::nonNull)
        .toList();
  }

  /** Returns null if there is neither data nor a schema. Keys are text, even if they are JSON. */
  private @Nullable Shape shape(boolean isKey) {
    List<byte[]> data = data(isKey);
    List<Envelope> envelopes = envelopes(isKey);
    Optional<LoadedSchema> schema =
        envelopes.size() * 2 < data.size() ? Optional.empty() : schema(isKey, envelopes);
    if (schema.isPresent()) {
      return new Shape(
          SchemaLookup.formatOf(schema.get()),
          typeOf(SchemaLookup.values(schema.get(), message(schema.get(), envelopes)).type()),
          List.of());
    }
    if (data.isEmpty()) {
      return null;
    }
    Shape primitive = new Shape(Format.KAFKA, primitiveType(data), List.of());
    return isKey ? primitive : json(false).orElse(primitive);
  }

  private SqlType typeOf(DataType type) {
    if (SchemaTypes.hasNanos(type)) {
      options.put(Definition.TIME_PRECISION, "9");
    }
    return SchemaTypes.of(type);
  }

  private Shape asJson(Shape key) {
    return key.format() == Format.KAFKA ? json(true).orElse(key) : key;
  }

  private List<Envelope> envelopes(boolean isKey) {
    return sample.stream()
        .flatMap(record ->
            Stream.ofNullable(isKey ? record.key() : record.value())
                .flatMap(bytes ->
                    Envelope.of(ByteBuffer.wrap(bytes), record.headers().toArray(), isKey)
                        .stream()))
        // A binary BIGINT usually begins with zeros, like an envelope with the ID 0.
        .filter(envelope -> envelope.guid() != null || envelope.id() > 0)
        .toList();
  }

  /** A Protobuf schema can have several messages, and only the records show which one they use. */
  private Codec message(LoadedSchema schema, List<Envelope> envelopes) {
    try {
      return envelopes.isEmpty()
          ? schema.codec()
          : schema
              .codec()
              .message(
                  envelopes
                      .getLast()
                      .open(schemas.of(topic, envelopes.getLast()).codec())
                      .codec()
                      .name());
    } catch (InvalidPayloadException _) {
      return schema.codec();
    }
  }

  /** Returns the subject's latest schema, or else that of the last record. */
  private Optional<LoadedSchema> schema(boolean isKey, List<Envelope> envelopes) {
    return schemas
        .latest(topic, isKey)
        .or(() -> {
          try {
            return envelopes.reversed().stream()
                .findFirst()
                .map(envelope -> schemas.of(topic, envelope));
          } catch (InvalidPayloadException _) {
            return Optional.empty();
          }
        });
  }

  /** Returns the shape of JSON objects, if at least half of the data consists of them. */
  private Optional<Shape> json(boolean isKey) {
    List<byte[]> data = data(isKey);
    JsonNode newest =
        data.reversed().stream()
            .limit(ENVELOPES_EXAMINED)
            .map(StructuredCodec::envelope)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(MissingNode.getInstance());
    if (newest.path("schema").has("type")) {
      options.put(Layout.connectSchemaOption(isKey), "true");
      return Optional.of(
          new Shape(
              Format.JSON, typeOf(ConnectJson.type(newest.path("schema"))), List.of("payload")));
    }
    List<JsonNode> objects =
        data.stream().map(TopicInference::parse).filter(JsonNode::isObject).toList();
    if (objects.isEmpty() || objects.size() * 2 < data.size()) {
      return Optional.empty();
    }
    Shape shape = new Shape(Format.JSON, JsonInference.typeOf(objects), List.of());
    // An envelope can also have a null schema.
    return Optional.of(
        shape.has("schema", "payload") && shape.fields().size() == 2
            ? shape.inside("payload")
            : shape);
  }

  private static JsonNode parse(byte[] data) {
    try {
      return ExactJson.read(new String(data, UTF_8));
    } catch (JsonProcessingException _) {
      return MissingNode.getInstance();
    }
  }

  private static SqlType primitiveType(List<byte[]> data) {
    List<ByteBuffer> buffers = data.stream().map(ByteBuffer::wrap).toList();
    boolean hasOneSize = data.stream().allMatch(bytes -> bytes.length == data.getFirst().length);
    if (hasOneSize && buffers.stream().anyMatch(bytes -> DataFormat.guess(bytes) != null)) {
      return data.getFirst().length == Integer.BYTES ? Primitive.INTEGER : Primitive.BIGINT;
    }
    return buffers.stream().allMatch(bytes -> Utf8.decode(bytes) != null)
        ? Primitive.STRING
        : Primitive.BYTES;
  }
}
