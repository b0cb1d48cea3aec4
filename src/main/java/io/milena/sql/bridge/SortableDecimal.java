package io.milena.sql.bridge;

import java.math.BigDecimal;

/**
 * Represents a decimal of any size as text that sorts like the number, because Flink's decimals
 * have at most 38 digits. The text is a sign, four digits for the exponent, and the significant
 * digits. A negative number has the nines' complement of all digits, and ends with a character that
 * follows every digit.
 */
final class SortableDecimal {
  private static final String NEGATIVE = "-";
  private static final String ZERO = "0";
  private static final String POSITIVE = "1";
  private static final String END = "~";
  private static final int EXPONENT_BIAS = 5000;
  private static final int EXPONENT_DIGITS = 4;

  private SortableDecimal() {}

  static String encode(BigDecimal number) {
    if (number.signum() == 0) {
      return ZERO;
    }
    BigDecimal magnitude = number.abs().stripTrailingZeros();
    String digits =
        Integer.toString(EXPONENT_BIAS + magnitude.precision() - magnitude.scale())
            + magnitude.scaleByPowerOfTen(magnitude.scale());
    return number.signum() > 0 ? POSITIVE + digits : NEGATIVE + complement(digits) + END;
  }

  static BigDecimal decode(String text) {
    if (text.equals(ZERO)) {
      return BigDecimal.ZERO;
    }
    boolean isNegative = text.startsWith(NEGATIVE);
    String digits =
        isNegative ? complement(text.substring(1, text.length() - 1)) : text.substring(1);
    int exponent = Integer.parseInt(digits.substring(0, EXPONENT_DIGITS)) - EXPONENT_BIAS;
    int count = digits.length() - EXPONENT_DIGITS;
    BigDecimal magnitude =
        new BigDecimal(digits.substring(EXPONENT_DIGITS)).movePointRight(exponent - count);
    return isNegative ? magnitude.negate() : magnitude;
  }

  private static String complement(String digits) {
    char[] result = digits.toCharArray();
    for (int i = 0; i < result.length; i++) {
      result[i] = (char) ('0' + '9' - result[i]);
    }
    return new String(result);
  }
}
