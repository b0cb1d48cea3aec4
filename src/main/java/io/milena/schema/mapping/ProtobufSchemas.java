package io.milena.schema.mapping;

import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.milena.schema.data.DataType;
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
import io.milena.schema.payload.UnknownAny;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Derives one proto3 file from a type. */
final class ProtobufSchemas {
  private static final int INDENT = 2;

  private final Set<Convention> conventions;
  private final Set<String> imports = new TreeSet<>();

  /** The full names of the messages defined so far, by struct or by the fields of a map entry. */
  private final Map<Object, String> defined = new HashMap<>();

  private int unnamed;

  ProtobufSchemas(Set<Convention> conventions) {
    this.conventions = conventions;
  }

  String file(DataType given, @Nullable ParsedSchema previous) {
    DataType root = portable(given);
    if (!(root.shape() instanceof Struct struct)) {
      if (!isScalar(root)) {
        throw new InvalidPayloadException("a Protobuf record must be a struct or a primitive");
      }
      return "syntax = \"proto3\";\npackage google.protobuf;\n\nmessage %s {\n  %s value = 1;\n}\n"
          .formatted(wrapper(root), scalar(root));
    }
    String name = messageName(struct.name());
    String scope = Identifiers.scope(name);
    defined.put(struct, name);
    String message = new MessageText(name, struct.fields(), find(previous, name)).text();
    return "syntax = \"proto3\";\n"
        + (scope.isEmpty() ? "" : "package " + scope + ";\n")
        + imports.stream()
            .map(file -> "import \"" + file + ".proto\";\n")
            .collect(Collectors.joining("", imports.isEmpty() ? "" : "\n", "\n"))
        + message;
  }

  private static @Nullable Descriptor find(@Nullable ParsedSchema schema, String name) {
    try {
      return schema instanceof ProtobufSchema protobuf
          ? UnknownAny.typesOf(protobuf.descriptor()).find(name)
          : null;
    } catch (InvalidSchemaException invalid) {
      throw new InvalidPayloadException(
          "the previous schema cannot be used: " + invalid.getMessage());
    }
  }

  private static DataType portable(DataType type) {
    return type.shape() == Primitive.UINT64 ? type : SchemaText.portable(type);
  }

  private String messageName(String name) {
    return name.isEmpty() ? "ConnectDefault" + ++unnamed : Identifiers.qualified(name);
  }

  /** Returns the well-known message for a type, or null. Debezium's types keep their own shape. */
  private static @Nullable String wellKnown(DataType type) {
    String name = type.annotations().name();
    return type.logical() != null && (name == null || LogicalTypes.isConnects(name))
        ? LogicalTypes.protobufName(type.logical())
        : null;
  }

  private static boolean isScalar(DataType type) {
    return wellKnown(type) == null
        && (type.shape() instanceof Primitive
            || type.shape() instanceof Fixed
            || type.shape() instanceof Enumeration);
  }

  private static String scalar(DataType type) {
    return switch (type.shape()) {
      case Primitive.INT8, Primitive.INT16 -> "int32";
      case Primitive.FLOAT32 -> "float";
      case Primitive.FLOAT64 -> "double";
      case Primitive.BOOLEAN -> "bool";
      case Primitive.ANY ->
          throw new InvalidPayloadException("Protobuf cannot express data without a schema");
      case Primitive other when other != Primitive.NULL -> other.name().toLowerCase(Locale.ROOT);
      case Fixed _ -> "bytes";
      default -> "string";
    };
  }

  private static String wrapper(DataType type) {
    return capitalized(scalar(type)).replace("Uint", "UInt") + "Value";
  }

  private static String capitalized(String name) {
    return name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1);
  }

  private static String block(String head, String body) {
    return head + " {\n" + body.indent(INDENT).replaceAll("(?m)^ +$", "") + "}\n";
  }

  /** Records what the field's Protobuf type cannot express, so that readers can restore it. */
  private String options(DataType type) {
    Map<String, String> params = new TreeMap<>(LogicalTypes.connectParameters(type));
    params.keySet().removeIf(name -> name.startsWith("io.confluent.connect.protobuf"));
    if (type.shape() == Primitive.INT8 || type.shape() == Primitive.INT16) {
      params.put("connect.type", type.shape().toString().toLowerCase(Locale.ROOT));
    }
    String precision = params.remove(LogicalTypes.PRECISION);
    if (precision != null) {
      params.put("precision", precision);
    }
    String name = LogicalTypes.connectName(type);
    if (name != null
        && !name.isEmpty()
        && !LogicalTypes.isConnects(name)
        && (type.shape() instanceof Primitive || name.startsWith("io.debezium.data."))) {
      params.put("connect.name", name);
    }
    if (params.isEmpty()) {
      return "";
    }
    imports.add("confluent/meta");
    return params.entrySet().stream()
        .map(each ->
            "{key: %s, value: %s}"
                .formatted(TextNode.valueOf(each.getKey()), TextNode.valueOf(each.getValue())))
        .collect(Collectors.joining(", ", " [(.confluent.field_meta) = {params: [", "]}]"));
  }

  /** One message, with the messages that its fields use nested inside it. */
  private final class MessageText {
    private final String fullName;
    private final List<Field> fields;
    private final @Nullable Descriptor previous;
    private final FieldNumbers numbers;
    private final List<String> nested = new ArrayList<>();
    private final Set<String> names = new HashSet<>();

    MessageText(String fullName, List<Field> fields, @Nullable Descriptor previous) {
      this.fullName = fullName;
      this.fields = fields;
      this.previous = previous;
      this.numbers = new FieldNumbers(fields, previous);
      fields.forEach(field -> names.add(field.name()));
      fields.stream().map(Field::oneof).filter(Objects::nonNull).forEach(names::add);
    }

    String text() {
      StringBuilder body = new StringBuilder(numbers.reservedStatement());
      Set<String> oneofs = new HashSet<>();
      for (Field field : fields) {
        String oneof = field.oneof();
        if (oneof == null) {
          body.append(field(field));
        } else if (oneofs.add(oneof)) {
          String members =
              fields.stream()
                  .filter(each -> oneof.equals(each.oneof()))
                  .map(this::field)
                  .collect(Collectors.joining());
          body.append(block("oneof " + Identifiers.field(oneof), members));
        }
      }
      nested.forEach(message -> body.append('\n').append(message));
      return block("message " + Identifiers.simple(fullName), body.toString());
    }

    private String field(Field field) {
      String name = Identifiers.field(field.name());
      DataType item = portable(field.type());
      String type;
      if (item.shape() instanceof ArrayOf array) {
        item = portable(array.element());
        type = "repeated " + type(name, item);
      } else if (item.shape() instanceof MapOf map
          && map.hasStringKeys()
          && conventions.contains(Convention.NATIVE_MAPS)) {
        item = portable(map.value());
        type = "map<string, " + type(name, item) + ">";
      } else if (item.shape() instanceof MapOf map) {
        // A repeated entry message has the same encoding as a map, and allows null values.
        String entry = capitalized(name) + "Entry";
        type = "repeated " + message(name, List.of(entry, map), entry, map.entryFields());
      } else {
        type = field.oneof() == null ? singular(name, item) : type(name, item);
      }
      return "%s %s = %d%s;\n".formatted(type, name, numbers.of(field), options(item));
    }

    private String singular(String field, DataType type) {
      boolean needsPresence = type.isOptional() && isScalar(type);
      if (needsPresence && conventions.contains(Convention.NULLS_AS_WRAPPERS)) {
        imports.add("google/protobuf/wrappers");
        return ".google.protobuf." + wrapper(type);
      }
      return (needsPresence && !conventions.contains(Convention.NULLS_AS_ZEROS) ? "optional " : "")
          + type(field, type);
    }

    private String type(String field, DataType type) {
      String wellKnown = wellKnown(type);
      if (wellKnown != null) {
        imports.add(wellKnown.toLowerCase(Locale.ROOT).replace('.', '/'));
        return "." + wellKnown;
      }
      return switch (type.shape()) {
        case ArrayOf _, MapOf _, Union _ ->
            throw new InvalidPayloadException(
                "field '%s' has a union, or an array or map directly inside another, which Protobuf cannot express: use Avro or JSON Schema"
                    .formatted(field));
        case Struct struct -> message(field, struct, struct.name(), struct.fields());
        default -> scalar(type);
      };
    }

    private String message(String field, Object key, String wanted, List<Field> members) {
      String known = defined.get(key);
      if (known != null) {
        return Identifiers.scope(known).equals(fullName) ? Identifiers.simple(known) : "." + known;
      }
      String name = Identifiers.unique(Identifiers.simple(messageName(wanted)), names);
      defined.put(key, fullName + "." + name);
      FieldDescriptor before = previous == null ? null : previous.findFieldByName(field);
      if (before != null && before.isMapField() && key instanceof Struct) {
        before = before.getMessageType().getFields().getLast();
      }
      boolean wasMessage =
          before != null && before.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      nested.add(
          new MessageText(
                  fullName + "." + name,
                  members,
                  before != null && wasMessage ? before.getMessageType() : null)
              .text());
      return name;
    }
  }
}
