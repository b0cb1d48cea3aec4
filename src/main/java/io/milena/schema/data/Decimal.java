package io.milena.schema.data;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.milena.common.notation.Excerpts;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ExactJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A {@code BigDecimal}. It is stored as a JSON number, as the two's complement of its unscaled
 * value, or, together with its scale, as a struct or as Avro's {@code big-decimal}.
 *
 * @param precision the most digits that a value has, or 0 if the schema omits it
 * @param scale the number of digits after the point, or null if each value has its own
 */
public record Decimal(int precision, @Nullable Integer scale) implements Logical {
  /** A decimal of any precision and scale. */
  public static final Decimal VARIABLE = new Decimal(0, null);

  /** The decimal that holds an unsigned 64-bit integer. */
  public static final Decimal UINT64 = new Decimal(20, 0);

  /** Arithmetic takes more than linear time. Both limits cover PostgreSQL's NUMERIC. */
  private static final int UNSCALED_BYTES_MAX = 64 * 1024;

  private static final int SCALE_MAX = ExactJson.DATA_SCALE_MAX;

  /** Debezium's struct for a NUMERIC column without a declared scale. */
  private static final Struct WITH_SCALE =
      Struct.of(
          LogicalTypes.VARIABLE_DECIMAL,
          List.of(
              new Field("scale", DataType.of(Primitive.INT32)),
              new Field("value", DataType.of(Primitive.BYTES))));

  @Override
  public Shape usualShape() {
    return scale == null ? WITH_SCALE : Primitive.BYTES;
  }

  /**
   * Returns a number with the scale of this type.
   *
   * @throws InvalidPayloadException if that would round it
   */
  public BigDecimal scaled(BigDecimal number) {
    checkScale(number.scale());
    try {
      return scale == null ? number : number.setScale(checkScale(scale));
    } catch (ArithmeticException _) {
      throw new InvalidPayloadException(
          "%s has more than %d decimal places".formatted(Excerpts.of(number.toString()), scale));
    }
  }

  /** Like {@link #scaled}, but also rejects a number that exceeds the precision. */
  BigDecimal fitted(BigDecimal number) {
    BigDecimal scaled = scaled(number);
    if (precision > 0 && scaled.precision() > precision) {
      throw new InvalidPayloadException(
          "%s has more than %d digits".formatted(Excerpts.of(scaled.toString()), precision));
    }
    return scaled;
  }

  @Override
  public BigDecimal fromStored(Object stored, Shape shape) {
    try {
      return switch (stored) {
        case List<?> row when shape instanceof Struct struct ->
            scaled(
                number((ByteBuffer) part(row, struct, "value"), (int) part(row, struct, "scale")));
        case ByteBuffer bytes when !bytes.hasRemaining() ->
            throw new InvalidPayloadException("a decimal is empty");
        case ByteBuffer bytes when scale != null -> number(bytes, scale);
        case ByteBuffer bytes -> {
          // Avro's integers have the encoding of Protobuf's sint32.
          CodedInputStream in = CodedInputStream.newInstance(Utils.toArray(bytes));
          yield number(ByteBuffer.wrap(in.readRawBytes(in.readSInt32())), in.readSInt32());
        }
        default -> scaled(Numbers.decimal((Number) stored));
      };
    } catch (IOException _) {
      throw new InvalidPayloadException("a decimal is malformed");
    }
  }

  private static Object part(List<?> row, Struct struct, String name) {
    Object part = InvalidValue.check(row.get(struct.indexOf(name)));
    if (part == null) {
      throw new InvalidPayloadException("a decimal has no " + name);
    }
    return part;
  }

  private static BigDecimal number(ByteBuffer unscaled, int scale) {
    checkSize(unscaled.remaining());
    return new BigDecimal(
        unscaled.hasRemaining() ? new BigInteger(Utils.toArray(unscaled)) : BigInteger.ZERO,
        checkScale(scale));
  }

  private static void checkSize(int bytes) {
    if (bytes > UNSCALED_BYTES_MAX) {
      throw new InvalidPayloadException(
          "a decimal has too many digits: the limit is " + UNSCALED_BYTES_MAX + " bytes");
    }
  }

  private static int checkScale(int scale) {
    if (scale > SCALE_MAX || scale < -SCALE_MAX) {
      throw new InvalidPayloadException(
          "a decimal has too many digits: its scale is beyond " + SCALE_MAX);
    }
    return scale;
  }

  @Override
  public Object toStored(Object value, Shape shape) {
    BigDecimal number = scaled((BigDecimal) value);
    byte[] unscaled = number.unscaledValue().toByteArray();
    checkSize(unscaled.length);
    return switch (shape) {
      case Struct struct ->
          struct.fields().stream()
              .map(field ->
                  switch (field.name()) {
                    case "value" -> ByteBuffer.wrap(unscaled);
                    case "scale" -> (Object) number.scale();
                    default ->
                        Numbers.convert(number.precision(), (Primitive) field.type().shape());
                  })
              .toList();
      case Fixed(_, int size) -> signExtended(unscaled, size);
      case Primitive.BYTES ->
          scale != null ? ByteBuffer.wrap(unscaled) : withScale(unscaled, number.scale());
      default -> number;
    };
  }

  private static ByteBuffer withScale(byte[] unscaled, int scale) {
    byte[] bytes =
        new byte
            [CodedOutputStream.computeSInt32SizeNoTag(unscaled.length)
                + unscaled.length
                + CodedOutputStream.computeSInt32SizeNoTag(scale)];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeSInt32NoTag(unscaled.length);
      out.writeRawBytes(unscaled);
      out.writeSInt32NoTag(scale);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return ByteBuffer.wrap(bytes);
  }

  private static ByteBuffer signExtended(byte[] unscaled, int size) {
    checkSize(size);
    if (unscaled.length > size) {
      throw new InvalidPayloadException("the decimal does not fit in " + size + " bytes");
    }
    byte[] bytes = new byte[size];
    Arrays.fill(bytes, (byte) (unscaled[0] < 0 ? -1 : 0));
    return ByteBuffer.wrap(bytes).put(size - unscaled.length, unscaled);
  }

  @Override
  public String toString() {
    if (scale == null) {
      return "a decimal";
    }
    return precision == 0
        ? "a decimal with scale " + scale
        : "a decimal(%d, %d)".formatted(precision, scale);
  }
}
