package io.milena.connect.converters;

import static io.milena.connect.converters.PlainValues.as;

import io.milena.connect.converters.PlainValues.Row;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/** Encodes {@link PlainValues plain values} with an Avro schema. Fields are matched by name. */
final class AvroWriter {

  private final Encoder out;
  private final boolean isStrict;

  private AvroWriter(Encoder out, boolean isStrict) {
    this.out = out;
    this.isStrict = isStrict;
  }

  static byte[] encode(Schema schema, Object value, boolean isStrict) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      new AvroWriter(EncoderFactory.get().directBinaryEncoder(bytes, null), isStrict)
          .write(schema, value);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  /** Returns the other branch of a union with null, and any other schema as it is. */
  static Schema withoutNull(Schema schema) {
    if (!schema.isUnion()) {
      return schema;
    }
    List<Schema> others =
        schema.getTypes().stream().filter(each -> each.getType() != Schema.Type.NULL).toList();
    return others.size() == 1 ? others.getFirst() : schema;
  }

  private void write(Schema schema, @Nullable Object value) throws IOException {
    if (schema.isUnion()) {
      int branch = branch(schema.getTypes(), value);
      out.writeIndex(branch);
      write(schema.getTypes().get(branch), value);
    } else if (value != null) {
      writeValue(schema, value);
    } else if (schema.getType() != Schema.Type.NULL) {
      throw PlainValues.mismatch(null, schema.getName());
    }
  }

  private void writeValue(Schema schema, Object value) throws IOException {
    switch (schema.getType()) {
      case BOOLEAN -> out.writeBoolean(as(Boolean.class, value, "a boolean"));
      case INT ->
          out.writeInt(
              (int)
                  PlainValues.integer(number(schema, value), Integer.MIN_VALUE, Integer.MAX_VALUE));
      case LONG ->
          out.writeLong(PlainValues.integer(number(schema, value), Long.MIN_VALUE, Long.MAX_VALUE));
      case FLOAT -> out.writeFloat(as(Number.class, value, "a number").floatValue());
      case DOUBLE -> out.writeDouble(as(Number.class, value, "a number").doubleValue());
      case STRING -> out.writeString(as(String.class, value, "a string"));
      case BYTES -> out.writeBytes(bytes(schema, value));
      case FIXED -> out.writeFixed(fixed(schema, value));
      case ENUM -> {
        String symbol = as(String.class, value, "an enum symbol");
        if (!schema.hasEnumSymbol(symbol)) {
          throw new DataException("Enum %s has no symbol '%s'".formatted(schema.getName(), symbol));
        }
        out.writeEnum(schema.getEnumOrdinal(symbol));
      }
      case ARRAY -> {
        List<?> items =
            value instanceof Row map ? map.entries() : as(List.class, value, "an array");
        out.setItemCount(items.size());
        for (Object item : items) {
          write(schema.getElementType(), item);
        }
        out.writeArrayEnd();
      }
      case MAP -> {
        Map<String, @Nullable Object> entries = as(Row.class, value, "a map").fields();
        out.setItemCount(entries.size());
        for (Map.Entry<String, @Nullable Object> entry : entries.entrySet()) {
          out.writeString(entry.getKey());
          write(schema.getValueType(), entry.getValue());
        }
        out.writeMapEnd();
      }
      case RECORD -> writeRecord(schema, as(Row.class, value, "a record"));
      case NULL, UNION -> throw PlainValues.mismatch(value, "null");
    }
  }

  private void writeRecord(Schema schema, Row row) throws IOException {
    if (isStrict) {
      row.requireDeclared(name -> schema.getField(name) != null);
    }
    for (Schema.Field field : schema.getFields()) {
      try {
        if (field.hasDefaultValue() && !row.fields().containsKey(field.name())) {
          new GenericDatumWriter<>(field.schema())
              .write(GenericData.get().getDefaultValue(field), out);
        } else {
          write(field.schema(), row.fields().get(field.name()));
        }
      } catch (DataException failure) {
        throw PlainValues.inField(field.name(), failure);
      }
    }
  }

  /** Converts a temporal value to the unit of the schema's logical type. */
  private static Object number(Schema schema, Object value) {
    String logical = Objects.toString(schema.getProp("logicalType"), "");
    TimeUnit unit =
        logical.endsWith("-micros")
            ? TimeUnit.MICROSECONDS
            : logical.endsWith("-nanos") ? TimeUnit.NANOSECONDS : TimeUnit.MILLISECONDS;
    return switch (value) {
      case LocalDate date when logical.isEmpty() || logical.equals("date") -> date.toEpochDay();
      case LocalTime time when logical.isEmpty() || logical.startsWith("time-") ->
          unit.convert(time.toNanoOfDay(), TimeUnit.NANOSECONDS);
      case Instant instant when logical.isEmpty() || logical.contains("timestamp-") ->
          Math.multiplyExact(instant.toEpochMilli(), unit.convert(1, TimeUnit.MILLISECONDS));
      default -> value;
    };
  }

  private static byte[] bytes(Schema schema, Object value) {
    if (!(value instanceof Number number && "decimal".equals(schema.getProp("logicalType")))) {
      return as(byte[].class, value, "bytes");
    }
    int scale = schema.getObjectProp("scale") instanceof Integer given ? given : 0;
    return PlainValues.scaled(new BigDecimal(number.toString()), scale)
        .unscaledValue()
        .toByteArray();
  }

  private static byte[] fixed(Schema schema, Object value) {
    byte[] bytes = bytes(schema, value);
    int padding = schema.getFixedSize() - bytes.length;
    if (padding < 0 || (padding > 0 && value instanceof byte[])) {
      throw new DataException(
          "The schema requires %d bytes, but the value has %d"
              .formatted(schema.getFixedSize(), bytes.length));
    }
    byte[] padded = new byte[schema.getFixedSize()];
    Arrays.fill(padded, 0, padding, padding > 0 && bytes[0] < 0 ? (byte) -1 : 0);
    System.arraycopy(bytes, 0, padded, padding, bytes.length);
    return padded;
  }

  /** Returns the first of the branches that fit best. Writing reports a value that fits none. */
  private static int branch(List<Schema> branches, @Nullable Object value) {
    int best = 0;
    int bestFit = -1;
    for (int i = 0; i < branches.size(); i++) {
      Schema branch = branches.get(i);
      boolean isNull = branch.getType() == Schema.Type.NULL;
      int fit = value == null ? (isNull ? 1 : 0) : isNull ? -1 : fit(branch, value);
      if (fit > bestFit) {
        best = i;
        bestFit = fit;
      }
    }
    return best;
  }

  /** Returns 2 for the value's own type, 1 for a type that can hold it, and 0 otherwise. */
  private static int fit(Schema branch, Object value) {
    boolean isSmall = value instanceof Integer || value instanceof Short || value instanceof Byte;
    return switch (branch.getType()) {
      case BOOLEAN -> value instanceof Boolean ? 2 : 0;
      case INT -> isSmall || value instanceof LocalDate || value instanceof LocalTime ? 2 : 0;
      case LONG -> value instanceof Long || value instanceof Instant ? 2 : isSmall ? 1 : 0;
      case FLOAT -> value instanceof Float ? 2 : 0;
      case DOUBLE -> value instanceof Double ? 2 : value instanceof Number ? 1 : 0;
      case STRING -> value instanceof String ? 2 : 0;
      case ENUM -> value instanceof String symbol && branch.hasEnumSymbol(symbol) ? 2 : 0;
      case BYTES, FIXED ->
          (value instanceof BigDecimal && "decimal".equals(branch.getProp("logicalType")))
                  || (value instanceof byte[] bytes
                      && (branch.getType() == Schema.Type.BYTES
                          || bytes.length == branch.getFixedSize()))
              ? 2
              : 0;
      case ARRAY -> value instanceof List ? 2 : 0;
      case MAP -> value instanceof Row row && row.name().isEmpty() ? 2 : 0;
      case RECORD -> {
        if (!(value instanceof Row row)) {
          yield 0;
        }
        yield row.name().equals(branch.getFullName())
                || row.name().equals(branch.getProp("connect.name"))
            ? 2
            : row.fields().keySet().stream().allMatch(name -> branch.getField(name) != null)
                ? 1
                : 0;
      }
      case NULL, UNION -> 0;
    };
  }
}
