package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import com.google.protobuf.util.JsonFormat;
import io.milena.schema.payload.MessageLayout.Field;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts Protobuf's binary encoding to its JSON mapping, including the fields that have their
 * default value. The library takes three times as long, because it needs a {@link ProtobufCheck}
 * and message objects first. It still converts the well-known types.
 */
final class ProtobufToJson {
  private static final JsonFactory JSON = new JsonFactory();

  /** The values of a repeated field. */
  private record Repeated(List<Object> values) {}

  /** An encoded message. Protobuf merges its parts, whereas it replaces other values. */
  private record Encoded(List<ByteString> parts) {
    static Encoded of(ByteString part) {
      return new Encoded(new ArrayList<>(List.of(part)));
    }
  }

  private final ProtobufCodec codec;
  private final boolean hasDeclaredNames;
  private final JsonGenerator out;
  private final Budget budget;

  private ProtobufToJson(ProtobufCodec codec, JsonGenerator out, Budget budget) {
    this.codec = codec;
    this.hasDeclaredNames = codec.showsDeclaredNames();
    this.out = out;
    this.budget = budget;
  }

  static String convert(ProtobufCodec codec, byte[] payload) {
    BoundedText json = new BoundedText();
    try (JsonGenerator out = JSON.createGenerator(json)) {
      new ProtobufToJson(codec, out, new Budget(payload.length))
          .message(codec.type(), Encoded.of(UnsafeByteOperations.unsafeWrap(payload)));
    } catch (IOException wrong) {
      throw new InvalidPayloadException(String.valueOf(wrong.getMessage()));
    }
    return json.toString();
  }

  private void message(Descriptor type, Encoded bytes) throws IOException {
    MessageLayout layout = codec.layouts().of(type);
    if (layout.isWellKnown()) {
      out.writeRawValue(wellKnown(type, bytes));
      return;
    }
    budget.enter();
    @Nullable Object[] values = read(layout, bytes);
    out.writeStartObject();
    for (Field field : layout.inNumberOrder()) {
      Object value = values[field.index()];
      if (value == null && field.isRequired()) {
        throw ProtobufCheck.missing(field.descriptor());
      }
      if (value != null || !field.hasPresence()) {
        out.writeFieldName(field.shownName(hasDeclaredNames));
        field(field, value);
      }
    }
    out.writeEndObject();
    budget.leave();
  }

  private String wellKnown(Descriptor type, Encoded bytes) throws IOException {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (ByteString part : bytes.parts()) {
      new ProtobufCheck(codec.types(), budget).message(type, part.newCodedInput());
      message.mergeFrom(part);
    }
    JsonFormat.Printer printer =
        hasDeclaredNames ? JsonFormat.printer().preservingProtoFieldNames() : JsonFormat.printer();
    try {
      return new UnknownAny(codec.types()).print(printer, message.build());
    } catch (RuntimeException wrong) {
      // For example, a timestamp after the year 9999, or a message that only shares its name with a
      // well-known type.
      throw new InvalidPayloadException(String.valueOf(wrong.getMessage()));
    }
  }

  /** Returns the values by the index of their field. Those of messages are still encoded. */
  private @Nullable Object[] read(MessageLayout layout, Encoded bytes) throws IOException {
    budget.spend(layout.cost());
    @Nullable Object[] values = new Object[layout.fields().size()];
    @Nullable Field[] chosen = new Field[layout.type().getOneofCount()];
    for (ByteString part : bytes.parts()) {
      readPart(layout, part, values, chosen);
    }
    return values;
  }

  /**
   * @param chosen the last field of each oneof
   */
  private void readPart(
      MessageLayout layout, ByteString part, @Nullable Object[] values, @Nullable Field[] chosen)
      throws IOException {
    CodedInputStream in = part.newCodedInput();
    in.enableAliasing(true);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      Field field = layout.withNumber(WireFormat.getTagFieldNumber(tag));
      if (field == null) {
        ProtobufCheck.skip(tag, in);
      } else if (WireFormat.getTagWireType(tag) == field.type().getWireType()) {
        if (field.oneof() >= 0) {
          Field earlier = chosen[field.oneof()];
          if (earlier != null && earlier.index() != field.index()) {
            values[earlier.index()] = null;
          }
          chosen[field.oneof()] = field;
        }
        readValue(field, part, in, values);
      } else {
        int outer = ProtobufCheck.enterPacked(field.descriptor(), tag, in);
        while (!in.isAtEnd()) {
          readValue(field, part, in, values);
        }
        in.popLimit(outer);
      }
    }
  }

  /** Reads the fields of a group, which ends with a tag instead of beginning with a length. */
  private static ByteString group(ByteString part, CodedInputStream in) throws IOException {
    int begin = in.getTotalBytesRead();
    int tag = in.getLastTag();
    ProtobufCheck.skip(tag, in);
    return part.substring(
        begin, in.getTotalBytesRead() - CodedOutputStream.computeUInt32SizeNoTag(tag));
  }

  private void readValue(
      Field field, ByteString part, CodedInputStream in, @Nullable Object[] values)
      throws IOException {
    budget.spend(ProtobufCheck.FIELD);
    Object value =
        switch (field.type()) {
          case INT32, UINT32, ENUM -> (Object) in.readInt32();
          case SINT32 -> in.readSInt32();
          case FIXED32, SFIXED32 -> in.readFixed32();
          case INT64, UINT64 -> in.readInt64();
          case SINT64 -> in.readSInt64();
          case FIXED64, SFIXED64 -> in.readFixed64();
          case FLOAT -> in.readFloat();
          case DOUBLE -> in.readDouble();
          case BOOL -> in.readBool();
          case STRING -> in.readStringRequireUtf8();
          case BYTES -> in.readBytes();
          case MESSAGE -> Encoded.of(in.readBytes());
          case GROUP -> Encoded.of(group(part, in));
        };
    Object earlier = values[field.index()];
    if (earlier instanceof Repeated(List<Object> all)) {
      all.add(value);
    } else if (field.isRepeated()) {
      values[field.index()] = new Repeated(new ArrayList<>(List.of(value)));
    } else if (earlier instanceof Encoded(List<ByteString> parts)) {
      parts.addAll(((Encoded) value).parts());
    } else {
      values[field.index()] = value;
    }
  }

  private void field(Field field, @Nullable Object value) throws IOException {
    List<Object> elements = value instanceof Repeated(List<Object> all) ? all : List.of();
    if (field.isMap()) {
      map(codec.layouts().of(field.descriptor().getMessageType()), elements);
    } else if (field.isRepeated()) {
      out.writeStartArray();
      for (Object each : elements) {
        value(field, each);
      }
      out.writeEndArray();
    } else {
      value(field, orDefault(field, value));
    }
  }

  private static Object orDefault(Field field, @Nullable Object value) {
    if (value != null) {
      return value;
    }
    return switch (field.type()) {
      case MESSAGE, GROUP -> Encoded.of(ByteString.EMPTY);
      case ENUM -> ((EnumValueDescriptor) field.descriptor().getDefaultValue()).getNumber();
      default -> field.descriptor().getDefaultValue();
    };
  }

  private void map(MessageLayout entry, List<Object> encoded) throws IOException {
    Field key = entry.ofEntry("key");
    Field value = entry.ofEntry("value");
    budget.enter();
    Map<String, Object> entries = new LinkedHashMap<>();
    for (Object each : encoded) {
      @Nullable Object[] pair = read(entry, (Encoded) each);
      entries.put(
          text(key, orDefault(key, pair[key.index()])), orDefault(value, pair[value.index()]));
    }
    out.writeStartObject();
    for (Map.Entry<String, Object> each : entries.entrySet()) {
      out.writeFieldName(each.getKey());
      value(value, each.getValue());
    }
    out.writeEndObject();
    budget.leave();
  }

  private static String text(Field field, Object value) {
    return switch (field.type()) {
      case UINT32, FIXED32 -> Integer.toUnsignedString((Integer) value);
      case UINT64, FIXED64 -> Long.toUnsignedString((Long) value);
      default -> value.toString();
    };
  }

  private void value(Field field, Object value) throws IOException {
    switch (field.type()) {
      case INT32, SINT32, SFIXED32 -> out.writeNumber((Integer) value);
      case UINT32, FIXED32 -> out.writeNumber(text(field, value));
      case INT64, SINT64, SFIXED64, UINT64, FIXED64, STRING -> out.writeString(text(field, value));
      case FLOAT -> out.writeNumber((Float) value);
      case DOUBLE -> out.writeNumber((Double) value);
      case BOOL -> out.writeBoolean((Boolean) value);
      case BYTES -> out.writeBinary(((ByteString) value).toByteArray());
      case ENUM -> constant(field, (Integer) value);
      case MESSAGE, GROUP -> message(field.descriptor().getMessageType(), (Encoded) value);
    }
  }

  private void constant(Field field, int number) throws IOException {
    EnumValueDescriptor constant = field.descriptor().getEnumType().findValueByNumber(number);
    if (field.holdsNull()) {
      out.writeNull();
    } else if (constant == null) {
      out.writeNumber(number);
    } else {
      budget.spend(constant.getName().length());
      out.writeString(constant.getName());
    }
  }
}
