package io.milena.connect.converters;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.milena.schema.data.Annotations;
import io.milena.schema.data.Choice;
import io.milena.schema.data.Conversion;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.mapping.Identifiers;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/** Converts a Connect schema and its values to the types and values of the shared model. */
public final class FromConnect {
  /** The prefix of the names of Debezium's own events, such as those about transactions. */
  private static final String DEBEZIUM_EVENT = "io.debezium.connector.";

  private final Dialect dialect;

  /** Schemas that differ only in optionality and default share a shape. */
  private final Map<List<?>, Shape> composites = new HashMap<>();

  private final @Nullable Schema rootSchema;
  private final DataType rootType;

  /** Converts a schema, which is null for schemaless data, without the conventions of a format. */
  public FromConnect(@Nullable Schema schema) {
    this(schema, Dialect.PLAIN);
  }

  FromConnect(@Nullable Schema schema, Dialect dialect) {
    this.dialect = dialect;
    this.rootSchema = schema;
    this.rootType = schema == null ? DataType.ANY : type(schema);
  }

  public DataType type() {
    return rootType;
  }

  private DataType type(Schema schema) {
    DataType type =
        DataType.of(
                shape(schema),
                new Annotations(schema.name(), schema.doc(), schema.version(), parameters(schema)))
            .withOptional(schema.isOptional());
    return schema.defaultValue() == null
        ? type
        : type.withDefault(value(schema.defaultValue(), schema, type));
  }

  private static Map<String, String> parameters(Schema schema) {
    return requireNonNullElse(schema.parameters(), Map.of());
  }

  private Shape shape(Schema schema) {
    return switch (schema.type()) {
      case STRING -> dialect.string(parameters(schema));
      case ARRAY -> new ArrayOf(type(schema.valueSchema()));
      case MAP -> new MapOf(type(schema.keySchema()), type(schema.valueSchema()));
      case STRUCT -> composite(schema);
      default -> Primitive.valueOf(schema.type().name());
    };
  }

  private Shape composite(Schema schema) {
    List<?> definition =
        Arrays.asList(schema.name(), schema.version(), schema.parameters(), schema.fields());
    Shape known = composites.get(definition);
    if (known != null) {
      return known;
    }
    Shape.Composite shape =
        dialect.isUnion(schema.name())
            ? new Union()
            : new Shape.Struct(requireNonNullElse(schema.name(), ""), false);
    composites.put(definition, shape);
    List<Field> fields = new ArrayList<>();
    for (var field : schema.fields()) {
      if (dialect.isOneof(field.schema().name())) {
        field
            .schema()
            .fields()
            .forEach(
                member -> fields.add(field(member.name(), member.schema(), name(field.name()))));
      } else {
        fields.add(field(field.name(), field.schema(), null));
      }
    }
    shape.define(fields);
    return shape;
  }

  private Field field(String name, Schema schema, @Nullable String oneof) {
    String number =
        dialect.isProtobuf() ? parameters(schema).getOrDefault(Dialect.FIELD_NUMBER, "0") : "0";
    return new Field(name(name), type(schema), Integer.parseInt(number), Set.of(), oneof, false);
  }

  private String name(String field) {
    return dialect.is(ConverterSettings.SCRUB_NAMES) ? Identifiers.scrubbed(field) : field;
  }

  /**
   * Converts a value of the schema. A part that its logical type cannot hold is an {@link
   * InvalidValue}.
   *
   * @throws DataException if it does not match the schema
   */
  public @Nullable Object value(@Nullable Object value) {
    return rootSchema == null ? schemaless(value) : value(value, rootSchema, rootType);
  }

  private @Nullable Object value(@Nullable Object value, Schema schema, DataType type) {
    if (value == null) {
      return schema.isOptional() && !dialect.is(ConverterSettings.REPLACE_NULL)
          ? null
          : type.defaultValue();
    }
    return switch (value) {
      case Struct struct when type.shape() instanceof Shape.Composite shape -> {
        List<@Nullable Object> row = new ArrayList<>(shape.fields().size());
        addFields(struct, schema, shape.fields(), row);
        yield shape instanceof Union ? choice(row) : type.fromStored(row);
      }
      case List<?> list when type.shape() instanceof ArrayOf(DataType element) ->
          list.stream().map(item -> value(item, schema.valueSchema(), element)).toList();
      case Map<?, ?> map when type.shape() instanceof MapOf entries -> {
        Map<@Nullable Object, @Nullable Object> copy = new LinkedHashMap<>();
        map.forEach((key, item) ->
            copy.put(
                value(key, schema.keySchema(), entries.key()),
                value(item, schema.valueSchema(), entries.value())));
        yield copy;
      }
      case java.util.Date date when Date.LOGICAL_NAME.equals(schema.name()) ->
          type.fromStored(Date.fromLogical(schema, date));
      case java.util.Date date when Time.LOGICAL_NAME.equals(schema.name()) ->
          type.fromStored(Time.fromLogical(schema, date));
      case java.util.Date _ -> schemaless(value);
      case Object _ when schema.type().isPrimitive() ->
          type.fromStored(requireNonNull(schemaless(value)));
      default ->
          throw new DataException(
              "A %s does not match the schema's type %s"
                  .formatted(value.getClass().getSimpleName(), schema.type()));
    };
  }

  private void addFields(
      @Nullable Struct struct, Schema schema, List<Field> fields, List<@Nullable Object> row) {
    if (struct != null && struct.schema().fields().size() != schema.fields().size()) {
      throw new DataException("A struct has other fields than its schema " + schema.name());
    }
    for (var field : schema.fields()) {
      Object value = struct == null ? null : struct.getWithoutDefault(field.name());
      if (dialect.isOneof(field.schema().name())) {
        addFields((Struct) value, field.schema(), fields, row);
        continue;
      }
      DataType type = fields.get(row.size()).type();
      boolean isEmptied =
          value == null
              && dialect.isProtobuf()
              && (dialect.is(ProtobufConverter.EMPTY_COLLECTIONS)
                  || String.valueOf(schema.name()).startsWith(DEBEZIUM_EVENT));
      row.add(
          switch (type.shape()) {
            case ArrayOf _ when isEmptied -> List.of();
            case MapOf _ when isEmptied -> Map.of();
            default -> value(value, field.schema(), type);
          });
    }
  }

  private static @Nullable Choice choice(List<@Nullable Object> branches) {
    Choice choice = null;
    for (int i = 0; i < branches.size(); i++) {
      Object value = branches.get(i);
      if (value != null) {
        if (choice != null) {
          throw new DataException("Two members of a union have a value");
        }
        choice = new Choice(i, value);
      }
    }
    return choice;
  }

  @SuppressWarnings("JavaUtilDate") // Connect represents its temporal types with this class.
  private @Nullable Object schemaless(@Nullable Object value) {
    return switch (value) {
      case null -> null;
      case Byte _, Short _ -> ((Number) value).intValue();
      case byte[] bytes -> ByteBuffer.wrap(bytes);
      // java.sql.Date, which some sources use, does not support toInstant().
      case java.util.Date date -> Instant.ofEpochMilli(date.getTime());
      case List<?> list -> list.stream().map(this::schemaless).toList();
      case Map<?, ?> map -> {
        Map<@Nullable Object, @Nullable Object> copy = new LinkedHashMap<>();
        map.forEach((key, item) -> copy.put(schemaless(key), schemaless(item)));
        yield copy;
      }
      case Struct struct -> {
        FromConnect nested = new FromConnect(struct.schema(), dialect);
        yield Conversion.EXACT.apply(nested.value(struct), nested.type(), DataType.ANY);
      }
      default -> value;
    };
  }
}
