package io.milena.sql.expression;

import static io.milena.sql.expression.Types.digits;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.syntax.Expression.Operator;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;

/** The operators on numbers. An overflow fails the evaluation, as a division by zero does. */
public final class Arithmetic {
  private static final int MIN_DIVISION_SCALE = 6;

  private Arithmetic() {}

  static Term negate(Term operand) {
    if (operand.type() instanceof Decimal) {
      // A subtraction needs one more digit, which it would take from the fraction.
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
    String name = operator.name();
    List<Term> operands = List.of(left, right);
    if (type instanceof Decimal) {
      Decimal result =
          resultType(operator, Types.asDecimal(left.type()), Types.asDecimal(right.type()));
      return Term.strict(
          name,
          result,
          operands,
          a -> apply(operator, Casts.toDecimal(a.get(0)), Casts.toDecimal(a.get(1)), result));
    } else if (type == Primitive.DOUBLE) {
      return Term.strict(name, type, operands, a -> apply(operator, a.real(0), a.real(1)));
    } else if (type == Primitive.BIGINT) {
      return Term.strict(name, type, operands, a -> apply(operator, a.bigint(0), a.bigint(1)));
    }
    return Term.strict(
        name, type, operands, a -> Math.toIntExact(apply(operator, a.bigint(0), a.bigint(1))));
  }

  private static Decimal resultType(Operator operator, Decimal a, Decimal b) {
    int scale = Math.max(a.scale(), b.scale());
    return switch (operator) {
      case MULTIPLY -> Types.decimal(digits(a) + digits(b) + 1, a.scale() + b.scale());
      case DIVIDE ->
          Types.decimal(
              digits(a) + b.scale(), Math.max(MIN_DIVISION_SCALE, a.scale() + b.precision() + 1));
      case MODULO -> Types.decimal(Math.min(digits(a), digits(b)), scale);
      default -> Types.decimal(Math.max(digits(a), digits(b)) + 1, scale);
    };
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

  private static BigDecimal apply(Operator operator, BigDecimal a, BigDecimal b, Decimal type) {
    BigDecimal result =
        switch (operator) {
          case ADD -> a.add(b);
          case SUBTRACT -> a.subtract(b);
          case MULTIPLY -> a.multiply(b);
          case DIVIDE -> a.divide(b, type.scale(), RoundingMode.HALF_UP);
          default -> a.remainder(b);
        };
    return Casts.fit(result, type, RoundingMode.HALF_UP);
  }

  /** Rejects infinity and NaN, which JSON cannot hold and which would spoil every later SUM. */
  public static double finite(double result) {
    if (!Double.isFinite(result)) {
      throw new ArithmeticException("The result is not a finite number");
    }
    return result;
  }
}
