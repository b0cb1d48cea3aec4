package io.milena.connect.converters;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;

/** Derives one JSON Schema from a Connect schema. */
final class JsonSchemas {

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private final ConverterSettings settings;
  private final PlainValues values;
  private final boolean isBase64;

  /** The locations of the enclosing structs, which a recursive field refers to. */
  private final Map<Object, String> enclosing = new HashMap<>();

  JsonSchemas(ConverterSettings settings, boolean isBase64) {
    this.settings = settings;
    this.values = new PlainValues(settings, JsonSchemaConverter.UNION);
    this.isBase64 = isBase64;
  }

  ObjectNode of(Schema schema) {
    return of(schema, schema.isOptional(), "#");
  }

  private ObjectNode of(Schema schema, boolean isNullable, String pointer) {
    boolean isUnion = JsonSchemaConverter.UNION.equals(schema.name());
    if (!isNullable && !isUnion) {
      return annotated(schema, pointer);
    }
    ObjectNode json = JSON.objectNode();
    // A union's members can overlap, such as integer and number, and oneOf would then reject.
    String keyword = isUnion ? "anyOf" : "oneOf";
    ArrayNode branches = json.putArray(keyword);
    if (isNullable) {
      branches.add(type("null"));
    }
    for (Schema branch :
        isUnion ? schema.fields().stream().map(Field::schema).toList() : List.of(schema)) {
      branches.add(annotated(branch, pointer + "/" + keyword + "/" + branches.size()));
    }
    return json;
  }

  private ObjectNode annotated(Schema schema, String pointer) {
    String known =
        schema.type() == Schema.Type.STRUCT ? enclosing.get(PlainValues.definition(schema)) : null;
    if (known != null) {
      return JSON.objectNode().put("$ref", known);
    }
    ObjectNode json = base(schema, pointer);
    if (schema.name() != null) {
      json.put("title", schema.name());
    }
    if (schema.doc() != null) {
      json.put("description", schema.doc());
    }
    Object preset = schema.type().isPrimitive() ? schema.defaultValue() : null;
    if (preset != null && !(preset instanceof Number n && !Double.isFinite(n.doubleValue()))) {
      json.set(
          "default",
          JsonWriter.scalar(Objects.requireNonNull(values.of(schema, preset)), isBase64));
    }
    if (schema.version() != null) {
      json.put("connect.version", schema.version());
    }
    if (!PlainValues.parameters(schema).isEmpty()) {
      schema.parameters().forEach(json.putObject("connect.parameters")::put);
    }
    return json;
  }

  private ObjectNode base(Schema schema, String pointer) {
    return switch (schema.type()) {
      case INT8, INT16, INT32, INT64 -> type("integer", schema);
      case FLOAT32, FLOAT64 -> type("number", schema);
      case BOOLEAN, STRING -> type(schema.type().getName());
      case BYTES ->
          type(
              Decimal.LOGICAL_NAME.equals(schema.name()) && !isBase64 ? "number" : "string",
              schema);
      case ARRAY -> type("array").set("items", values(schema, pointer + "/items"));
      case MAP ->
          PlainValues.hasStringKeys(schema)
              ? type("object", schema)
                  .set("additionalProperties", values(schema, pointer + "/additionalProperties"))
              : type("array", schema)
                  .set(
                      "items",
                      object(
                          List.of(
                              new Field("key", 0, schema.keySchema()),
                              new Field("value", 1, schema.valueSchema())),
                          pointer + "/items"));
      case STRUCT -> {
        enclosing.put(PlainValues.definition(schema), pointer);
        ObjectNode object = object(schema.fields(), pointer);
        enclosing.remove(PlainValues.definition(schema));
        yield object;
      }
    };
  }

  private ObjectNode values(Schema container, String pointer) {
    return of(container.valueSchema(), container.valueSchema().isOptional(), pointer);
  }

  private ObjectNode object(List<Field> fields, String pointer) {
    ObjectNode object = type("object");
    ObjectNode properties = object.putObject("properties");
    boolean usesRequired = settings.is(JsonSchemaConverter.USE_REQUIRED);
    ArrayNode required = usesRequired ? object.putArray("required") : JSON.arrayNode();
    for (Field field : fields) {
      Schema schema = field.schema();
      // Readers replace an absent property with its default, so such a null must be explicit.
      boolean isNullable = schema.isOptional() && (!usesRequired || schema.defaultValue() != null);
      String location =
          pointer + "/properties/" + field.name().replace("~", "~0").replace("/", "~1");
      properties.set(
          field.name(), of(schema, isNullable, location).put("connect.index", field.index()));
      if (!schema.isOptional()) {
        required.add(field.name());
      }
    }
    return settings.is(JsonSchemaConverter.OPEN_OBJECTS)
        ? object
        : object.put("additionalProperties", false);
  }

  private static ObjectNode type(String name) {
    return JSON.objectNode().put("type", name);
  }

  private static ObjectNode type(String name, Schema schema) {
    return type(name).put("connect.type", schema.type().getName());
  }
}
