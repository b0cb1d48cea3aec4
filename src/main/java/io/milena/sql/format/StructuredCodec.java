package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ParsedSchema;
import io.milena.sql.model.Format;
import io.milena.sql.model.SqlType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** The formats JSON, JSON_SR, AVRO and PROTOBUF. */
final class StructuredCodec implements FieldsCodec {

  /** The magic byte and schema ID before a JSON_SR payload, which the format JSON skips. */
  private static final int SCHEMA_ID_PREFIX_BYTES = 5;

  /** The schema for writing, and the type of the data with the field names of that schema. */
  private record Target(LoadedSchema schema, SqlType type) {}

  /** The cache of readers is cleared when it has this many. */
  private static final int READERS_MAX = 1_000;

  /** A schema, and the record or message in it. */
  private record Writer(int schemaId, String name) {}

  private final Layout layout;
  private final SchemaLookup schemas;
  private final SqlType readType;
  private final JsonReader reader;
  private final Map<Writer, Function<byte[], @Nullable Object>> readers = new HashMap<>();
  private @Nullable List<ParsedSchema> versions;
  private @Nullable Target target;

  StructuredCodec(Layout layout, SchemaLookup schemas) {
    this.layout = layout;
    this.schemas = schemas;
    SqlType type = layout.type();
    for (String name : layout.path().reversed()) {
      type = new SqlType.Struct(List.of(new SqlType.Field(name, type)));
    }
    this.readType = type;
    this.reader = reader(type);
  }

  private JsonReader reader(SqlType type) {
    return new JsonReader(type, JsonStyle.of(layout.format()), layout.truncates());
  }

  @Override
  public @Nullable List<?> decode(byte[] data, Header[] headers) {
    Object value = read(data, headers);
    for (int i = 0; i < layout.path().size() && value != null; i++) {
      value = ((List<?>) value).getFirst();
    }
    return value == null || layout.isWrapped() ? (List<?>) value : List.of(value);
  }

  private @Nullable Object read(byte[] data, Header[] headers) {
    if (layout.format().hasSchema()) {
      return readWithSchema(data, headers);
    } else if (layout.hasConnectSchema()) {
      return reader.read(ConnectJson.decode(data), 0);
    }
    return reader.read(
        data, data.length > SCHEMA_ID_PREFIX_BYTES && data[0] == 0 ? SCHEMA_ID_PREFIX_BYTES : 0);
  }

  private @Nullable Object readWithSchema(byte[] data, Header[] headers) {
    Envelope envelope =
        Envelope.of(ByteBuffer.wrap(data), headers, layout.isKey())
            .orElseThrow(() ->
                new InvalidPayloadException(
                    "it has no schema ID, which the format " + layout.format() + " requires"));
    LoadedSchema schema = schemas.of(layout.topic(), envelope);
    if (SchemaLookup.formatOf(schema) != layout.format()) {
      throw new InvalidPayloadException(
          "schema %s has the format %s instead of %s"
              .formatted(envelope.schema(), SchemaLookup.formatOf(schema), layout.format()));
    }
    Envelope.Payload payload = envelope.open(schema.codec());
    if (readers.size() == READERS_MAX) {
      readers.clear();
    }
    return readers
        .computeIfAbsent(
            new Writer(schema.id(), payload.codec().name()),
            writer -> resolve(schema.schema(), writer.name()))
        .apply(payload.json().getBytes(UTF_8));
  }

  /** A rejection is returned as a reader too, so that it is cached. */
  private Function<byte[], @Nullable Object> resolve(ParsedSchema schema, String name) {
    try {
      JsonReader resolved =
          reader(SchemaResolution.resolve(readType, schema, name, this::versions));
      return json -> resolved.read(json, 0);
    } catch (InvalidPayloadException mismatch) {
      return _ -> {
        throw mismatch;
      };
    }
  }

  private List<ParsedSchema> versions() {
    if (versions == null) {
      versions =
          schemas.versions(layout.topic(), layout.isKey()).stream()
              .map(LoadedSchema::schema)
              .toList();
    }
    return versions;
  }

  @Override
  public byte @Nullable [] encode(List<?> values) {
    Object value = layout.isWrapped() ? values : values.getFirst();
    if (value == null) {
      return null;
    }
    if (!layout.format().hasSchema()) {
      return toText(value, layout.type()).getBytes(UTF_8);
    }
    Target to = target();
    return Envelope.write(to.schema().id(), to.schema().codec(), toText(value, to.type()));
  }

  private String toText(Object value, SqlType type) {
    return JsonValues.toText(JsonValues.toJson(value, type, JsonStyle.of(layout.format())));
  }

  @Override
  public void registerSchema() {
    if (layout.format().hasSchema()) {
      var _ = target();
    }
  }

  @Override
  public void checkRegistration() {
    if (layout.format().hasSchema() && latestTarget().isEmpty()) {
      schemas.check(layout.topic(), layout.isKey(), schemaType(), schemaText());
    }
  }

  /** Prefers the latest schema, because the topic's other producers and its consumers use it. */
  private Target target() {
    if (target == null) {
      target = latestTarget().orElseGet(() -> new Target(register(), layout.type()));
    }
    return target;
  }

  private Optional<Target> latestTarget() {
    return schemas
        .latest(layout.topic(), layout.isKey())
        .filter(latest -> SchemaLookup.formatOf(latest) == layout.format())
        .flatMap(latest ->
            withNamesOf(SchemaTypes.stored(latest.schema(), null), layout.type())
                .map(type -> new Target(latest, type)));
  }

  private LoadedSchema register() {
    return schemas.register(layout.topic(), layout.isKey(), schemaType(), schemaText());
  }

  private String schemaType() {
    return layout.format() == Format.JSON_SR ? "JSON" : layout.format().name();
  }

  private String schemaText() {
    return SchemaGenerator.text(layout.format(), layout.type(), layout.schemaName());
  }

  /** Returns a type with the field names of a schema, or empty if the schema cannot hold it. */
  private static Optional<SqlType> withNamesOf(SqlType schema, SqlType type) {
    return switch (type) {
      case SqlType.Struct struct when schema instanceof SqlType.Struct other ->
          withNamesOf(other, struct);
      case SqlType.ArrayOf array when schema instanceof SqlType.ArrayOf other ->
          withNamesOf(other.element(), array.element()).map(SqlType.ArrayOf::new);
      case SqlType.MapOf map when schema instanceof SqlType.MapOf other ->
          withNamesOf(other.value(), map.value()).map(value -> new SqlType.MapOf(map.key(), value));
      case SqlType.MapOf map when MapEntries.asMap(schema) instanceof SqlType.MapOf ->
          withNamesOf(schema, new SqlType.ArrayOf(MapEntries.entry(map)));
      default -> Optional.of(type).filter(schema::equals);
    };
  }

  private static Optional<SqlType> withNamesOf(SqlType.Struct schema, SqlType.Struct type) {
    List<SqlType.Field> fields = new ArrayList<>();
    for (SqlType.Field field : type.fields()) {
      schema.fields().stream()
          .filter(other -> other.name().equalsIgnoreCase(field.name()))
          .max(Comparator.comparing(other -> other.name().equals(field.name())))
          .flatMap(other ->
              withNamesOf(other.type(), field.type())
                  .map(renamed -> new SqlType.Field(other.name(), renamed)))
          .ifPresent(fields::add);
    }
    return fields.size() == type.fields().size()
        ? Optional.of(new SqlType.Struct(fields))
        : Optional.empty();
  }
}
