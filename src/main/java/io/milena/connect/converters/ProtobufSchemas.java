package io.milena.connect.converters;

import com.fasterxml.jackson.databind.node.TextNode;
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
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.errors.DataException;

/** Derives one proto3 file from a Connect schema. Fields are numbered in their order. */
final class ProtobufSchemas {

  private static final int INDENT = 2;

  private record Imported(String type, String file) {}

  private static final Map<String, Imported> LOGICAL_TYPES =
      Map.of(
          Decimal.LOGICAL_NAME,
          new Imported(ProtobufConverter.DECIMAL, "confluent/type/decimal.proto"),
          Date.LOGICAL_NAME,
          new Imported(ProtobufConverter.DATE, "google/type/date.proto"),
          Time.LOGICAL_NAME,
          new Imported(ProtobufConverter.TIME, "google/type/timeofday.proto"),
          Timestamp.LOGICAL_NAME,
          new Imported(ProtobufConverter.TIMESTAMP, "google/protobuf/timestamp.proto"));

  private final ConverterSettings settings;
  private final Set<String> imports = new TreeSet<>();

  /** The full names of the messages defined so far. */
  private final Map<Object, String> defined = new HashMap<>();

  private int unnamed;

  ProtobufSchemas(ConverterSettings settings) {
    this.settings = settings;
  }

  String file(Schema root) {
    if (root.type() != Schema.Type.STRUCT) {
      if (!root.type().isPrimitive() || LOGICAL_TYPES.containsKey(name(root))) {
        throw new DataException(
            "A Protobuf record must be a struct or a primitive: wrap it with the HoistField"
                + " transform");
      }
      return "syntax = \"proto3\";\npackage google.protobuf;\n\nmessage %s {\n  %s value = 1;\n}\n"
          .formatted(wrapper(root), scalar(root));
    }
    String name = messageName(root);
    String scope = name.substring(0, Math.max(0, name.lastIndexOf('.')));
    String message = new Message(name, root).text();
    return "syntax = \"proto3\";\n"
        + (scope.isEmpty() ? "" : "package " + scope + ";\n")
        + imports.stream()
            .map(file -> "import \"" + file + "\";\n")
            .collect(Collectors.joining("", imports.isEmpty() ? "" : "\n", "\n"))
        + message;
  }

  private String messageName(Schema struct) {
    return name(struct).isEmpty()
        ? "ConnectDefault" + ++unnamed
        : Names.qualified(struct.name(), "PROTOBUF");
  }

  private static String name(Schema schema) {
    return Objects.toString(schema.name(), "");
  }

  private static String scalar(Schema schema) {
    return switch (schema.type()) {
      case INT8, INT16, INT32 -> "int32";
      case FLOAT32 -> "float";
      case FLOAT64 -> "double";
      case BOOLEAN -> "bool";
      default -> schema.type().getName();
    };
  }

  private static String wrapper(Schema schema) {
    return capitalized(scalar(schema)) + "Value";
  }

  private static String capitalized(String name) {
    return name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1);
  }

  /** One message, with the messages that its fields use nested inside it. */
  private final class Message {
    private final String fullName;
    private final Schema struct;
    private final List<String> nested = new ArrayList<>();
    private final Set<String> names = new HashSet<>();
    private final Set<Integer> explicitTags = new HashSet<>();
    private int lastTag;

    Message(String fullName, Schema struct) {
      this.fullName = fullName;
      this.struct = struct;
      defined.put(PlainValues.definition(struct), fullName);
      reserve(struct);
    }

    private void reserve(Schema fields) {
      for (Field field : fields.fields()) {
        names.add(Names.scrubbed(field.name()));
        String tag = PlainValues.parameters(field.schema()).get(ProtobufConverter.TAG);
        if (isOneof(field)) {
          reserve(field.schema());
        } else if (tag != null) {
          explicitTags.add(Integer.valueOf(tag));
        }
      }
    }

    private static boolean isOneof(Field field) {
      return PlainValues.isOneof(field.schema(), ProtobufConverter.UNION);
    }

    String text() {
      StringBuilder body = new StringBuilder();
      Set<Integer> used = new HashSet<>();
      for (Field field : struct.fields()) {
        if (isOneof(field)) {
          String members =
              field.schema().fields().stream()
                  .map(member -> field(member, true, used))
                  .collect(Collectors.joining());
          body.append(block("oneof " + Names.field(field.name(), settings), members));
        } else {
          body.append(field(field, false, used));
        }
      }
      nested.forEach(message -> body.append('\n').append(message));
      return block("message " + Names.simple(fullName), body.toString());
    }

    private static String block(String head, String body) {
      return head + " {\n" + body.indent(INDENT).replaceAll("(?m)^ +$", "") + "}\n";
    }

    private String field(Field field, boolean isInOneof, Set<Integer> used) {
      Schema schema = field.schema();
      String name = Names.field(field.name(), settings);
      Schema item = schema.type() == Schema.Type.ARRAY ? schema.valueSchema() : schema;
      String type =
          switch (schema.type()) {
            case MAP -> "repeated " + entry(name, schema);
            case ARRAY -> "repeated " + type(name, item);
            default -> isInOneof ? type(name, schema) : singular(name, schema);
          };
      return "%s %s = %d%s;\n".formatted(type, name, tag(schema, used), options(item));
    }

    /** A field that was read from Protobuf keeps its number. */
    private int tag(Schema schema, Set<Integer> used) {
      String tag = PlainValues.parameters(schema).get(ProtobufConverter.TAG);
      if (tag != null && used.add(Integer.valueOf(tag))) {
        return Integer.parseInt(tag);
      }
      do {
        lastTag++;
      } while (explicitTags.contains(lastTag));
      return lastTag;
    }

    private String singular(String field, Schema schema) {
      boolean needsPresence =
          schema.isOptional()
              && schema.type().isPrimitive()
              && !LOGICAL_TYPES.containsKey(name(schema));
      if (needsPresence && settings.is(ProtobufConverter.WRAPPERS)) {
        return imported(
            new Imported("google.protobuf." + wrapper(schema), "google/protobuf/wrappers.proto"));
      }
      return (needsPresence && settings.is(ProtobufConverter.OPTIONAL) ? "optional " : "")
          + type(field, schema);
    }

    private String type(String field, Schema schema) {
      Imported logical = LOGICAL_TYPES.get(name(schema));
      if (logical != null) {
        return imported(logical);
      }
      return switch (schema.type()) {
        case ARRAY, MAP ->
            throw new DataException(
                "Field '%s' is an array of arrays or maps, which Protobuf cannot express: use AvroConverter or JsonSchemaConverter"
                    .formatted(field));
        case STRUCT -> message(schema);
        default -> scalar(schema);
      };
    }

    /** A map is a repeated entry message: it has the same encoding, and allows null values. */
    private String entry(String field, Schema map) {
      return message(
          SchemaBuilder.struct()
              .name(capitalized(field) + "Entry")
              .field("key", map.keySchema())
              .field("value", map.valueSchema())
              .build());
    }

    private String message(Schema schema) {
      String known = defined.get(PlainValues.definition(schema));
      if (known != null) {
        return known.equals(fullName + "." + Names.simple(known))
            ? Names.simple(known)
            : "." + known;
      }
      String name = Names.unique(Names.simple(messageName(schema)), names);
      nested.add(new Message(fullName + "." + name, schema).text());
      return name;
    }

    private String imported(Imported type) {
      imports.add(type.file);
      return "." + type.type;
    }

    /** Records what the field's Protobuf type cannot express, so that readers can restore it. */
    private String options(Schema schema) {
      Map<String, String> params = new TreeMap<>(PlainValues.parameters(schema));
      params.keySet().removeIf(name -> name.startsWith(ProtobufConverter.NAMESPACE));
      if (schema.type() == Schema.Type.INT8 || schema.type() == Schema.Type.INT16) {
        params.put("connect.type", schema.type().getName());
      }
      String precision = params.remove(AvroConverter.PRECISION);
      if (precision != null) {
        params.put("precision", precision);
      }
      if (!name(schema).isEmpty()
          && !LOGICAL_TYPES.containsKey(schema.name())
          && (schema.type().isPrimitive() || schema.name().startsWith("io.debezium.data."))) {
        params.put("connect.name", schema.name());
      }
      if (params.isEmpty()) {
        return "";
      }
      imports.add("confluent/meta.proto");
      return params.entrySet().stream()
          .map(each ->
              "{key: %s, value: %s}".formatted(quoted(each.getKey()), quoted(each.getValue())))
          .collect(Collectors.joining(", ", " [(.confluent.field_meta) = {params: [", "]}]"));
    }

    private static String quoted(String text) {
      return TextNode.valueOf(text).toString();
    }
  }
}
