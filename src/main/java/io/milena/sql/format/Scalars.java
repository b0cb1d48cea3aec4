package io.milena.sql.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ExactJson;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;

/** Converts values that are not arrays, maps or structs to and from text. */
final class Scalars {

  private static final int QUOTED_CHARACTERS_MAX = 60;
  private static final Pattern INTEGER = Pattern.compile("-?\\d{1,18}");
  private static final Pattern ZONE = Pattern.compile("T.*[Z+-]");
  private static final DateTimeFormatter RESULT_TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS").withZone(ZoneOffset.UTC);

  private Scalars() {}

  /**
   * Parses a value. Numbers are never rounded, but times are truncated to milliseconds.
   *
   * @throws InvalidPayloadException if the text is not a value of the type
   */
  static Object parse(String text, SqlType type, JsonStyle style) {
    try {
      return switch (type) {
        case Primitive primitive -> parse(text, primitive, style);
        case SqlType.Decimal decimal -> decimal(text, decimal);
        default -> throw mismatch(text, type);
      };
    } catch (IllegalArgumentException | ArithmeticException | DateTimeException _) {
      throw mismatch(text, type);
    }
  }

  private static Object parse(String text, Primitive type, JsonStyle style) {
    return switch (type) {
      case STRING -> text;
      case BOOLEAN -> bool(text);
      case INTEGER -> number(text).intValueExact();
      case BIGINT -> number(text).longValueExact();
      case DOUBLE -> Double.valueOf(text);
      case BYTES ->
          ByteBuffer.wrap(
              style == JsonStyle.AVRO
                  ? text.getBytes(ISO_8859_1)
                  : Base64.getDecoder().decode(text));
      case DATE ->
          isInteger(text) ? LocalDate.ofEpochDay(Integer.parseInt(text)) : LocalDate.parse(text);
      case TIME ->
          isInteger(text)
              ? LocalTime.ofNanoOfDay(Duration.ofMillis(Long.parseLong(text)).toNanos())
              : LocalTime.parse(text).truncatedTo(ChronoUnit.MILLIS);
      case TIMESTAMP ->
          Instant.ofEpochMilli(
              isInteger(text) ? Long.parseLong(text) : timestamp(text).toEpochMilli());
      case NULL -> throw mismatch(text, type);
    };
  }

  /** Parses a number as an INTEGER or a BIGINT, and discards its fraction. */
  static Object truncate(String text, SqlType type) {
    if (!ExactJson.isBoundedNumber(text)) {
      throw mismatch(text, type);
    }
    return parse(new BigDecimal(text).toBigInteger().toString(), type, JsonStyle.RECORD);
  }

  private static boolean isInteger(String text) {
    return INTEGER.matcher(text).matches();
  }

  private static boolean bool(String text) {
    if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
      throw mismatch(text, Primitive.BOOLEAN);
    }
    return Boolean.parseBoolean(text);
  }

  private static BigDecimal number(String text) {
    if (!ExactJson.isBoundedNumber(text)) {
      throw new NumberFormatException();
    }
    return new BigDecimal(text);
  }

  private static BigDecimal decimal(String text, SqlType.Decimal type) {
    BigDecimal value = number(text).setScale(type.scale());
    if (value.precision() > type.precision()) {
      throw mismatch(text, type);
    }
    return value;
  }

  private static Instant timestamp(String text) {
    String iso = text.replace(' ', 'T');
    return ZONE.matcher(iso).find()
        ? OffsetDateTime.parse(iso).toInstant()
        : LocalDateTime.parse(iso).toInstant(ZoneOffset.UTC);
  }

  /** Returns the boolean, number or string that represents a value. */
  static JsonNode toJson(Object value, JsonStyle style) {
    JsonNodeFactory nodes = JsonNodeFactory.instance;
    boolean isCount = style == JsonStyle.RECORD;
    return switch (value) {
      case Boolean bool -> nodes.booleanNode(bool);
      case Integer number -> nodes.numberNode(number);
      case Long number -> nodes.numberNode(number);
      case Double number -> nodes.numberNode(number);
      case BigDecimal number -> new DecimalNode(number);
      case ByteBuffer bytes ->
          nodes.textNode(
              style == JsonStyle.AVRO
                  ? new String(Utils.toArray(bytes), ISO_8859_1)
                  : Base64.getEncoder().encodeToString(Utils.toArray(bytes)));
      case LocalDate date when isCount -> nodes.numberNode(date.toEpochDay());
      case LocalTime time when isCount -> nodes.numberNode(time.get(ChronoField.MILLI_OF_DAY));
      case Instant time when isCount -> nodes.numberNode(time.toEpochMilli());
      case Instant time when style == JsonStyle.RESULT ->
          nodes.textNode(RESULT_TIMESTAMP.format(time));
      default -> nodes.textNode(value.toString());
    };
  }

  /** Returns the text that {@link #parse} reads. */
  static String toText(Object value, JsonStyle style) {
    return value instanceof BigDecimal number
        ? number.toPlainString()
        : toJson(value, style).asText();
  }

  static InvalidPayloadException mismatch(String text, SqlType type) {
    String quoted =
        text.length() > QUOTED_CHARACTERS_MAX
            ? text.substring(0, QUOTED_CHARACTERS_MAX) + "..."
            : text;
    return new InvalidPayloadException("'%s' is not a value of type %s".formatted(quoted, type));
  }
}
