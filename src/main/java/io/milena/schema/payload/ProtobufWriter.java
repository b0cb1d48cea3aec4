package io.milena.schema.payload;

import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.milena.schema.payload.MessageLayout.Field;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes one message as a {@code DynamicMessage} would, without its tables and size passes.
 *
 * <p>A value is a {@code Long} with the bits of a number, a boolean or an enum constant, or a
 * {@code byte[]} with a string, bytes or an encoded message. A repeated field has a list of them.
 */
final class ProtobufWriter {

  private static final int INITIAL_BYTES = 128;

  private final ByteArrayBuilder bytes = new ByteArrayBuilder(INITIAL_BYTES);
  private final CodedOutputStream out = CodedOutputStream.newInstance(bytes, INITIAL_BYTES);

  private ProtobufWriter() {}

  /**
   * Returns the encoded message.
   *
   * @param values the values by the index of their field, with null for an absent one
   */
  static byte[] message(MessageLayout layout, @Nullable Object[] values) throws IOException {
    ProtobufWriter writer = new ProtobufWriter();
    for (Field field : layout.inNumberOrder()) {
      Object value = values[field.index()];
      if (value != null && field.isRepeated()) {
        writer.repeated(field, (List<?>) value);
      } else if (value != null && (field.hasPresence() || !isZero(value))) {
        writer.tagged(field, value);
      }
    }
    return writer.finish();
  }

  /** Returns the encoded entry of a map, which has even a key or value that is zero. */
  static byte[] entry(Field keyField, Object key, Field valueField, Object value)
      throws IOException {
    ProtobufWriter writer = new ProtobufWriter();
    writer.tagged(keyField, key);
    writer.tagged(valueField, value);
    return writer.finish();
  }

  private static boolean isZero(Object value) {
    return value instanceof byte[] array ? array.length == 0 : (Long) value == 0;
  }

  private byte[] finish() throws IOException {
    out.flush();
    return bytes.toByteArray();
  }

  private void repeated(Field field, List<?> values) throws IOException {
    if (!field.isPacked()) {
      for (Object each : values) {
        tagged(field, each);
      }
    } else if (!values.isEmpty()) {
      ProtobufWriter packed = new ProtobufWriter();
      for (Object each : values) {
        packed.number(field, (Long) each);
      }
      out.writeByteArray(field.descriptor().getNumber(), packed.finish());
    }
  }

  private void tagged(Field field, Object value) throws IOException {
    int number = field.descriptor().getNumber();
    out.writeTag(number, field.type().getWireType());
    if (!(value instanceof byte[] array)) {
      number(field, (Long) value);
    } else if (field.type() == WireFormat.FieldType.GROUP) {
      out.writeRawBytes(array);
      out.writeTag(number, WireFormat.WIRETYPE_END_GROUP);
    } else {
      out.writeByteArrayNoTag(array);
    }
  }

  private void number(Field field, long bits) throws IOException {
    switch (field.type()) {
      case FIXED32, SFIXED32, FLOAT -> out.writeFixed32NoTag((int) bits);
      case FIXED64, SFIXED64, DOUBLE -> out.writeFixed64NoTag(bits);
      case SINT32, SINT64 -> out.writeSInt64NoTag(bits);
      default -> out.writeUInt64NoTag(bits);
    }
  }
}
