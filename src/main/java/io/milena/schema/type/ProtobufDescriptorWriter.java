package io.milena.schema.type;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.GroupElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.RpcElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.math.BigInteger;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import kotlin.ranges.IntRange;
import org.jspecify.annotations.Nullable;

/**
 * Builds the descriptor of a Protobuf file as protoc does, with one exception: the messages that
 * maps and groups imply come after the declared ones. The message indexes of a record count only
 * the messages that the text declares, and this order makes them valid for the descriptor too.
 */
final class ProtobufDescriptorWriter {

  private static final Comparator<Location> AS_WRITTEN =
      Comparator.comparingInt(Location::getLine).thenComparingInt(Location::getColumn);

  private final ProtobufSchema schema;
  private final ExtensionRegistry declared;
  private final boolean isProto3;
  private final String packageName;
  private boolean isComplete = true;

  /**
   * @param declared the known custom options; other custom options are omitted
   */
  ProtobufDescriptorWriter(ProtobufSchema schema, ExtensionRegistry declared) {
    this.schema = schema;
    this.declared = declared;
    this.isProto3 = schema.file().getSyntax() == Syntax.PROTO_3;
    this.packageName = Objects.requireNonNullElse(schema.file().getPackageName(), "");
  }

  /**
   * Checks whether the text can be restored from the descriptor: no option is lost, and no group.
   */
  boolean isComplete() {
    return isComplete;
  }

  FileDescriptorProto file(String name) {
    ProtoFileElement source = schema.file();
    FileDescriptorProto.Builder file =
        FileDescriptorProto.newBuilder()
            .setName(name)
            .addAllDependency(ProtobufSchema.imports(source));
    int firstPublic = file.getDependencyCount() - source.getPublicImports().size();
    IntStream.range(source.getImports().size(), firstPublic).forEach(file::addWeakDependency);
    IntStream.range(firstPublic, file.getDependencyCount()).forEach(file::addPublicDependency);
    if (!packageName.isEmpty()) {
      file.setPackage(packageName);
    }
    if (isProto3) {
      file.setSyntax("proto3");
    }
    types(source.getTypes(), packageName, file::addMessageType, file::addEnumType);
    source.getServices().forEach(each -> service(each, file.addServiceBuilder()));
    extensions(source.getExtendDeclarations(), packageName, file::addExtension);
    options(source.getOptions(), file::getOptionsBuilder);
    return file.buildPartial();
  }

  private void options(List<OptionElement> options, Supplier<Message.Builder> target) {
    for (OptionElement each : options) {
      isComplete &= ProtobufOptions.merge(each, packageName, declared, target.get());
    }
  }

  private void types(
      List<TypeElement> types,
      String scope,
      Consumer<DescriptorProto> messages,
      Consumer<EnumDescriptorProto> enums) {
    for (TypeElement each : types) {
      if (each instanceof MessageElement message) {
        messages.accept(
            message(message, scope.isEmpty() ? each.getName() : scope + "." + each.getName()));
      } else if (each instanceof EnumElement enumeration) {
        enums.accept(enumeration(enumeration));
      }
    }
  }

  private DescriptorProto message(MessageElement message, String name) {
    DescriptorProto.Builder target = DescriptorProto.newBuilder().setName(message.getName());
    List<DescriptorProto> implied = new ArrayList<>();
    Map<Location, FieldDescriptorProto.Builder> fields = new TreeMap<>(AS_WRITTEN);
    for (OneOfElement choice : message.getOneOfs()) {
      choice
          .getFields()
          .forEach(each ->
              fields.put(
                  each.getLocation(), field(each, name).setOneofIndex(target.getOneofDeclCount())));
      options(
          choice.getOptions(),
          target.addOneofDeclBuilder().setName(choice.getName())::getOptionsBuilder);
      for (GroupElement each : choice.getGroups()) {
        fields.put(
            each.getLocation(),
            group(each, name, implied).setOneofIndex(target.getOneofDeclCount() - 1));
      }
    }
    for (FieldElement each : message.getFields()) {
      FieldDescriptorProto.Builder field = field(each, name);
      if (ProtobufType.isMap(each.getType())) {
        DescriptorProto entry = mapEntry(each, name);
        implied.add(entry);
        field.setLabel(Label.LABEL_REPEATED).setTypeName("." + name + "." + entry.getName());
      } else if (isProto3 && each.getLabel() == Field.Label.OPTIONAL) {
        field.setProto3Optional(true).setOneofIndex(target.getOneofDeclCount());
        target.addOneofDeclBuilder().setName("_" + each.getName());
      }
      fields.put(each.getLocation(), field);
    }
    message.getGroups().forEach(each -> fields.put(each.getLocation(), group(each, name, implied)));
    fields.values().forEach(target::addField);
    types(message.getNestedTypes(), name, target::addNestedType, target::addEnumType);
    message
        .getReserveds()
        .forEach(each ->
            ranges(
                each.getValues(),
                (first, last) -> target.addReservedRangeBuilder().setStart(first).setEnd(last + 1),
                target::addReservedName));
    message
        .getExtensions()
        .forEach(each ->
            ranges(
                each.getValues(),
                (first, last) -> target.addExtensionRangeBuilder().setStart(first).setEnd(last + 1),
                _ -> {}));
    extensions(message.getExtendDeclarations(), name, target::addExtension);
    options(message.getOptions(), target::getOptionsBuilder);
    return target.addAllNestedType(implied).buildPartial();
  }

  private FieldDescriptorProto.Builder group(
      GroupElement group, String scope, List<DescriptorProto> implied) {
    isComplete = false;
    String name = scope + "." + group.getName();
    DescriptorProto.Builder message = DescriptorProto.newBuilder().setName(group.getName());
    group.getFields().forEach(each -> message.addField(field(each, name)));
    implied.add(message.buildPartial());
    FieldDescriptorProto.Builder field =
        field(group.getName().toLowerCase(Locale.ROOT), group.getTag(), name, "")
            .setType(FieldDescriptorProto.Type.TYPE_GROUP);
    return labeled(field, group.getLabel());
  }

  private static FieldDescriptorProto.Builder labeled(
      FieldDescriptorProto.Builder field, Field.@Nullable Label label) {
    return label == Field.Label.REPEATED || label == Field.Label.REQUIRED
        ? field.setLabel(Label.valueOf("LABEL_" + label))
        : field;
  }

  private static void ranges(
      List<Object> values, BiConsumer<Integer, Integer> numbers, Consumer<String> names) {
    for (Object each : values) {
      switch (each) {
        case IntRange range -> numbers.accept(range.getFirst(), range.getLast());
        case Integer one -> numbers.accept(one, one);
        default -> names.accept(each.toString());
      }
    }
  }

  private void extensions(
      List<ExtendElement> extensions, String scope, Consumer<FieldDescriptorProto.Builder> target) {
    for (ExtendElement extension : extensions) {
      extension
          .getFields()
          .forEach(each ->
              target.accept(field(each, scope).setExtendee(fullName(extension.getName(), scope))));
    }
  }

  private FieldDescriptorProto.Builder field(FieldElement field, String scope) {
    FieldDescriptorProto.Builder target =
        labeled(field(field.getName(), field.getTag(), field.getType(), scope), field.getLabel());
    Optional.ofNullable(field.getDefaultValue())
        .ifPresent(text -> target.setDefaultValue(defaultValue(field.getType(), text)));
    Optional.ofNullable(field.getJsonName()).ifPresent(target::setJsonName);
    options(field.getOptions(), target::getOptionsBuilder);
    return target;
  }

  private FieldDescriptorProto.Builder field(String name, int number, String type, String scope) {
    FieldDescriptorProto.Builder target =
        FieldDescriptorProto.newBuilder()
            .setName(name)
            .setNumber(number)
            .setLabel(Label.LABEL_OPTIONAL)
            .setJsonName(jsonName(name));
    if (ProtobufType.isScalar(type)) {
      return target.setType(
          FieldDescriptorProto.Type.valueOf("TYPE_" + type.toUpperCase(Locale.ROOT)));
    }
    String full = fullName(type, scope);
    return target
        .setType(
            schema.isEnum(full.substring(1))
                ? FieldDescriptorProto.Type.TYPE_ENUM
                : FieldDescriptorProto.Type.TYPE_MESSAGE)
        .setTypeName(full);
  }

  /** A descriptor holds integers in decimal notation, and bytes with C escapes. */
  private static String defaultValue(String type, String text) {
    if (type.equals("bytes")) {
      // The parser turns each escaped byte into one character.
      Charset charset =
          text.chars().allMatch(each -> each <= 0xff)
              ? StandardCharsets.ISO_8859_1
              : StandardCharsets.UTF_8;
      return TextFormat.escapeBytes(text.getBytes(charset));
    }
    boolean isInteger = ProtobufType.isScalar(type) && (type.endsWith("32") || type.endsWith("64"));
    return isInteger && text.matches("-?0[xX]\\p{XDigit}{1,16}")
        ? new BigInteger(text.replaceFirst("0[xX]", ""), 16).toString()
        : text;
  }

  private String fullName(String type, String scope) {
    return "." + schema.resolve(type, scope).orElse(type.replaceFirst("^\\.", ""));
  }

  /** Converts a name to camel case: removes each underscore and capitalizes the letter after it. */
  static String jsonName(String name) {
    StringBuilder camel = new StringBuilder();
    for (int i = 0; i < name.length(); i++) {
      char each = name.charAt(i);
      if (each != '_') {
        camel.append(i > 0 && name.charAt(i - 1) == '_' ? Character.toUpperCase(each) : each);
      }
    }
    return camel.toString();
  }

  /** Returns the name of the message that a map field implies. */
  static String entryName(String field) {
    return jsonName("_" + field) + "Entry";
  }

  private DescriptorProto mapEntry(FieldElement field, String scope) {
    DescriptorProto.Builder entry =
        DescriptorProto.newBuilder()
            .setName(entryName(field.getName()))
            .addField(field("key", 1, ProtobufType.parts(field.getType()).getFirst(), scope))
            .addField(field("value", 2, ProtobufType.parts(field.getType()).getLast(), scope));
    entry.getOptionsBuilder().setMapEntry(true);
    return entry.build();
  }

  private EnumDescriptorProto enumeration(EnumElement enumeration) {
    EnumDescriptorProto.Builder target =
        EnumDescriptorProto.newBuilder().setName(enumeration.getName());
    for (EnumConstantElement each : enumeration.getConstants()) {
      options(
          each.getOptions(),
          target.addValueBuilder().setName(each.getName()).setNumber(each.getTag())
              ::getOptionsBuilder);
    }
    enumeration
        .getReserveds()
        .forEach(each ->
            ranges(
                each.getValues(),
                (first, last) ->
                    target
                        .addReservedRangeBuilder()
                        .setStart(first)
                        .setEnd(last == ProtobufSchema.NUMBER_MAX ? Integer.MAX_VALUE : last),
                target::addReservedName));
    options(enumeration.getOptions(), target::getOptionsBuilder);
    return target.buildPartial();
  }

  private void service(ServiceElement service, ServiceDescriptorProto.Builder target) {
    options(service.getOptions(), target.setName(service.getName())::getOptionsBuilder);
    for (RpcElement each : service.getRpcs()) {
      MethodDescriptorProto.Builder method =
          target
              .addMethodBuilder()
              .setName(each.getName())
              .setInputType(fullName(each.getRequestType(), packageName))
              .setOutputType(fullName(each.getResponseType(), packageName))
              .setClientStreaming(each.getRequestStreaming())
              .setServerStreaming(each.getResponseStreaming());
      options(each.getOptions(), method::getOptionsBuilder);
    }
  }
}
