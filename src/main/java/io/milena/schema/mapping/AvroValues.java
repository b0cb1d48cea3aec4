package io.milena.schema.mapping;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.milena.common.notation.Utf8;
import io.milena.schema.data.Choice;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.payload.AvroInput;
import io.milena.schema.payload.Budget;
import io.milena.schema.payload.InvalidPayloadException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Avro's binary encoding. The library's own reader would allocate as much as a payload claims. As
 * in Confluent's serializers, a payload of the type {@code bytes} has no length.
 */
record AvroValues(Schema schema, DataType type) implements ValueCodec {
  private static final char REPLACEMENT = '\uFFFD';

  @Override
  public @Nullable Object decode(byte[] payload) {
    if (schema.getType() == Schema.Type.BYTES) {
      return type.fromStored(ByteBuffer.wrap(payload));
    }
    BinaryDecoder in = DecoderFactory.get().binaryDecoder(payload, null);
    try {
      Object value = new Reader(in, new Budget(payload.length)).read(schema, type);
      AvroInput.requireEnd(in);
      return value;
    } catch (IOException | AvroRuntimeException | UnsupportedOperationException malformed) {
      throw new InvalidPayloadException(AvroInput.describe(malformed));
    }
  }

  /** Decodes the parts of one payload. */
  record Reader(BinaryDecoder in, Budget budget) {
    @Nullable Object read(Schema schema, DataType type) throws IOException {
      budget.spend(Budget.VALUE);
      if (schema.isUnion()) {
        return branch(schema, type);
      }
      return schema.getType() == Schema.Type.NULL
          ? null
          : type.fromStored(stored(schema, type.shape()));
    }

    private Object stored(Schema schema, Shape shape) throws IOException {
      return switch (schema.getType()) {
        case BOOLEAN -> AvroInput.readBoolean(in);
        case INT ->
            shape == Primitive.INT32
                ? (Object) in.readInt()
                : Numbers.convertOrInvalid(in.readInt(), (Primitive) shape);
        case LONG -> (Object) in.readLong();
        case FLOAT -> (Object) in.readFloat();
        case DOUBLE -> (Object) in.readDouble();
        case STRING -> text();
        case BYTES -> ByteBuffer.wrap(AvroInput.readFixed(in, in.readLong()));
        case FIXED -> ByteBuffer.wrap(AvroInput.readFixed(in, schema.getFixedSize()));
        case ENUM -> AvroInput.chosen(schema.getEnumSymbols(), in.readEnum());
        default -> {
          budget.enter();
          Object nested =
              switch (shape) {
                case MapOf map -> map(schema, map);
                case ArrayOf array -> array(schema.getElementType(), array.element());
                default -> record(schema, ((Struct) shape).fields());
              };
          budget.leave();
          yield nested;
        }
      };
    }

    private Object text() throws IOException {
      byte[] bytes = AvroInput.readFixed(in, in.readLong());
      String text = new String(bytes, UTF_8);
      return text.indexOf(REPLACEMENT) < 0 || Utf8.decode(ByteBuffer.wrap(bytes)) != null
          ? text
          : new InvalidValue("a string is not valid UTF-8");
    }

    private @Nullable Object branch(Schema schema, DataType type) throws IOException {
      int index = in.readIndex();
      Schema branch = AvroInput.chosen(schema.getTypes(), index);
      if (branch.getType() == Schema.Type.NULL || !(type.shape() instanceof Union union)) {
        return read(branch, type);
      }
      int position = index > nullIndex(schema) ? index - 1 : index;
      return new Choice(
          position, requireNonNull(read(branch, union.fields().get(position).type())));
    }

    private List<?> record(Schema schema, List<Field> fields) throws IOException {
      @Nullable Object[] values = new Object[fields.size()];
      for (Schema.Field field : schema.getFields()) {
        values[field.pos()] = read(field.schema(), fields.get(field.pos()).type());
      }
      return Arrays.asList(values);
    }

    private List<?> array(Schema items, DataType element) throws IOException {
      List<@Nullable Object> list = new ArrayList<>();
      for (long left = in.readArrayStart(); left > 0; left = left > 1 ? left - 1 : in.arrayNext()) {
        list.add(read(items, element));
      }
      return list;
    }

    private Object map(Schema schema, MapOf type) throws IOException {
      MapBuilder map = new MapBuilder();
      List<Field> entry = type.entryFields();
      for (long left = in.readMapStart(); left > 0; left = left > 1 ? left - 1 : in.mapNext()) {
        if (schema.getType() == Schema.Type.MAP) {
          map.put(text(), read(schema.getValueType(), type.value()));
        } else {
          List<?> pair = record(schema.getElementType(), entry);
          map.put(pair.getFirst(), pair.getLast());
        }
      }
      return map.build();
    }
  }

  private static int nullIndex(Schema union) {
    return requireNonNullElse(union.getIndexNamed("null"), Integer.MAX_VALUE);
  }

  @Override
  public byte[] encode(@Nullable Object value) {
    if (schema.getType() == Schema.Type.BYTES) {
      return Utils.toArray((ByteBuffer) type.toStored(requireNonNull(value)));
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      write(schema, type, value, EncoderFactory.get().directBinaryEncoder(bytes, null));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  static void write(Schema schema, DataType type, @Nullable Object value, Encoder out)
      throws IOException {
    if (schema.isUnion()) {
      int position = value instanceof Choice choice ? choice.index() : 0;
      int index =
          value == null
              ? nullIndex(schema)
              : position >= nullIndex(schema) ? position + 1 : position;
      out.writeIndex(index);
      if (value instanceof Choice choice && type.shape() instanceof Union union) {
        write(
            schema.getTypes().get(index), union.fields().get(position).type(), choice.value(), out);
      } else {
        write(schema.getTypes().get(index), type, value, out);
      }
    } else if (value != null) {
      writeStored(schema, type.shape(), type.toStored(value), out);
    }
  }

  private static void writeStored(Schema schema, Shape shape, Object value, Encoder out)
      throws IOException {
    switch (schema.getType()) {
      case BOOLEAN -> out.writeBoolean((Boolean) value);
      case INT, LONG -> out.writeLong(((Number) value).longValue());
      case FLOAT -> out.writeFloat((Float) value);
      case DOUBLE -> out.writeDouble((Double) value);
      case STRING -> out.writeString((String) value);
      case BYTES -> out.writeBytes(Utils.toArray((ByteBuffer) value));
      case FIXED -> out.writeFixed(Utils.toArray((ByteBuffer) value));
      case ENUM -> out.writeEnum(schema.getEnumOrdinal((String) value));
      case RECORD -> writeRecord(schema, ((Struct) shape).fields(), (List<?>) value, out);
      default -> {
        if (shape instanceof MapOf map) {
          writeMap(schema, map, (Map<?, ?>) value, out);
        } else {
          out.setItemCount(((List<?>) value).size());
          for (Object item : (List<?>) value) {
            write(schema.getElementType(), ((ArrayOf) shape).element(), item, out);
          }
        }
        out.writeArrayEnd();
      }
    }
  }

  private static void writeRecord(Schema schema, List<Field> fields, List<?> row, Encoder out)
      throws IOException {
    for (Schema.Field field : schema.getFields()) {
      write(field.schema(), fields.get(field.pos()).type(), row.get(field.pos()), out);
    }
  }

  private static void writeMap(Schema schema, MapOf type, Map<?, ?> map, Encoder out)
      throws IOException {
    out.setItemCount(map.size());
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      if (schema.getType() == Schema.Type.MAP) {
        out.writeString((String) entry.getKey());
        write(schema.getValueType(), type.value(), entry.getValue(), out);
      } else {
        writeRecord(
            schema.getElementType(),
            type.entryFields(),
            Arrays.asList(entry.getKey(), entry.getValue()),
            out);
      }
    }
  }
}
