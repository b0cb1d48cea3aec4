package io.milena.schema.type;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import io.milena.Seeded;
import io.milena.Seeds;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the registry's understanding of random Protobuf files with that of protoc. */
@Tag("ci")
@Seeded(blocksRelease = false)
class ProtocDifferentialTest {

  private static final Path PROTOC = Path.of("/usr/bin/protoc");

  @TempDir private static Path directory;

  private static List<Long> seeds;
  private static final List<String> TEXTS = new ArrayList<>();
  private static final List<String> CHANGED_TEXTS = new ArrayList<>();
  private static List<FileDescriptorProto> compiled;

  @BeforeAll
  static void generate() throws Exception {
    assumeTrue(
        Files.isExecutable(PROTOC)
            && Files.exists(Path.of("/usr/include/google/protobuf/struct.proto")),
        "needs the Debian packages protobuf-compiler and libprotobuf-dev");
    seeds = Seeds.range(150);
    for (long seed : seeds) {
      List<String> versions = RandomProtobufFiles.versions(seed, "shop.v" + TEXTS.size());
      TEXTS.add(versions.getFirst());
      CHANGED_TEXTS.add(versions.getLast());
    }
    compiled = protoc(TEXTS);
  }

  private static List<FileDescriptorProto> protoc(List<String> texts) throws Exception {
    Path sources = Files.createTempDirectory(directory, "protoc");
    List<String> command =
        new ArrayList<>(List.of(PROTOC.toString(), "-I.", "-I/usr/include", "-oout"));
    for (int i = 0; i < texts.size(); i++) {
      command.add(
          Files.writeString(sources.resolve(i + ".proto"), texts.get(i)).getFileName().toString());
    }
    Process process =
        new ProcessBuilder(command).directory(sources.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor())
        .as(
            "seeds from %d: %s",
            seeds.getFirst(), output.lines().filter(each -> !each.contains("warning")).toList())
        .isZero();
    return FileDescriptorSet.parseFrom(Files.readAllBytes(sources.resolve("out"))).getFileList();
  }

  private static ProtobufSchema parse(String text) throws InvalidSchemaException {
    return (ProtobufSchema) ParsedSchema.of("PROTOBUF", text, List.of(), true);
  }

  private static ProtobufSchema parse(FileDescriptorProto descriptor)
      throws InvalidSchemaException {
    return parse(Base64.getEncoder().encodeToString(descriptor.toByteArray()));
  }

  private static String context(int index) {
    return "-Dmilena.seed=%d%n%s".formatted(seeds.get(index), TEXTS.get(index));
  }

  /** Removes the differences in order that have no effect on the encoding of a message. */
  private static String canonical(FileDescriptorProto file) {
    FileDescriptorProto.Builder copy = file.toBuilder().clearName().clearDependency();
    copy.getMessageTypeBuilderList().forEach(ProtocDifferentialTest::sort);
    return copy.toString();
  }

  private static void sort(DescriptorProto.Builder message) {
    message.getNestedTypeBuilderList().forEach(ProtocDifferentialTest::sort);
    List<DescriptorProto> nested =
        message.getNestedTypeList().stream()
            .sorted(Comparator.comparing(DescriptorProto::getName))
            .toList();
    List<FieldDescriptorProto> fields =
        message.getFieldList().stream()
            .sorted(Comparator.comparingInt(FieldDescriptorProto::getNumber))
            .toList();
    message.clearNestedType().addAllNestedType(nested).clearField().addAllField(fields);
  }

  /** Lists the declared messages of a file with the indexes by which a record names them. */
  private static List<String> indexes(List<DescriptorProto> messages, String prefix) {
    List<String> found = new ArrayList<>();
    for (int i = 0; i < messages.size(); i++) {
      if (!messages.get(i).getOptions().getMapEntry()) {
        String name = prefix + messages.get(i).getName() + "=" + i + " ";
        found.add(name);
        found.addAll(indexes(messages.get(i).getNestedTypeList(), name));
      }
    }
    return found;
  }

  private static List<String> indexes(ProtobufSchema schema) throws InvalidSchemaException {
    return indexes(schema.descriptor().toProto().getMessageTypeList(), "");
  }

  @Test
  void aTextHasTheDescriptorThatProtocBuilds() throws Exception {
    for (int i = 0; i < TEXTS.size(); i++) {
      assertThat(canonical(parse(TEXTS.get(i)).descriptor().toProto()))
          .as(context(i))
          .isEqualTo(canonical(compiled.get(i)));
    }
  }

  @Test
  void normalizationKeepsTheMeaningAndTheMessageIndexes() throws Exception {
    List<String> normalized = new ArrayList<>();
    for (int i = 0; i < TEXTS.size(); i++) {
      ProtobufSchema schema = parse(TEXTS.get(i));
      normalized.add(schema.normalized());
      ProtobufSchema again = parse(normalized.getLast());
      assertThat(again.normalized()).as(context(i)).isEqualTo(normalized.getLast());
      assertThat(indexes(again)).as(context(i)).isEqualTo(indexes(schema));
    }
    List<FileDescriptorProto> recompiled = protoc(normalized);
    for (int i = 0; i < TEXTS.size(); i++) {
      assertThat(canonical(recompiled.get(i))).as(context(i)).isEqualTo(canonical(compiled.get(i)));
    }
  }

  /** Clients in Python, Go and .NET send protoc's descriptor and count its map entries. */
  @Test
  void aDescriptorKeepsItsMessageIndexesAndIsCompatibleWithItsText() throws Exception {
    for (int i = 0; i < TEXTS.size(); i++) {
      if (TEXTS.get(i).contains(" group ")) {
        continue; // A file with a group must be sent as text.
      }
      ProtobufSchema text = parse(TEXTS.get(i));
      ProtobufSchema sent = parse(compiled.get(i));
      for (ProtobufSchema served : List.of(parse(sent.text()), parse(sent.normalized()))) {
        assertThat(canonical(served.descriptor().toProto()))
            .as(context(i))
            .isEqualTo(canonical(compiled.get(i)));
        assertThat(indexes(served))
            .as(context(i))
            .isEqualTo(indexes(compiled.get(i).getMessageTypeList(), ""));
        assertThat(served.incompatibilities(text)).as(context(i)).isEmpty();
        assertThat(text.incompatibilities(served)).as(context(i)).isEmpty();
      }
    }
  }

  @Test
  void afterAnAcceptedChangeTheReaderRecognizesEveryFieldThatItKept() throws Exception {
    List<FileDescriptorProto> changed = protoc(CHANGED_TEXTS);
    int accepted = 0;
    for (int i = 0; i < TEXTS.size(); i++) {
      if (parse(CHANGED_TEXTS.get(i)).incompatibilities(parse(TEXTS.get(i))).isEmpty()) {
        accepted++;
        FileDescriptor reader = link(changed.get(i));
        for (Descriptor each : link(compiled.get(i)).getMessageTypes()) {
          ByteString written = filled(each, 3).toByteString();
          assertRecognized(
              DynamicMessage.parseFrom(reader.findMessageTypeByName(each.getName()), written),
              context(i) + CHANGED_TEXTS.get(i));
        }
      }
    }
    if (!Seeds.isReplay()) {
      assertThat(accepted).isStrictlyBetween(TEXTS.size() / 4, TEXTS.size());
    }
  }

  private static FileDescriptor link(FileDescriptorProto file) throws Exception {
    return FileDescriptor.buildFrom(
        file, new FileDescriptor[] {TimestampProto.getDescriptor(), StructProto.getDescriptor()});
  }

  private static Message filled(Descriptor type, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
          && depth <= 0
          && !type.getOptions().getMapEntry()) {
        continue;
      }
      Object value =
          switch (field.getJavaType()) {
            case INT -> 1;
            case LONG -> 1L;
            case FLOAT -> 1f;
            case DOUBLE -> 1d;
            case BOOLEAN -> true;
            case STRING -> "a";
            case BYTE_STRING -> ByteString.copyFromUtf8("a");
            case ENUM -> field.getEnumType().getValues().getLast();
            case MESSAGE -> filled(field.getMessageType(), depth - 1);
          };
      message.setField(field, field.isRepeated() ? List.of(value, value) : value);
    }
    return message.build();
  }

  /** A parser puts a field whose encoding it does not expect among the unknown fields. */
  private static void assertRecognized(Message message, String context) {
    assertThat(message.getUnknownFields().asMap().keySet())
        .as(context)
        .allMatch(number -> message.getDescriptorForType().findFieldByNumber(number) == null);
    for (Object value : message.getAllFields().values()) {
      for (Object each : value instanceof List<?> list ? list : List.of(value)) {
        if (each instanceof Message nested) {
          assertRecognized(nested, context);
        }
      }
    }
  }
}
