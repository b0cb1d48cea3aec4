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

/**
 * Links a Protobuf file with its imports, which are either registered references or files that are
 * built into every client.
 */
final class ProtobufImports {

  private static final Pattern BUILT_IN =
      Pattern.compile("(google/protobuf|google/type|confluent|confluent/types?)/\\w+\\.proto");

  /** A cache of the parsed built-in files, bounded by the files on the class path. */
  private static final Map<String, ProtoFileElement> READ = new ConcurrentHashMap<>();

  private final ProtobufSchema root;
  private final Map<String, FileDescriptor> linked = new HashMap<>();
  private final Set<String> started = new HashSet<>();

  ProtobufImports(ProtobufSchema root) {
    this.root = root;
    linked.put("google/protobuf/descriptor.proto", DescriptorProtos.getDescriptor());
  }

  /** Returns whether clients import the file without registering it. */
  static boolean isBuiltIn(String name) {
    return BUILT_IN.matcher(name).matches();
  }

  /** Returns a built-in file, if it is on the class path. */
  static Optional<ProtoFileElement> builtIn(String name) {
    // The Python and JavaScript clients name the directory "types".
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
      return null; // A schema that uses one of its types fails with an unknown-type error.
    }
  }

  FileDescriptor link() throws InvalidSchemaException {
    return link("default", root);
  }

  /**
   * Returns the custom options declared by the file and its imports, as far as they can be linked.
   */
  ExtensionRegistry options() {
    List<FileDescriptor> files = new ArrayList<>();
    try {
      files.add(link());
    } catch (InvalidSchemaException _) {
      // The error is reported when a record is read or written with this schema.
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
      if (!started.add(name)) {
        throw new InvalidSchemaException(name + " imports itself");
      }
      String source =
          root.referred().stream()
              .filter(each -> each.name().equals(name))
              .map(ReferencedSchema::text)
              .findFirst()
              .or(() -> builtIn(name).map(ProtoFileElement::toSchema))
              .orElse("syntax = \"proto3\";");
      file = link(name, root.imported(source));
      linked.put(name, file);
    }
    return file;
  }
}
