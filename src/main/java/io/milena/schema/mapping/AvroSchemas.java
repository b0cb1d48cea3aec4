package io.milena.schema.mapping;

import static io.milena.schema.mapping.AvroTypes.MAP_ENTRY;
import static io.milena.schema.mapping.AvroTypes.NAMESPACE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.data.Annotations;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Field;
import io.milena.schema.data.LogicalTypes;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Derives one Avro schema, as JSON, from a type. */
final class AvroSchemas {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
  private static final int PLACEHOLDER_PRECISION = 64;

  private final Set<Convention> conventions;

  /** The full names of the types defined so far. Avro allows one definition for each name. */
  private final Map<Object, String> defined = new HashMap<>();

  private final Set<String> names = new HashSet<>();

  AvroSchemas(Set<Convention> conventions) {
    this.conventions = conventions;
  }

  JsonNode of(DataType given) {
    DataType type = SchemaText.portable(given);
    if (type.shape() instanceof Union branches) {
      ArrayNode union = type.isOptional() ? JSON.arrayNode().add("null") : JSON.arrayNode();
      branches.fields().forEach(branch -> union.add(required(SchemaText.portable(branch.type()))));
      return union;
    }
    JsonNode schema = required(type);
    if (!type.isOptional() || type.shape() == Primitive.NULL) {
      return schema;
    }
    // A field's default must have the type of the union's first branch.
    return defaultOf(type) == null
        ? JSON.arrayNode().add("null").add(schema)
        : JSON.arrayNode().add(schema).add("null");
  }

  private JsonNode required(DataType type) {
    // A fixed type is the only named one that can have different logical types.
    Object key =
        type.shape() instanceof Fixed ? Arrays.asList(type.shape(), type.logical()) : type.shape();
    if (defined.containsKey(key)) {
      return JSON.textNode(defined.get(key));
    }
    ObjectNode schema = base(type, key);
    if (type.logical() instanceof Decimal(int precision, Integer scale) && scale != null) {
      schema
          .put("scale", scale)
          .put("precision", precision == 0 ? PLACEHOLDER_PRECISION : precision);
    }
    if (!conventions.contains(Convention.NO_METADATA)) {
      addMetadata(schema, type);
    }
    String name = type.annotations().name();
    String logical = type.logical() == null ? null : LogicalTypes.avroName(type.logical());
    if (logical != null
        && !(type.shape() instanceof Struct)
        && (name == null || LogicalTypes.isConnects(name))) {
      schema.put("logicalType", logical);
    }
    return schema.size() == 1 ? schema.path("type") : schema;
  }

  private ObjectNode base(DataType type, Object key) {
    return switch (type.shape()) {
      case Primitive.INT8, Primitive.INT16, Primitive.INT32 -> type("int");
      case Primitive.INT64, Primitive.UINT32 -> type("long");
      case Primitive.FLOAT32 -> type("float");
      case Primitive.FLOAT64 -> type("double");
      case Primitive.ANY ->
          throw new InvalidPayloadException("Avro cannot express data without a schema");
      case Union _ -> throw new InvalidPayloadException("Avro cannot express a union of unions");
      case Primitive other -> type(other.name().toLowerCase(Locale.ROOT));
      case Fixed(String name, int size) -> named("fixed", name, key).put("size", size);
      case Enumeration enumeration -> {
        ObjectNode schema = named("enum", enumeration.name(), key);
        enumeration.symbols().forEach(schema.putArray("symbols")::add);
        yield schema;
      }
      case ArrayOf(DataType element) -> type("array").set("items", of(element));
      case MapOf map ->
          map.hasStringKeys()
              ? type("map").set("values", of(map.value()))
              : type("array").set("items", mapEntry(map.entryFields()));
      case Struct struct -> {
        ObjectNode record =
            named(
                "record",
                struct.name().isEmpty() ? NAMESPACE + ".ConnectDefault" : struct.name(),
                key);
        if (type.annotations().doc() != null) {
          record.put("doc", type.annotations().doc());
        }
        yield withFields(record, struct.fields());
      }
    };
  }

  private JsonNode mapEntry(List<Field> fields) {
    if (defined.containsKey(fields)) {
      return JSON.textNode(defined.get(fields));
    }
    ObjectNode entry = withFields(named("record", NAMESPACE + "." + MAP_ENTRY, fields), fields);
    return entry.path("name").asText().equals(MAP_ENTRY)
        ? entry
        : entry.put("connect.internal.type", MAP_ENTRY);
  }

  private ObjectNode withFields(ObjectNode record, List<Field> fields) {
    ArrayNode all = record.putArray("fields");
    for (Field field : fields) {
      ObjectNode json = all.addObject().put("name", Identifiers.field(field.name()));
      json.set("type", of(field.type()));
      JsonNode preset = defaultOf(SchemaText.portable(field.type()));
      if (preset != null || field.type().isOptional()) {
        json.set("default", preset);
      }
    }
    return record;
  }

  /** An invalid or duplicate name is changed; {@code connect.name} preserves the original. */
  private ObjectNode named(String kind, String wanted, Object key) {
    String name = Identifiers.unique(Identifiers.qualified(wanted), names);
    defined.put(key, name);
    return type(kind)
        .put("name", Identifiers.simple(name))
        .put("namespace", Identifiers.scope(name));
  }

  private static void addMetadata(ObjectNode schema, DataType type) {
    Annotations annotations = type.annotations();
    if (annotations.doc() != null) {
      schema.put("connect.doc", annotations.doc());
    }
    if (annotations.version() != null) {
      schema.put("connect.version", annotations.version());
    }
    if (!annotations.parameters().isEmpty()) {
      annotations.parameters().forEach(schema.putObject("connect.parameters")::put);
    }
    JsonNode preset = defaultOf(type);
    if (preset != null) {
      schema.set("connect.default", preset);
    }
    // Converters recognize Connect's own types by their logicalType.
    String name = LogicalTypes.connectName(type);
    if (name != null && (annotations.name() != null || !LogicalTypes.isConnects(name))) {
      schema.put("connect.name", name);
    }
    if (type.shape() == Primitive.INT8 || type.shape() == Primitive.INT16) {
      schema.put("connect.type", type.shape().toString().toLowerCase(Locale.ROOT));
    }
  }

  /** Returns the default in Avro's JSON notation, or null if there is none that it can express. */
  private static @Nullable JsonNode defaultOf(DataType type) {
    return switch (type.defaultValue() == null ? null : type.toStored(type.defaultValue())) {
      case ByteBuffer bytes -> JSON.textNode(new String(Utils.toArray(bytes), ISO_8859_1));
      case List<?> list when list.isEmpty() ->
          type.shape() instanceof Struct ? JSON.objectNode() : JSON.arrayNode();
      case Map<?, ?> map when map.isEmpty() ->
          ((MapOf) type.shape()).hasStringKeys() ? JSON.objectNode() : JSON.arrayNode();
      case null, default -> JsonWriter.scalarDefault(type);
    };
  }

  private static ObjectNode type(String name) {
    return JSON.objectNode().put("type", name);
  }
}
