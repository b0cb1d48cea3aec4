package io.milena.sql.function;

import io.milena.sql.expression.Casts;
import io.milena.sql.model.SqlType;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.List;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A statistic that is computed from exact sums. With floating-point sums, a large value would leave
 * its rounding error behind when its row is deleted from a table. Flink's sum of decimals starts
 * again after an overflow.
 *
 * <p>The input is a number, or an array of two. The state has the sums of the {@link #terms} as
 * text, because no SQL type is wide enough. The result is NULL if it is undefined or out of range.
 */
record ExactStatistic(Kind kind, SqlType resultType) implements Aggregator.Retractable {

  /** The statistics, with the number of sums that each needs. */
  enum Kind {
    SUM(X + 1),
    MEAN(X + 1),
    STANDARD_DEVIATION(XX + 1),
    CORRELATION(XY + 1);

    private final int sums;

    Kind(int sums) {
      this.sums = sums;
    }
  }

  private static final int NON_FINITE = 0;
  private static final int COUNT = 1;
  private static final int X = 2;
  private static final int XX = 3;
  private static final int Y = 4;
  private static final int YY = 5;
  private static final int XY = 6;

  /** A double holds every integer with this many digits. */
  private static final int EXACT_DIGITS = 15;

  private static final MathContext PRECISION = MathContext.DECIMAL128;

  @Override
  public SqlType stateType() {
    return new SqlType.ArrayOf(SqlType.Primitive.STRING);
  }

  @Override
  public Object add(@Nullable Object state, Object input) {
    return combine(state, terms(input), BigDecimal::add);
  }

  @Override
  public Object remove(Object state, Object input) {
    return combine(state, terms(input), BigDecimal::subtract);
  }

  @Override
  public Object merge(Object first, Object second) {
    return combine(first, sums(second), BigDecimal::add);
  }

  private Object combine(
      @Nullable Object state, BigDecimal[] terms, BinaryOperator<BigDecimal> operation) {
    BigDecimal[] sums = sums(state);
    String[] texts = new String[sums.length];
    Arrays.setAll(texts, i -> operation.apply(sums[i], terms[i]).toString());
    return Arrays.asList(texts);
  }

  private BigDecimal[] sums(@Nullable Object state) {
    BigDecimal[] sums = new BigDecimal[kind.sums];
    Arrays.setAll(
        sums,
        i -> state == null ? BigDecimal.ZERO : new BigDecimal((String) ((List<?>) state).get(i)));
    return sums;
  }

  /** Returns what an input adds to each sum. */
  private BigDecimal[] terms(Object input) {
    BigDecimal x = exact(input instanceof List<?> pair ? pair.getFirst() : input);
    BigDecimal y = input instanceof List<?> pair ? exact(pair.getLast()) : BigDecimal.ZERO;
    if (x == null || y == null) {
      BigDecimal[] terms = sums(null);
      terms[NON_FINITE] = BigDecimal.ONE;
      return terms;
    }
    if (kind.sums <= XX) {
      return new BigDecimal[] {BigDecimal.ZERO, BigDecimal.ONE, x};
    }
    return new BigDecimal[] {
      BigDecimal.ZERO, BigDecimal.ONE, x, x.multiply(x), y, y.multiply(y), x.multiply(y)
    };
  }

  private static @Nullable BigDecimal exact(Object number) {
    if (number instanceof Double real) {
      return Double.isFinite(real) ? new BigDecimal(real) : null;
    }
    return Casts.toDecimal(number);
  }

  @Override
  public @Nullable Object result(@Nullable Object state) {
    BigDecimal[] sums = sums(state);
    if (sums[NON_FINITE].signum() != 0) {
      return null;
    } else if (kind == Kind.MEAN && isExactDouble(sums[X]) && sums[COUNT].signum() > 0) {
      return sums[X].doubleValue() / sums[COUNT].doubleValue(); // This also rounds only once.
    }
    BigDecimal value = value(sums);
    if (value == null) {
      return null;
    }

    if (resultType instanceof SqlType.Decimal decimal) {
      BigDecimal scaled = value.setScale(decimal.scale(), RoundingMode.HALF_UP);
      return scaled.precision() <= decimal.precision() ? scaled : null;
    }
    return Double.isFinite(value.doubleValue()) ? value.doubleValue() : null;
  }

  private static boolean isExactDouble(BigDecimal number) {
    return number.scale() == 0 && number.precision() <= EXACT_DIGITS;
  }

  private @Nullable BigDecimal value(BigDecimal[] sums) {
    BigDecimal count = sums[COUNT];
    return switch (kind) {
      case SUM -> sums[X];
      case MEAN -> quotient(sums[X], count);
      case STANDARD_DEVIATION ->
          quotient(
              root(spread(sums, XX, X, X)), root(count.multiply(count.subtract(BigDecimal.ONE))));
      case CORRELATION ->
          quotient(
              spread(sums, XY, X, Y),
              root(spread(sums, XX, X, X).multiply(spread(sums, YY, Y, Y))));
    };
  }

  /** Returns the covariance of two variables, multiplied by the square of the count. */
  private static BigDecimal spread(BigDecimal[] sums, int products, int first, int second) {
    return sums[COUNT].multiply(sums[products]).subtract(sums[first].multiply(sums[second]));
  }

  private static BigDecimal root(BigDecimal square) {
    return square.max(BigDecimal.ZERO).sqrt(PRECISION);
  }

  private static @Nullable BigDecimal quotient(BigDecimal dividend, BigDecimal divisor) {
    return divisor.signum() == 0 ? null : dividend.divide(divisor, PRECISION);
  }
}
