package io.milena.schema.payload;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * The Connect schema of a JSON value, as far as it is needed to find {@linkplain ConnectType
 * logical types}. Each converter stores that schema in its own way.
 */
sealed interface ConnectSchema {
  /** Returns the logical type, or null if the value needs no conversion. */
  @Nullable ConnectType type();

  /** Returns a parameter of the logical type, or an empty string. */
  String parameter(String name);

  /** Returns the schema of a struct's field or a map's value, or null if it is unknown. */
  @Nullable ConnectSchema field(String name);

  /** Returns the schema of an array's element, or null if it is unknown. */
  @Nullable ConnectSchema element(int index);

  /**
   * The schema in an envelope of JsonConverter.
   *
   * @param isEntry whether the value is a pair of a key and a value, of which a map without string
   *     keys consists
   */
  record Embedded(
      JsonNode schema, Map<String, Embedded> fields, Map<String, Embedded> parts, boolean isEntry)
      implements ConnectSchema {
    static Embedded of(JsonNode schema) {
      Map<String, Embedded> fields = new HashMap<>();
      for (JsonNode field : schema.path("fields")) {
        if (field.has("field")) {
          fields.put(field.path("field").asText(), of(field));
        }
      }
      Map<String, Embedded> parts = new HashMap<>();
      for (String part : List.of("items", "keys", "values")) {
        if (schema.has(part)) {
          parts.put(part, of(schema.path(part)));
        }
      }
      return new Embedded(schema, fields, parts, false);
    }

    @Override
    public @Nullable ConnectType type() {
      return ConnectType.named(schema.path("name").asText());
    }

    @Override
    public String parameter(String name) {
      return schema.path("parameters").path(name).asText();
    }

    @Override
    public @Nullable ConnectSchema field(String name) {
      return fields.isEmpty() ? parts.get("values") : fields.get(name);
    }

    @Override
    public @Nullable ConnectSchema element(int index) {
      if (isEntry) {
        return parts.get(index == 0 ? "keys" : "values");
      }
      return parts.containsKey("keys")
          ? new Embedded(schema, fields, parts, true)
          : parts.get("items");
    }
  }

  /** A JSON Schema, which has the name of the logical type as its title. */
  record Json(JsonNode schema) implements ConnectSchema {
    static @Nullable Json of(JsonNode schema) {
      JsonNode branches = schema.path("oneOf");
      boolean isOptional =
          branches.size() == 2 && branches.path(0).path("type").asText().equals("null");
      return schema.isObject() ? new Json(isOptional ? branches.path(1) : schema) : null;
    }

    @Override
    public @Nullable ConnectType type() {
      return schema.path("type").asText().equals("number")
          ? null
          : ConnectType.named(schema.path("title").asText());
    }

    @Override
    public String parameter(String name) {
      return schema.path("connect.parameters").path(name).asText();
    }

    @Override
    public @Nullable ConnectSchema field(String name) {
      return of(
          schema.has("properties")
              ? schema.path("properties").path(name)
              : schema.path("additionalProperties"));
    }

    @Override
    public @Nullable ConnectSchema element(int index) {
      return of(schema.path("items"));
    }
  }

  /** An Avro schema. Its readable JSON already has decimals as numbers. */
  record Avro(Schema schema) implements ConnectSchema {
    static Avro of(Schema schema) {
      boolean isOptional = schema.isUnion() && schema.getTypes().size() == 2 && schema.isNullable();
      return new Avro(
          isOptional
              ? schema.getTypes().get(schema.getTypes().getFirst().isNullable() ? 1 : 0)
              : schema);
    }

    @Override
    public @Nullable ConnectType type() {
      ConnectType type = ConnectType.named(schema.getProp("connect.name"));
      return type == ConnectType.DECIMAL || type == ConnectType.VARIABLE_DECIMAL ? null : type;
    }

    @Override
    public String parameter(String name) {
      return schema.getObjectProp("connect.parameters") instanceof Map<?, ?> all
          ? Objects.toString(all.get(name), "")
          : "";
    }

    @Override
    public @Nullable ConnectSchema field(String name) {
      return switch (schema.getType()) {
        case RECORD -> schema.getField(name) == null ? null : of(schema.getField(name).schema());
        case MAP -> of(schema.getValueType());
        default -> null;
      };
    }

    @Override
    public @Nullable ConnectSchema element(int index) {
      return schema.getType() == Schema.Type.ARRAY ? of(schema.getElementType()) : null;
    }
  }

  /**
   * A Protobuf message or field.
   *
   * @param own the parameters of this field
   * @param all the parameters of all fields, by their full names
   */
  record Protobuf(
      @Nullable Descriptor message, Map<String, String> own, Map<String, Map<String, String>> all)
      implements ConnectSchema {
    @Override
    public @Nullable ConnectType type() {
      return ConnectType.named(own.get("connect.name"));
    }

    @Override
    public String parameter(String name) {
      return own.getOrDefault(name, "");
    }

    @Override
    public @Nullable ConnectSchema field(String name) {
      FieldDescriptor field =
          message == null
              ? null
              : message.findFieldByName(message.getOptions().getMapEntry() ? "value" : name);
      return field == null
          ? null
          : new Protobuf(
              field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                  ? field.getMessageType()
                  : null,
              all.getOrDefault(field.getFullName(), Map.of()),
              all);
    }

    @Override
    public ConnectSchema element(int index) {
      return this;
    }
  }
}
