package io.milena.schema.payload;

import com.google.protobuf.Any;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.util.JsonFormat;
import java.net.URL;

/**
 * Prints an {@code Any} whose type the schema does not import as its type URL and its bytes in
 * Base64. Protobuf's printer rejects the whole message for it, so it is first packed into a known
 * type that has the same two fields.
 */
public record UnknownAny(TypeRegistry types) {
  /** The substitute type, which must be among the {@link #types}. */
  private static final Descriptor TYPE = describe();

  private static final String URL = "milena/" + TYPE.getFullName();

  /** Returns the messages of a file and of its imports, and the substitute type. */
  public static TypeRegistry typesOf(FileDescriptor file) {
    return TypeRegistry.newBuilder().add(file.getMessageTypes()).add(TYPE).build();
  }

  private static Descriptor describe() {
    DescriptorProto.Builder message =
        Any.getDescriptor().toProto().toBuilder().setName("UnknownAny");
    message.getFieldBuilder(0).setName("url").clearJsonName();
    FileDescriptorProto file =
        FileDescriptorProto.newBuilder()
            .setName("milena/unknown_any.proto")
            .setPackage("milena")
            .setSyntax("proto3")
            .addMessageType(message)
            .build();
    try {
      return FileDescriptor.buildFrom(file, new FileDescriptor[0]).getMessageTypes().getFirst();
    } catch (DescriptorValidationException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Prints a message whose size and depth {@link ProtobufCheck} has accepted. */
  public String print(JsonFormat.Printer naming, Message message)
      throws InvalidProtocolBufferException {
    JsonFormat.Printer printer =
        naming
            .usingTypeRegistry(types)
            .alwaysPrintFieldsWithNoPresence()
            .omittingInsignificantWhitespace();
    try {
      return printer.print(message);
    } catch (InvalidProtocolBufferException _) {
      return printer
          .print(substitute(message))
          .replace("\"@type\":\"" + URL + "\",\"url\":", "\"@type\":");
    }
  }

  private Message substitute(Message message) throws InvalidProtocolBufferException {
    Message.Builder copy = message.toBuilder();
    if (message.getDescriptorForType().getFullName().equals(Any.getDescriptor().getFullName())) {
      Any any = Any.parseFrom(message.toByteString());
      int slash = any.getTypeUrl().lastIndexOf('/');
      Descriptor held = slash < 0 ? null : types.find(any.getTypeUrl().substring(slash + 1));
      Any.Builder packed =
          held == null
              ? Any.newBuilder().setTypeUrl(URL).setValue(any.toByteString())
              : any.toBuilder()
                  .setValue(
                      substitute(DynamicMessage.parseFrom(held, any.getValue())).toByteString());
      return copy.mergeFrom(packed.build().toByteString()).build();
    }
    for (FieldDescriptor field : message.getAllFields().keySet()) {
      if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
        continue;
      }
      if (field.isRepeated()) {
        for (int i = 0; i < message.getRepeatedFieldCount(field); i++) {
          copy.setRepeatedField(field, i, substitute((Message) message.getRepeatedField(field, i)));
        }
      } else {
        copy.setField(field, substitute((Message) message.getField(field)));
      }
    }
    return copy.build();
  }
}
