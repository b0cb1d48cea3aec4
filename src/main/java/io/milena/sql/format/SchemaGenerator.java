package io.milena.sql.format;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Format;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** Generates the schema of a type. {@link SchemaTypes} derives the same type from the schema. */
final class SchemaGenerator {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final String CONNECT = "org.apache.kafka.connect.data.";

  private SchemaGenerator() {}

  /**
   * Returns the text of a schema.
   *
   * @param name the full name of the outermost record or message
   * @throws InvalidPayloadException if the format cannot express the type
   */
  static String text(Format format, SqlType type, String name) {
    return switch (format) {
      case AVRO -> avro(type, name).toString();
      case JSON_SR -> json(type).toString();
      case PROTOBUF -> protobuf(type, name);
      default -> throw new IllegalArgumentException(format + " has no schema");
    };
  }

  private static JsonNode avro(SqlType type, String name) {
    ObjectNode schema = NODES.objectNode();
    return switch (type) {
      case Primitive.NULL, Primitive.STRING -> NODES.textNode("string");
      case Primitive.BOOLEAN -> NODES.textNode("boolean");
      case Primitive.INTEGER -> NODES.textNode("int");
      case Primitive.BIGINT -> NODES.textNode("long");
      case Primitive.DOUBLE -> NODES.textNode("double");
      case Primitive.BYTES -> NODES.textNode("bytes");
      case Primitive.DATE -> schema.put("type", "int").put("logicalType", "date");
      case Primitive.TIME -> schema.put("type", "int").put("logicalType", "time-millis");
      case Primitive.TIMESTAMP -> schema.put("type", "long").put("logicalType", "timestamp-millis");
      case SqlType.Decimal decimal ->
          schema
              .put("type", "bytes")
              .put("logicalType", "decimal")
              .put("precision", decimal.precision())
              .put("scale", decimal.scale());
      case SqlType.ArrayOf array ->
          schema.put("type", "array").set("items", nullableAvro(array.element(), name));
      case SqlType.MapOf map ->
          schema.put("type", "map").set("values", nullableAvro(map.value(), name));
      case SqlType.Struct struct -> {
        ArrayNode fields = schema.put("type", "record").put("name", name).putArray("fields");

        for (SqlType.Field field : struct.fields()) {
          ObjectNode entry = fields.addObject().put("name", identifier(field.name()));
          entry.set("type", nullableAvro(field.type(), name + "_" + field.name()));
          entry.putNull("default");
        }
        yield schema;
      }
    };
  }

  private static JsonNode nullableAvro(SqlType type, String name) {
    return NODES.arrayNode().add("null").add(avro(type, name));
  }

  private static String identifier(String name) {
    if (!name.matches("[A-Za-z_]\\w*")) {
      throw new InvalidPayloadException(
          "the name %s is not valid in Avro and Protobuf, which allow only letters, digits and underscores"
              .formatted(Names.quote(name)));
    }
    return name;
  }

  /** Uses the annotations of Connect's converters for the types that JSON lacks. */
  private static ObjectNode json(SqlType type) {
    return switch (type) {
      case Primitive.NULL, Primitive.STRING -> nullableJson("string");
      case Primitive.BOOLEAN -> nullableJson("boolean");
      case Primitive.INTEGER -> nullableJson("integer").put("connect.type", "int32");
      case Primitive.BIGINT -> nullableJson("integer").put("connect.type", "int64");
      case Primitive.DOUBLE -> nullableJson("number");
      case Primitive.BYTES -> nullableJson("string").put("connect.type", "bytes");
      case Primitive.DATE -> json(Primitive.INTEGER).put("title", CONNECT + "Date");
      case Primitive.TIME -> json(Primitive.INTEGER).put("title", CONNECT + "Time");
      case Primitive.TIMESTAMP -> json(Primitive.BIGINT).put("title", CONNECT + "Timestamp");
      case SqlType.Decimal decimal -> {
        ObjectNode schema =
            nullableJson("number").put("title", CONNECT + "Decimal").put("connect.type", "bytes");
        schema
            .putObject("connect.parameters")
            .put("scale", Integer.toString(decimal.scale()))
            .put("connect.decimal.precision", Integer.toString(decimal.precision()));
        yield schema;
      }
      case SqlType.ArrayOf array -> nullableJson("array").set("items", json(array.element()));
      case SqlType.MapOf map ->
          nullableJson("object").set("additionalProperties", json(map.value()));
      case SqlType.Struct struct -> {
        ObjectNode schema = nullableJson("object");
        ObjectNode properties = schema.putObject("properties");
        struct.fields().forEach(field -> properties.set(field.name(), json(field.type())));
        yield schema;
      }
    };
  }

  private static ObjectNode nullableJson(String type) {
    return NODES.objectNode().set("type", NODES.arrayNode().add("null").add(type));
  }

  private static String protobuf(SqlType type, String name) {
    if (!(type instanceof SqlType.Struct struct)) {
      throw new InvalidPayloadException("the format PROTOBUF cannot hold an unwrapped value");
    }
    Set<String> imports = new TreeSet<>();
    int dot = name.lastIndexOf('.');
    String message = message(struct, name.substring(dot + 1), imports);
    return "syntax = \"proto3\";\n"
        + (dot < 0 ? "" : "package " + name.substring(0, dot) + ";\n")
        + imports.stream().map(file -> "import \"" + file + ".proto\";\n").collect(joining())
        + message;
  }

  private static String message(SqlType.Struct type, String name, Set<String> imports) {
    StringBuilder text = new StringBuilder("message " + name + " {\n");
    int number = 0;
    for (SqlType.Field field : type.fields()) {
      SqlType element =
          field.type() instanceof SqlType.ArrayOf || field.type() instanceof SqlType.MapOf
              ? field.type().components().getLast()
              : field.type();
      String nested = identifier(field.name()) + "_Type";
      if (element instanceof SqlType.Struct struct) {
        text.append(message(struct, nested, imports));
      }
      String elementName = protobufName(element, nested, imports);
      // "optional" distinguishes NULL from zero and from an empty string.
      text.append(
          switch (field.type()) {
            case SqlType.ArrayOf _ -> "repeated " + elementName;
            case SqlType.MapOf _ -> "map<string, " + elementName + ">";
            default -> "optional " + elementName;
          });
      text.append(" %s = %d%s;\n".formatted(field.name(), ++number, protobufOptions(element)));
    }
    return text.append("}\n").toString();
  }

  private static String protobufName(SqlType type, String nested, Set<String> imports) {
    return switch (type) {
      case Primitive.NULL, Primitive.STRING -> "string";
      case Primitive.BOOLEAN -> "bool";
      case Primitive.INTEGER -> "int32";
      case Primitive.BIGINT -> "int64";
      case Primitive.DOUBLE -> "double";
      case Primitive.BYTES -> "bytes";
      case Primitive.DATE -> imported("google.type.Date", imports);
      case Primitive.TIME -> imported("google.type.TimeOfDay", imports);
      case Primitive.TIMESTAMP -> imported("google.protobuf.Timestamp", imports);
      case SqlType.Decimal _ -> {
        imports.add("confluent/meta");
        yield imported("confluent.type.Decimal", imports);
      }
      case SqlType.Struct _ -> nested;
      case SqlType.ArrayOf _, SqlType.MapOf _ ->
          throw new InvalidPayloadException(
              "the format PROTOBUF cannot hold an array or map directly inside another");
    };
  }

  private static String imported(String message, Set<String> imports) {
    imports.add(message.toLowerCase(Locale.ROOT).replace('.', '/'));
    return "." + message;
  }

  private static String protobufOptions(SqlType type) {
    return type instanceof SqlType.Decimal decimal
        ? " [(.confluent.field_meta) = {params: [{key: \"precision\", value: \"%d\"}, {key: \"scale\", value: \"%d\"}]}]"
            .formatted(decimal.precision(), decimal.scale())
        : "";
  }
}
