package io.milena.schema.payload;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TypeRegistry;
import io.milena.schema.data.DataType;
import io.milena.schema.mapping.ReadableJson;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ProtobufSchema;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The codec for a Protobuf message type.
 *
 * @param types the types that an {@code Any} can hold: the messages of the file and of its imports
 * @param messages the types of the messages by full name, if any has a logical type
 * @param isFromConnect whether the fields are columns, whose names readable JSON leaves unchanged
 * @param isReadable whether the JSON is that of {@link #readable()}
 * @param hasDeclaredNames whether the JSON has the names of the fields instead of their JSON names
 */
record ProtobufCodec(
    Descriptor type,
    TypeRegistry types,
    MessageLayout.Cache layouts,
    Map<String, DataType> messages,
    boolean isFromConnect,
    boolean isReadable,
    boolean hasDeclaredNames)
    implements Codec {

  /** Protobuf does not parse messages that are nested more deeply. */
  private static final int PATH_DEPTH_MAX = 100;

  static ProtobufCodec of(ProtobufSchema schema) throws InvalidSchemaException {
    FileDescriptor file = schema.descriptor();
    if (file.getMessageTypes().isEmpty()) {
      throw new InvalidPayloadException("its schema has no message");
    }
    return new ProtobufCodec(
        file.getMessageTypes().getFirst(),
        UnknownAny.typesOf(file),
        new MessageLayout.Cache(),
        ReadableJson.typesOf(schema, file),
        schema.text().contains("connect.name"),
        false,
        false);
  }

  @Override
  public String name() {
    return type.getFullName();
  }

  @Override
  public Codec message(String name) {
    FileDescriptor file = type.getFile();
    return Stream.of(name, file.getPackage() + "." + name)
        .map(types::find)
        .filter(each -> each != null && each.getFile().equals(file))
        .findFirst()
        .map(each ->
            new ProtobufCodec(
                each, types, layouts, messages, isFromConnect, isReadable, hasDeclaredNames))
        .orElseThrow(() ->
            new InvalidPayloadException(
                "the schema has no message %s; its messages are %s"
                    .formatted(
                        name, file.getMessageTypes().stream().map(Descriptor::getName).toList())));
  }

  /**
   * Reads the message indexes and returns the codec of that message. They consist of a count and
   * that many indexes, each into the previous message. A count of zero selects the first message.
   */
  ProtobufCodec at(ByteBuffer in) {
    try {
      List<Descriptor> choices = type.getFile().getMessageTypes();
      Descriptor chosen = choices.getFirst();
      CodedInputStream indexes = CodedInputStream.newInstance(in.slice());
      for (int left = in.hasRemaining() ? indexes.readSInt32() : 0; left != 0; left--) {
        chosen = choices.get(indexes.readSInt32());
        choices = chosen.getNestedTypes();
      }
      in.position(in.position() + indexes.getTotalBytesRead());
      return new ProtobufCodec(
          chosen, types, layouts, messages, isFromConnect, isReadable, hasDeclaredNames);
    } catch (IOException | IndexOutOfBoundsException _) {
      throw new InvalidPayloadException(
          "the message indexes do not match any message of the schema");
    }
  }

  /** Returns the message indexes that {@link #at} reads. */
  byte[] indexes() {
    if (type.getIndex() == 0 && type.getContainingType() == null) {
      return new byte[] {0};
    }
    List<Integer> path = new ArrayList<>();
    for (Descriptor each = type; each != null; each = each.getContainingType()) {
      path.addFirst(each.getIndex());
    }
    path.addFirst(path.size());
    byte[] bytes =
        new byte[path.stream().mapToInt(CodedOutputStream::computeSInt32SizeNoTag).sum()];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      for (int each : path) {
        out.writeSInt32NoTag(each);
      }
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes;
  }

  @Override
  public Codec readable() {
    return new ProtobufCodec(type, types, layouts, messages, isFromConnect, true, hasDeclaredNames);
  }

  @Override
  public Codec withDeclaredNames() {
    return new ProtobufCodec(type, types, layouts, messages, isFromConnect, isReadable, true);
  }

  @Override
  public List<String> otherSpellings(String path) {
    return Stream.of(
            spell(path, FieldDescriptor::getJsonName), spell(path, FieldDescriptor::getName))
        .filter(spelling -> !spelling.equals(path))
        .toList();
  }

  private String spell(String path, Function<FieldDescriptor, String> naming) {
    String[] names = path.split("\\.", PATH_DEPTH_MAX);
    Descriptor message = type;
    for (int i = 0; i < names.length && message != null; i++) {
      boolean isMapKey = message.getOptions().getMapEntry();
      FieldDescriptor field = isMapKey ? message.getFields().getLast() : field(message, names[i]);
      if (field != null) {
        names[i] = isMapKey ? names[i] : naming.apply(field);
        message =
            field.getJavaType() == FieldDescriptor.JavaType.MESSAGE ? field.getMessageType() : null;
        // The JSON of a well-known type does not have its fields.
        if (message != null && message.getFile().getPackage().equals("google.protobuf")) {
          break;
        }
      }
    }
    return String.join(".", names);
  }

  private static @Nullable FieldDescriptor field(Descriptor message, String name) {
    return message.getFields().stream()
        .filter(field -> field.getJsonName().equals(name))
        .findFirst()
        .orElse(message.findFieldByName(name));
  }

  @Override
  public String toJson(byte[] payload) {
    return ReadableJson.show(ProtobufToJson.convert(this, payload), readableType());
  }

  boolean showsDeclaredNames() {
    return hasDeclaredNames || (isReadable && (isFromConnect || isGenerated(type.getName())));
  }

  /** Tests for the names that Debezium and the converter give to the messages of a pipeline. */
  private static boolean isGenerated(String name) {
    return switch (name) {
      case "Key", "Value", "Envelope" -> true;
      default -> name.startsWith("ConnectDefault");
    };
  }

  @Override
  public byte[] fromJson(String json) {
    return JsonToProtobuf.convert(this, ReadableJson.parse(json, readableType()));
  }

  private DataType readableType() {
    return isReadable ? messages.getOrDefault(name(), DataType.ANY) : DataType.ANY;
  }

  /** The JSON omits the fields that the schema lacks. */
  @Override
  public boolean hasSameValue(byte[] one, byte[] other) {
    try {
      return DynamicMessage.parseFrom(type, one).equals(DynamicMessage.parseFrom(type, other));
    } catch (InvalidProtocolBufferException malformed) {
      throw new InvalidPayloadException(String.valueOf(malformed.getMessage()));
    }
  }

  @Override
  public void validate(byte[] payload) {
    try {
      new ProtobufCheck(types, new Budget(payload.length))
          .message(type, CodedInputStream.newInstance(payload));
    } catch (IOException wrong) {
      throw new InvalidPayloadException(String.valueOf(wrong.getMessage()));
    }
  }
}
