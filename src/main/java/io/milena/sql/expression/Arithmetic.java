package io.milena.sql.expression;

import static io.milena.sql.expression.Types.digits;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.syntax.Expression.Operator;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;

/**
 * The operators on numbers. An overflow fails the evaluation, as a division by zero does. So does
 * the loss of a nonzero digit of a decimal, except in a division.
 */
public final class Arithmetic {
  private static final int MIN_DIVISION_SCALE = 6;

  /** The most places of a quotient that exceeds 38 digits, so that it can still be multiplied. */
  private static final int WIDE_QUOTIENT_SCALE = 18;

  /** The places that a product keeps if it exceeds 38 digits. This leaves 12 before the point. */
  private static final int WIDE_PRODUCT_SCALE = 26;

  /** The fewest places of a quotient of decimals without a precision. */
  private static final int UNCONSTRAINED_QUOTIENT_SCALE = 20;

  private Arithmetic() {}

  static Term negate(Term operand) {
    if (operand.type() instanceof Decimal) {

      return Term.strict(
          "NEGATE", operand.type(), List.of(operand), a -> Casts.toDecimal(a.get(0)).negate());
    }
    Term zero = Term.literal(0, Primitive.INTEGER);
    return Casts.cast(binary(Operator.SUBTRACT, zero, operand), operand.type());
  }

  /** Applies +, -, *, / or % to two numbers. */
  public static Term binary(Operator operator, Term left, Term right) {
    SqlType type = Types.common(left.type(), right.type());
    if (type == null || !type.isNumeric()) {
      throw new InvalidCallException(
          operator.symbol() + " cannot be applied to " + left.type() + " and " + right.type() + ".",
          "Convert the operands with CAST. For dates and times, use TIMESTAMPADD or"
              + " UNIX_TIMESTAMP.");
    }
    if ((operator == Operator.DIVIDE || operator == Operator.MODULO)
        && right.constant() instanceof Number divisor
        && divisor.doubleValue() == 0) {
      throw new InvalidCallException(
          "A division by zero cannot be evaluated.", "Correct the divisor.");
    }
    String name = operator.name();
    List<Term> operands = List.of(left, right);
    return switch (type) {
      case Decimal _ -> {
        Decimal result =
            resultType(operator, Types.asDecimal(left.type()), Types.asDecimal(right.type()));
        yield Term.strict(
            name,
            result,
            operands,
            a ->
                Casts.fit(
                    apply(
                        operator,
                        Casts.toDecimal(a.get(0)),
                        Casts.toDecimal(a.get(1)),
                        result.scale()),
                    result,
                    RoundingMode.UNNECESSARY));
      }
      case Primitive.DECIMAL ->
          Term.strict(
              name,
              type,
              operands,
              a -> unconstrained(operator, Casts.toDecimal(a.get(0)), Casts.toDecimal(a.get(1))));
      case Primitive.DOUBLE ->
          Term.strict(name, type, operands, a -> apply(operator, a.real(0), a.real(1)));
      case Primitive.BIGINT ->
          Term.strict(name, type, operands, a -> apply(operator, a.bigint(0), a.bigint(1)));
      default ->
          Term.strict(
              name,
              type,
              operands,
              a -> Math.toIntExact(apply(operator, a.bigint(0), a.bigint(1))));
    };
  }

  private static Decimal resultType(Operator operator, Decimal a, Decimal b) {
    int scale = Math.max(a.scale(), b.scale());
    return switch (operator) {
      case MULTIPLY -> productType(a, b);
      case DIVIDE -> quotientType(a, b);
      case MODULO -> limited(Math.min(digits(a), digits(b)), scale);
      default -> limited(Math.max(digits(a), digits(b)) + 1, scale);
    };
  }

  private static Decimal productType(Decimal a, Decimal b) {
    int digits = digits(a) + digits(b) + 1;
    int kept = Math.max(WIDE_PRODUCT_SCALE, Math.max(a.scale(), b.scale()));
    return limited(
        digits, Math.min(a.scale() + b.scale(), Math.max(kept, Decimal.MAX_PRECISION - digits)));
  }

  private static Decimal quotientType(Decimal a, Decimal b) {
    int digits = digits(a) + b.scale();
    int scale = Math.max(MIN_DIVISION_SCALE, a.scale() + b.precision() + 1);
    int available = Decimal.MAX_PRECISION - digits;
    return limited(
        digits,
        scale <= available
            ? scale
            : Math.max(a.scale(), Math.clamp(available, MIN_DIVISION_SCALE, WIDE_QUOTIENT_SCALE)));
  }

  /** Returns a type with a scale, and as many of the digits before the point as fit. */
  private static Decimal limited(int digits, int scale) {
    return Types.decimal(Math.min(digits, Decimal.MAX_PRECISION - scale), scale);
  }

  private static long apply(Operator operator, long a, long b) {
    return switch (operator) {
      case ADD -> Math.addExact(a, b);
      case SUBTRACT -> Math.subtractExact(a, b);
      case MULTIPLY -> Math.multiplyExact(a, b);
      case DIVIDE -> Math.divideExact(a, b);
      default -> a % b;
    };
  }

  private static double apply(Operator operator, double a, double b) {
    return finite(
        switch (operator) {
          case ADD -> a + b;
          case SUBTRACT -> a - b;
          case MULTIPLY -> a * b;
          case DIVIDE -> a / b;
          default -> a % b;
        });
  }

  private static BigDecimal unconstrained(Operator operator, BigDecimal a, BigDecimal b) {
    return Decimal.normalized(
        apply(
            operator,
            a,
            b,
            Math.max(UNCONSTRAINED_QUOTIENT_SCALE, Math.max(a.scale(), b.scale()))));
  }

  private static BigDecimal apply(
      Operator operator, BigDecimal a, BigDecimal b, int quotientScale) {
    return switch (operator) {
      case ADD -> a.add(b);
      case SUBTRACT -> a.subtract(b);
      case MULTIPLY -> a.multiply(b);
      case DIVIDE -> a.divide(b, quotientScale, RoundingMode.HALF_UP);
      default -> a.remainder(b);
    };
  }

  /** Rejects infinity and NaN, which JSON cannot hold and which would spoil every later SUM. */
  public static double finite(double result) {
    if (!Double.isFinite(result)) {
      throw new ArithmeticException("The result is not a finite number");
    }
    return result;
  }
}
