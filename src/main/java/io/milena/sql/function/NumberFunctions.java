package io.milena.sql.function;

import io.milena.sql.expression.Arguments;
import io.milena.sql.expression.Arithmetic;
import io.milena.sql.expression.Casts;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.model.SqlType.Primitive;
import java.io.Serializable;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.DoubleUnaryOperator;
import java.util.function.UnaryOperator;

/** The functions on numbers. */
final class NumberFunctions {
  private static final double EARTH_RADIUS_KM = 6371;
  private static final double EARTH_RADIUS_MILES = 3959;
  private static final int MAX_PLACES = 400;

  private interface Real extends DoubleUnaryOperator, Serializable {}

  private interface Exact extends UnaryOperator<BigDecimal>, Serializable {}

  private NumberFunctions() {}

  static List<SqlFunction> all() {
    Section s = new Section(SqlFunction.Category.NUMBER);
    rounding(s);
    real(s, "SQRT", "square root", Math::sqrt);
    real(s, "CBRT", "cube root", Math::cbrt);
    real(s, "EXP", "exponential function", Math::exp);
    real(s, "LN", "natural logarithm", Math::log);
    real(s, "LOG", "natural logarithm", Math::log);
    real(s, "SIN", "sine of an angle in radians", Math::sin);
    real(s, "COS", "cosine of an angle in radians", Math::cos);
    real(s, "TAN", "tangent of an angle in radians", Math::tan);
    real(s, "COT", "cotangent of an angle in radians", angle -> 1 / Math.tan(angle));
    real(s, "SINH", "hyperbolic sine", Math::sinh);
    real(s, "COSH", "hyperbolic cosine", Math::cosh);
    real(s, "TANH", "hyperbolic tangent", Math::tanh);
    real(s, "ASIN", "inverse sine", Math::asin);
    real(s, "ACOS", "inverse cosine", Math::acos);
    real(s, "ATAN", "inverse tangent", Math::atan);
    real(s, "DEGREES", "degrees of an angle in radians", Math::toDegrees);
    real(s, "RADIANS", "radians of an angle in degrees", Math::toRadians);
    s.strict(
        "ATAN2(y DOUBLE, x DOUBLE) DOUBLE",
        "Returns the angle of the point (x, y), in radians.",
        a -> Math.atan2(a.real(0), a.real(1)));
    s.strict(
        "POWER(base DOUBLE, exponent DOUBLE) DOUBLE",
        "Raises the base to the exponent.",
        a -> Arithmetic.finite(Math.pow(a.real(0), a.real(1))));
    s.strict(
        "LOG(base DOUBLE, value DOUBLE) DOUBLE",
        "Returns the logarithm to a base.",
        a -> Arithmetic.finite(Math.log(a.real(1)) / Arithmetic.finite(Math.log(a.real(0)))));
    s.strict("PI() DOUBLE", "Returns pi.", _ -> Math.PI);
    s.strict("SIGN(value N) INTEGER", "Returns -1, 0 or 1.", a -> (int) Math.signum(a.real(0)));
    s.changing(
        "RANDOM() DOUBLE",
        "Returns a random number from 0 up to 1.",
        _ -> ThreadLocalRandom.current().nextDouble());
    s.lenient(
        "GEO_DISTANCE(lat1 DOUBLE, lon1 DOUBLE, lat2 DOUBLE, lon2 DOUBLE, [units STRING]) DOUBLE",
        "Returns the great-circle distance between two points, in `'km'` (the default) or"
            + " `'miles'`. NULL units are kilometers.",
        a -> a.all().subList(0, 4).contains(null) ? null : distance(a));
    return s.functions();
  }

  private static void rounding(Section s) {
    exact(s, "ABS(value N) N", "Returns the absolute value.", BigDecimal::abs);
    exact(s, "CEIL(value N) N", "Rounds up.", n -> n.setScale(0, RoundingMode.CEILING));
    exact(s, "FLOOR(value N) N", "Rounds down.", n -> n.setScale(0, RoundingMode.FLOOR));
    s.custom(
        "ROUND(value N, [places INTEGER]) N",
        "Rounds to the nearest number with the decimal places, and a tie toward positive infinity."
            + " Without places, a DOUBLE becomes a BIGINT and a DECIMAL gets the scale 0.",
        (_, terms, _) -> round("ROUND", terms, false));
    s.custom(
        "TRUNC(value N, [places INTEGER]) N",
        "Rounds toward zero. The result has the same type as that of ROUND.",
        (_, terms, _) -> round("TRUNC", terms, true));
  }

  private static void real(Section s, String name, String meaning, Real function) {
    s.strict(
        name + "(value DOUBLE) DOUBLE",
        "Returns the " + meaning + ".",
        a -> Arithmetic.finite(function.applyAsDouble(a.real(0))));
  }

  private static void exact(Section s, String signature, String description, Exact function) {
    s.custom(
        signature,
        description,
        (_, terms, type) -> {
          SqlType result =
              type instanceof Decimal d && !signature.startsWith("ABS")
                  ? carrying(d, d.scale())
                  : type;
          return Term.strict(
              signature, result, terms, a -> as(result, function.apply(Casts.toDecimal(a.get(0)))));
        });
  }

  /** Returns a type with one more digit, because 9.9 can be rounded to 10. */
  private static Decimal carrying(Decimal type, int scale) {
    return new Decimal(Math.min(Types.digits(type) + 1 + scale, Decimal.MAX_PRECISION), scale);
  }

  private static Term round(String name, List<Term> terms, boolean truncates) {
    SqlType type = terms.getFirst().type();
    boolean whole = terms.size() == 1;
    SqlType result =
        type instanceof Decimal decimal
            ? carrying(decimal, whole ? 0 : decimal.scale())
            : whole && type == Primitive.DOUBLE ? Primitive.BIGINT : type;
    return Term.strict(
        name,
        result,
        terms,
        a -> {
          BigDecimal number = Casts.toDecimal(a.get(0));
          RoundingMode nearest =
              number.signum() < 0 ? RoundingMode.HALF_DOWN : RoundingMode.HALF_UP;
          int places = Math.clamp(a.integer(1, 0), -MAX_PLACES, MAX_PLACES);
          return as(result, number.setScale(places, truncates ? RoundingMode.DOWN : nearest));
        });
  }

  private static Object as(SqlType type, BigDecimal number) {
    return switch (type) {
      case Decimal decimal -> Casts.fit(number, decimal, RoundingMode.UNNECESSARY);
      case Primitive.DECIMAL -> Decimal.normalized(number);
      case Primitive.INTEGER -> number.intValueExact();
      case Primitive.BIGINT -> number.longValueExact();
      default -> number.doubleValue();
    };
  }

  /** Applies the haversine formula. */
  private static double distance(Arguments a) {
    if (Math.max(Math.abs(a.real(0)), Math.abs(a.real(2))) > 90
        || Math.max(Math.abs(a.real(1)), Math.abs(a.real(3))) > 180) {
      throw new IllegalArgumentException("A coordinate is out of range");
    }
    double latitude = Math.sin(Math.toRadians(a.real(2) - a.real(0)) / 2);
    double longitude = Math.sin(Math.toRadians(a.real(3) - a.real(1)) / 2);
    double haversine =
        latitude * latitude
            + longitude
                * longitude
                * Math.cos(Math.toRadians(a.real(0)))
                * Math.cos(Math.toRadians(a.real(2)));
    return 2
        * Math.asin(Math.min(1, Math.sqrt(haversine)))
        * radius(a.nullable(4) instanceof String units ? units : "km");
  }

  static double radius(String units) {
    return switch (units.toLowerCase(Locale.ROOT)) {
      case "km", "kilometer", "kilometers", "kilometre", "kilometres" -> EARTH_RADIUS_KM;
      case "mi", "mile", "miles" -> EARTH_RADIUS_MILES;
      default -> throw new IllegalArgumentException("Expected km or miles");
    };
  }
}
