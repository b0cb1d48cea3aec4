package io.milena.schema.type;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether data written with one Protobuf file can be read with another. It compares
 * descriptors, so the spelling of maps and type names does not matter. Fields are matched by
 * number.
 */
final class ProtobufComparison {

  private static final int DIFFERENCES_MAX = 50;

  /** Limits the pairs of fields, because a map's entry can be compared with many messages. */
  private static final int STEPS_MAX = 2_000_000;

  private final Side writer;
  private final Side reader;
  private final List<String> differences = new ArrayList<>();
  private final Set<List<String>> compared = new HashSet<>();
  private int steps;

  /** The messages of a file and of its imports by full name, with a leading dot. */
  private static final class Side {
    final ProtobufSchema schema;
    final Map<String, DescriptorProto> messages = new HashMap<>();
    final Map<String, List<FieldDescriptorProto>> extensions = new HashMap<>();

    /** The messages that a record can name: those of the file itself, except for map entries. */
    final SortedSet<String> own = new TreeSet<>();

    private final Map<String, String> localNames = new HashMap<>();

    Side(ProtobufSchema schema) {
      this.schema = schema;
      List<ProtobufSchema> files = schema.withImports();
      for (ProtobufSchema each : files) {
        own.clear(); // The main file is the last one.
        FileDescriptorProto file = each.plainDescriptor();
        index(
            file.getPackage().isEmpty() ? "" : "." + file.getPackage(),
            file.getMessageTypeList(),
            file.getExtensionList());
        int packageLength = file.getPackage().isEmpty() ? 0 : file.getPackage().length() + 1;
        own.forEach(name -> localNames.put(name, name.substring(packageLength)));
      }
    }

    private void index(
        String scope, List<DescriptorProto> nested, List<FieldDescriptorProto> declared) {
      declared.forEach(
          each -> extensions.computeIfAbsent(each.getExtendee(), _ -> new ArrayList<>()).add(each));
      for (DescriptorProto each : nested) {
        String name = scope + "." + each.getName();
        messages.put(name, each);
        if (!isEntry(name)) {
          own.add(name);
        }
        index(name, each.getNestedTypeList(), each.getExtensionList());
      }
    }

    /** Returns the name of a message without its package, which the encoding does not depend on. */
    String localName(String name) {
      return localNames.getOrDefault(name, name);
    }

    DescriptorProto message(String name) {
      return messages.getOrDefault(name, DescriptorProto.getDefaultInstance());
    }

    boolean isEntry(String name) {
      return message(name).getOptions().getMapEntry();
    }

    Map<Integer, FieldDescriptorProto> fields(String name) {
      Map<Integer, FieldDescriptorProto> fields = new HashMap<>();
      extensions.getOrDefault(name, List.of()).forEach(each -> fields.put(each.getNumber(), each));
      message(name).getFieldList().forEach(each -> fields.put(each.getNumber(), each));
      return fields;
    }
  }

  ProtobufComparison(ProtobufSchema writer, ProtobufSchema reader) {
    this.writer = new Side(writer);
    this.reader = new Side(reader);
  }

  /** Returns the reasons why the reader cannot read the writer's data; empty if it can. */
  List<String> differences() {
    String before = writer.schema.file().getPackageName();
    String now = reader.schema.file().getPackageName();
    if (!Objects.equals(before, now)) {
      return List.of("the package changed from %s to %s".formatted(before, now));
    }
    try {
      for (String name : writer.own) {
        if (reader.own.contains(name) || reader.isEntry(name)) {
          compareMessages(name, name);
        } else {
          differ("the message %s was removed".formatted(name.substring(1)));
        }
      }
    } catch (StackOverflowError _) {
      return List.of("the schemas are nested too deeply to be compared");
    }
    return steps > STEPS_MAX ? List.of("the schemas are too complex to compare") : differences;
  }

  private void differ(String difference) {
    if (differences.size() < DIFFERENCES_MAX) {
      differences.add(difference);
    }
  }

  private void compareMessages(String written, String read) {
    if (steps > STEPS_MAX || !compared.add(List.of(written, read))) {
      return;
    }
    String name = read.substring(1);
    Map<Integer, FieldDescriptorProto> before = writer.fields(written);
    Map<Integer, FieldDescriptorProto> now = reader.fields(read);
    SortedSet<Integer> numbers = new TreeSet<>(before.keySet());
    numbers.addAll(now.keySet());
    steps += numbers.size();
    for (int number : numbers) {
      FieldDescriptorProto one = before.get(number);
      FieldDescriptorProto other = now.get(number);
      if (isRequired(one) != isRequired(other)) {
        differ("%s: a required field %d was added or removed".formatted(name, number));
      }
      if (one != null && other != null) {
        compareFields("%s.%s = %d".formatted(name, other.getName(), number), one, other);
      }
    }
    compareOneofs(name, writer.message(written), reader.message(read), now);
  }

  private static boolean isRequired(@Nullable FieldDescriptorProto field) {
    return field != null && field.getLabel() == Label.LABEL_REQUIRED;
  }

  private void compareFields(String field, FieldDescriptorProto before, FieldDescriptorProto now) {
    FieldDescriptorProto.Type encoding = encoding(before.getType());
    boolean isMessage =
        encoding == FieldDescriptorProto.Type.TYPE_MESSAGE
            || encoding == FieldDescriptorProto.Type.TYPE_GROUP;
    String written = before.getTypeName();
    String read = now.getTypeName();
    // An entry is named after its field, which may be renamed.
    boolean isMap = writer.isEntry(written) || reader.isEntry(read);
    boolean isResolved = writer.messages.containsKey(written);
    if (encoding != encoding(now.getType())
        || (isMessage
            && (isResolved != reader.messages.containsKey(read)
                || !(isMap || writer.localName(written).equals(reader.localName(read)))))) {
      differ(
          "%s: the type changed from %s to %s".formatted(field, describe(before), describe(now)));
    } else if (isMap
        && !writer.isEntry(written)
        && !Set.of(1, 2).containsAll(writer.fields(written).keySet())) {
      differ("%s: %s has more fields than the entry of a map".formatted(field, describe(before)));
    } else if (isMessage) {
      compareMessages(written, read);
    } else if (encoding != FieldDescriptorProto.Type.TYPE_BYTES
        && (before.getLabel() == Label.LABEL_REPEATED)
            != (now.getLabel() == Label.LABEL_REPEATED)) {
      // Repeated numbers may be packed, which a singular field cannot read.
      differ("%s: the field is repeated in only one of the schemas".formatted(field));
    }
  }

  /** Returns the same type for all types whose values can be read as each other's. */
  private static FieldDescriptorProto.Type encoding(FieldDescriptorProto.Type type) {
    return switch (type) {
      case TYPE_INT32, TYPE_UINT32, TYPE_UINT64, TYPE_BOOL, TYPE_ENUM ->
          FieldDescriptorProto.Type.TYPE_INT64;
      case TYPE_SINT32 -> FieldDescriptorProto.Type.TYPE_SINT64;
      case TYPE_STRING -> FieldDescriptorProto.Type.TYPE_BYTES;
      case TYPE_SFIXED32 -> FieldDescriptorProto.Type.TYPE_FIXED32;
      case TYPE_SFIXED64 -> FieldDescriptorProto.Type.TYPE_FIXED64;
      default -> type;
    };
  }

  private static String describe(FieldDescriptorProto field) {
    return field.hasTypeName()
        ? field.getTypeName().substring(1)
        : field.getType().name().substring("TYPE_".length()).toLowerCase(Locale.ROOT);
  }

  /** A reader keeps one member of a oneof, so members that were set together would be lost. */
  private void compareOneofs(
      String name,
      DescriptorProto before,
      DescriptorProto now,
      Map<Integer, FieldDescriptorProto> present) {
    Set<String> remaining = new HashSet<>();
    now.getOneofDeclList().forEach(each -> remaining.add(each.getName()));
    // A oneof that was renamed is recognized by the members that it has kept.
    for (FieldDescriptorProto each : before.getFieldList()) {
      FieldDescriptorProto other = present.get(each.getNumber());
      if (isInOneof(each) && other != null && isInOneof(other)) {
        remaining.add(before.getOneofDecl(each.getOneofIndex()).getName());
      }
    }
    Map<Integer, String> origins = new HashMap<>();
    for (FieldDescriptorProto each : before.getFieldList()) {
      String oneof = isInOneof(each) ? before.getOneofDecl(each.getOneofIndex()).getName() : null;
      FieldDescriptorProto other = present.get(each.getNumber());
      if (other == null && remaining.contains(oneof)) {
        differ("%s: a field was removed from the oneof %s".formatted(name, oneof));
      } else if (other != null && isInOneof(other)) {
        String origin = oneof == null ? "field " + each.getNumber() : "oneof " + oneof;
        if (!origins.computeIfAbsent(other.getOneofIndex(), _ -> origin).equals(origin)) {
          differ(
              "%s: the oneof %s contains fields that were not mutually exclusive before"
                  .formatted(name, now.getOneofDecl(other.getOneofIndex()).getName()));
        }
      }
    }
  }

  private static boolean isInOneof(FieldDescriptorProto field) {
    return field.hasOneofIndex() && !field.getProto3Optional();
  }
}
