package io.milena.sql.format;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ExactJson;
import io.milena.sql.expression.Casts;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.TimePatterns;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.Base64;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;

/** Converts values that are not arrays, maps or structs to and from text. */
final class Scalars {

  private static final int QUOTED_CHARACTERS_MAX = 60;
  private static final Pattern COUNT = Pattern.compile("-?\\d{1,19}(\\.\\d{1,6})?");
  private static final Pattern REAL = Pattern.compile("NaN|-?Infinity");
  private static final int NANO_DIGITS_PER_MILLI = 6;
  private static final int YEAR_MAX = 9999;
  private static final int SHORT_NUMBER_LENGTH = 40;
  private static final DateTimeFormatter TIMESTAMP =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .append(DateTimeFormatter.ISO_LOCAL_DATE_TIME)
          .appendPattern("[XXXXX][XX][X]")
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  private Scalars() {}

  /**
   * Parses a value. Only a DOUBLE is rounded.
   *
   * @throws InvalidPayloadException if the text is not a value of the type
   */
  static Object parse(String text, SqlType type) {
    try {
      return switch (type) {
        case Primitive.STRING -> text;
        case Primitive.BOOLEAN -> bool(text);
        case Primitive.DOUBLE -> real(text);
        case Primitive.BYTES -> ByteBuffer.wrap(Base64.getDecoder().decode(text));
        case Primitive.DATE ->
            isCount(text)
                ? date(LocalDate.ofEpochDay(Long.parseLong(text)), text)
                : inRange(LocalDate.parse(text));
        case Primitive.TIME -> isCount(text) ? timeOfDay(millis(text)) : LocalTime.parse(text);
        case Primitive.TIMESTAMP, Primitive.TIMESTAMPTZ ->
            inRange(isCount(text) ? Instant.EPOCH.plus(millis(text)) : timestamp(text));
        case SqlType _ when type.isNumeric() -> exact(number(text), type);
        default -> throw mismatch(text, type);
      };
    } catch (IllegalArgumentException | ArithmeticException | DateTimeException _) {
      throw mismatch(text, type);
    }
  }

  /** Converts a number to an integer or decimal type, or rejects it if it would change. */
  static Object exact(BigDecimal number, SqlType type) {
    try {
      return switch (type) {
        case Primitive.INTEGER -> (Object) number.intValueExact();
        case Primitive.BIGINT -> (Object) number.longValueExact();
        case SqlType.Decimal decimal -> Casts.fit(number, decimal, RoundingMode.UNNECESSARY);
        default -> SqlType.Decimal.normalized(number);
      };
    } catch (ArithmeticException _) {
      throw mismatch(number.toString(), type);
    }
  }

  /** Rejects a date whose days do not fit in an int. */
  static LocalDate inRange(LocalDate date) {
    if (date.toEpochDay() != (int) date.toEpochDay()) {
      throw mismatch(date.toString(), Primitive.DATE);
    }
    return date;
  }

  /** Rejects a time whose milliseconds do not fit in a long. */
  static Instant inRange(Instant time) {
    try {
      var _ = time.toEpochMilli();
      return time;
    } catch (ArithmeticException _) {
      throw mismatch(time.toString(), Primitive.TIMESTAMP);
    }
  }

  static LocalTime timeOfDay(Duration time) {
    if (time.isNegative() || time.toDays() > 0) {
      throw mismatch(time.toString(), Primitive.TIME);
    }
    return LocalTime.ofNanoOfDay(time.toNanos());
  }

  private static boolean isCount(String text) {
    return COUNT.matcher(text).matches();
  }

  private static LocalDate date(LocalDate date, String count) {
    if (!isCountable(date)) {
      throw mismatch(count, Primitive.DATE);
    }
    return date;
  }

  /** A number such as 20260131 is not meant as a number of days. */
  private static boolean isCountable(LocalDate date) {
    return date.getYear() <= YEAR_MAX;
  }

  private static Duration millis(String count) {
    if (count.indexOf('.') < 0) {
      return Duration.ofMillis(Long.parseLong(count));
    }
    BigDecimal[] parts = new BigDecimal(count).divideAndRemainder(BigDecimal.ONE);
    return Duration.ofMillis(parts[0].longValueExact())
        .plusNanos(parts[1].movePointRight(NANO_DIGITS_PER_MILLI).longValueExact());
  }

  /** Java's parser would also accept hexadecimal digits, and a suffix such as the one in "3d". */
  private static double real(String text) {
    double number = Double.parseDouble(text);
    char last = text.charAt(text.length() - 1);
    if (Double.isFinite(number)
        ? last > '9'
            || text.indexOf('p') >= 0
            || text.indexOf('P') >= 0
            || (number == 0 && number(text.strip()).signum() != 0)
        : !REAL.matcher(text).matches()) {
      throw new NumberFormatException();
    }
    return number;
  }

  private static boolean bool(String text) {
    if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
      throw mismatch(text, Primitive.BOOLEAN);
    }
    return Boolean.parseBoolean(text);
  }

  private static BigDecimal number(String text) {
    // Only a long text or an exponent can be expensive, and the check parses the number too.
    if ((text.length() > SHORT_NUMBER_LENGTH || text.indexOf('e') >= 0 || text.indexOf('E') >= 0)
        && !ExactJson.isBoundedNumber(text)) {
      throw new NumberFormatException();
    }
    return new BigDecimal(text);
  }

  private static Instant timestamp(String text) {
    TemporalAccessor parsed = TIMESTAMP.parse(text.replace(' ', 'T'));
    return LocalDateTime.from(parsed)
        .toInstant(requireNonNullElse(parsed.query(TemporalQueries.offset()), ZoneOffset.UTC));
  }

  private static JsonNode millisNode(long millis, int nanoOfSecond) {
    int rest = nanoOfSecond % 1_000_000;
    return rest == 0
        ? JsonNodeFactory.instance.numberNode(millis)
        : new DecimalNode(
            BigDecimal.valueOf(rest, NANO_DIGITS_PER_MILLI)
                .stripTrailingZeros()
                .add(BigDecimal.valueOf(millis)));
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
          nodes.textNode(Base64.getEncoder().encodeToString(Utils.toArray(bytes)));
      case LocalDate date when isCount && isCountable(date) -> nodes.numberNode(date.toEpochDay());
      case LocalTime time when isCount ->
          millisNode(time.get(ChronoField.MILLI_OF_DAY), time.get(ChronoField.NANO_OF_SECOND));
      case Instant time when isCount ->
          millisNode(time.toEpochMilli(), time.get(ChronoField.NANO_OF_SECOND));
      case Instant time -> nodes.textNode(TimePatterns.TIMESTAMP.format(time));
      default -> nodes.textNode(value.toString());
    };
  }

  /** Returns the text that {@link #parse} reads. */
  static String toText(Object value, JsonStyle style) {
    JsonNode json = toJson(value, style);
    return json.isBigDecimal() ? json.decimalValue().toPlainString() : json.asText();
  }

  static InvalidPayloadException mismatch(String text, SqlType type) {
    String quoted =
        text.length() > QUOTED_CHARACTERS_MAX
            ? text.substring(0, QUOTED_CHARACTERS_MAX) + "..."
            : text;
    return new InvalidPayloadException("'%s' is not a value of type %s".formatted(quoted, type));
  }
}
