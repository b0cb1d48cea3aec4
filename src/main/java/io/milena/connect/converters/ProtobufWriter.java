package io.milena.connect.converters;

import static io.milena.connect.converters.PlainValues.as;
import static io.milena.connect.converters.PlainValues.integer;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import io.milena.connect.converters.PlainValues.Row;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes {@link PlainValues plain values} as Protobuf messages. Fields are matched by name.
 *
 * @param isStrict whether a field that the message lacks is an error
 * @param preservesNull whether null is an error in a field that readers would see as zero
 */
record ProtobufWriter(boolean isStrict, boolean preservesNull) {

  private static final long UNSIGNED_INT_MAX = 0xFFFF_FFFFL;

  DynamicMessage message(Descriptor type, Object value) {
    Row row = value instanceof Row given ? given : wellKnown(type, value);
    if (isStrict) {
      row.requireDeclared(name -> type.findFieldByName(name) != null);
    }
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      try {
        if (row.fields().containsKey(field.getName())) {
          set(message, field, row.fields().get(field.getName()));
        }
      } catch (DataException failure) {
        throw PlainValues.inField(field.getName(), failure);
      }
    }
    return message.build();
  }

  private void set(DynamicMessage.Builder message, FieldDescriptor field, @Nullable Object value) {
    if (value == null) {
      if (preservesNull && !field.isRepeated() && !field.hasPresence()) {
        throw new DataException(
            "The value is null, but the field is not declared optional: declare it optional, or set"
                + " optional.for.nullables = false to write the type's zero value");
      }
    } else if (field.isRepeated()) {
      List<?> items = value instanceof Row map ? map.entries() : as(List.class, value, "an array");
      for (Object item : items) {
        if (item == null) {
          throw new DataException("A repeated Protobuf field cannot contain null");
        }
        message.addRepeatedField(field, single(field, item));
      }
    } else if (field.getRealContainingOneof() != null
        && message.hasOneof(field.getRealContainingOneof())) {
      throw new DataException("Another member of the same oneof has a value too");
    } else {
      message.setField(field, single(field, value));
    }
  }

  private Object single(FieldDescriptor field, Object value) {
    return switch (field.getType()) {
      case INT32, SINT32, SFIXED32 ->
          (int) integer(number(value), Integer.MIN_VALUE, Integer.MAX_VALUE);
      case UINT32, FIXED32 -> (int) integer(number(value), 0, UNSIGNED_INT_MAX);
      case INT64, SINT64, SFIXED64, UINT64, FIXED64 ->
          integer(number(value), Long.MIN_VALUE, Long.MAX_VALUE);
      case FLOAT -> as(Number.class, value, "a number").floatValue();
      case DOUBLE -> as(Number.class, value, "a number").doubleValue();
      case BOOL -> as(Boolean.class, value, "a boolean");
      case STRING -> as(String.class, value, "a string");
      case BYTES -> ByteString.copyFrom(as(byte[].class, value, "bytes"));
      case MESSAGE, GROUP -> message(field.getMessageType(), value);
      case ENUM -> {
        EnumValueDescriptor symbol =
            field.getEnumType().findValueByName(as(String.class, value, "an enum symbol"));
        if (symbol == null) {
          throw new DataException(
              "Enum %s has no symbol '%s'".formatted(field.getEnumType().getName(), value));
        }
        yield symbol;
      }
    };
  }

  private static Object number(Object value) {
    return value instanceof Instant instant ? instant.toEpochMilli() : value;
  }

  /** Returns the fields of the well-known message that represents a scalar value. */
  private static Row wellKnown(Descriptor type, Object value) {
    String name = type.getFullName();
    return new Row(
        name,
        switch (value) {
          case BigDecimal decimal when name.equals(ProtobufConverter.DECIMAL) ->
              Map.of(
                  "value", decimal.unscaledValue().toByteArray(),
                  "precision", decimal.precision(),
                  "scale", decimal.scale());
          case LocalDate date when name.equals(ProtobufConverter.DATE) ->
              Map.of(
                  "year", date.getYear(),
                  "month", date.getMonthValue(),
                  "day", date.getDayOfMonth());
          case LocalTime time when name.equals(ProtobufConverter.TIME) ->
              Map.of(
                  "hours", time.getHour(),
                  "minutes", time.getMinute(),
                  "seconds", time.getSecond(),
                  "nanos", time.getNano());
          case Instant instant when name.equals(ProtobufConverter.TIMESTAMP) ->
              Map.of("seconds", instant.getEpochSecond(), "nanos", instant.getNano());
          case Object _ when ProtobufConverter.isWrapper(type) -> Map.of("value", value);
          default -> throw PlainValues.mismatch(value, "message " + name);
        });
  }
}
