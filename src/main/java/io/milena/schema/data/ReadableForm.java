package io.milena.schema.data;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.common.notation.Excerpts;
import io.milena.schema.data.Logical.Semantic;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Temporal.Kind;
import io.milena.schema.payload.InvalidPayloadException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The JSON in which people read and write logical types, as a database shows them: decimals are
 * numbers, and dates and times are in ISO 8601.
 */
public final class ReadableForm {

  private static final Pattern HOURS =
      Pattern.compile("(-?)(\\d{2,13}):([0-5]\\d):([0-5]\\d(?:\\.\\d{1,9})?)");
  private static final List<String> INTERVAL_PARTS = List.of("months", "days", "milliseconds");
  private static final int BITS_MAX = 4_096;

  /**
   * The counts with which PostgreSQL's driver, and therefore Debezium, encodes infinite timestamps.
   */
  private static final Map<Long, String> INFINITE_TIMESTAMPS =
      Map.of(9223372036825200000L, "infinity", -9223372036832400000L, "-infinity");

  /** Debezium 3.7 uses the limits of the type for microseconds. */
  private static final Map<Long, String> INFINITE_MICROS =
      Map.of(Long.MAX_VALUE, "infinity", Long.MIN_VALUE, "-infinity");

  /** The days with which Debezium encodes infinite dates. They are outside PostgreSQL's range. */
  private static final Map<Long, String> INFINITE_DATES =
      Map.of(
          LocalDate.of(5_877_611, 6, 21).toEpochDay(),
          "infinity",
          LocalDate.of(-5_877_611, 6, 22).toEpochDay(),
          "-infinity");

  private ReadableForm() {}

  /** Returns whether the readable form of a type can differ from its stored one. */
  public static boolean differs(DataType type) {
    // Debezium also puts placeholders in its UUID columns.
    boolean isText =
        type.logical() == Semantic.ZONED_TIMESTAMP
            || (type.logical() == Semantic.UUID && type.annotations().name() != null);
    return type.logical() != null && !isText;
  }

  /** Returns the JSON of a valid value, or null if it is shown as it is stored. */
  public static @Nullable String of(Object value, DataType type) {
    return switch (type.logical()) {
      case Decimal _ -> ((BigDecimal) value).toPlainString();
      case Temporal(Kind kind, _)
          when kind == Kind.TIME
              && !isTimeOfDay((Duration) value)
              && type.annotations().name() == null
              && type.toStored(value) instanceof Number count ->
          count.toString();
      case Temporal temporal ->
          '"'
              + Objects.requireNonNullElseGet(
                  infinity(value, type), () -> format(value, temporal.kind()))
              + '"';
      case Semantic.UUID, Semantic.ZONED_TIMESTAMP -> TextNode.valueOf((String) value).toString();
      case Semantic.BITS ->
          bits((ByteBuffer) value, type.annotations().parameters().getOrDefault("length", ""));
      case Semantic.INTERVAL -> {
        ByteBuffer bytes = ((ByteBuffer) value).duplicate().order(ByteOrder.LITTLE_ENDIAN);
        ObjectNode parts = JsonNodeFactory.instance.objectNode();
        INTERVAL_PARTS.forEach(part -> parts.put(part, Integer.toUnsignedLong(bytes.getInt())));
        yield parts.toString();
      }
      case null -> null;
    };
  }

  private static boolean isTimeOfDay(Duration time) {
    return !time.isNegative() && time.toDays() == 0;
  }

  /** Returns {@code infinity} or {@code -infinity} if a value is Debezium's encoding of it. */
  public static @Nullable String infinity(Object value, DataType type) {
    if (infinities(type).isEmpty() || !(type.toStored(value) instanceof Number count)) {
      return null;
    }
    return infinities(type)
        .getOrDefault(count.longValue(), INFINITE_TIMESTAMPS.get(count.longValue()));
  }

  private static Map<Long, String> infinities(DataType type) {
    if (type.annotations().name() == null
        || !(type.shape() instanceof Primitive)
        || !(type.logical() instanceof Temporal(Kind kind, ChronoUnit unit))) {
      return Map.of();
    }
    return switch (kind) {
      case DATE -> INFINITE_DATES;
      case INSTANT, LOCAL -> unit == ChronoUnit.MICROS ? INFINITE_MICROS : INFINITE_TIMESTAMPS;
      case TIME, DURATION -> Map.of();
    };
  }

  private static String format(Object value, Kind kind) {
    return switch (kind) {
      case DATE, INSTANT, DURATION -> value.toString();
      case LOCAL ->
          DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(
              LocalDateTime.ofInstant((Instant) value, ZoneOffset.UTC));
      case TIME -> {
        // MySQL's TIME ranges from -838:59:59 to 838:59:59, and PostgreSQL's includes 24:00:00.
        Duration time = ((Duration) value).abs();
        String minutes =
            DateTimeFormatter.ISO_LOCAL_TIME.format(LocalTime.MIDNIGHT.plus(time)).substring(2);
        yield (((Duration) value).isNegative() ? "-" : "")
            + (time.toHours() < 10 ? "0" : "")
            + time.toHours()
            + minutes;
      }
    };
  }

  private static @Nullable String bits(ByteBuffer bytes, String length) {
    BitSet bits = BitSet.valueOf(bytes);
    if (bits.length() > BITS_MAX || !length.matches("\\d{1,10}")) {
      return null;
    }
    // A BIT VARYING column without a limit declares the largest integer as its length.
    long declared = Long.parseLong(length);
    StringBuilder text = new StringBuilder();
    for (int i = Math.max(bits.length(), declared > BITS_MAX ? 1 : (int) declared) - 1;
        i >= 0;
        i--) {
      text.append(bits.get(i) ? '1' : '0');
    }
    return "\"" + text + "\"";
  }

  /**
   * Reverses {@link #of}. A time may also be its count.
   *
   * @param takesQuotedDecimals whether a string is the digits of a decimal, rather than its bytes
   * @return the value, or null if the JSON is to be read as a stored value
   * @throws InvalidPayloadException if it is not valid, or the type would have to round it
   */
  public static @Nullable Object parse(JsonNode json, DataType type, boolean takesQuotedDecimals) {
    if (json.isObject() && type.shape() instanceof Struct) {
      return null;
    }
    String text = json.isTextual() ? json.asText() : "";
    try {
      Object value =
          switch (type.logical()) {
            case Decimal decimal when json.isNumber() -> decimal.fitted(json.decimalValue());
            case Decimal decimal when takesQuotedDecimals || type.shape() instanceof Struct ->
                decimal.fitted(Numbers.parse(text));
            case Temporal _
                when type.shape() instanceof Primitive
                    && (json.isNumber() || text.matches("-?\\d+")) ->
                InvalidValue.check(type.fromStored(Numbers.parse(json.asText())));
            case Temporal temporal -> time(text, temporal, type);
            case Semantic.UUID -> Semantic.requireUuid(text);
            case Semantic.BITS -> text.matches("[01]+") ? bytes(text) : null;
            case Semantic.INTERVAL -> interval(json);
            case null, default -> null;
          };
      if (value != null) {
        var _ = type.toStored(value);
      }
      return value;
    } catch (InvalidPayloadException | DateTimeException | ArithmeticException _) {
      throw new InvalidPayloadException(
          "%s expected, not %s".formatted(expected(type), Excerpts.of(json.toString())));
    }
  }

  private static String expected(DataType type) {
    return switch (type.logical()) {
      case Decimal(int precision, Integer scale) when scale != null ->
          precision == 0
              ? "a decimal number with at most %d digits after the point".formatted(scale)
              : "a decimal number with at most %d digits before the point and %d after it"
                  .formatted(precision - scale, scale);
      case Decimal _ -> "a decimal number";
      case Temporal(Kind kind, ChronoUnit unit) ->
          "%s (in whole %s)"
              .formatted(
                  switch (kind) {
                    case DATE -> "a valid date such as \"2026-01-31\"";
                    case TIME -> "a time such as \"12:00:00\"";
                    case INSTANT -> "a valid time with a zone such as \"2026-01-31T12:00:00Z\"";
                    case LOCAL -> "a valid time without a zone such as \"2026-01-31T12:00:00\"";
                    case DURATION -> "a duration such as \"PT1M30S\"";
                  },
                  unit.toString().toLowerCase(Locale.ROOT));
      case Semantic.INTERVAL -> "an object with the unsigned integers " + INTERVAL_PARTS;
      case null, default -> "a UUID";
    };
  }

  private static Object time(String text, Temporal temporal, DataType type) {
    for (Map.Entry<Long, String> infinity : infinities(type).entrySet()) {
      if (infinity.getValue().equals(text)) {
        return type.fromStored(infinity.getKey());
      }
    }
    String iso = text.replace(' ', 'T');
    Matcher hours = HOURS.matcher(text);
    return switch (temporal.kind()) {
      case DATE -> LocalDate.parse(text);
      case INSTANT -> OffsetDateTime.parse(iso).toInstant();
      case LOCAL -> LocalDateTime.parse(iso).toInstant(ZoneOffset.UTC);
      case DURATION -> Duration.parse(text);
      case TIME ->
          hours.matches()
              ? Duration.parse(hours.replaceFirst("$1PT$2H$3M$4S"))
              : Duration.ofNanos(LocalTime.parse(text).toNanoOfDay());
    };
  }

  private static ByteBuffer bytes(String digits) {
    BitSet bits = new BitSet();
    for (int i = 0; i < digits.length(); i++) {
      bits.set(i, digits.charAt(digits.length() - 1 - i) == '1');
    }
    return ByteBuffer.wrap(
        Arrays.copyOf(bits.toByteArray(), Math.ceilDiv(digits.length(), Byte.SIZE)));
  }

  private static ByteBuffer interval(JsonNode json) {
    ByteBuffer bytes =
        ByteBuffer.allocate(INTERVAL_PARTS.size() * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (String part : INTERVAL_PARTS) {
      if (json.size() != INTERVAL_PARTS.size() || !json.path(part).isNumber()) {
        throw new InvalidPayloadException("the duration has no " + part);
      }
      bytes.putInt(Numbers.convert(json.path(part).numberValue(), Primitive.UINT32).intValue());
    }
    return bytes.flip();
  }
}
