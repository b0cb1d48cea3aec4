package io.milena.connect.converters;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.connect.converters.PlainValues.Row;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes {@link PlainValues plain values} as JSON.
 *
 * @param isBase64 whether decimals are written as their unscaled bytes, rather than as numbers
 */
record JsonWriter(boolean isBase64) {

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  /** Encodes a value. A null property is omitted if its shape does not allow null. */
  JsonNode write(@Nullable JsonShape declared, @Nullable Object value) {
    JsonShape shape = declared == null ? null : declared.withoutNull();
    return switch (value) {
      case null -> JSON.nullNode();
      case List<?> list -> {
        ArrayNode array = JSON.arrayNode();
        list.forEach(item -> array.add(write(shape == null ? null : shape.items(), item)));
        yield array;
      }
      case Row row -> {
        ObjectNode object = JSON.objectNode();
        row.fields()
            .forEach((name, field) -> {
              JsonShape property = shape == null ? null : shape.property(name);
              try {
                if (field != null || property == null || property.allowsNull()) {
                  object.set(name, write(property, field));
                }
              } catch (DataException failure) {
                throw PlainValues.inField(name, failure);
              }
            });
        yield object;
      }
      default -> scalar(value, isBase64);
    };
  }

  /** Encodes a primitive or logical value. Temporal values have the units of Connect's types. */
  static JsonNode scalar(Object value, boolean isBase64) {
    return switch (value) {
      case Boolean bool -> JSON.booleanNode(bool);
      case String text -> JSON.textNode(text);
      case byte[] bytes -> JSON.textNode(Base64.getEncoder().encodeToString(bytes));
      case BigDecimal decimal ->
          isBase64
              ? scalar(decimal.unscaledValue().toByteArray(), true)
              : DecimalNode.valueOf(decimal);
      case Number number when !Double.isFinite(number.doubleValue()) ->
          throw new DataException("JSON cannot express the number " + number);
      case Float number -> JSON.numberNode(number);
      case Double number -> JSON.numberNode(number);
      case Number number -> JSON.numberNode(number.longValue());
      case LocalDate date -> JSON.numberNode(date.toEpochDay());
      case LocalTime time -> JSON.numberNode(TimeUnit.NANOSECONDS.toMillis(time.toNanoOfDay()));
      case Instant instant -> JSON.numberNode(instant.toEpochMilli());
      default -> throw PlainValues.mismatch(value, "one of Connect's types");
    };
  }
}
