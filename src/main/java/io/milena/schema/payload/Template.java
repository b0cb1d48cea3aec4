package io.milena.schema.payload;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Logical.Semantic;
import io.milena.schema.data.ReadableForm;
import io.milena.schema.data.Temporal;
import io.milena.schema.mapping.AvroLogicalTypes;
import java.util.List;
import java.util.UUID;
import org.apache.avro.Schema;

/**
 * Builds a record with placeholder values in {@linkplain Codec#readable readable} JSON, which a
 * user can fill in.
 */
public final class Template {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** These limits end the template of a recursive or very large schema. */
  private static final int DEPTH_MAX = 5;

  private static final int VALUES_MAX = 500;

  private final Budget budget = new Budget(0);
  private int values;

  private Template() {}

  /**
   * Returns the template. Its values need not satisfy constraints such as a pattern or a minimum.
   *
   * @throws InvalidPayloadException if it would exceed 256 KiB
   */
  public static String of(Codec codec) {
    Template template = new Template();
    JsonNode value =
        switch (codec) {
          case AvroCodec avro -> template.avro(avro.logicalTypes(), avro.schema(), 0);
          case JsonCodec json -> template.json(json.schema(), json.schema(), 0);
          case ProtobufCodec protobuf -> template.message(protobuf.type(), 0);
        };
    template.charge(value);
    return value.toString();
  }

  /** References can repeat a long name or default hundreds of times. */
  private void charge(JsonNode value) {
    budget.spend(value.asText().length());
    value.fieldNames().forEachRemaining(name -> budget.spend(name.length()));
    value.forEach(this::charge);
  }

  private boolean isFull(int depth) {
    return depth > DEPTH_MAX || ++values > VALUES_MAX;
  }

  private JsonNode avro(AvroLogicalTypes logical, Schema schema, int depth) {
    if (isFull(depth)) {
      return NODES.nullNode();
    }
    DataType type = logical.of(schema);
    return switch (type == null ? null : type.logical()) {
      case Temporal _ ->
          JsonPayload.tree(
              String.valueOf(ReadableForm.of(requireNonNull(type).fromStored(0), type)));
      case Semantic.UUID -> NODES.textNode(new UUID(0, 0).toString());
      case Semantic.INTERVAL ->
          NODES.objectNode().put("months", 0).put("days", 0).put("milliseconds", 0);
      case Decimal _ -> NODES.numberNode(0);
      case null, default ->
          switch (schema.getType()) {
            case RECORD -> {
              ObjectNode object = NODES.objectNode();
              schema.getFields().stream()
                  .takeWhile(_ -> values < VALUES_MAX)
                  .forEach(
                      field -> object.set(field.name(), avro(logical, field.schema(), depth + 1)));
              yield object;
            }
            case UNION ->
                schema.isNullable() || schema.getTypes().isEmpty()
                    ? NODES.nullNode()
                    : avro(logical, schema.getTypes().getFirst(), depth);
            case ARRAY -> NODES.arrayNode();
            case MAP -> NODES.objectNode();
            case ENUM -> NODES.textNode(schema.getEnumSymbols().stream().findFirst().orElse(""));
            case STRING, BYTES, FIXED -> NODES.textNode("");
            case INT, LONG, FLOAT, DOUBLE -> NODES.numberNode(0);
            case BOOLEAN -> NODES.booleanNode(false);
            case NULL -> NODES.nullNode();
          };
    };
  }

  private JsonNode json(JsonNode root, JsonNode schema, int depth) {
    if (isFull(depth)) {
      return NODES.nullNode();
    }
    if (schema.path("$ref").asText().startsWith("#/")) {
      return json(root, root.at(schema.path("$ref").asText().substring(1)), depth + 1);
    }
    for (String given : List.of("/const", "/default", "/enum/0")) {
      if (schema.at(given).isValueNode()) {
        return schema.at(given);
      }
    }
    JsonNode type = schema.path("type");
    return switch (schema.has("properties")
        ? "object"
        : (type.isArray() ? type.path(0) : type).asText()) {
      case "object" -> {
        ObjectNode object = NODES.objectNode();
        schema
            .path("properties")
            .propertyStream()
            .takeWhile(_ -> values < VALUES_MAX)
            .forEach(each -> object.set(each.getKey(), json(root, each.getValue(), depth + 1)));
        yield object;
      }
      case "array" -> NODES.arrayNode();
      case "string" -> NODES.textNode("");
      case "integer", "number" -> NODES.numberNode(0);
      case "boolean" -> NODES.booleanNode(false);
      default -> NODES.nullNode();
    };
  }

  private JsonNode message(Descriptor type, int depth) {
    ObjectNode object = NODES.objectNode();
    for (FieldDescriptor field : type.getFields()) {
      boolean isAlternative =
          field.getContainingOneof() != null
              && !field.getContainingOneof().getField(0).equals(field);
      if (!isAlternative && !isFull(depth)) {
        object.set(field.getName(), field(field, depth));
      }
    }
    return object;
  }

  private JsonNode field(FieldDescriptor field, int depth) {
    if (field.isRepeated()) {
      return field.isMapField() ? NODES.objectNode() : NODES.arrayNode();
    }
    return switch (field.getJavaType()) {
      case INT, LONG, FLOAT, DOUBLE -> NODES.numberNode(0);
      case BOOLEAN -> NODES.booleanNode(false);
      case STRING, BYTE_STRING -> NODES.textNode("");
      case ENUM -> NODES.textNode(field.getEnumType().getValues().getFirst().getName());
      // The JSON of a well-known type is not an object with its fields.
      case MESSAGE ->
          field.getMessageType().getFullName().matches("(google|confluent)\\..*")
              ? NODES.nullNode()
              : message(field.getMessageType(), depth + 1);
    };
  }
}
