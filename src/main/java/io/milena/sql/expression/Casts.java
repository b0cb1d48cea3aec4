package io.milena.sql.expression;

import static java.util.Objects.requireNonNull;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.ArrayOf;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.model.SqlType.Field;
import io.milena.sql.model.SqlType.MapOf;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.SqlType.Struct;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts values between types, for CAST and where a statement implies a conversion. */
public final class Casts {
  /** Rescaling a number such as 1e999999999 would take minutes. */
  private static final int MAX_EXPONENT = 1000;

  /** ISO 8601, in which everything after the year is optional. */
  private static final DateTimeFormatter PARTIAL_TIMESTAMP =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu[-MM[-dd]]['T'HH[:mm[:ss")
          .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
          .appendPattern("]]][XXX][XX][X]")
          .parseDefaulting(ChronoField.MONTH_OF_YEAR, 1)
          .parseDefaulting(ChronoField.DAY_OF_MONTH, 1)
          .parseDefaulting(ChronoField.HOUR_OF_DAY, 0)
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  private Casts() {}

  /** Returns {@code CAST(term AS type)}, which rounds and truncates numbers as needed. */
  public static Term cast(Term term, SqlType type) {
    requireCastable(term, type);
    return convert(term, type, false);
  }

  /**
   * Returns {@code TRY_CAST(term AS type)}, for which an invalid value is NULL and not an error.
   */
  public static Term tryCast(Term term, SqlType type) {
    requireCastable(term, type);
    return convertOrNull(term, type, type == Primitive.BOOLEAN);
  }

  private static void requireCastable(Term term, SqlType type) {
    if (!allows(term.type(), type, true)) {
      throw new InvalidCallException(
          term.type() + " cannot be cast to " + type + ".",
          "Use a conversion function, such as FROM_UNIXTIME, UNIX_TIMESTAMP or TO_BYTES.");
    }
  }

  /** Converts a term to the type of a column. The evaluation fails if a number would change. */
  public static Term assign(Term term, SqlType type) {
    requireAssignable(term, type);
    return convert(term, type, true);
  }

  /** Converts a term for a lookup. A number that the type cannot hold is NULL, and not an error. */
  public static Term asKey(Term term, SqlType type) {
    requireAssignable(term, type);
    return term.type().isNumeric() ? convertOrNull(term, type, true) : convert(term, type, true);
  }

  private static void requireAssignable(Term term, SqlType type) {
    if (!allows(term.type(), type, false)) {
      throw new InvalidCallException(
          "Expected " + type + ", but found " + term.type() + ".", "Convert the value with CAST.");
    }
  }

  /**
   * Converts terms to their common type. A string adopts the type of the other terms if that is a
   * date or a time, or if the string is a constant.
   *
   * @param usage the operator or function, for the error message
   */
  public static List<Term> unify(List<Term> terms, String usage) {
    SqlType type = Primitive.NULL;
    for (Term term : terms) {
      SqlType wider = term.type() == Primitive.STRING ? type : Types.common(type, term.type());
      if (wider == null) {
        throw mismatch(usage, type, term.type());
      }
      type = wider;
    }
    for (Term term : terms) {
      if (term.type() == Primitive.STRING && !adopts(term, type)) {
        if (type != Primitive.NULL && type != Primitive.STRING) {
          throw mismatch(usage, type, term.type());
        }
        type = Primitive.STRING;
      } else if (type.isNumeric() && term.constant() instanceof String) {
        type = widened(type, term);
      } else if (type == Primitive.DATE && hasTimeOfDay(term)) {
        type = Primitive.TIMESTAMP;
      }
    }
    SqlType common = type;
    return terms.stream().map(t -> convert(t, common, t.type() == Primitive.STRING)).toList();
  }

  /** Limits the decimals of a term to 38 digits. The evaluation fails if a number would change. */
  public static Term storable(Term term) {
    int max = Decimal.MAX_PRECISION;
    return convert(
        term,
        Types.replaceOversized(term.type(), wide -> new Decimal(max, Math.min(wide.scale(), max))),
        true);
  }

  /**
   * Converts two terms to values that Flink can test for equality. Decimals whose common type has
   * more than 38 digits become text with the same scale.
   *
   * @param usage the operator, for the error message
   */
  public static List<Term> equalityKeys(Term left, Term right, String usage) {
    return unify(List.of(left, right), usage).stream()
        .map(
            term -> convert(term, Types.replaceOversized(term.type(), _ -> Primitive.STRING), true))
        .toList();
  }

  /** Returns a numeric type that also holds a string constant, such as '1.5' for an INTEGER. */
  private static SqlType widened(SqlType type, Term string) {
    if (convertOrNull(string, type, true).constant() != null) {
      return type;
    }
    try {
      BigDecimal number = toDecimal(requireNonNull(string.constant()));
      Decimal own =
          Types.decimal(
              Math.max(0, number.precision() - number.scale()), Math.max(0, number.scale()));
      return requireNonNull(Types.common(type, own));
    } catch (ArithmeticException | NumberFormatException _) {
      return type; // The conversion rejects the constant.
    }
  }

  private static boolean hasTimeOfDay(Term term) {
    return term.constant() instanceof String
        && convertOrNull(term, Primitive.TIMESTAMP, true).constant() instanceof Instant time
        && !time.equals(time.truncatedTo(ChronoUnit.DAYS));
  }

  private static boolean adopts(Term string, SqlType type) {
    return Types.isTemporal(type)
        || (string.isConstant() && (type.isNumeric() || type == Primitive.BOOLEAN));
  }

  private static InvalidCallException mismatch(String usage, SqlType a, SqlType b) {
    return new InvalidCallException(
        usage + " cannot combine " + a + " and " + b + ".", "Convert one of them with CAST.");
  }

  private static Term convert(Term term, SqlType to, boolean exact) {
    SqlType from = term.type();
    return from.equals(to)
        ? term
        : Term.strict("AS " + to, to, List.of(term), a -> convert(a.get(0), from, to, exact))
            .validated();
  }

  private static Term convertOrNull(Term term, SqlType to, boolean exact) {
    SqlType from = term.type();
    return from.equals(to)
        ? term
        : Term.strict(
            "TRY AS " + to,
            to,
            List.of(term),
            a -> {
              try {
                return convert(a.get(0), from, to, exact);
              } catch (ArithmeticException | DateTimeException | IllegalArgumentException _) {
                return null;
              }
            });
  }

  private static boolean allows(SqlType from, SqlType to, boolean explicit) {
    if (from.equals(to) || from == Primitive.NULL) {
      return true;
    }
    return switch (to) {
      case ArrayOf array ->
          from instanceof ArrayOf source && allows(source.element(), array.element(), explicit);
      case MapOf map ->
          from instanceof MapOf source
              && allows(source.key(), map.key(), explicit)
              && allows(source.value(), map.value(), explicit);
      case Struct struct ->
          from instanceof Struct source
              && source.fields().stream().allMatch(field -> allowsField(field, struct, explicit));
      case Primitive.STRING -> explicit && from != Primitive.BYTES;
      case Primitive.BYTES, Primitive.NULL -> false;
      case Primitive.BOOLEAN -> from == Primitive.STRING;
      case Primitive.TIMESTAMP, Primitive.TIMESTAMPTZ ->
          from == Primitive.STRING || from == Primitive.DATE || from.isTimestamp();
      case Primitive.DATE, Primitive.TIME ->
          from == Primitive.STRING || (explicit && from.isTimestamp());
      default -> from == Primitive.STRING || from.isNumeric();
    };
  }

  /** Fields are matched by name. Only an explicit cast can drop a field. */
  private static boolean allowsField(Field field, Struct to, boolean explicit) {
    int index = indexOf(to, field.name());
    return index < 0 ? explicit : allows(field.type(), to.fields().get(index).type(), explicit);
  }

  private static int indexOf(Struct struct, String name) {
    List<String> names = struct.fields().stream().map(Field::name).toList();
    for (int i = 0; !names.contains(name) && i < names.size(); i++) {
      if (names.get(i).equalsIgnoreCase(name)) {
        return i;
      }
    }
    return names.indexOf(name);
  }

  private static @Nullable Object convert(
      @Nullable Object value, SqlType from, SqlType to, boolean exact) {
    if (value == null || from.equals(to)) {
      return value;
    } else if (to.isNumeric()) {
      return toNumber(value, to, exact);
    }
    return switch (to) {
      case ArrayOf array ->
          ((List<?>) value)
              .stream()
                  .map(e -> convert(e, ((ArrayOf) from).element(), array.element(), exact))
                  .toList();
      case MapOf map -> convertMap((Map<?, ?>) value, (MapOf) from, map, exact);
      case Struct struct -> convertStruct((List<?>) value, (Struct) from, struct, exact);
      case Primitive.STRING -> Values.text(from, value);
      case Primitive.BOOLEAN ->
          exact ? parseBoolean((String) value) : "true".equalsIgnoreCase((String) value);

      case Primitive.DATE -> LocalDate.ofInstant(toInstant(value), ZoneOffset.UTC);
      case Primitive.TIME ->
          value instanceof String text
              ? LocalTime.parse(text.strip())
              : LocalTime.ofInstant((Instant) value, ZoneOffset.UTC);
      default -> toInstant(value);
    };
  }

  private static Object convertMap(Map<?, ?> map, MapOf from, MapOf to, boolean exact) {
    Map<@Nullable Object, @Nullable Object> result = new LinkedHashMap<>();
    map.forEach((key, value) ->
        result.put(
            convert(key, from.key(), to.key(), exact),
            convert(value, from.value(), to.value(), exact)));
    return result;
  }

  private static Object convertStruct(List<?> values, Struct from, Struct to, boolean exact) {
    List<@Nullable Object> result = new ArrayList<>();
    for (Field field : to.fields()) {
      int i = indexOf(from, field.name());
      result.add(
          i < 0 ? null : convert(values.get(i), from.fields().get(i).type(), field.type(), exact));
    }
    return result;
  }

  private static Object toNumber(Object value, SqlType to, boolean exact) {
    if (to == Primitive.DOUBLE) {
      return value instanceof Number number ? number.doubleValue() : parseDouble((String) value);
    } else if (to == Primitive.DECIMAL) {
      return Decimal.normalized(toDecimal(value));
    } else if (value instanceof Integer number && to == Primitive.BIGINT) {
      return number.longValue();
    }
    BigDecimal number = toDecimal(value);
    if (to instanceof Decimal decimal) {
      return fit(number, decimal, exact ? RoundingMode.UNNECESSARY : RoundingMode.HALF_UP);
    }
    boolean truncates = !exact && !(value instanceof String);
    BigDecimal whole = truncates ? number.setScale(0, RoundingMode.DOWN) : number;
    return to == Primitive.BIGINT
        ? (Object) whole.longValueExact()
        : (Object) whole.intValueExact();
  }

  /** Converts a number, or the text of one, without rounding. */
  public static BigDecimal toDecimal(Object value) {
    if (value instanceof Long || value instanceof Integer) {
      return BigDecimal.valueOf(((Number) value).longValue());
    }
    BigDecimal number;
    try {
      number =
          value instanceof BigDecimal decimal ? decimal : new BigDecimal(value.toString().strip());
    } catch (NumberFormatException _) {
      throw new NumberFormatException("'" + value + "' is not a number");
    }
    if (Math.abs((long) number.scale()) > MAX_EXPONENT) {
      throw new ArithmeticException("The exponent is out of range");
    }
    return number;
  }

  /** Gives a number the scale of a type, and fails if it exceeds the precision. */
  public static BigDecimal fit(BigDecimal number, Decimal type, RoundingMode rounding) {
    boolean isExact = rounding == RoundingMode.UNNECESSARY;
    BigDecimal scaled = number.setScale(type.scale(), isExact ? RoundingMode.DOWN : rounding);
    if (scaled.precision() > type.precision() || (isExact && scaled.compareTo(number) != 0)) {
      throw new ArithmeticException(number + " does not fit in " + type);
    }
    return scaled;
  }

  private static double parseDouble(String text) {
    double number = toDecimal(text).doubleValue();
    if (!Double.isFinite(number)) {
      throw new ArithmeticException(text + " does not fit in a DOUBLE");
    }
    return number;
  }

  private static boolean parseBoolean(String text) {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "true", "t", "yes", "y" -> true;
      case "false", "f", "no", "n" -> false;
      default -> throw new IllegalArgumentException("'" + text + "' is not a BOOLEAN");
    };
  }

  private static Instant toInstant(Object value) {
    if (value instanceof LocalDate date) {
      return date.atStartOfDay(ZoneOffset.UTC).toInstant();
    } else if (value instanceof Instant instant) {
      return instant;
    }
    TemporalAccessor parsed = PARTIAL_TIMESTAMP.parse(((String) value).strip().replace(' ', 'T'));
    ZoneId zone = parsed.query(TemporalQueries.zone());
    return LocalDate.from(parsed)
        .atTime(LocalTime.from(parsed))
        .atZone(zone == null ? ZoneOffset.UTC : zone)
        .toInstant();
  }
}
