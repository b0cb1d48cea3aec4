package io.milena.schema.payload;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.type.ExactJson;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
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
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.avro.Conversions;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.io.Encoder;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The readable JSON form of an Avro logical type, or of one of Debezium's semantic types.
 *
 * <p>Avro's own conversions are not used because they silently drop excess precision and put no
 * limit on the size of a decimal. Here a value is either written exactly or rejected.
 */
sealed interface AvroLogicalType {

  /** The input methods of Avro's decoder, with lengths checked against the payload. */
  interface Input {
    long readLong() throws IOException;

    byte[] readFixed(long length) throws IOException;

    /** Reads a value of type {@code bytes} or {@code fixed}. */
    default byte[] readBytes(Schema schema) throws IOException {
      return readFixed(schema.getType() == Schema.Type.FIXED ? schema.getFixedSize() : readLong());
    }
  }

  /** Returns the logical type of a schema, or null if it has none that needs a conversion. */
  static @Nullable AvroLogicalType of(Schema schema) {
    LogicalType type = schema.getLogicalType();
    if (type == null) {
      return switch (schema.getType()) {
        case INT, LONG -> {
          ConnectType named = ConnectType.named(schema.getProp("connect.name"));
          yield named == null ? null : named.temporal();
        }
        case BYTES -> Decimal.ofUnvalidated(schema);
        case RECORD -> VariableScaleDecimal.matches(schema) ? new VariableScaleDecimal() : null;
        default -> null;
      };
    }
    if (type instanceof LogicalTypes.Decimal decimal) {
      return new Decimal(decimal.getPrecision(), decimal.getScale());
    }
    return switch (type.getName()) {
      case "big-decimal" -> new SelfScaledDecimal();
      case "uuid" -> new Uuid();
      case "duration" -> new Interval();
      case "date" -> new Temporal(Temporal.Kind.DATE, ChronoUnit.DAYS);
      case "time-millis", "time-micros" -> Temporal.of(Temporal.Kind.TIME, type);
      case "timestamp-millis", "timestamp-micros", "timestamp-nanos" ->
          Temporal.of(Temporal.Kind.INSTANT, type);
      case "local-timestamp-millis", "local-timestamp-micros", "local-timestamp-nanos" ->
          Temporal.of(Temporal.Kind.LOCAL, type);
      default -> null;
    };
  }

  /** Reads one encoded value and writes it as JSON. */
  void read(Schema schema, Input in, JsonGenerator out, Budget budget) throws IOException;

  /**
   * Encodes one JSON value.
   *
   * @throws IllegalArgumentException if the type cannot hold the value exactly; the message
   *     describes what is expected
   */
  void write(Schema schema, JsonNode value, Encoder out) throws IOException;

  /** A decimal whose precision and scale are fixed by the schema. */
  record Decimal(int precision, int scale) implements AvroLogicalType {

    /** Printing a number takes more than linear time, so its size is limited. */
    private static final int UNSCALED_BYTES_MAX = 400;

    private static final int SCALE_MAX = 1_000;

    /** The number of digits that always fit in {@link #UNSCALED_BYTES_MAX}. */
    private static final int PRECISION_MAX = 960;

    /**
     * Recognizes decimals that Avro treats as plain bytes: those without a valid precision, and
     * those that only Connect's properties describe. Their consumers still read a number.
     */
    static @Nullable Decimal ofUnvalidated(Schema schema) {
      Object scale;
      if ("decimal".equals(schema.getProp("logicalType"))) {
        scale = Objects.requireNonNullElse(schema.getObjectProp("scale"), 0);
      } else if ("org.apache.kafka.connect.data.Decimal".equals(schema.getProp("connect.name"))
          && schema.getObjectProp("connect.parameters") instanceof Map<?, ?> parameters) {
        scale = parameters.get("scale");
      } else {
        return null;
      }
      String digits = String.valueOf(scale);
      return digits.matches("-?\\d{1,3}")
          ? new Decimal(PRECISION_MAX, Integer.parseInt(digits))
          : null;
    }

    static void print(byte[] unscaled, long scale, JsonGenerator out, Budget budget)
        throws IOException {
      out.writeNumber(digits(unscaled, scale, budget));
    }

    static String digits(byte[] unscaled, long scale, Budget budget) {
      if (unscaled.length == 0 || unscaled.length > UNSCALED_BYTES_MAX || isExtreme(scale)) {
        throw new InvalidPayloadException("a decimal is empty or has too many digits");
      }
      String digits = new BigDecimal(new BigInteger(unscaled), (int) scale).toPlainString();
      budget.spend(digits.length());
      return digits;
    }

    private static boolean isExtreme(long scale) {
      return scale > SCALE_MAX || scale < -SCALE_MAX;
    }

    /** Accepts a number, also in quotes. */
    static BigDecimal parse(JsonNode value) {
      if (value.isNumber()) {
        return value.decimalValue();
      }
      if (value.isTextual() && ExactJson.isBoundedNumber(value.asText())) {
        return new BigDecimal(value.asText());
      }
      throw new IllegalArgumentException("a decimal number");
    }

    @Override
    public void read(Schema schema, Input in, JsonGenerator out, Budget budget) throws IOException {
      print(in.readBytes(schema), scale, out, budget);
    }

    @Override
    public void write(Schema schema, JsonNode value, Encoder out) throws IOException {
      byte[] unscaled = unscaled(value);
      if (schema.getType() == Schema.Type.BYTES) {
        out.writeBytes(unscaled);
        return;
      }
      if (schema.getFixedSize() > UNSCALED_BYTES_MAX) {
        throw new IllegalArgumentException("a decimal of at most " + UNSCALED_BYTES_MAX + " bytes");
      }
      byte[] signExtension = new byte[schema.getFixedSize() - unscaled.length];
      Arrays.fill(signExtension, (byte) (unscaled[0] < 0 ? -1 : 0));
      out.writeFixed(signExtension);
      out.writeFixed(unscaled);
    }

    /** Returns the two's complement of the value without its decimal point. */
    byte[] unscaled(JsonNode value) {
      BigDecimal number = parse(value);
      if (isExtreme(scale)
          || number.stripTrailingZeros().scale() > scale
          || number.setScale(scale).precision() > precision) {
        throw new IllegalArgumentException(
            "a decimal with at most %d digits before the point and %d after it"
                .formatted(precision - scale, scale));
      }
      return number.setScale(scale).unscaledValue().toByteArray();
    }
  }

  /** Avro's {@code big-decimal}: bytes that hold the unscaled value and then the scale. */
  record SelfScaledDecimal() implements AvroLogicalType {

    @Override
    public void read(Schema schema, Input in, JsonGenerator out, Budget budget) throws IOException {
      var _ = in.readLong();
      Decimal.print(in.readBytes(schema), in.readLong(), out, budget);
    }

    @Override
    public void write(Schema schema, JsonNode value, Encoder out) throws IOException {
      out.writeBytes(
          new Conversions.BigDecimalConversion()
              .toBytes(Decimal.parse(value), schema, schema.getLogicalType()));
    }
  }

  /** Debezium's record for a NUMERIC column without a declared scale. */
  record VariableScaleDecimal() implements AvroLogicalType {

    static boolean matches(Schema schema) {
      return schema.getFullName().equals("io.debezium.data.VariableScaleDecimal")
          && schema.getFields().stream()
              .map(field -> field.schema().getType())
              .toList()
              .equals(List.of(Schema.Type.INT, Schema.Type.BYTES));
    }

    @Override
    public void read(Schema schema, Input in, JsonGenerator out, Budget budget) throws IOException {
      long scale = in.readLong();
      Decimal.print(in.readFixed(in.readLong()), scale, out, budget);
    }

    @Override
    public void write(Schema schema, JsonNode value, Encoder out) throws IOException {
      BigDecimal number = Decimal.parse(value);
      out.writeInt(number.scale());
      out.writeBytes(number.unscaledValue().toByteArray());
    }
  }

  /** A UUID, stored as a string or as 16 fixed bytes. */
  record Uuid() implements AvroLogicalType {

    private static final Pattern CANONICAL =
        Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    @Override
    public void read(Schema schema, Input in, JsonGenerator out, Budget budget) throws IOException {
      ByteBuffer bytes = ByteBuffer.wrap(in.readBytes(schema));
      out.writeString(
          schema.getType() == Schema.Type.STRING
              ? JsonCodec.text(bytes)
              : new UUID(bytes.getLong(), bytes.getLong()).toString());
    }

    @Override
    public void write(Schema schema, JsonNode value, Encoder out) throws IOException {
      if (!CANONICAL.matcher(value.asText()).matches()) {
        throw new IllegalArgumentException("a UUID");
      }
      if (schema.getType() == Schema.Type.STRING) {
        out.writeString(value.asText());
      } else {
        out.writeFixed(HexFormat.of().parseHex(value.asText().replace("-", "")));
      }
    }
  }

  /** Avro's {@code duration}: three unsigned little-endian integers. */
  record Interval() implements AvroLogicalType {

    private static final List<String> PARTS = List.of("months", "days", "milliseconds");

    @Override
    public void read(Schema schema, Input in, JsonGenerator out, Budget budget) throws IOException {
      ByteBuffer bytes = ByteBuffer.wrap(in.readBytes(schema)).order(ByteOrder.LITTLE_ENDIAN);
      out.writeStartObject();
      for (String part : PARTS) {
        out.writeNumberField(part, Integer.toUnsignedLong(bytes.getInt()));
      }
      out.writeEndObject();
    }

    @Override
    public void write(Schema schema, JsonNode value, Encoder out) throws IOException {
      ByteBuffer bytes = ByteBuffer.allocate(schema.getFixedSize()).order(ByteOrder.LITTLE_ENDIAN);
      for (String part : PARTS) {
        JsonNode count = value.path(part);
        if (value.size() != PARTS.size()
            || !isLong(count)
            || count.asLong() >>> Integer.SIZE != 0) {
          throw new IllegalArgumentException("an object with the unsigned integers " + PARTS);
        }
        bytes.putInt((int) count.asLong());
      }
      out.writeFixed(Utils.toArray(bytes.flip()));
    }
  }

  /**
   * A count of units since the epoch or since midnight, shown in ISO 8601. A count that is no valid
   * date or time is shown as a number, and a number is always accepted as the count.
   */
  record Temporal(Kind kind, ChronoUnit unit) implements AvroLogicalType {

    private static final LocalDateTime EPOCH = LocalDate.EPOCH.atStartOfDay();

    /** The meaning of the count. */
    enum Kind {
      DATE("a date such as \"2026-01-31\""),
      TIME("a time such as \"12:00:00\""),
      INSTANT("a time with a zone such as \"2026-01-31T12:00:00Z\""),
      LOCAL("a time without a zone such as \"2026-01-31T12:00:00\"");

      private final String example;

      Kind(String example) {
        this.example = example;
      }
    }

    static Temporal of(Kind kind, LogicalType type) {
      String unit = type.getName().substring(type.getName().lastIndexOf('-') + 1);
      return new Temporal(kind, ChronoUnit.valueOf(unit.toUpperCase(Locale.ROOT)));
    }

    @Override
    public void read(Schema schema, Input in, JsonGenerator out, Budget budget) throws IOException {
      long count = in.readLong();
      String text = format(count);
      if (text == null) {
        out.writeNumber(count);
      } else {
        budget.spend(text.length());
        out.writeString(text);
      }
    }

    @Nullable String format(long count) {
      try {
        LocalDateTime time = EPOCH.plus(count, unit);
        return switch (kind) {
          case DATE -> time.toLocalDate().toString();
          case TIME ->
              time.toLocalDate().equals(LocalDate.EPOCH)
                  ? DateTimeFormatter.ISO_LOCAL_TIME.format(time)
                  : null;
          case INSTANT -> time.toInstant(ZoneOffset.UTC).toString();
          case LOCAL -> DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(time);
        };
      } catch (DateTimeException | ArithmeticException _) {
        return null;
      }
    }

    @Override
    public void write(Schema schema, JsonNode value, Encoder out) throws IOException {
      try {
        long count = isLong(value) ? value.asLong() : parse(value.asText().replace(' ', 'T'));
        out.writeLong(schema.getType() == Schema.Type.INT ? Math.toIntExact(count) : count);
      } catch (DateTimeException | ArithmeticException _) {
        throw new IllegalArgumentException(
            "%s (in whole %s)".formatted(kind.example, unit.toString().toLowerCase(Locale.ROOT)));
      }
    }

    long parse(String text) {
      Instant time =
          switch (kind) {
            case DATE -> LocalDate.parse(text).atStartOfDay().toInstant(ZoneOffset.UTC);
            case TIME -> LocalTime.parse(text).atDate(LocalDate.EPOCH).toInstant(ZoneOffset.UTC);
            case INSTANT -> OffsetDateTime.parse(text).toInstant();
            case LOCAL -> LocalDateTime.parse(text).toInstant(ZoneOffset.UTC);
          };
      if (!time.truncatedTo(unit).equals(time)) {
        throw new DateTimeException("more precise than the type");
      }
      return Duration.ofSeconds(time.getEpochSecond(), time.getNano())
          .dividedBy(unit.getDuration());
    }
  }

  private static boolean isLong(JsonNode value) {
    return value.canConvertToExactIntegral() && value.canConvertToLong();
  }
}
