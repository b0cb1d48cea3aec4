package io.milena.sql.format;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.data.Conversion;
import io.milena.schema.data.DataType;
import io.milena.schema.mapping.SchemaText;
import io.milena.schema.mapping.ValueCodec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Format;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Writes SQL values with a registered schema. This class is not thread-safe. */
final class TypedWriter {
  /**
   * The schema for writing.
   *
   * @param type the type of the data, with the field names and the map keys of that schema
   */
  private record Target(LoadedSchema schema, ValueCodec codec, SqlType type, DataType source) {
    Target(LoadedSchema schema, SqlType type) {
      this(
          schema,
          SchemaLookup.values(schema, schema.codec()),
          type,
          SchemaTypes.toData(type, "", ChronoUnit.NANOS));
    }
  }

  private final Layout layout;
  private final SchemaLookup schemas;
  private @Nullable Target target;

  TypedWriter(Layout layout, SchemaLookup schemas) {
    this.layout = layout;
    this.schemas = schemas;
  }

  /**
   * Returns the text of the schema that is generated for a layout.
   *
   * @throws InvalidPayloadException if the format cannot express the columns
   */
  static String schemaText(Layout layout) {
    if (layout.format() != Format.JSON_SR && !layout.type().hasPlainNames()) {
      throw new InvalidPayloadException(
          "a name is not valid in Avro and Protobuf, which allow only letters, digits and"
              + " underscores");
    } else if (layout.format() == Format.PROTOBUF && !(layout.type() instanceof SqlType.Struct)) {
      throw new InvalidPayloadException("the format PROTOBUF cannot hold an unwrapped value");
    }
    return SchemaText.of(
        schemaType(layout),
        SchemaTypes.toData(
            MapEntries.withStringKeys(layout.type()), layout.schemaName(), layout.timeUnit()),
        Set.of(),
        null);
  }

  private static String schemaType(Layout layout) {
    return layout.format() == Format.JSON_SR ? "JSON" : layout.format().name();
  }

  byte[] write(Object value) {
    Target to = target();
    Object converted =
        Conversion.EXACT.apply(
            toData(value, layout.type(), to.type()), to.source(), to.codec().type());
    return Envelope.wrap(to.schema().id(), to.schema().codec(), to.codec().encode(converted));
  }

  /** Converts a value to the {@link SchemaTypes#toData data type} of a target's type. */
  private static @Nullable Object toData(@Nullable Object value, SqlType from, SqlType to) {
    return switch (value) {
      case LocalTime time -> Duration.ofNanos(time.toNanoOfDay());
      case Instant time when to == SqlType.Primitive.TIMESTAMPTZ -> time.toString();
      case List<?> fields
          when from instanceof SqlType.Struct(var own)
              && to instanceof SqlType.Struct(var theirs) -> {
        @Nullable Object[] converted = new Object[fields.size()];
        Arrays.setAll(
            converted, i -> toData(fields.get(i), own.get(i).type(), theirs.get(i).type()));
        yield Arrays.asList(converted);
      }
      case List<?> elements ->
          elements.stream()
              .map(each -> toData(each, from.components().getFirst(), to.components().getFirst()))
              .toList();
      case Map<?, ?> map
          when from instanceof SqlType.MapOf own && to instanceof SqlType.MapOf theirs -> {
        Map<@Nullable Object, @Nullable Object> entries = new LinkedHashMap<>();
        map.forEach((key, item) ->
            entries.put(
                theirs.key() == SqlType.Primitive.STRING
                    ? JsonValues.keyText(key, own.key(), JsonStyle.RECORD)
                    : toData(key, own.key(), theirs.key()),
                toData(item, own.value(), theirs.value())));
        yield entries;
      }
      case Map<?, ?> map ->
          toData(
              map.entrySet().stream()
                  .map(entry -> Arrays.asList(entry.getKey(), entry.getValue()))
                  .toList(),
              new SqlType.ArrayOf(MapEntries.entry((SqlType.MapOf) from)),
              to);
      case null, default -> value;
    };
  }

  void register() {
    var _ = target();
  }

  /** Fails as {@link #register} would, but registers nothing. */
  void check() {
    if (latestTarget().isEmpty()) {
      schemas.check(layout.topic(), layout.isKey(), schemaType(layout), schemaText(layout));
    }
  }

  /** Prefers the latest schema, because the topic's other producers and its consumers use it. */
  private Target target() {
    if (target == null) {
      target =
          latestTarget()
              .orElseGet(() ->
                  new Target(
                      schemas.register(
                          layout.topic(), layout.isKey(), schemaType(layout), schemaText(layout)),
                      MapEntries.withStringKeys(layout.type())));
    }
    return target;
  }

  private Optional<Target> latestTarget() {
    return schemas
        .latest(layout.topic(), layout.isKey())
        .filter(latest -> SchemaLookup.formatOf(latest) == layout.format())
        .flatMap(latest ->
            withNamesOf(
                    SchemaTypes.stored(SchemaLookup.values(latest, latest.codec()).type()),
                    layout.type())
                .map(type -> new Target(latest, type)));
  }

  /** Returns a type with the field names of a schema, or empty if the schema cannot hold it. */
  private static Optional<SqlType> withNamesOf(SqlType schema, SqlType type) {
    return switch (type) {
      case SqlType.Struct struct when schema instanceof SqlType.Struct other ->
          withNamesOf(other, struct);
      case SqlType.ArrayOf array when schema instanceof SqlType.ArrayOf other ->
          withNamesOf(other.element(), array.element()).map(SqlType.ArrayOf::new);
      case SqlType.MapOf map when schema instanceof SqlType.MapOf other ->
          withNamesOf(other.value(), map.value())
              .map(value ->
                  new SqlType.MapOf(
                      other.key() == SqlType.Primitive.STRING ? other.key() : map.key(), value));
      case SqlType.MapOf map when MapEntries.asMap(schema) instanceof SqlType.MapOf ->
          withNamesOf(schema, new SqlType.ArrayOf(MapEntries.entry(map)));
      case SqlType _ when type.isNumeric() && schema == SqlType.Primitive.DECIMAL ->
          Optional.of(type);
      case SqlType _ when type.isTimestamp() && schema.isTimestamp() -> Optional.of(schema);
      default -> Optional.of(type).filter(schema::equals);
    };
  }

  private static Optional<SqlType> withNamesOf(SqlType.Struct schema, SqlType.Struct type) {
    List<SqlType.Field> fields = new ArrayList<>();
    for (SqlType.Field field : type.fields()) {
      schema.fields().stream()
          .filter(other -> Names.folded(other.name()).equals(Names.folded(field.name())))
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
