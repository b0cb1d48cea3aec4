package io.milena.schema.type;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the parameters of {@code confluent.field_meta} options, such as the scale of a decimal. */
public final class ProtobufParameters {

  /** The number of the {@code confluent.field_meta} option, and of {@code params} within it. */
  private static final int FIELD_META = 1088;

  private static final int PARAMS = 2;

  private final Map<String, Map<String, String>> params = new HashMap<>();

  private ProtobufParameters() {}

  /** Returns the parameters in a schema and in its references, by the full name of the field. */
  public static Map<String, Map<String, String>> of(ProtobufSchema schema)
      throws InvalidSchemaException {
    ProtobufParameters all = new ProtobufParameters();
    List<ReferencedSchema> referred = schema.referred();
    try {
      all.collect(schema);
      for (int i = 0; i < referred.size(); i++) {
        all.collect(
            ParsedSchema.of("PROTOBUF", referred.get(i).text(), referred.subList(0, i), false));
      }
    } catch (InvalidProtocolBufferException malformed) {
      throw new InvalidSchemaException(String.valueOf(malformed.getMessage()));
    }
    return all.params;
  }

  /** Linked descriptors omit custom options, but the serialized form includes them. */
  private void collect(ParsedSchema schema) throws InvalidProtocolBufferException {
    FileDescriptorProto file =
        FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema.text("serialized")));
    collect(file.getPackage().isEmpty() ? "" : file.getPackage() + ".", file.getMessageTypeList());
  }

  private void collect(String scope, List<DescriptorProto> messages)
      throws InvalidProtocolBufferException {
    for (DescriptorProto message : messages) {
      String prefix = scope + message.getName() + ".";
      for (FieldDescriptorProto field : message.getFieldList()) {
        for (ByteString meta : values(field.getOptions().getUnknownFields(), FIELD_META)) {
          for (ByteString bytes : values(UnknownFieldSet.parseFrom(meta), PARAMS)) {
            UnknownFieldSet entry = UnknownFieldSet.parseFrom(bytes);
            params
                .computeIfAbsent(prefix + field.getName(), _ -> new LinkedHashMap<>())
                .put(
                    ByteString.copyFrom(values(entry, 1)).toStringUtf8(),
                    ByteString.copyFrom(values(entry, 2)).toStringUtf8());
          }
        }
      }
      collect(prefix, message.getNestedTypeList());
    }
  }

  private static List<ByteString> values(UnknownFieldSet fields, int number) {
    return fields.getField(number).getLengthDelimitedList();
  }
}
