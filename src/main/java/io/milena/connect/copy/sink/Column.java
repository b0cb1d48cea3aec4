package io.milena.connect.copy.sink;

import io.milena.connect.copy.RowText;
import io.milena.connect.pipeline.Causes;
import java.math.BigDecimal;
import java.sql.Types;
import java.util.Locale;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/**
 * A column of a sink's table, and the values that it stores exactly.
 *
 * @param precision the number of digits or characters; 0 if there is no limit
 * @param scale the number of digits after the point, also for the seconds of a time
 */
public record Column(String name, Kind kind, String typeName, int precision, int scale) {

  private static final int MICROS = 6;
  private static final int POSTGRES_DIGITS_MAX = 1_000;
  private static final int MYSQL_DIGITS_MAX = 65;
  private static final int MYSQL_SCALE_MAX = 30;

  /** The families of types whose values are compared alike. */
  public enum Kind {
    INTEGER,
    DECIMAL,
    FLOAT,
    DOUBLE,
    BOOLEAN,
    TEXT,
    JSON,
    BYTES,
    DATE,
    TIME,
    TIMESTAMP,
    ARRAY,
    OTHER;

    /** Returns the kind of a JDBC type, given the database's name for it. */
    public static Kind of(int jdbcType, String typeName) {
      String name = typeName.toLowerCase(Locale.ROOT);
      return switch (jdbcType) {
        case Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT -> INTEGER;
        case Types.NUMERIC, Types.DECIMAL -> DECIMAL;
        case Types.REAL -> FLOAT;
        case Types.FLOAT, Types.DOUBLE -> name.equals("money") ? OTHER : DOUBLE;
        case Types.BOOLEAN, Types.BIT -> name.equals("bit") ? OTHER : BOOLEAN;
        case Types.CHAR, Types.VARCHAR, Types.LONGVARCHAR -> name.equals("json") ? JSON : TEXT;
        case Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY, Types.BLOB ->
            name.equals("geometry") ? OTHER : BYTES;
        case Types.DATE -> name.equals("year") ? INTEGER : DATE;
        case Types.TIME, Types.TIME_WITH_TIMEZONE -> TIME;
        case Types.TIMESTAMP, Types.TIMESTAMP_WITH_TIMEZONE -> TIMESTAMP;
        case Types.ARRAY -> ARRAY;
        default -> name.matches("jsonb?") ? JSON : name.matches("uuid|citext|xml") ? TEXT : OTHER;
      };
    }
  }

  /**
   * Returns the type of a new column for a field, or null if Debezium's choice is right. For
   * decimals, it would choose doubles, or at most 38 digits.
   */
  static @Nullable String ownType(Schema field, boolean isPostgres) {
    if (!Exact.isDecimal(field)) {
      return SinkRows.UTC_TEXT.name().equals(field.name()) ? "timestamp(6)" : null;
    }
    int precision = Exact.declaredPrecision(field);
    int scale = Math.max(0, Exact.declaredScale(field));
    if (precision > 0
        && (isPostgres || (precision <= MYSQL_DIGITS_MAX && scale <= MYSQL_SCALE_MAX))) {
      return "numeric(%d, %d)"
          .formatted(precision - Math.min(0, Exact.declaredScale(field)), scale);
    }
    return isPostgres
        ? "numeric"
        : "numeric(%d, %d)"
            .formatted(
                MYSQL_DIGITS_MAX,
                Decimal.LOGICAL_NAME.equals(field.name())
                    ? Math.min(scale, MYSQL_SCALE_MAX)
                    : MYSQL_SCALE_MAX);
  }

  /**
   * Returns the type that this column needs to store a value exactly, or null if it already does.
   * The type also holds every value that the column can have now.
   *
   * @throws DataException if the database has no such type
   */
  @Nullable String typeFor(Schema field, Object value, boolean isPostgres) {
    return switch (kind) {
      case INTEGER, DECIMAL, FLOAT, DOUBLE -> typeForNumber(field, value, isPostgres);
      case DATE, TIME, TIMESTAMP -> typeForTime(field, value, isPostgres);
      case TEXT ->
          value instanceof String text
                  && precision > 0
                  && text.length() > precision
                  && text.codePointCount(0, text.length()) > precision
                  && typeName.matches("(?i).*char.*")
              ? (isPostgres ? "text" : "longtext")
              : null;
      default -> null;
    };
  }

  private @Nullable String typeForNumber(Schema field, Object value, boolean isPostgres) {
    if (value instanceof Double || value instanceof Float) {
      double number = ((Number) value).doubleValue();
      if (kind == Kind.DOUBLE || !Double.isFinite(number)) {
        return null;
      }
      if (kind == Kind.FLOAT) {
        return Double.compare((float) number, number) == 0 ? null : "double precision";
      }
    }
    BigDecimal number = Exact.number(value);
    if (number == null || holds(number)) {
      return null;
    }
    if (kind == Kind.INTEGER
        && !(value instanceof BigDecimal)
        && bits() < Long.SIZE
        && field.type().name().startsWith("INT")) {
      return "bigint";
    }
    int declared = Exact.declaredPrecision(field);
    if (isPostgres && (declared == 0 || kind != Kind.DECIMAL || precision == 0)) {
      return "numeric";
    }
    BigDecimal bare = number.stripTrailingZeros();
    int after = Math.max(Math.max(scale, bare.scale()), Math.max(0, Exact.declaredScale(field)));
    int before =
        Math.max(
            Math.max(precision - scale, bare.precision() - bare.scale()),
            declared - Exact.declaredScale(field));
    if (isPostgres) {
      return before + after > POSTGRES_DIGITS_MAX
          ? "numeric"
          : "numeric(%d, %d)".formatted(before + after, after);
    }
    if (kind == Kind.FLOAT || kind == Kind.DOUBLE) {
      throw new DataException(
          "column %s is %s, which would round %s: change its type to DECIMAL"
              .formatted(name, typeName, RowText.of(number)));
    }
    if (before + after > MYSQL_DIGITS_MAX || after > MYSQL_SCALE_MAX) {
      throw new DataException(
          "column %s cannot store %s, and no DECIMAL is wide enough: change its type to TEXT"
              .formatted(name, Causes.shortened(RowText.of(number), 80)));
    }
    return "numeric(%d, %d)".formatted(before + after, after);
  }

  private boolean holds(BigDecimal number) {
    if (kind == Kind.FLOAT || kind == Kind.DOUBLE) {
      String stored =
          kind == Kind.FLOAT
              ? Float.toString(number.floatValue())
              : Double.toString(number.doubleValue());
      return !stored.endsWith("Infinity") && new BigDecimal(stored).compareTo(number) == 0;
    }
    BigDecimal bare = number.stripTrailingZeros();
    if (kind == Kind.INTEGER) {
      int unsigned = typeName.toLowerCase(Locale.ROOT).contains("unsigned") ? 1 : 0;
      return bare.scale() <= 0
          && bare.scale() > -Long.SIZE
          && bare.signum() >= unsigned - 1
          && bare.toBigInteger().bitLength() < bits() + unsigned;
    }
    return precision == 0
        || bare.signum() == 0
        || (bare.scale() <= scale && bare.precision() - bare.scale() <= precision - scale);
  }

  private int bits() {
    return switch (typeName.toLowerCase(Locale.ROOT).replace(" unsigned", "")) {
      case "tinyint" -> 8;
      case "smallint", "int2", "smallserial" -> 16;
      case "mediumint" -> 24;
      case "int", "integer", "int4", "serial" -> 32;
      default -> Long.SIZE;
    };
  }

  private @Nullable String typeForTime(Schema field, Object value, boolean isPostgres) {
    int digits = Exact.fractionDigits(field, value);
    boolean losesTime = kind == Kind.DATE && String.valueOf(field.name()).contains("Timestamp");
    if (digits > MICROS) {
      throw new DataException(
          "column %s would round a time with %d fractional digits: change its type to text"
              .formatted(name, digits));
    }
    if (losesTime) {
      return isPostgres ? "timestamp(6)" : "datetime(6)";
    }
    return kind != Kind.DATE && digits > scale ? typeName + "(" + MICROS + ")" : null;
  }
}
