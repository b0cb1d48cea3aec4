package io.milena.connect.converters;

import static io.milena.connect.converters.AvroConverter.ENUM;
import static io.milena.connect.converters.AvroConverter.MAP_ENTRY;
import static io.milena.connect.converters.AvroConverter.NAMESPACE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.jspecify.annotations.Nullable;

/** Derives one Avro schema, as JSON, from a Connect schema. */
final class AvroSchemas {

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
  private static final String DEFAULT_PRECISION = "64";
  private static final Map<String, String> LOGICAL_TYPES =
      Map.of(
          Decimal.LOGICAL_NAME, "decimal",
          Date.LOGICAL_NAME, "date",
          Time.LOGICAL_NAME, "time-millis",
          Timestamp.LOGICAL_NAME, "timestamp-millis");

  private final ConverterSettings settings;
  private final PlainValues values;

  /** The full names of the types defined so far. Avro allows one definition for each name. */
  private final Map<Object, String> defined = new HashMap<>();

  private final Set<String> names = new HashSet<>();

  AvroSchemas(ConverterSettings settings) {
    this.settings = settings;
    this.values = new PlainValues(settings, AvroConverter.UNION);
  }

  JsonNode of(Schema schema) {
    if (AvroConverter.UNION.equals(schema.name())) {
      ArrayNode union = schema.isOptional() ? JSON.arrayNode().add("null") : JSON.arrayNode();
      schema.fields().forEach(member -> union.add(required(member.schema())));
      return union;
    }
    JsonNode type = required(schema);
    if (!schema.isOptional()) {
      return type;
    }
    // A field's default must have the type of the union's first branch.
    return defaultOf(schema) == null
        ? JSON.arrayNode().add("null").add(type)
        : JSON.arrayNode().add(type).add("null");
  }

  private JsonNode required(Schema schema) {
    Map<String, String> parameters = PlainValues.parameters(schema);
    boolean isEnum = settings.is(AvroConverter.ENHANCED) && parameters.containsKey(ENUM);
    Object key = isEnum ? parameters : isStruct(schema) ? PlainValues.definition(schema) : "";
    if (defined.containsKey(key)) {
      return JSON.textNode(defined.get(key));
    }
    ObjectNode type = isEnum ? enumeration(parameters) : base(schema, key);
    if (Decimal.LOGICAL_NAME.equals(schema.name())) {
      type.put("scale", PlainValues.scale(schema))
          .put(
              "precision",
              Integer.parseInt(
                  parameters.getOrDefault(AvroConverter.PRECISION, DEFAULT_PRECISION)));
    }
    if (settings.is(AvroConverter.METADATA)) {
      addMetadata(type, schema);
    }
    if (schema.name() != null && LOGICAL_TYPES.containsKey(schema.name())) {
      type.put("logicalType", LOGICAL_TYPES.get(schema.name()));
    }
    return type.size() == 1 ? type.path("type") : type;
  }

  private static boolean isStruct(Schema schema) {
    return schema.type() == Schema.Type.STRUCT;
  }

  private ObjectNode base(Schema schema, Object key) {
    return switch (schema.type()) {
      case INT8, INT16, INT32 -> type("int");
      case INT64 -> type("long");
      case FLOAT32 -> type("float");
      case FLOAT64 -> type("double");
      case BOOLEAN, STRING, BYTES -> type(schema.type().getName());
      case ARRAY -> type("array").set("items", of(schema.valueSchema()));
      case MAP ->
          PlainValues.hasStringKeys(schema)
              ? type("map").set("values", of(schema.valueSchema()))
              : type("array").set("items", mapEntry(schema));
      case STRUCT -> {
        ObjectNode record =
            named(
                "record",
                Objects.requireNonNullElse(schema.name(), NAMESPACE + ".ConnectDefault"),
                key);
        if (schema.doc() != null) {
          record.put("doc", schema.doc());
        }
        yield withFields(record, schema.fields());
      }
    };
  }

  private JsonNode mapEntry(Schema map) {
    List<Field> fields =
        List.of(new Field("key", 0, map.keySchema()), new Field("value", 1, map.valueSchema()));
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
      ObjectNode json = all.addObject().put("name", Names.field(field.name(), settings));
      json.set("type", of(field.schema()));
      JsonNode preset = defaultOf(field.schema());
      if (preset != null || field.schema().isOptional()) {
        json.set("default", preset);
      }
    }
    return record;
  }

  private ObjectNode enumeration(Map<String, String> parameters) {
    ObjectNode type = named("enum", parameters.getOrDefault(ENUM, ""), parameters);
    ArrayNode symbols = type.putArray("symbols");
    parameters.forEach((name, symbol) -> {
      if (name.startsWith(ENUM + ".")) {
        symbols.add(symbol);
      }
    });
    return type;
  }

  /** An invalid or duplicate name is changed; {@code connect.name} preserves the original. */
  private ObjectNode named(String kind, String wanted, Object key) {
    String name = Names.unique(Names.qualified(wanted, "AVRO"), names);
    defined.put(key, name);
    return type(kind)
        .put("name", Names.simple(name))
        .put("namespace", name.substring(0, Math.max(0, name.lastIndexOf('.'))));
  }

  private void addMetadata(ObjectNode type, Schema schema) {
    if (schema.doc() != null) {
      type.put("connect.doc", schema.doc());
    }
    if (schema.version() != null) {
      type.put("connect.version", schema.version());
    }
    if (!PlainValues.parameters(schema).isEmpty()) {
      schema.parameters().forEach(type.putObject("connect.parameters")::put);
    }
    JsonNode preset = defaultOf(schema);
    if (preset != null) {
      type.set("connect.default", preset);
    }
    if (schema.name() != null) {
      type.put("connect.name", schema.name());
    }
    if (schema.type() == Schema.Type.INT8 || schema.type() == Schema.Type.INT16) {
      type.put("connect.type", schema.type().getName());
    }
  }

  /** Returns the default in Avro's JSON notation, or null if there is none that it can express. */
  private @Nullable JsonNode defaultOf(Schema schema) {
    Object plain = schema.defaultValue() == null ? null : values.of(schema, schema.defaultValue());
    return switch (plain) {
      case null -> null;
      case byte[] bytes -> JSON.textNode(new String(bytes, ISO_8859_1));
      case BigDecimal decimal ->
          JSON.textNode(new String(decimal.unscaledValue().toByteArray(), ISO_8859_1));
      case Number number when !Double.isFinite(number.doubleValue()) -> null;
      case List<?> list -> list.isEmpty() ? JSON.arrayNode() : null;
      case PlainValues.Row row -> row.fields().isEmpty() ? JSON.objectNode() : null;
      default -> JsonWriter.scalar(plain, false);
    };
  }

  private static ObjectNode type(String name) {
    return JSON.objectNode().put("type", name);
  }
}
