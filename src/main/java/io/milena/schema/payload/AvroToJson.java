package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.IdentityHashMap;
import java.util.List;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.jspecify.annotations.Nullable;

/**
 * Converts Avro's binary encoding to its JSON encoding, or to {@linkplain Codec#readable readable}
 * JSON. The library's own reader would build objects first, as many and as deep as the payload
 * claims.
 */
final class AvroToJson implements AvroLogicalType.Input {

  private static final JsonFactory JSON = new JsonFactory();

  /** The length of a byte's JSON escape sequence, in characters. */
  private static final int ESCAPED = 6;

  private final BinaryDecoder in;
  private final JsonGenerator out;
  private final Budget budget;
  private final boolean isReadable;
  private final IdentityHashMap<Schema, Boolean> unambiguousUnions = new IdentityHashMap<>(0);

  private AvroToJson(byte[] payload, JsonGenerator out, boolean isReadable) {
    this.isReadable = isReadable;
    this.in = DecoderFactory.get().binaryDecoder(payload, null);
    this.out = out;
    this.budget = new Budget(payload.length);
  }

  static void convert(Schema schema, byte[] payload, Writer json, boolean isReadable) {
    try (JsonGenerator out = JSON.createGenerator(json)) {
      new AvroToJson(payload, out, isReadable).whole(schema);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  private void whole(Schema schema) {
    try {
      if (logicalType(schema) instanceof AvroLogicalType.Decimal decimal
          && schema.getType() == Schema.Type.BYTES) {
        AvroLogicalType.Decimal.print(readFixed(in.remainingBytes()), decimal.scale(), out, budget);
      } else if (schema.getType() == Schema.Type.BYTES) {
        // Confluent's serializers write these without their length.
        bytes(in.remainingBytes());
      } else {
        value(schema);
      }
      if (!in.isEnd()) {
        throw new InvalidPayloadException(
            in.remainingBytes() + " unexpected bytes follow the end of the payload");
      }
    } catch (IOException
        | AvroRuntimeException
        | UnsupportedOperationException
        | InvalidPayloadException wrong) {
      String path = out.getOutputContext().pathAsPointer().toString();
      throw new InvalidPayloadException(
          (wrong instanceof EOFException ? "the payload is truncated" : wrong.getMessage())
              + (path.isEmpty() ? "" : ", at " + path));
    }
  }

  private void value(Schema schema) throws IOException {
    budget.spend(Budget.VALUE);
    AvroLogicalType logical = logicalType(schema);
    if (logical != null) {
      logical.read(schema, this, out, budget);
      return;
    }
    switch (schema.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(readBoolean());
      case INT -> out.writeNumber(in.readInt());
      case LONG -> out.writeNumber(in.readLong());
      case FLOAT -> out.writeNumber(in.readFloat());
      case DOUBLE -> out.writeNumber(in.readDouble());
      case STRING -> out.writeString(charged(text()));
      case BYTES -> bytes(in.readLong());
      case FIXED -> bytes(schema.getFixedSize());
      case ENUM -> out.writeString(charged(chosen(schema.getEnumSymbols(), in.readEnum())));
      case UNION -> branch(schema, chosen(schema.getTypes(), in.readIndex()));
      case RECORD -> record(schema);
      case ARRAY -> array(schema.getElementType());
      case MAP -> map(schema.getValueType());
    }
  }

  private @Nullable AvroLogicalType logicalType(Schema schema) {
    return isReadable ? AvroLogicalType.of(schema) : null;
  }

  private void branch(Schema union, Schema branch) throws IOException {
    if (branch.getType() == Schema.Type.NULL) {
      out.writeNull();
    } else if (isReadable && unambiguousUnions.computeIfAbsent(union, AvroCodec::isUnambiguous)) {
      value(branch);
    } else {
      out.writeStartObject();
      field(branch.getFullName(), branch);
      out.writeEndObject();
    }
  }

  private void record(Schema schema) throws IOException {
    budget.enter();
    out.writeStartObject();
    for (Schema.Field each : schema.getFields()) {
      field(each.name(), each.schema());
    }
    out.writeEndObject();
    budget.leave();
  }

  private void array(Schema elements) throws IOException {
    budget.enter();
    out.writeStartArray();
    for (long left = in.readArrayStart(); left > 0; left = left > 1 ? left - 1 : in.arrayNext()) {
      value(elements);
    }
    out.writeEndArray();
    budget.leave();
  }

  private void map(Schema values) throws IOException {
    budget.enter();
    out.writeStartObject();
    for (long left = in.readMapStart(); left > 0; left = left > 1 ? left - 1 : in.mapNext()) {
      field(text(), values);
    }
    out.writeEndObject();
    budget.leave();
  }

  private void field(String name, Schema schema) throws IOException {
    out.writeFieldName(charged(name));
    value(schema);
  }

  private String charged(String text) {
    budget.spend(text.length());
    return text;
  }

  private boolean readBoolean() throws IOException {
    return chosen(List.of(false, true), readFixed(1)[0]);
  }

  private String text() throws IOException {
    return JsonCodec.text(ByteBuffer.wrap(readFixed(in.readLong())));
  }

  private void bytes(long count) throws IOException {
    byte[] bytes = readFixed(count);
    budget.spend(count * ESCAPED);
    out.writeString(new String(bytes, StandardCharsets.ISO_8859_1));
  }

  @Override
  public long readLong() throws IOException {
    return in.readLong();
  }

  @Override
  public byte[] readFixed(long count) throws IOException {
    if (count < 0 || count > in.remainingBytes()) {
      throw new InvalidPayloadException(
          "invalid length %d with %d bytes remaining".formatted(count, in.remainingBytes()));
    }
    byte[] bytes = new byte[(int) count];
    in.readFixed(bytes);
    return bytes;
  }

  private static <T> T chosen(List<T> choices, int index) {
    if (index < 0 || index >= choices.size()) {
      throw new InvalidPayloadException(
          "index %d is out of range for %d choices".formatted(index, choices.size()));
    }
    return choices.get(index);
  }
}
