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
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.RpcElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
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

/** Makes the descriptor of a Protobuf file, as protoc would. */
final class ProtobufDescriptorWriter {

  private static final Comparator<Location> AS_WRITTEN =
      Comparator.comparingInt(Location::getLine).thenComparingInt(Location::getColumn);

  private final ProtobufSchema schema;
  private final ExtensionRegistry declared;
  private final boolean isProto3;
  private final String packageName;
  private boolean isComplete = true;

  /**
   * @param declared custom options; others are left out
   */
  ProtobufDescriptorWriter(ProtobufSchema schema, ExtensionRegistry declared) {
    this.schema = schema;
    this.declared = declared;
    this.isProto3 = schema.file().getSyntax() == Syntax.PROTO_3;
    this.packageName = Objects.requireNonNullElse(schema.file().getPackageName(), "");
  }

  /** Whether {@link #file} has left out no option, and none of proto2's groups. */
  boolean isComplete() {
    return isComplete;
  }

  FileDescriptorProto file(String name) {
    ProtoFileElement source = schema.file();
    FileDescriptorProto.Builder file =
        FileDescriptorProto.newBuilder()
            .setName(name)
            .addAllDependency(ProtobufSchema.imports(source));
    IntStream.range(source.getImports().size(), file.getDependencyCount())
        .forEach(file::addPublicDependency);
    if (!packageName.isEmpty()) {
      file.setPackage(packageName);
    }
    if (isProto3) {
      file.setSyntax("proto3");
    }
    types(
        source.getTypes(),
        packageName,
        (_, message) -> file.addMessageType(message),
        file::addEnumType);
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
      BiConsumer<Location, DescriptorProto> messages,
      Consumer<EnumDescriptorProto> enums) {
    for (TypeElement each : types) {
      if (each instanceof MessageElement message) {
        messages.accept(
            each.getLocation(),
            message(message, scope.isEmpty() ? each.getName() : scope + "." + each.getName()));
      } else if (each instanceof EnumElement enumeration) {
        enums.accept(enumeration(enumeration));
      }
    }
  }

  private DescriptorProto message(MessageElement message, String name) {
    DescriptorProto.Builder target = DescriptorProto.newBuilder().setName(message.getName());
    // Records name their message by its place, and the entries of maps count.
    Map<Location, DescriptorProto> nested = new TreeMap<>(AS_WRITTEN);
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
      isComplete &= choice.getGroups().isEmpty();
    }
    for (FieldElement each : message.getFields()) {
      FieldDescriptorProto.Builder field = field(each, name);
      if (each.getType().startsWith("map<")) {
        DescriptorProto entry = mapEntry(each, name);
        nested.put(each.getLocation(), entry);
        field.setLabel(Label.LABEL_REPEATED).setTypeName("." + name + "." + entry.getName());
      } else if (isProto3 && each.getLabel() == Field.Label.OPTIONAL) {
        field.setProto3Optional(true).setOneofIndex(target.getOneofDeclCount());
        target.addOneofDeclBuilder().setName("_" + each.getName());
      }
      fields.put(each.getLocation(), field);
    }
    fields.values().forEach(target::addField);
    types(message.getNestedTypes(), name, nested::put, target::addEnumType);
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
    isComplete &= message.getGroups().isEmpty();
    return target.addAllNestedType(nested.values()).buildPartial();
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
        field(field.getName(), field.getTag(), field.getType(), scope);
    if (field.getLabel() == Field.Label.REPEATED || field.getLabel() == Field.Label.REQUIRED) {
      target.setLabel(Label.valueOf("LABEL_" + field.getLabel()));
    }
    Optional.ofNullable(field.getDefaultValue()).ifPresent(target::setDefaultValue);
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

  private String fullName(String type, String scope) {
    return "." + schema.resolve(type, scope).orElse(type);
  }

  /** Without underscores, each letter behind one a capital. */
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

  private DescriptorProto mapEntry(FieldElement field, String scope) {
    DescriptorProto.Builder entry =
        DescriptorProto.newBuilder()
            .setName(jsonName("_" + field.getName()) + "Entry")
            .addField(field("key", 1, ProtobufType.key(field.getType()), scope))
            .addField(field("value", 2, ProtobufType.value(field.getType()), scope));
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
                (first, last) -> target.addReservedRangeBuilder().setStart(first).setEnd(last),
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
