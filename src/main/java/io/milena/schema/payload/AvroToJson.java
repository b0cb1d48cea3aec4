package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.milena.schema.data.DataType;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.ReadableForm;
import io.milena.schema.mapping.AvroLogicalTypes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.IdentityHashMap;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.common.utils.Utils;

/**
 * Converts Avro's binary encoding to its JSON encoding, or to {@linkplain Codec#readable readable}
 * JSON. The library's own reader would build objects first, as many and as deep as the payload
 * claims.
 */
final class AvroToJson {
  private static final JsonFactory JSON = new JsonFactory();

  /** The length of a byte's JSON escape sequence, in characters. */
  private static final int ESCAPED = 6;

  private final BinaryDecoder in;
  private final JsonGenerator out;
  private final Budget budget;
  private final AvroCodec codec;
  private final IdentityHashMap<Schema, Boolean> unwrappedUnions = new IdentityHashMap<>(0);

  private AvroToJson(AvroCodec codec, byte[] payload, JsonGenerator out) {
    this.codec = codec;
    this.in = DecoderFactory.get().binaryDecoder(payload, null);
    this.out = out;
    this.budget = new Budget(payload.length);
  }

  static void convert(AvroCodec codec, byte[] payload, Writer json) {
    try (JsonGenerator out = JSON.createGenerator(json)) {
      new AvroToJson(codec, payload, out).whole(codec.schema());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  private void whole(Schema schema) {
    DataType type = codec.logicalType(schema);
    try {
      if (schema.getType() != Schema.Type.BYTES) {
        value(schema);
      } else if (type != null) {
        logical(
            InvalidValue.check(
                type.fromStored(ByteBuffer.wrap(AvroInput.readFixed(in, in.remainingBytes())))),
            type);
      } else {
        // Confluent's serializers write these without their length.
        bytes(AvroInput.readFixed(in, in.remainingBytes()));
      }
      AvroInput.requireEnd(in);
    } catch (IOException
        | AvroRuntimeException
        | UnsupportedOperationException
        | InvalidPayloadException wrong) {
      String path = out.getOutputContext().pathAsPointer().toString();
      throw new InvalidPayloadException(
          AvroInput.describe(wrong) + (path.isEmpty() ? "" : ", at " + path));
    }
  }

  private void value(Schema schema) throws IOException {
    DataType type = codec.logicalType(schema);
    if (type != null) {
      logical(AvroLogicalTypes.read(schema, type, in, budget), type);
      return;
    }
    budget.spend(Budget.VALUE);
    switch (schema.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(AvroInput.readBoolean(in));
      case INT -> out.writeNumber(in.readInt());
      case LONG -> out.writeNumber(in.readLong());
      case FLOAT -> out.writeNumber(in.readFloat());
      case DOUBLE -> out.writeNumber(in.readDouble());
      case STRING -> out.writeString(charged(text()));
      case BYTES -> bytes(AvroInput.readFixed(in, in.readLong()));
      case FIXED -> bytes(AvroInput.readFixed(in, schema.getFixedSize()));
      case ENUM ->
          out.writeString(charged(AvroInput.chosen(schema.getEnumSymbols(), in.readEnum())));
      case UNION -> branch(schema, AvroInput.chosen(schema.getTypes(), in.readIndex()));
      case RECORD -> record(schema);
      case ARRAY -> array(schema.getElementType());
      case MAP -> map(schema.getValueType());
    }
  }

  private void logical(Object value, DataType type) throws IOException {
    budget.spendToPrint(value);
    String form = ReadableForm.of(value, type);
    if (form == null) {
      bytes(Utils.toArray((ByteBuffer) value));
    } else {
      out.writeRawValue(charged(form));
    }
  }

  private void branch(Schema union, Schema branch) throws IOException {
    if (branch.getType() == Schema.Type.NULL) {
      out.writeNull();
    } else if (codec.isReadable() && unwrappedUnions.computeIfAbsent(union, codec::isUnambiguous)) {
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

  private String text() throws IOException {
    return JsonCodec.text(ByteBuffer.wrap(AvroInput.readFixed(in, in.readLong())));
  }

  private void bytes(byte[] bytes) throws IOException {
    budget.spend((long) bytes.length * ESCAPED);
    out.writeString(new String(bytes, StandardCharsets.ISO_8859_1));
  }
}
