package io.milena.schema.type;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Links a Protobuf file with those that it imports: its references, and what every client has. */
final class ProtobufImports {

  private static final Pattern BUILT_IN =
      Pattern.compile("(google/protobuf|google/type|confluent|confluent/types?)/\\w+\\.proto");

  /** At most those on the class path. */
  private static final Map<String, ProtoFileElement> READ = new ConcurrentHashMap<>();

  private final ProtobufSchema root;
  private final Map<String, FileDescriptor> linked = new HashMap<>();
  private final Set<String> begun = new HashSet<>();

  ProtobufImports(ProtobufSchema root) {
    this.root = root;
    linked.put("google/protobuf/descriptor.proto", DescriptorProtos.getDescriptor());
  }

  /** Whether clients import a file without registering it. */
  static boolean isBuiltIn(String name) {
    return BUILT_IN.matcher(name).matches();
  }

  /** Such a file, if it is here. */
  static Optional<ProtoFileElement> builtIn(String name) {
    // Clients in Python and JavaScript call the directory "types".
    return isBuiltIn(name)
        ? Optional.ofNullable(
            READ.computeIfAbsent(name.replace("/types/", "/type/"), ProtobufImports::resource))
        : Optional.empty();
  }

  private static @Nullable ProtoFileElement resource(String name) {
    try (InputStream in = ProtobufImports.class.getResourceAsStream("/" + name)) {
      return in == null
          ? null
          : ProtobufSchema.read(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    } catch (IOException | InvalidSchemaException _) {
      return null; // Whoever uses one of its types is told that it is not there.
    }
  }

  FileDescriptor link() throws InvalidSchemaException {
    return link("default", root);
  }

  /** The custom options that the file and its imports declare, as far as they can be linked. */
  ExtensionRegistry options() {
    List<FileDescriptor> files = new ArrayList<>();
    try {
      files.add(link());
    } catch (InvalidSchemaException _) {
      // Who reads or writes a record by it is told.
    }
    files.addAll(linked.values());
    ExtensionRegistry declared = ExtensionRegistry.newInstance();
    for (FieldDescriptor each :
        files.stream().flatMap(file -> file.getExtensions().stream()).toList()) {
      if (each.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        declared.add(each, DynamicMessage.getDefaultInstance(each.getMessageType()));
      } else {
        declared.add(each);
      }
    }
    return declared;
  }

  private FileDescriptor link(String name, ProtobufSchema schema) throws InvalidSchemaException {
    List<FileDescriptor> imports = new ArrayList<>();
    for (String each : ProtobufSchema.imports(schema.file())) {
      imports.add(imported(each));
    }
    try {
      FileDescriptorProto file =
          new ProtobufDescriptorWriter(schema, ExtensionRegistry.getEmptyRegistry()).file(name);
      return FileDescriptor.buildFrom(file, imports.toArray(FileDescriptor[]::new));
    } catch (DescriptorValidationException | RuntimeException wrong) {
      throw new InvalidSchemaException(String.valueOf(wrong.getMessage()));
    }
  }

  private FileDescriptor imported(String name) throws InvalidSchemaException {
    FileDescriptor file = linked.get(name);
    if (file == null) {
      if (!begun.add(name)) {
        throw new InvalidSchemaException(name + " imports itself");
      }
      String source =
          root.referred().stream()
              .filter(each -> each.name().equals(name))
              .map(Referred::text)
              .findFirst()
              .or(() -> builtIn(name).map(ProtoFileElement::toSchema))
              .orElse("syntax = \"proto3\";");
      file = link(name, root.imported(source));
      linked.put(name, file);
    }
    return file;
  }
}
