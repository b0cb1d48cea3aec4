package io.milena.schema.mapping;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.schema.data.Annotations;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.Logical;
import io.milena.schema.data.LogicalTypes;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.Accessor;
import org.apache.avro.util.internal.JacksonUtils;
import org.jspecify.annotations.Nullable;

/** Derives the type of an Avro schema. */
final class AvroTypes {
  /** The namespace of the records that represent map entries and structs without a name. */
  static final String NAMESPACE = "io.confluent.connect.avro";

  static final String MAP_ENTRY = "MapEntry";

  /** A default has one character for each byte, and belongs to the first branch of a union. */
  private static final JsonReader DEFAULTS = new JsonReader(true, (_, _) -> 0);

  private final Map<String, DataType> records = new HashMap<>();

  private final BiConsumer<Schema, DataType> listener;

  /**
   * @param listener receives the type of each part other than a union
   */
  AvroTypes(BiConsumer<Schema, DataType> listener) {
    this.listener = listener;
  }

  static DataType of(Schema schema) {
    return new AvroTypes((_, _) -> {}).type(schema);
  }

  DataType type(Schema schema) {
    return switch (schema.getType()) {
      case UNION -> union(schema).withOptional(schema.isNullable());
      case RECORD -> record(schema);
      default -> annotated(shape(schema), schema).withOptional(schema.isNullable());
    };
  }

  private Shape shape(Schema schema) {
    return switch (schema.getType()) {
      case BOOLEAN -> Primitive.BOOLEAN;
      case INT ->
          switch (String.valueOf(schema.getProp("connect.type"))) {
            case "int8" -> Primitive.INT8;
            case "int16" -> Primitive.INT16;
            default -> Primitive.INT32;
          };
      case LONG -> Primitive.INT64;
      case FLOAT -> Primitive.FLOAT32;
      case DOUBLE -> Primitive.FLOAT64;
      case STRING -> Primitive.STRING;
      case BYTES -> Primitive.BYTES;
      case FIXED -> new Fixed(schema.getFullName(), schema.getFixedSize());
      case ENUM ->
          new Enumeration(schema.getFullName(), schema.getEnumSymbols(), schema.getEnumDefault());
      case MAP -> new MapOf(DataType.of(Primitive.STRING), type(schema.getValueType()));
      case ARRAY -> {
        Schema items = schema.getElementType();
        yield isMapEntry(items)
            ? new MapOf(
                type(items.getFields().getFirst().schema()),
                type(items.getFields().getLast().schema()))
            : new ArrayOf(type(items));
      }
      case NULL, RECORD, UNION -> Primitive.NULL;
    };
  }

  private static boolean isMapEntry(Schema schema) {
    return schema.getType() == Schema.Type.RECORD
        && (schema.getFullName().equals(NAMESPACE + "." + MAP_ENTRY)
            || MAP_ENTRY.equals(schema.getProp("connect.internal.type")))
        && schema.getFields().stream()
            .map(Schema.Field::name)
            .toList()
            .equals(List.of("key", "value"));
  }

  private DataType record(Schema schema) {
    String name = schema.getFullName();
    if (!records.containsKey(name)) {
      Struct struct = new Struct(name.startsWith(NAMESPACE + ".ConnectDefault") ? "" : name, false);
      records.put(name, annotated(struct, schema));
      struct.define(schema.getFields().stream().map(this::field).toList());
      // Only the fields show whether it stores a logical type.
      records.put(name, annotated(struct, schema));
    }
    return requireNonNull(records.get(name));
  }

  private Field field(Schema.Field field) {
    DataType type = type(field.schema());
    JsonNode preset = Accessor.defaultValue(field);
    return new Field(
        field.name(),
        preset == null ? type : type.withDefault(DEFAULTS.read(preset, type)),
        0,
        field.aliases(),
        null,
        false);
  }

  private DataType union(Schema schema) {
    List<Schema> branches = schema.getTypes().stream().filter(each -> !each.isNullable()).toList();
    if (branches.size() <= 1) {
      return branches.isEmpty() ? DataType.of(Primitive.NULL) : type(branches.getFirst());
    }
    Map<String, Long> uses =
        branches.stream().collect(Collectors.groupingBy(Schema::getName, Collectors.counting()));
    Union union = new Union();
    union.define(
        branches.stream()
            .map(each ->
                new Field(
                    uses.getOrDefault(each.getName(), 0L) > 1 ? each.getFullName() : each.getName(),
                    type(each)))
            .toList());
    return DataType.of(union);
  }

  private DataType annotated(Shape shape, Schema schema) {
    Annotations annotations =
        Annotations.of(
            property(schema, "connect.name"),
            schema.getProp("connect.doc") == null && schema.getDoc() != null
                ? TextNode.valueOf(schema.getDoc())
                : property(schema, "connect.doc"),
            property(schema, "connect.version"),
            property(schema, "connect.parameters"));
    DataType type = DataType.of(shape, annotations);
    Logical own = logical(shape, schema, annotations);
    DataType complete = own == null ? type : type.withLogical(own);
    listener.accept(schema, complete);
    return complete;
  }

  /** Reads the properties themselves, because Avro ignores a decimal without a valid precision. */
  private static @Nullable Logical logical(Shape shape, Schema schema, Annotations annotations) {
    String name = schema.getProp("logicalType");
    if (shape instanceof Struct struct) {
      return LogicalTypes.ofStruct(struct);
    } else if (!"decimal".equals(name)) {
      return LogicalTypes.ofAvro(name, shape);
    }
    return LogicalTypes.decimal(
        // A schema derived from Connect's has a placeholder precision unless its parameters have
        // one.
        annotations.name() == null
            ? schema.getObjectProp("precision")
            : annotations.parameters().get(LogicalTypes.PRECISION),
        requireNonNullElse(schema.getObjectProp("scale"), 0),
        shape);
  }

  private static JsonNode property(Schema schema, String name) {
    Object value = schema.getObjectProp(name);
    return value == null ? JsonNodeFactory.instance.missingNode() : JacksonUtils.toJsonNode(value);
  }
}
