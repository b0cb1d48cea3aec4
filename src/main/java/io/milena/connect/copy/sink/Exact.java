package io.milena.connect.copy.sink;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;

/** Reads the exact size of numbers and times from Connect data. */
final class Exact {

  private static final String VARIABLE_DECIMAL = "io.debezium.data.VariableScaleDecimal";
  private static final Pattern FRACTION = Pattern.compile(":\\d\\d\\.(\\d*[1-9])");
  private static final int NANOS = 9;

  private Exact() {}

  static boolean isDecimal(Schema field) {
    return Decimal.LOGICAL_NAME.equals(field.name()) || VARIABLE_DECIMAL.equals(field.name());
  }

  /** Returns a finite number of any type as a decimal, and null for anything else. */
  static @Nullable BigDecimal number(Object value) {
    return switch (value) {
      case BigDecimal number -> number;
      case Struct parts when VARIABLE_DECIMAL.equals(parts.schema().name()) ->
          new BigDecimal(new BigInteger(parts.getBytes("value")), parts.getInt32("scale"));
      case Number number when Double.isFinite(number.doubleValue()) ->
          new BigDecimal(number.toString());
      default -> null;
    };
  }

  /** Returns the precision of a decimal field, or 0 if it declares none. */
  static int declaredPrecision(Schema field) {
    return parameter(field, "connect.decimal.precision");
  }

  static int declaredScale(Schema field) {
    return parameter(field, Decimal.SCALE_FIELD);
  }

  private static int parameter(Schema field, String name) {
    return Decimal.LOGICAL_NAME.equals(field.name()) && field.parameters() != null
        ? Integer.parseInt(field.parameters().getOrDefault(name, "0"))
        : 0;
  }

  /** Returns the number of digits that the fraction of a time's seconds needs. */
  static int fractionDigits(Schema field, Object value) {
    String type = String.valueOf(field.name());
    if (value instanceof String text) {
      Matcher fraction = FRACTION.matcher(text);
      return fraction.find() ? fraction.group(1).length() : 0;
    }
    if (!type.contains("Time")) {
      return 0;
    }
    long count =
        value instanceof java.util.Date date
            ? date.toInstant().toEpochMilli()
            : value instanceof Number number ? number.longValue() : 0;
    int digits = type.contains("Nano") ? NANOS : type.contains("Micro") ? 6 : 3;
    for (; digits > 0 && count % 10 == 0; digits--) {
      count /= 10;
    }
    return digits;
  }
}
