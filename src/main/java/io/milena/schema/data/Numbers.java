package io.milena.schema.data;

import io.milena.common.notation.Excerpts;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ExactJson;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;

/** Converts numbers exactly. Each method throws {@link InvalidPayloadException} otherwise. */
public final class Numbers {
  private static final BigDecimal UINT64_MAX = new BigDecimal(Long.toUnsignedString(-1));
  private static final BigDecimal INT64_MIN = BigDecimal.valueOf(Long.MIN_VALUE);
  private static final BigDecimal INT64_MAX = BigDecimal.valueOf(Long.MAX_VALUE);

  /** A normal double holds every decimal with this many digits. */
  private static final int DOUBLE_DIGITS = 15;

  private Numbers() {}

  /** Returns the digits of a number. Those of a float are the fewest that identify it. */
  public static BigDecimal decimal(Number number) {
    return switch (number) {
      case BigDecimal decimal -> decimal;
      case BigInteger integer -> new BigDecimal(integer);
      case Double _, Float _ -> {
        if (!Double.isFinite(number.doubleValue())) {
          throw new InvalidPayloadException(number + " is not a finite number");
        }
        yield new BigDecimal(number.toString());
      }
      default -> BigDecimal.valueOf(number.longValue());
    };
  }

  /**
   * Converts a number to the Java class of a numeric shape. A floating-point number must reproduce
   * all digits of the original, so 0.1 is accepted, and 9007199254740993 is not.
   */
  public static Number convert(Number number, Primitive shape) {
    return switch (shape) {
      case INT8 -> (Number) (int) within(number, Byte.MIN_VALUE, Byte.MAX_VALUE);
      case INT16 -> (Number) (int) within(number, Short.MIN_VALUE, Short.MAX_VALUE);
      case INT32 -> (Number) (int) within(number, Integer.MIN_VALUE, Integer.MAX_VALUE);
      case UINT32 -> (Number) within(number, 0, Integer.toUnsignedLong(-1));
      case INT64 -> (Number) within(number, Long.MIN_VALUE, Long.MAX_VALUE);
      case UINT64 -> {
        BigDecimal integer = decimal(integer(number));
        if (integer.signum() < 0 || integer.compareTo(UINT64_MAX) > 0) {
          throw outOfRange(number, 0, UINT64_MAX);
        }
        yield integer;
      }
      case INTEGER -> integer(number);
      case FLOAT32 -> number instanceof Float ? number : floating(number, number.floatValue());
      case FLOAT64 -> number instanceof Double ? number : floating(number, number.doubleValue());
      case NUMBER ->
          isFloating(number) && Double.compare(number.doubleValue(), -0.0) == 0
              ? (Number) (-0.0)
              : decimal(number);
      default -> throw new IllegalArgumentException(shape + " is not numeric");
    };
  }

  /** Parses a number of moderate size. */
  static BigDecimal parse(String text) {
    BigDecimal number = ExactJson.boundedNumber(text);
    if (number != null) {
      return number;
    }
    throw new InvalidPayloadException(Excerpts.of(text) + " is not a number");
  }

  /** Like {@link #convert}, but returns an {@link InvalidValue} instead of throwing. */
  public static Object convertOrInvalid(Number number, Primitive shape) {
    try {
      return convert(number, shape);
    } catch (InvalidPayloadException invalid) {
      return new InvalidValue(invalid.getMessage());
    }
  }

  private static boolean isFloating(Number number) {
    return number instanceof Double || number instanceof Float;
  }

  private static Number integer(Number number) {
    if (number instanceof Long || number instanceof Integer) {
      return number.longValue();
    }
    try {
      BigDecimal whole = Decimal.VARIABLE.scaled(decimal(number)).setScale(0);
      return whole.compareTo(INT64_MIN) < 0 || whole.compareTo(INT64_MAX) > 0
          ? whole
          : (Number) whole.longValue();
    } catch (ArithmeticException _) {
      throw new InvalidPayloadException(Excerpts.of(number.toString()) + " is not an integer");
    }
  }

  private static long within(Number number, long min, long max) {
    if (integer(number) instanceof Long value && value >= min && value <= max) {
      return value;
    }
    throw outOfRange(number, min, max);
  }

  private static InvalidPayloadException outOfRange(Number number, Number min, Number max) {
    return new InvalidPayloadException(
        "%s is not between %s and %s".formatted(Excerpts.of(number.toString()), min, max));
  }

  private static Number floating(Number original, Number nearest) {
    if (!reproduces(nearest, original)) {
      throw new InvalidPayloadException(
          "%s would be rounded to %s as a floating-point number"
              .formatted(Excerpts.of(original.toString()), nearest));
    }
    return nearest;
  }

  /** Returns whether a {@code Float} or {@code Double} has all digits of another number. */
  public static boolean reproduces(Number nearest, Number original) {
    double value = nearest.doubleValue();
    if (isFloating(original) && Double.compare(original.doubleValue(), value) == 0) {
      return true;
    }
    if (!Double.isFinite(value)) {
      return false;
    }
    BigDecimal digits = decimal(original);
    if (nearest instanceof Double
        && digits.precision() <= DOUBLE_DIGITS
        && Math.abs(value) >= Double.MIN_NORMAL) {
      return true;
    }
    // Some programs print more digits than are needed to identify the number.
    return decimal(nearest).compareTo(digits) == 0
        || new BigDecimal(value).round(new MathContext(digits.precision())).compareTo(digits) == 0;
  }
}
