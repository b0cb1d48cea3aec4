package io.milena.sql.model;

import static java.util.stream.Collectors.joining;

import java.io.Serializable;
import java.math.BigDecimal;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The type of a column or an expression. Each type names the Java class of its values. Every value
 * can be null, and so can the elements, map values and fields inside it. {@code toString()} returns
 * the type as a statement declares it.
 */
public sealed interface SqlType extends Serializable {

  /** The types without parameters. */
  enum Primitive implements SqlType {
    /** The type of the literal NULL, which converts to every type. No column has this type. */
    NULL,
    /** A {@link Boolean}. */
    BOOLEAN,
    /** An {@link Integer}. */
    INTEGER,
    /** A {@link Long}. */
    BIGINT,
    /** A {@link Double}. */
    DOUBLE,
    /**
     * A {@link java.math.BigDecimal} of any size, in the form of {@link Decimal#normalized}. It is
     * declared as DECIMAL without a precision.
     */
    DECIMAL,
    /** A {@link String}. */
    STRING,
    /** A {@link java.nio.ByteBuffer}. Readers must not change its position. */
    BYTES,
    /** A {@link java.time.LocalDate}. */
    DATE,
    /** A {@link java.time.LocalTime} with nanoseconds. */
    TIME,
    /** A {@link java.time.Instant} whose milliseconds fit in a long. */
    TIMESTAMP,
    /** Like {@link #TIMESTAMP}, but its schema shows a sink that it has a time zone. */
    TIMESTAMPTZ
  }

  /** A {@link java.math.BigDecimal} with exactly this scale and at most this precision. */
  record Decimal(int precision, int scale) implements SqlType {
    /** The largest precision that Flink supports. */
    public static final int MAX_PRECISION = 38;

    /**
     * The most digits of a {@link Primitive#DECIMAL}. JSON parsers limit a number to 1000
     * characters.
     */
    public static final int UNCONSTRAINED_DIGITS_MAX = 990;

    /**
     * Returns a number without trailing zeros after the point, so that equal numbers are equal
     * objects.
     *
     * @throws ArithmeticException if it exceeds {@link #UNCONSTRAINED_DIGITS_MAX}
     */
    public static BigDecimal normalized(BigDecimal number) {
      BigDecimal stripped = number.stripTrailingZeros();
      if (Math.max(0, stripped.scale())
              + Math.max(0, (long) stripped.precision() - stripped.scale())
          > UNCONSTRAINED_DIGITS_MAX) {
        throw new ArithmeticException(
            "The number has more than " + UNCONSTRAINED_DIGITS_MAX + " digits");
      }
      return stripped.scale() < 0 ? stripped.setScale(0) : stripped;
    }

    @Override
    public String toString() {
      return "DECIMAL(" + precision + ", " + scale + ")";
    }
  }

  /** A {@link List} of elements. */
  record ArrayOf(SqlType element) implements SqlType {
    @Override
    public String toString() {
      return "ARRAY<" + element + ">";
    }
  }

  /** A {@link java.util.Map}. */
  record MapOf(SqlType key, SqlType value) implements SqlType {
    @Override
    public String toString() {
      return "MAP<" + key + ", " + value + ">";
    }
  }

  /** A {@link List} with one value for each field, in the order of the fields. */
  record Struct(List<Field> fields) implements SqlType {
    public Struct {
      fields = List.copyOf(fields);
    }

    @Override
    public String toString() {
      return fields.stream()
          .map(field -> Names.quote(field.name()) + " " + field.type())
          .collect(joining(", ", "STRUCT<", ">"));
    }
  }

  /** A field of a struct. */
  record Field(String name, SqlType type) implements Serializable {}

  /** Returns whether this is INTEGER, BIGINT, DECIMAL or DOUBLE. */
  default boolean isNumeric() {
    return this == Primitive.INTEGER
        || this == Primitive.BIGINT
        || this == Primitive.DOUBLE
        || this == Primitive.DECIMAL
        || this instanceof Decimal;
  }

  /** Returns whether this is TIMESTAMP or TIMESTAMPTZ. */
  default boolean isTimestamp() {
    return this == Primitive.TIMESTAMP || this == Primitive.TIMESTAMPTZ;
  }

  /** Returns this type with TIMESTAMP for each TIMESTAMPTZ, which ksqlDB's clients do not know. */
  default SqlType withoutZones() {
    return rewrite(each -> each.isTimestamp() ? Primitive.TIMESTAMP : each);
  }

  /** Returns whether the values of this type have an order. Arrays, maps and structs have none. */
  default boolean isOrdered() {
    return this instanceof Primitive || this instanceof Decimal;
  }

  /** Applies a function to this type, and then to each type inside the result. */
  default SqlType rewrite(UnaryOperator<SqlType> function) {
    return switch (function.apply(this)) {
      case ArrayOf array -> new ArrayOf(array.element().rewrite(function));
      case MapOf map -> new MapOf(map.key().rewrite(function), map.value().rewrite(function));
      case Struct struct ->
          new Struct(
              struct.fields().stream()
                  .map(field -> new Field(field.name(), field.type().rewrite(function)))
                  .toList());
      case SqlType scalar -> scalar;
    };
  }

  /** Returns whether the names of all nested fields are valid in Avro and Protobuf. */
  default boolean hasPlainNames() {
    return (!(this instanceof Struct struct)
            || struct.fields().stream().allMatch(field -> field.name().matches("[A-Za-z_]\\w*")))
        && components().stream().allMatch(SqlType::hasPlainNames);
  }

  /** Returns the types of the elements, of the keys and values, or of the fields. */
  default List<SqlType> components() {
    return switch (this) {
      case ArrayOf array -> List.of(array.element());
      case MapOf map -> List.of(map.key(), map.value());
      case Struct struct -> struct.fields().stream().map(Field::type).toList();
      case Primitive _, Decimal _ -> List.of();
    };
  }
}
