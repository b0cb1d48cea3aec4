package io.milena.schema.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Field;
import io.milena.schema.data.LogicalTypes;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.payload.InvalidPayloadException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Derives one JSON Schema from a type. */
final class JsonSchemas {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private final Set<Convention> conventions;

  /** The locations of the enclosing structs, which a recursive field refers to. */
  private final Map<Shape, String> enclosing = new HashMap<>();

  JsonSchemas(Set<Convention> conventions) {
    this.conventions = conventions;
  }

  ObjectNode of(DataType type) {
    return of(type, type.isOptional(), "#");
  }

  private ObjectNode of(DataType type, boolean isNullable, String pointer) {
    boolean isUnion = type.shape() instanceof Union;
    if ((!isNullable && !isUnion)
        || type.shape() == Primitive.ANY
        || type.shape() == Primitive.NULL) {
      return annotated(portable(type), pointer);
    }
    ObjectNode json = JSON.objectNode();
    // A union's members can overlap, such as integer and number, and oneOf would then reject.
    String keyword = isUnion ? "anyOf" : "oneOf";
    ArrayNode branches = json.putArray(keyword);
    if (isNullable) {
      branches.add(type("null"));
    }
    for (DataType branch :
        type.shape() instanceof Union union
            ? union.fields().stream().map(Field::type).toList()
            : List.of(type)) {
      branches.add(annotated(portable(branch), pointer + "/" + keyword + "/" + branches.size()));
    }
    return json;
  }

  /** A decimal is a number, unless it is Debezium's struct. */
  private DataType portable(DataType given) {
    boolean isNative =
        given.logical() == null
            && (given.shape() == Primitive.INTEGER || given.shape() == Primitive.NUMBER);
    DataType type = isNative ? given : SchemaText.portable(given);
    boolean isNumber =
        type.logical() instanceof Decimal(_, Integer scale)
            && (scale == null
                ? type.annotations().name() == null
                : !conventions.contains(Convention.BASE64_DECIMALS));
    return isNumber
        ? new DataType(
            Primitive.NUMBER,
            type.logical(),
            type.isOptional(),
            type.defaultValue(),
            type.annotations())
        : type;
  }

  private ObjectNode annotated(DataType type, String pointer) {
    String known = enclosing.get(type.shape());
    if (known != null) {
      return JSON.objectNode().put("$ref", known);
    }
    ObjectNode json = base(type, pointer);
    String title = LogicalTypes.connectName(type);
    if (title != null) {
      json.put("title", title);
    }
    if (type.annotations().doc() != null) {
      json.put("description", type.annotations().doc());
    }
    JsonNode preset = JsonWriter.scalarDefault(type);
    if (preset != null) {
      json.set("default", preset);
    }
    if (type.annotations().version() != null) {
      json.put("connect.version", type.annotations().version());
    }
    Map<String, String> parameters = LogicalTypes.connectParameters(type);
    if (!parameters.isEmpty()) {
      parameters.forEach(json.putObject("connect.parameters")::put);
    }
    return json;
  }

  private ObjectNode base(DataType type, String pointer) {
    String name = type.shape().toString().toLowerCase(Locale.ROOT);
    return switch (type.shape()) {
      case Primitive.INT8, Primitive.INT16, Primitive.INT32, Primitive.INT64 ->
          type("integer", name);
      case Primitive.UINT32 -> type("integer", "int64");
      case Primitive.FLOAT32, Primitive.FLOAT64 -> type("number", name);
      case Primitive.NUMBER -> type.logical() == null ? type(name) : type(name, "bytes");
      case Primitive.BYTES -> type("string", "bytes");
      case Fixed _ -> type("string", "bytes");
      case Primitive.ANY -> JSON.objectNode();
      case Primitive _ -> type(name);
      case Enumeration _ -> type("string");
      case Union _ -> throw new InvalidPayloadException("a union contains another union");
      case ArrayOf(DataType element) ->
          type("array").set("items", of(element, element.isOptional(), pointer + "/items"));
      case MapOf map ->
          map.hasStringKeys()
              ? type("object", "map")
                  .set(
                      "additionalProperties",
                      of(map.value(), map.value().isOptional(), pointer + "/additionalProperties"))
              : type("array", "map").set("items", object(map.entryFields(), pointer + "/items"));
      case Struct struct -> {
        enclosing.put(struct, pointer);
        ObjectNode object = object(struct.fields(), pointer);
        enclosing.remove(struct);
        yield object;
      }
    };
  }

  private ObjectNode object(List<Field> fields, String pointer) {
    ObjectNode object = type("object");
    ObjectNode properties = object.putObject("properties");
    boolean usesRequired = conventions.contains(Convention.REQUIRED_LIST);
    ArrayNode required = usesRequired ? object.putArray("required") : JSON.arrayNode();
    for (Field field : fields) {
      DataType type = field.type();
      // Readers replace an absent property with its default, so such a null must be explicit.
      boolean isNullable = type.isOptional() && (!usesRequired || type.defaultValue() != null);
      String location =
          pointer + "/properties/" + field.name().replace("~", "~0").replace("/", "~1");
      properties.set(
          field.name(), of(type, isNullable, location).put("connect.index", properties.size()));
      if (!type.isOptional()) {
        required.add(field.name());
      }
    }
    return conventions.contains(Convention.CLOSED_OBJECTS)
        ? object.put("additionalProperties", false)
        : object;
  }

  private static ObjectNode type(String name) {
    return JSON.objectNode().put("type", name);
  }

  private static ObjectNode type(String name, String connectType) {
    return type(name).put("connect.type", connectType);
  }
}
