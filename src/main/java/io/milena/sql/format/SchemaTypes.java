package io.milena.sql.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufParameters;
import io.milena.schema.type.ProtobufSchema;
import io.milena.sql.model.Column;
import io.milena.sql.model.Format;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Derives SQL types from schemas. A part that SQL cannot express, such as a recursive type or a
 * union of several types, is a STRING with its JSON text.
 */
public final class SchemaTypes {

  /** A small schema can describe a huge type by referring to the same record many times. */
  private static final int TYPES_MAX = 5_000;

  /** The type of a decimal whose schema does not specify its digits. */
  private static final SqlType ANY_DECIMAL = new SqlType.Decimal(SqlType.Decimal.MAX_PRECISION, 10);

  /** The records, messages or JSON schemas that enclose the current one. */
  private final Set<Object> enclosing = Collections.newSetFromMap(new IdentityHashMap<>());

  private final Map<String, Map<String, String>> protobufParameters;
  private int count;

  private SchemaTypes(ParsedSchema schema) throws InvalidSchemaException {
    protobufParameters =
        schema instanceof ProtobufSchema protobuf ? ProtobufParameters.of(protobuf) : Map.of();
  }

  /**
   * Returns the type of a schema's values. For Protobuf, it is the type of the first message.
   *
   * @throws InvalidPayloadException if the schema is too large or cannot be used
   */
  public static SqlType of(ParsedSchema schema) {
    return of(schema, null);
  }

  /**
   * Like {@link #of(ParsedSchema)}, but for the Protobuf message with a full name, if it exists.
   */
  static SqlType of(ParsedSchema schema, @Nullable String message) {
    return MapEntries.withMaps(stored(schema, message));
  }

  /** Like {@link #of(ParsedSchema, String)}, but a list of map entries remains an array. */
  static SqlType stored(ParsedSchema schema, @Nullable String message) {
    try {
      SchemaTypes types = new SchemaTypes(schema);
      return switch (schema) {
        case AvroSchema avro -> types.avro(avro.schema());
        case ProtobufSchema protobuf -> {
          List<Descriptor> messages = protobuf.descriptor().getMessageTypes();
          yield types.message(
              withNested(messages)
                  .filter(each -> each.getFullName().equals(message))
                  .findFirst()
                  .orElse(messages.getFirst()));
        }
        case JsonSchema json -> types.json(json.root(), json.referenceResolver());
      };
    } catch (InvalidSchemaException invalid) {
      throw new InvalidPayloadException("the schema cannot be used: " + invalid.getMessage());
    }
  }

  static Stream<Descriptor> withNested(List<Descriptor> messages) {
    return messages.stream()
        .flatMap(
            message -> Stream.concat(Stream.of(message), withNested(message.getNestedTypes())));
  }

  /**
   * Returns the columns of a CREATE statement that declares none. As in ksqlDB, all names are in
   * upper case, and a key is the single column ROWKEY, except in Protobuf.
   */
  public static List<Column> columns(LoadedSchema schema, boolean isKey) {
    SqlType type = inUpperCase(of(schema.schema()));
    List<SqlType.Field> fields =
        type instanceof SqlType.Struct struct
                && (!isKey || SchemaLookup.formatOf(schema) == Format.PROTOBUF)
            ? struct.fields()
            : List.of(new SqlType.Field(isKey ? "ROWKEY" : "ROWVAL", type));
    return fields.stream()
        .map(field ->
            isKey
                ? Column.key(field.name(), field.type())
                : Column.value(field.name(), field.type()))
        .toList();
  }

  private static SqlType inUpperCase(SqlType type) {
    return switch (type) {
      case SqlType.Struct struct ->
          struct(
              struct.fields().stream()
                  .map(field ->
                      new SqlType.Field(
                          field.name().toUpperCase(Locale.ROOT), inUpperCase(field.type()))));
      case SqlType.ArrayOf array -> new SqlType.ArrayOf(inUpperCase(array.element()));
      case SqlType.MapOf map -> new SqlType.MapOf(map.key(), inUpperCase(map.value()));
      default -> type;
    };
  }

  private SqlType unlessRecursive(Object schema, Supplier<SqlType> type) {
    if (++count > TYPES_MAX) {
      throw new InvalidPayloadException("the schema has more than " + TYPES_MAX + " nested types");
    }
    if (!enclosing.add(schema)) {
      return Primitive.STRING;
    }
    SqlType result = type.get();
    enclosing.remove(schema);
    return result;
  }

  static SqlType struct(Stream<SqlType.Field> fields) {
    List<SqlType.Field> all = fields.toList();
    return all.isEmpty() ? Primitive.STRING : new SqlType.Struct(all);
  }

  static SqlType decimal(@Nullable Object precision, @Nullable Object scale) {
    if (!String.valueOf(scale).matches("\\d{1,2}")) {
      return ANY_DECIMAL;
    }
    int max = SqlType.Decimal.MAX_PRECISION;
    int fraction = Math.min(Integer.parseInt(String.valueOf(scale)), max);
    int digits =
        String.valueOf(precision).matches("[1-9]\\d?")
            ? Integer.parseInt(String.valueOf(precision))
            : max;
    return new SqlType.Decimal(Math.clamp(digits, fraction, max), fraction);
  }

  private SqlType avro(Schema schema) {
    SqlType logical = avroLogical(schema);
    if (logical != null) {
      return logical;
    }
    return switch (schema.getType()) {
      case BOOLEAN -> Primitive.BOOLEAN;
      case INT -> Primitive.INTEGER;
      case LONG -> Primitive.BIGINT;
      case FLOAT, DOUBLE -> Primitive.DOUBLE;
      case BYTES, FIXED -> Primitive.BYTES;
      case STRING, ENUM, NULL -> Primitive.STRING;
      case ARRAY -> new SqlType.ArrayOf(avro(schema.getElementType()));
      case MAP -> new SqlType.MapOf(Primitive.STRING, avro(schema.getValueType()));
      case RECORD ->
          unlessRecursive(
              schema,
              () ->
                  struct(
                      schema.getFields().stream()
                          .map(field -> new SqlType.Field(field.name(), avro(field.schema())))));
      case UNION -> {
        List<Schema> branches =
            schema.getTypes().stream().filter(each -> !each.isNullable()).toList();
        yield branches.size() == 1 ? avro(branches.getFirst()) : Primitive.STRING;
      }
    };
  }

  private static @Nullable SqlType avroLogical(Schema schema) {
    if (schema.getFullName().equals("io.debezium.data.VariableScaleDecimal")) {
      return ANY_DECIMAL;
    }
    if ("decimal".equals(schema.getProp("logicalType"))) {
      return decimal(
          schema.getObjectProp("precision"),
          Objects.requireNonNullElse(schema.getObjectProp("scale"), 0));
    }
    String name =
        schema.getLogicalType() == null
            ? String.valueOf(schema.getProp("connect.name"))
            : schema.getLogicalType().getName();
    return switch (name) {
      case "big-decimal", "org.apache.kafka.connect.data.Decimal" -> ANY_DECIMAL;
      case "uuid", "duration" -> Primitive.STRING;
      case "date", "io.debezium.time.Date" -> Primitive.DATE;
      case String _ when name.matches("time-\\w+|io\\.debezium\\.time\\.(Micro|Nano)?Time") ->
          Primitive.TIME;
      case String _
          when name.matches(
              "(local-)?timestamp-\\w+|io\\.debezium\\.time\\.(Micro|Nano|Zoned)?Timestamp") ->
          Primitive.TIMESTAMP;
      default -> null;
    };
  }

  private SqlType message(Descriptor message) {
    return unlessRecursive(
        message,
        () ->
            struct(
                message.getFields().stream()
                    .map(field -> new SqlType.Field(field.getName(), field(field)))));
  }

  private SqlType field(FieldDescriptor field) {
    if (field.isMapField()) {
      List<FieldDescriptor> entry = field.getMessageType().getFields();
      return new SqlType.MapOf(element(entry.getFirst()), element(entry.getLast()));
    }
    return field.isRepeated() ? new SqlType.ArrayOf(element(field)) : element(field);
  }

  private SqlType element(FieldDescriptor field) {
    return switch (field.getType()) {
      case BOOL -> Primitive.BOOLEAN;
      case INT32, SINT32, SFIXED32 -> Primitive.INTEGER;
      case INT64, SINT64, SFIXED64, UINT32, FIXED32 -> Primitive.BIGINT;
      case UINT64, FIXED64 -> new SqlType.Decimal(20, 0);
      case FLOAT, DOUBLE -> Primitive.DOUBLE;
      case STRING, ENUM -> Primitive.STRING;
      case BYTES -> Primitive.BYTES;
      case MESSAGE, GROUP -> messageElement(field);
    };
  }

  private SqlType messageElement(FieldDescriptor field) {
    Descriptor message = field.getMessageType();
    return switch (message.getFullName()) {
      case "google.protobuf.Timestamp" -> Primitive.TIMESTAMP;
      case "google.type.Date" -> Primitive.DATE;
      case "google.type.TimeOfDay" -> Primitive.TIME;
      case "confluent.type.Decimal" ->
          decimal(parameters(field).get("precision"), parameters(field).get("scale"));
      case String _ when message.getFile().getName().equals("google/protobuf/wrappers.proto") ->
          element(message.getFields().getFirst());
      case String name when name.startsWith("google.protobuf.") -> Primitive.STRING;
      default -> message(message);
    };
  }

  private Map<String, String> parameters(FieldDescriptor field) {
    Descriptor message = field.getContainingType();
    if (message.getOptions().getMapEntry()) {
      // The options of a map's values are on the map itself.
      return message.getContainingType().getFields().stream()
          .filter(outer -> outer.isMapField() && outer.getMessageType().equals(message))
          .findFirst()
          .map(this::parameters)
          .orElse(Map.of());
    }
    return protobufParameters.getOrDefault(field.getFullName(), Map.of());
  }

  private SqlType json(JsonNode schema, Function<JsonNode, Optional<JsonNode>> references) {
    return unlessRecursive(
        schema,
        () -> {
          if (schema.has("$ref")) {
            return references
                .apply(schema)
                .map(target -> json(target, references))
                .orElse(Primitive.STRING);
          }
          List<JsonNode> choices =
              Stream.of("oneOf", "anyOf", "allOf")
                  .flatMap(keyword -> schema.path(keyword).valueStream())
                  .filter(choice -> !choice.path("type").asText().equals("null"))
                  .toList();
          return choices.size() == 1 && !schema.has("type")
              ? json(choices.getFirst(), references)
              : withAllOf(jsonType(schema, references), schema, references);
        });
  }

  /** Adds the properties of the schemas in {@code allOf} to the type of an object. */
  private SqlType withAllOf(
      SqlType own, JsonNode schema, Function<JsonNode, Optional<JsonNode>> references) {
    List<SqlType> parts =
        schema.path("allOf").valueStream().map(part -> json(part, references)).toList();
    List<SqlType> structs = parts.stream().filter(SqlType.Struct.class::isInstance).toList();
    if (own instanceof SqlType.Struct) {
      return structs.stream().reduce(own, SchemaTypes::merge);
    }
    // A struct would omit the data of a part that SQL cannot express.
    return structs.size() < parts.size()
        ? own
        : structs.stream().reduce(SchemaTypes::merge).orElse(own);
  }

  /** Combines two types of the same value. A schema that has only constraints is a STRING. */
  private static SqlType merge(SqlType first, SqlType second) {
    if (first instanceof SqlType.Struct a && second instanceof SqlType.Struct b) {
      Map<String, SqlType> fields = new LinkedHashMap<>();
      Stream.concat(a.fields().stream(), b.fields().stream())
          .forEach(field -> fields.merge(field.name(), field.type(), SchemaTypes::merge));
      return struct(
          fields.entrySet().stream()
              .map(field -> new SqlType.Field(field.getKey(), field.getValue())));
    }
    return first == Primitive.STRING ? second : first;
  }

  private SqlType jsonType(JsonNode schema, Function<JsonNode, Optional<JsonNode>> references) {
    String connectName =
        schema.path("title").asText().replace("org.apache.kafka.connect.data.", "connect.");
    JsonNode parameters = schema.path("connect.parameters");
    String connectType = schema.path("connect.type").asText();
    return switch (onlyType(schema)) {
      case "boolean" -> Primitive.BOOLEAN;
      case "integer" ->
          switch (connectName) {
            case "connect.Date" -> Primitive.DATE;
            case "connect.Time" -> Primitive.TIME;
            case "connect.Timestamp" -> Primitive.TIMESTAMP;
            default -> connectType.matches("int(8|16|32)") ? Primitive.INTEGER : Primitive.BIGINT;
          };
      case "number" ->
          connectName.equals("connect.Decimal")
              ? decimal(
                  parameters.path("connect.decimal.precision").asText(),
                  parameters.path("scale").asText())
              : Primitive.DOUBLE;
      case "string" -> connectType.equals("bytes") ? Primitive.BYTES : Primitive.STRING;
      case "array" -> new SqlType.ArrayOf(json(schema.path("items"), references));
      case "object" ->
          schema.path("properties").isEmpty()
              ? new SqlType.MapOf(
                  Primitive.STRING, json(schema.path("additionalProperties"), references))
              : struct(
                  schema
                      .path("properties")
                      .propertyStream()
                      .map(property ->
                          new SqlType.Field(
                              property.getKey(), json(property.getValue(), references))));
      default -> Primitive.STRING;
    };
  }

  /** Returns the only type other than null that a JSON schema allows, or an empty string. */
  private static String onlyType(JsonNode schema) {
    JsonNode type = schema.path("type");
    if (!type.isArray()) {
      return type.asText(schema.has("properties") ? "object" : "");
    }
    List<String> types =
        type.valueStream().map(JsonNode::asText).filter(name -> !name.equals("null")).toList();
    return types.size() == 1 ? types.getFirst() : "";
  }
}
