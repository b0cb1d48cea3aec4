package io.milena.schema.type;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.TypeElement;
import io.milena.common.notation.Excerpts;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A Protobuf file.
 *
 * @param imported the referenced files, and the built-in files that any of them imports
 * @param types messages and enums of the file and of those that it imports, by full name
 */
public record ProtobufSchema(
    ProtoFileElement file,
    String text,
    List<ReferencedSchema> referred,
    List<ProtoFileElement> imported,
    Map<String, TypeElement> types)
    implements ParsedSchema {

  /** The highest field number. The parser also reads the word {@code max} as this number. */
  static final int NUMBER_MAX = (1 << 29) - 1;

  /** The error that follows the name of an import without a reference. */
  public static final String MISSING_IMPORT =
      " is imported, but not among the references: register it, and name it with --reference or in"
          + " \"references\"";

  /** Limits memory use: a package name is written once, but stored once for each type. */
  private static final int FULL_NAME_MAX = 500;

  private static final int TYPES_MAX = 20_000;

  /** The parser compares the name of each top-level declaration with all earlier ones. */
  private static final int TOP_LEVEL_DECLARATIONS_MAX = 2_000;

  /** Matches an octal integer as group 1, and skips tokens that may contain the same digits. */
  private static final Pattern OCTAL_OR_OTHER_TOKEN =
      Pattern.compile(
          "(0[0-7]{1,24})(?![\\w.])|[\\d.]++[eE][+-]\\d++|[\\w.]++|//[^\\n]*+|/\\*.*?(?:\\*/|\\z)"
              + "|\"(?:[^\"\\\\]++|\\\\.)*+\"?|'(?:[^'\\\\]++|\\\\.)*+'?",
          Pattern.DOTALL);

  static ProtobufSchema parse(String text, List<ReferencedSchema> referred, boolean isNew)
      throws InvalidSchemaException {
    ProtobufSchema plain =
        ofSource(source(text, ExtensionRegistry.getEmptyRegistry()), referred, isNew);
    // The custom options that a descriptor can have are known only after the first parse.
    return plain.text.equals(text)
        ? plain
        : ofSource(source(text, new ProtobufImports(plain).options()), referred, false);
  }

  private static ProtobufSchema ofSource(
      String source, List<ReferencedSchema> referred, boolean isNew) throws InvalidSchemaException {
    ProtoFileElement file = read(source);
    List<ProtoFileElement> registered = new ArrayList<>();
    for (ReferencedSchema each : referred) {
      registered.add(read(source(each.text(), ExtensionRegistry.getEmptyRegistry())));
    }
    Map<String, ProtoFileElement> builtIn = new TreeMap<>();
    Stream.concat(registered.stream(), Stream.of(file)).forEach(each -> addBuiltIn(each, builtIn));
    referred.forEach(each -> builtIn.remove(each.name()));
    List<ProtoFileElement> imported =
        Stream.concat(builtIn.values().stream(), registered.stream()).toList();
    Map<String, TypeElement> types = new TreeMap<>();
    imported.forEach(each -> index(prefix(each), each.getTypes(), types));
    index(prefix(file), file.getTypes(), types);
    ProtobufSchema schema =
        new ProtobufSchema(file, source, List.copyOf(referred), imported, types);
    if (isNew) {
      schema.check();
    }
    return schema;
  }

  private static void addBuiltIn(ProtoFileElement file, Map<String, ProtoFileElement> found) {
    for (String name : imports(file)) {
      ProtobufImports.builtIn(name)
          .filter(each -> found.put(name, each) == null)
          .ifPresent(each -> addBuiltIn(each, found));
    }
  }

  /**
   * Returns the source text. The Python and JavaScript clients send a Base64-encoded descriptor
   * instead, which is converted.
   */
  private static String source(String text, ExtensionRegistry declared)
      throws InvalidSchemaException {
    byte[] descriptor;
    try {
      descriptor = Base64.getDecoder().decode(text.strip());
    } catch (IllegalArgumentException _) {
      return text;
    }
    return ProtobufDescriptorReader.text(descriptor, declared);
  }

  /** Rewrites octal integers in decimal, because the parser reads 020 as 20 and protoc as 16. */
  private static String withoutOctals(String text) {
    return OCTAL_OR_OTHER_TOKEN
        .matcher(text)
        .replaceAll(
            token -> token.group(1) == null ? "$0" : new BigInteger(token.group(1), 8).toString());
  }

  private static void limitDeclarations(String text) throws InvalidSchemaException {
    String punctuation = OCTAL_OR_OTHER_TOKEN.matcher(text).replaceAll("");
    int depth = 0;
    int declarations = 0;
    for (int i = 0; i < punctuation.length(); i++) {
      switch (punctuation.charAt(i)) {
        case '{' -> declarations += depth++ <= 0 ? 1 : 0;
        case '}' -> depth--;
        default -> {}
      }
    }
    if (declarations > TOP_LEVEL_DECLARATIONS_MAX) {
      throw new InvalidSchemaException(
          "a file may have at most %d top-level declarations: move some to a referenced schema"
              .formatted(TOP_LEVEL_DECLARATIONS_MAX));
    }
  }

  static ProtoFileElement read(String text) throws InvalidSchemaException {
    limitDeclarations(text);
    try {
      ProtoFileElement file =
          ProtoParser.Companion.parse(Location.get("schema.proto"), withoutOctals(text));
      requireShortName("package", prefix(file));
      for (var service : file.getServices()) {
        requireShortName("service", service.getName());
      }
      return file;
    } catch (IllegalStateException | IllegalArgumentException | IndexOutOfBoundsException wrong) {
      throw new InvalidSchemaException(String.valueOf(wrong.getMessage()));
    }
  }

  /** Returns the names of the files that a file imports, with public imports last. */
  static List<String> imports(ProtoFileElement file) {
    return Stream.of(file.getImports(), file.getWeakImports(), file.getPublicImports())
        .flatMap(List::stream)
        .toList();
  }

  /** Parses a file that this file imports directly or transitively. */
  ProtobufSchema imported(String source) throws InvalidSchemaException {
    return parse(source, List.of(), false).knowing(types);
  }

  private ProtobufSchema knowing(Map<String, TypeElement> others) {
    Map<String, TypeElement> all = new TreeMap<>(others);
    all.putAll(types);
    return new ProtobufSchema(file, text, referred, imported, all);
  }

  /** Returns the linked descriptor, which the Protobuf library needs to read and write messages. */
  public FileDescriptor descriptor() throws InvalidSchemaException {
    return new ProtobufImports(this).link();
  }

  /** Returns the descriptor without custom options and without linking it. */
  FileDescriptorProto plainDescriptor() {
    return new ProtobufDescriptorWriter(this, ExtensionRegistry.getEmptyRegistry()).file("");
  }

  /** Returns the files whose types this file can use, followed by this file. */
  List<ProtobufSchema> withImports() {
    List<ProtobufSchema> files = new ArrayList<>();
    imported.forEach(each -> files.add(new ProtobufSchema(each, "", List.of(), List.of(), types)));
    files.add(this);
    return files;
  }

  private static String prefix(ProtoFileElement file) {
    return file.getPackageName() == null ? "" : file.getPackageName() + ".";
  }

  private static void index(
      String prefix, List<? extends TypeElement> types, Map<String, TypeElement> target) {
    for (TypeElement each : types) {
      if (prefix.length() + each.getName().length() > FULL_NAME_MAX || target.size() > TYPES_MAX) {
        throw new IllegalArgumentException(
            "a schema may have at most %d types, with full names of at most %d characters"
                .formatted(TYPES_MAX, FULL_NAME_MAX));
      }
      target.put(prefix + each.getName(), each);
      index(prefix + each.getName() + ".", each.getNestedTypes(), target);
    }
  }

  /** Returns the messages declared in this file, by full name. */
  Map<String, MessageElement> messages() {
    Map<String, TypeElement> own = new TreeMap<>();
    index(prefix(file), file.getTypes(), own);
    Map<String, MessageElement> messages = new TreeMap<>();
    own.forEach((name, type) -> {
      if (type instanceof MessageElement message) {
        messages.put(name, message);
      }
    });
    return messages;
  }

  /** Returns the fields of a message, including those in oneofs. */
  static List<FieldElement> fields(MessageElement message) {
    return Stream.concat(
            message.getFields().stream(),
            message.getOneOfs().stream().map(OneOfElement::getFields).flatMap(List::stream))
        .toList();
  }

  /**
   * Resolves a type name to its full name.
   *
   * @param scope the full name of the message that uses the type
   * @return empty if the type is neither declared nor imported
   */
  Optional<String> resolve(String name, String scope) {
    return resolve(name, scope, types::containsKey);
  }

  /** Resolves any name by searching from the innermost scope outward. */
  static Optional<String> resolve(String name, String scope, Predicate<String> isThere) {
    if (name.startsWith(".")) {
      return Optional.of(name.substring(1)).filter(isThere);
    }
    for (String around = scope;
        ;
        around = around.substring(0, Math.max(0, around.lastIndexOf('.')))) {
      Optional<String> found =
          Optional.of(around.isEmpty() ? name : around + "." + name).filter(isThere);
      if (found.isPresent() || around.isEmpty()) {
        return found;
      }
    }
  }

  boolean isEnum(String fullName) {
    return types.get(fullName) instanceof EnumElement;
  }

  private void check() throws InvalidSchemaException {
    Set<String> names = referred.stream().map(ReferencedSchema::name).collect(Collectors.toSet());
    for (String each : imports(file)) {
      if (!names.contains(each) && !ProtobufImports.isBuiltIn(each)) {
        throw new InvalidSchemaException(each + MISSING_IMPORT);
      }
    }
    for (Map.Entry<String, MessageElement> each : messages().entrySet()) {
      check(each.getKey(), each.getValue());
    }
    ProtobufRules.check(plainDescriptor());
  }

  private void check(String name, MessageElement message) throws InvalidSchemaException {
    Set<Object> taken = new HashSet<>();
    for (FieldElement field : fields(message)) {
      if (!taken.add(field.getTag()) || !taken.add(field.getName())) {
        throw new InvalidSchemaException(
            "%s has a duplicate field name or number: %s = %d"
                .formatted(name, field.getName(), field.getTag()));
      }
      if (field.getTag() < 1 || field.getTag() > NUMBER_MAX) {
        throw new InvalidSchemaException(
            "%s.%s has the invalid field number %d"
                .formatted(name, field.getName(), field.getTag()));
      }
      if (ProtobufType.parts(field.getType()).stream()
          .anyMatch(each -> !ProtobufType.isScalar(each) && resolve(each, name).isEmpty())) {
        throw new InvalidSchemaException(
            "%s.%s has the unknown type %s".formatted(name, field.getName(), field.getType()));
      }
    }
  }

  /** Returns the text in another format. The Python and JavaScript clients request a descriptor. */
  @Override
  public String text(String format) {
    return switch (format) {
      case "serialized" ->
          Base64.getEncoder().encodeToString(writer().file("schema.proto").toByteArray());
      case "ignore_extensions" -> withoutExtensions();
      default -> text;
    };
  }

  /**
   * Returns the text without extensions. Confluent's own options are retained, because its
   * converters use them to recognize decimals and small integers.
   */
  private String withoutExtensions() {
    try {
      ExtensionRegistry retained =
          new ProtobufImports(parse("import \"confluent/meta.proto\";", List.of(), false))
              .options();
      FileDescriptorProto.Builder plain =
          new ProtobufDescriptorWriter(this, retained).file("").toBuilder().clearExtension();
      plain.getMessageTypeBuilderList().forEach(ProtobufSchema::clearExtensions);
      return ProtobufDescriptorReader.text(plain.build().toByteArray(), retained);
    } catch (InvalidSchemaException _) {
      return text; // Another registry may have written a schema that has no valid descriptor.
    }
  }

  private static void clearExtensions(DescriptorProto.Builder message) {
    message
        .clearExtension()
        .clearExtensionRange()
        .getNestedTypeBuilderList()
        .forEach(ProtobufSchema::clearExtensions);
  }

  private ProtobufDescriptorWriter writer() {
    return new ProtobufDescriptorWriter(this, new ProtobufImports(this).options());
  }

  @Override
  public String normalized() {
    ProtobufDescriptorWriter writer = writer();
    FileDescriptorProto descriptor = writer.file("");
    return writer.isComplete() ? ProtobufDescriptorReader.sorted(descriptor) : text;
  }

  /** Returns the file without comments, followed by its references. */
  @Override
  public String whole() {
    Stream<String> lines =
        Stream.concat(file.toSchema().lines(), referred.stream().map(ReferencedSchema::text));
    return lines
        .filter(line -> !line.isBlank() && !line.strip().startsWith("//"))
        .collect(Collectors.joining("\n"));
  }

  @Override
  public List<String> incompatibilities(ParsedSchema writer) {
    return new ProtobufComparison((ProtobufSchema) writer, this).differences();
  }

  private static void requireShortName(String kind, String name) throws InvalidSchemaException {
    if (name.length() > FULL_NAME_MAX) {
      throw new InvalidSchemaException(
          "the %s name '%s' has more than %d characters: shorten it"
              .formatted(kind, Excerpts.of(name), FULL_NAME_MAX));
    }
  }
}
