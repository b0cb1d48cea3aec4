package io.milena.schema.type;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Prints a descriptor as the text of a Protobuf file. Every message keeps its index, by which
 * records name it. The entry of a map is therefore printed as a message, as Confluent's Java
 * serializer does, if another nested message follows it.
 */
final class ProtobufDescriptorReader {

  /** A field whose type starts with one of these words would be parsed as something else. */
  private static final Set<String> KEYWORDS =
      Set.of(
          "message",
          "enum",
          "option",
          "oneof",
          "reserved",
          "extend",
          "extensions",
          "optional",
          "required",
          "repeated",
          "group",
          "map",
          "stream",
          "service",
          "rpc",
          "import",
          "package",
          "syntax");

  private final StringBuilder out = new StringBuilder();
  private final FileDescriptorProto file;
  private final boolean isSorted;

  /** The names of the nested types of the enclosing messages, which hide other types. */
  private final ArrayDeque<Set<String>> nestedNames = new ArrayDeque<>();

  /** The full name of the current message, with a leading dot. */
  private String scope;

  private int depth;

  private ProtobufDescriptorReader(FileDescriptorProto file, boolean isSorted) {
    this.file = file;
    this.isSorted = isSorted;
    this.scope = file.getPackage().isEmpty() ? "" : "." + file.getPackage();
  }

  /**
   * @param declared the known custom options; other custom options are omitted
   */
  static String text(byte[] descriptor, ExtensionRegistry declared) throws InvalidSchemaException {
    try {
      FileDescriptorProto file = FileDescriptorProto.parseFrom(descriptor, declared);
      if (file.hasEdition() && !file.getSyntax().startsWith("proto")) {
        throw new InvalidSchemaException(
            "Protobuf editions are not supported: use proto2 or proto3");
      }
      if (file.hasName() || file.getMessageTypeCount() + file.getEnumTypeCount() > 0) {
        return new ProtobufDescriptorReader(file, false).file();
      }
    } catch (InvalidProtocolBufferException _) {
      // Reported below.
    }
    throw new InvalidSchemaException(
        "the schema is neither Protobuf text nor a serialized descriptor");
  }

  /** Prints a file with its imports sorted by name and its fields sorted by number. */
  static String sorted(FileDescriptorProto file) {
    return new ProtobufDescriptorReader(file, true).file();
  }

  private void line(String text) {
    out.repeat("  ", depth).append(text).append('\n');
  }

  private void open(String head) {
    line(head + " {");
    depth++;
  }

  private void close() {
    depth--;
    line("}");
  }

  private void options(Message options) {
    ProtobufOptions.texts(options).forEach(each -> line("option " + each + ";"));
  }

  private static String bracketed(List<String> options) {
    return options.isEmpty() ? ";" : " [" + String.join(", ", options) + "];";
  }

  private String file() {
    line("syntax = \"%s\";".formatted(file.getSyntax().isEmpty() ? "proto2" : file.getSyntax()));
    if (!file.getPackage().isEmpty()) {
      line("package %s;".formatted(file.getPackage()));
    }
    Set<Integer> passedOn = Set.copyOf(file.getPublicDependencyList());
    Stream<String> imports =
        IntStream.range(0, file.getDependencyCount())
            .mapToObj(i ->
                "import %s\"%s\";"
                    .formatted(passedOn.contains(i) ? "public " : "", file.getDependency(i)));
    (isSorted ? imports.sorted() : imports).forEach(this::line);
    options(file.getOptions());
    file.getMessageTypeList().forEach(this::message);
    file.getEnumTypeList().forEach(this::enumeration);
    file.getExtensionList().forEach(this::extension);
    file.getServiceList().forEach(this::service);
    return out.toString();
  }

  private void message(DescriptorProto message) {
    open("message " + message.getName());
    scope += "." + message.getName();
    nestedNames.push(
        Stream.concat(
                message.getNestedTypeList().stream().map(DescriptorProto::getName),
                message.getEnumTypeList().stream().map(EnumDescriptorProto::getName))
            .collect(Collectors.toSet()));
    options(message.getOptions());
    message
        .getReservedRangeList()
        .forEach(each -> range("reserved", each.getStart(), each.getEnd() - 1));
    message.getReservedNameList().forEach(this::reserved);
    message
        .getExtensionRangeList()
        .forEach(each -> range("extensions", each.getStart(), each.getEnd() - 1));
    members(message);
    message.getExtensionList().forEach(this::extension);
    nestedNames.pop();
    scope = scope.substring(0, scope.lastIndexOf('.'));
    close();
  }

  private void members(DescriptorProto message) {
    List<FieldDescriptorProto> fields = new ArrayList<>(message.getFieldList());
    if (isSorted) {
      fields.sort(Comparator.comparingInt(FieldDescriptorProto::getNumber));
    }
    Map<String, DescriptorProto> entries = impliedEntries(message);
    message.getNestedTypeList().stream()
        .limit(message.getNestedTypeCount() - entries.size())
        .forEach(this::message);
    message.getEnumTypeList().forEach(this::enumeration);
    Map<Integer, List<FieldDescriptorProto>> choices = new LinkedHashMap<>();
    for (FieldDescriptorProto each : fields) {
      DescriptorProto entry = entries.get(each.getTypeName());
      // A proto3 optional field has a synthetic oneof, which is not printed.
      if (each.hasOneofIndex() && !each.getProto3Optional()) {
        choices.computeIfAbsent(each.getOneofIndex(), _ -> new ArrayList<>()).add(each);
      } else if (entry == null) {
        field(label(each) + type(each), each);
      } else {
        field("map<%s, %s>".formatted(type(entry.getField(0)), type(entry.getField(1))), each);
      }
    }
    choices.forEach((index, members) -> {
      open("oneof " + message.getOneofDecl(index).getName());
      options(message.getOneofDecl(index).getOptions());
      members.forEach(each -> field(type(each), each));
      close();
    });
  }

  /** Returns the last nested messages by full name, as far as {@code map<K, V>} implies them. */
  private Map<String, DescriptorProto> impliedEntries(DescriptorProto message) {
    Map<String, List<FieldDescriptorProto>> users =
        message.getFieldList().stream()
            .collect(Collectors.groupingBy(FieldDescriptorProto::getTypeName));
    Map<String, DescriptorProto> entries = new HashMap<>();
    for (DescriptorProto each : message.getNestedTypeList().reversed()) {
      String name = scope + "." + each.getName();
      List<FieldDescriptorProto> fields = users.getOrDefault(name, List.of());
      if (!each.getOptions().getMapEntry()
          || !each.getFieldList().stream()
              .map(FieldDescriptorProto::getNumber)
              .toList()
              .equals(List.of(1, 2))
          || fields.size() != 1
          || fields.getFirst().getLabel() != FieldDescriptorProto.Label.LABEL_REPEATED
          || !ProtobufDescriptorWriter.entryName(fields.getFirst().getName())
              .equals(each.getName())) {
        break;
      }
      entries.put(name, each);
    }
    return entries;
  }

  private void range(String keyword, int first, int last) {
    line(keyword + " " + first + (first == last ? "" : " to " + last) + ";");
  }

  private void reserved(String name) {
    line("reserved \"%s\";".formatted(name));
  }

  private void extension(FieldDescriptorProto field) {
    open("extend " + relative(field.getExtendee()));
    field(label(field) + type(field), field);
    close();
  }

  private String label(FieldDescriptorProto field) {
    return switch (field.getLabel()) {
      case LABEL_REQUIRED -> "required ";
      case LABEL_REPEATED -> "repeated ";
      case LABEL_OPTIONAL ->
          file.getSyntax().equals("proto3") && !field.getProto3Optional() ? "" : "optional ";
    };
  }

  private void field(String type, FieldDescriptorProto field) {
    List<String> options = new ArrayList<>();
    if (field.hasDefaultValue()) {
      options.add(
          "default = "
              + switch (field.getType()) {
                case TYPE_STRING -> ProtobufOptions.quoted(field.getDefaultValue());
                case TYPE_BYTES -> '"' + field.getDefaultValue() + '"'; // It is escaped already.
                default -> field.getDefaultValue();
              });
    }
    if (field.hasJsonName()
        && !field.getJsonName().equals(ProtobufDescriptorWriter.jsonName(field.getName()))) {
      options.add("json_name = " + ProtobufOptions.quoted(field.getJsonName()));
    }
    options.addAll(ProtobufOptions.texts(field.getOptions()));
    line(type + " " + field.getName() + " = " + field.getNumber() + bracketed(options));
  }

  private String type(FieldDescriptorProto field) {
    if (field.getType() == FieldDescriptorProto.Type.TYPE_GROUP) {
      throw new IllegalArgumentException(field.getName() + " is a group: send the file as text");
    }
    return field.hasTypeName()
        ? relative(field.getTypeName())
        : field.getType().name().substring("TYPE_".length()).toLowerCase(Locale.ROOT);
  }

  /** Shortens a full name where nothing can hide it. */
  private String relative(String name) {
    String prefix = file.getPackage().isEmpty() ? "." : "." + file.getPackage() + ".";
    boolean isInPackage = name.startsWith(prefix);
    String shorter = isInPackage ? name.substring(prefix.length()) : name.replaceFirst("^\\.", "");
    String first = shorter.split("\\.", 2)[0];
    // A type or package of any import could hide a name that starts in the outermost scope.
    boolean isSafe =
        isInPackage || (name.startsWith(".google.protobuf.") && !prefix.contains(".google."));
    return isSafe
            && !ProtobufType.isScalar(first)
            && !KEYWORDS.contains(first)
            && nestedNames.stream().noneMatch(each -> each.contains(first))
        ? shorter
        : name;
  }

  private void enumeration(EnumDescriptorProto enumeration) {
    open("enum " + enumeration.getName());
    options(enumeration.getOptions());
    enumeration
        .getReservedRangeList()
        .forEach(each -> range("reserved", each.getStart(), each.getEnd()));
    enumeration.getReservedNameList().forEach(this::reserved);
    for (EnumValueDescriptorProto each : enumeration.getValueList()) {
      line(
          each.getName()
              + " = "
              + each.getNumber()
              + bracketed(ProtobufOptions.texts(each.getOptions())));
    }
    close();
  }

  private void service(ServiceDescriptorProto service) {
    open("service " + service.getName());
    options(service.getOptions());
    for (MethodDescriptorProto each : service.getMethodList()) {
      open(
          "rpc %s (%s%s) returns (%s%s)"
              .formatted(
                  each.getName(),
                  each.getClientStreaming() ? "stream " : "",
                  relative(each.getInputType()),
                  each.getServerStreaming() ? "stream " : "",
                  relative(each.getOutputType())));
      options(each.getOptions());
      close();
    }
    close();
  }
}
