package io.milena.sql.expression;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.ArrayOf;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.model.SqlType.Field;
import io.milena.sql.model.SqlType.MapOf;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.SqlType.Struct;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The rules for combining types. */
public final class Types {

  /** Each of these types widens to the following ones. */
  private static final List<SqlType> TIME_POINTS =
      List.of(Primitive.DATE, Primitive.TIMESTAMP, Primitive.TIMESTAMPTZ);

  private Types() {}

  /**
   * Returns the narrowest type to which both types widen, or null if there is none. Its decimals
   * hold every value of both types, so they can have more digits than a column; see {@link
   * Casts#storable}.
   */
  public static @Nullable SqlType common(SqlType a, SqlType b) {
    if (a.equals(b) || b == Primitive.NULL) {
      return a;
    } else if (a == Primitive.NULL) {
      return b;
    } else if (a.isNumeric() && b.isNumeric()) {
      return commonNumber(a, b);
    } else if (TIME_POINTS.contains(a) && TIME_POINTS.contains(b)) {
      return TIME_POINTS.get(Math.max(TIME_POINTS.indexOf(a), TIME_POINTS.indexOf(b)));
    } else if (a instanceof ArrayOf x && b instanceof ArrayOf y) {
      SqlType element = common(x.element(), y.element());
      return element == null ? null : new ArrayOf(element);
    } else if (a instanceof MapOf x && b instanceof MapOf y) {
      SqlType key = common(x.key(), y.key());
      SqlType value = common(x.value(), y.value());
      return key == null || value == null ? null : new MapOf(key, value);
    }
    return a instanceof Struct x && b instanceof Struct y ? commonStruct(x, y) : null;
  }

  private static SqlType commonNumber(SqlType a, SqlType b) {
    if (a == Primitive.DOUBLE || b == Primitive.DOUBLE) {
      return Primitive.DOUBLE;
    } else if (a == Primitive.DECIMAL || b == Primitive.DECIMAL) {
      return Primitive.DECIMAL;
    } else if (!(a instanceof Decimal) && !(b instanceof Decimal)) {
      return Primitive.BIGINT;
    }
    Decimal x = asDecimal(a);
    Decimal y = asDecimal(b);
    return decimal(Math.max(digits(x), digits(y)), Math.max(x.scale(), y.scale()));
  }

  private static @Nullable SqlType commonStruct(Struct a, Struct b) {
    Map<String, Field> fields = new LinkedHashMap<>();
    a.fields().forEach(field -> fields.put(field.name(), field));
    for (Field field : b.fields()) {
      SqlType type = common(fields.getOrDefault(field.name(), field).type(), field.type());
      // A conversion ignores case, so it would copy either of two such fields to both.
      boolean differsInCase =
          !fields.containsKey(field.name())
              && a.fields().stream().map(Field::name).anyMatch(field.name()::equalsIgnoreCase);
      if (type == null || differsInCase) {
        return null;
      }
      fields.put(field.name(), new Field(field.name(), type));
    }
    return new Struct(List.copyOf(fields.values()));
  }

  /** Returns the decimal type that holds every value of an exact numeric type. */
  static Decimal asDecimal(SqlType type) {
    return type instanceof Decimal decimal
        ? decimal
        : new Decimal(type == Primitive.BIGINT ? 19 : 10, 0);
  }

  /** Returns the number of digits before the point. */
  public static int digits(Decimal type) {
    return type.precision() - type.scale();
  }

  /** Returns the type with these digits before and after the point, however many they are. */
  static Decimal decimal(int digits, int scale) {
    return new Decimal(Math.max(1, digits + scale), scale);
  }

  /** Replaces the decimals in a type that have more digits than a column can have. */
  static SqlType replaceOversized(SqlType type, Function<Decimal, SqlType> replacement) {
    return type.rewrite(each ->
        each instanceof Decimal decimal && decimal.precision() > Decimal.MAX_PRECISION
            ? replacement.apply(decimal)
            : each);
  }

  /** Returns a struct for internal use, whose field names do not matter. */
  public static Struct tuple(List<SqlType> types) {
    List<Field> fields = new ArrayList<>();
    types.forEach(type -> fields.add(new Field("f" + fields.size(), type)));
    return new Struct(fields);
  }

  /** Returns whether the type is, or contains, the type of an untyped NULL. */
  public static boolean isIncomplete(SqlType type) {
    return type == Primitive.NULL || type.components().stream().anyMatch(Types::isIncomplete);
  }

  /** Returns whether the type is, or contains, a map. Maps cannot be used as keys. */
  public static boolean hasMap(SqlType type) {
    return type instanceof MapOf || type.components().stream().anyMatch(Types::hasMap);
  }

  /** Returns whether the type is DATE, TIME or a timestamp. */
  public static boolean isTemporal(SqlType type) {
    return type == Primitive.DATE || type == Primitive.TIME || type.isTimestamp();
  }
}
