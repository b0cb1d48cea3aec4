package io.milena.schema.mapping;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import io.milena.schema.data.Annotations;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Field;
import io.milena.schema.data.Logical;
import io.milena.schema.data.LogicalTypes;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Temporal;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ProtobufParameters;
import io.milena.schema.type.ProtobufSchema;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Derives the type of a Protobuf message. */
final class ProtobufTypes {
  private static final Pattern WRAPPER =
      Pattern.compile("google\\.protobuf\\.(U?Int(32|64)|Float|Double|Bool|String|Bytes)Value");

  private final Set<Convention> conventions;

  /** The {@code field_meta} parameters, by the full name of the field. */
  private final Map<String, Map<String, String>> parameters;

  private final Map<String, Struct> structs = new HashMap<>();

  ProtobufTypes(ProtobufSchema schema, Set<Convention> conventions) throws InvalidSchemaException {
    this.conventions = conventions;
    this.parameters = ProtobufParameters.of(schema);
  }

  /** Returns the types of all messages of a file, by their full names. */
  static Map<String, DataType> messages(ProtobufSchema schema, FileDescriptor file)
      throws InvalidSchemaException {
    ProtobufTypes types = new ProtobufTypes(schema, Set.of());
    Map<String, DataType> all = new LinkedHashMap<>();
    Deque<Descriptor> pending = new ArrayDeque<>(file.getMessageTypes());
    while (!pending.isEmpty()) {
      Descriptor message = pending.pop();
      all.put(message.getFullName(), types.root(message));
      message.getNestedTypes().stream()
          .filter(nested -> !nested.getOptions().getMapEntry())
          .forEach(pending::add);
    }
    return all;
  }

  /** Returns the type of a payload. A wrapper represents its value. */
  DataType root(Descriptor message) {
    return isWrapper(message)
        ? scalar(message.getFields().getFirst(), Map.of())
        : DataType.of(struct(message));
  }

  private static boolean isWrapper(Descriptor message) {
    return WRAPPER.matcher(message.getFullName()).matches()
        && message.getFields().size() == 1
        && !message.getFields().getFirst().isRepeated()
        && message.getFields().getFirst().getJavaType() != FieldDescriptor.JavaType.MESSAGE;
  }

  private Struct struct(Descriptor message) {
    Struct struct = structs.get(message.getFullName());
    if (struct == null) {
      struct =
          new Struct(
              message.getName().matches("ConnectDefault\\d*") ? "" : message.getFullName(), false);
      structs.put(message.getFullName(), struct);
      struct.define(message.getFields().stream().map(this::field).toList());
    }
    return struct;
  }

  private Field field(FieldDescriptor field) {
    OneofDescriptor oneof = field.getRealContainingOneof();
    return new Field(
        field.getName(),
        type(field, meta(field)),
        field.getNumber(),
        field.getJsonName().equals(field.getName()) ? Set.of() : Set.of(field.getJsonName()),
        oneof == null ? null : oneof.getName(),
        true);
  }

  private Map<String, String> meta(FieldDescriptor field) {
    return parameters.getOrDefault(field.getFullName(), Map.of());
  }

  private DataType type(FieldDescriptor field, Map<String, String> meta) {
    if (isMap(field)) {
      FieldDescriptor key = field.getMessageType().getFields().getFirst();
      FieldDescriptor value = field.getMessageType().getFields().getLast();
      // The options of a map's values are on the map itself.
      MapOf map =
          new MapOf(type(key, meta(key)), type(value, field.isMapField() ? meta : meta(value)));
      return DataType.of(map).withDefault(Map.of());
    }
    DataType type =
        field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
            ? message(field.getMessageType(), meta)
            : scalar(field, meta);
    if (field.isRepeated()) {
      return DataType.of(new ArrayOf(type)).withDefault(List.of());
    }
    // An absent proto2 field has its declared default, unlike an absent proto3 'optional' field.
    boolean hasDefault = !field.hasPresence() || field.hasDefaultValue();
    return type.withOptional(field.hasPresence() && !field.isRequired())
        .withDefault(
            hasDefault
                ? type.fromStored(ProtobufValues.scalar(field.getDefaultValue(), type.shape()))
                : null);
  }

  /** Checks for a map field, or for the repeated entries that converters generate for a map. */
  private static boolean isMap(FieldDescriptor field) {
    if (!field.isRepeated() || field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
      return false;
    }
    Descriptor entry = field.getMessageType();
    String generated =
        "(?i)(ConnectDefault\\d*|%s)Entry\\d*".formatted(field.getName().replace("_", ""));
    return field.isMapField()
        || (entry.getName().replace("_", "").matches(generated)
            && entry.getFields().stream()
                .map(FieldDescriptor::getName)
                .toList()
                .equals(List.of("key", "value")));
  }

  private DataType message(Descriptor message, Map<String, String> meta) {
    if (isWrapper(message) && !conventions.contains(Convention.WRAPPER_STRUCTS)) {
      return scalar(message.getFields().getFirst(), meta);
    }
    Struct struct = struct(message);
    DataType type = DataType.of(struct, annotations(meta));
    String scale = meta.get(LogicalTypes.SCALE);
    return switch (LogicalTypes.ofStruct(struct)) {
      case Decimal _ when scale != null ->
          type.withLogical(LogicalTypes.decimal(meta.get("precision"), scale, struct));
      case Temporal own when type.logical() instanceof Temporal named ->
          type.withLogical(new Temporal(own.kind(), named.unit()));
      case Logical own -> type.withLogical(own);
      case null ->
          message.getFullName().startsWith("google.protobuf.")
                  && !conventions.contains(Convention.WELL_KNOWN_STRUCTS)
              ? DataType.of(Primitive.ANY)
              : type;
    };
  }

  private static DataType scalar(FieldDescriptor field, Map<String, String> meta) {
    Shape shape =
        switch (field.getType()) {
          case INT32, SINT32, SFIXED32 ->
              switch (meta.getOrDefault("connect.type", "")) {
                case "int8" -> Primitive.INT8;
                case "int16" -> Primitive.INT16;
                default -> Primitive.INT32;
              };
          case INT64, SINT64, SFIXED64 -> Primitive.INT64;
          case UINT32, FIXED32 -> Primitive.UINT32;
          case UINT64, FIXED64 -> Primitive.UINT64;
          case FLOAT -> Primitive.FLOAT32;
          case DOUBLE -> Primitive.FLOAT64;
          case BOOL -> Primitive.BOOLEAN;
          case STRING -> Primitive.STRING;
          case BYTES, MESSAGE, GROUP -> Primitive.BYTES;
          case ENUM ->
              new Enumeration(
                  field.getEnumType().getFullName(),
                  field.getEnumType().getValues().stream()
                      .map(EnumValueDescriptor::getName)
                      .toList(),
                  null);
        };
    return DataType.of(shape, annotations(meta));
  }

  private static Annotations annotations(Map<String, String> meta) {
    Map<String, String> others = new LinkedHashMap<>();
    meta.forEach((name, value) ->
        others.put(name.equals("precision") ? LogicalTypes.PRECISION : name, value));
    others.remove("connect.type");
    return new Annotations(others.remove("connect.name"), null, null, others);
  }
}
