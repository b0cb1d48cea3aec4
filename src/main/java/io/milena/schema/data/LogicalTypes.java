package io.milena.schema.data;

import static java.time.temporal.ChronoUnit.MICROS;
import static java.time.temporal.ChronoUnit.MILLIS;
import static java.time.temporal.ChronoUnit.NANOS;

import io.milena.schema.data.Logical.Semantic;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Temporal.Kind;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The names by which Avro, Protobuf, Kafka Connect and Debezium declare {@link Logical} types. */
public final class LogicalTypes {
  private static final String CONNECT = "org.apache.kafka.connect.data.";
  private static final String DEBEZIUM = "io.debezium.time.";

  /** The name of Connect's decimal, whose scale is a parameter. */
  public static final String DECIMAL = CONNECT + "Decimal";

  /** The name of Debezium's decimal, whose scale is part of each value. */
  public static final String VARIABLE_DECIMAL = "io.debezium.data.VariableScaleDecimal";

  /** The names of the parameters of {@link #DECIMAL}. */
  public static final String SCALE = "scale";

  public static final String PRECISION = "connect.decimal.precision";

  /** The Protobuf message for decimals. */
  public static final String DECIMAL_MESSAGE = "confluent.type.Decimal";

  /** One logical type and its names, which are empty where a format has none. */
  private record Row(Logical type, String connect, String avro, String protobuf) {}

  /** A lookup returns the first row that matches. */
  private static final List<Row> TABLE =
      List.of(
          new Row(Temporal.DATE, CONNECT + "Date", "date", "google.type.Date"),
          new Row(Temporal.DATE, DEBEZIUM + "Date", "", ""),
          row(Kind.TIME, MILLIS, CONNECT + "Time", "time-millis", ""),
          row(Kind.TIME, MILLIS, DEBEZIUM + "Time", "", ""),
          row(Kind.TIME, MICROS, DEBEZIUM + "MicroTime", "time-micros", ""),
          row(Kind.TIME, NANOS, DEBEZIUM + "NanoTime", "", "google.type.TimeOfDay"),
          row(Kind.LOCAL, MILLIS, DEBEZIUM + "Timestamp", "local-timestamp-millis", ""),
          row(Kind.LOCAL, MICROS, DEBEZIUM + "MicroTimestamp", "local-timestamp-micros", ""),
          row(Kind.LOCAL, NANOS, DEBEZIUM + "NanoTimestamp", "local-timestamp-nanos", ""),
          row(Kind.INSTANT, MILLIS, CONNECT + "Timestamp", "timestamp-millis", ""),
          row(Kind.INSTANT, MICROS, DEBEZIUM + "MicroTimestamp", "timestamp-micros", ""),
          row(
              Kind.INSTANT,
              NANOS,
              DEBEZIUM + "NanoTimestamp",
              "timestamp-nanos",
              "google.protobuf.Timestamp"),
          row(Kind.DURATION, MICROS, DEBEZIUM + "MicroDuration", "", ""),
          new Row(Decimal.VARIABLE, VARIABLE_DECIMAL, "big-decimal", DECIMAL_MESSAGE),
          new Row(Semantic.ZONED_TIMESTAMP, DEBEZIUM + "ZonedTimestamp", "", ""),
          new Row(Semantic.UUID, "io.debezium.data.Uuid", "uuid", ""),
          new Row(Semantic.BITS, "io.debezium.data.Bits", "", ""),
          new Row(Semantic.INTERVAL, "", "duration", ""));

  private static final Pattern DIGITS = Pattern.compile("-?\\d{1,9}");
  private static final int UUID_BYTES = 16;
  private static final int INTERVAL_BYTES = 12;

  private LogicalTypes() {}

  private static Row row(Kind kind, ChronoUnit unit, String connect, String avro, String protobuf) {
    return new Row(new Temporal(kind, unit), connect, avro, protobuf);
  }

  /** Returns the type that a Connect schema declares, or null if the shape cannot store it. */
  public static @Nullable Logical ofConnect(Annotations annotations, Shape shape) {
    Map<String, String> parameters = annotations.parameters();
    if (!DECIMAL.equals(annotations.name())) {
      return find(Row::connect, annotations.name(), shape);
    }
    String scale = parameters.get(SCALE);
    return scale == null && shape == Primitive.NUMBER
        ? Decimal.VARIABLE
        : decimal(parameters.get(PRECISION), String.valueOf(scale), shape);
  }

  /** Returns the type for Avro's {@code logicalType}, other than {@code decimal}, or null. */
  public static @Nullable Logical ofAvro(@Nullable String name, Shape shape) {
    return find(Row::avro, name, shape);
  }

  /** Returns the type that a record or message denotes by its name, or null. */
  public static @Nullable Logical ofStruct(Struct struct) {
    return find(
        struct.name().equals(VARIABLE_DECIMAL) ? Row::connect : Row::protobuf,
        struct.name(),
        struct);
  }

  /** Returns a decimal with the digits that a schema states, or null if it is not valid. */
  public static @Nullable Logical decimal(@Nullable Object precision, Object scale, Shape shape) {
    if (!DIGITS.matcher(scale.toString()).matches()) {
      return null;
    }
    String digits = String.valueOf(precision);
    Decimal decimal =
        new Decimal(
            DIGITS.matcher(digits).matches() ? Math.max(0, Integer.parseInt(digits)) : 0,
            Integer.valueOf(scale.toString()));
    return canStore(shape, decimal) ? decimal : null;
  }

  private static @Nullable Logical find(
      Function<Row, String> column, @Nullable String name, Shape shape) {
    if (name != null && !name.isEmpty()) {
      for (Row row : TABLE) {
        if (column.apply(row).equals(name)) {
          return canStore(shape, row.type) ? row.type : null;
        }
      }
    }
    return null;
  }

  private static boolean canStore(Shape shape, Logical type) {
    if (shape instanceof Struct struct) {
      String layout =
          struct.fields().stream()
              .map(field ->
                  field.type().shape() instanceof Primitive part ? field.name() + " " + part : "?")
              .collect(Collectors.joining(","));
      return switch (type) {
        case Decimal _ ->
            layout.equals("scale INT32,value BYTES")
                || layout.replace("UINT", "INT").equals("value BYTES,precision INT32,scale INT32");
        case Temporal(Kind kind, _) ->
            switch (kind) {
              case DATE -> layout.equals("year INT32,month INT32,day INT32");
              case TIME -> layout.equals("hours INT32,minutes INT32,seconds INT32,nanos INT32");
              case INSTANT, LOCAL -> layout.equals("seconds INT64,nanos INT32");
              case DURATION -> false;
            };
        case Semantic _ -> false;
      };
    }
    return switch (type) {
      case Temporal _ -> shape instanceof Primitive primitive && primitive.isInteger();
      case Decimal _ ->
          shape == Primitive.BYTES || shape == Primitive.NUMBER || shape instanceof Fixed;
      case Semantic.UUID ->
          shape == Primitive.STRING || (shape instanceof Fixed(_, int size) && size == UUID_BYTES);
      case Semantic.INTERVAL -> shape instanceof Fixed(_, int size) && size == INTERVAL_BYTES;
      case Semantic other -> shape.equals(other.usualShape());
    };
  }

  /** Returns the name of a type's Connect schema: its own, or else that of its logical type. */
  public static @Nullable String connectName(DataType type) {
    if (type.annotations().name() != null) {
      return type.annotations().name();
    }
    return type.logical() instanceof Decimal(_, Integer scale) && scale != null
        ? DECIMAL
        : name(Row::connect, type.logical());
  }

  /** Returns the parameters of a type's Connect schema, including the digits of a decimal. */
  public static Map<String, String> connectParameters(DataType type) {
    Map<String, String> all = new LinkedHashMap<>(type.annotations().parameters());
    if (type.logical() instanceof Decimal(int precision, Integer scale) && scale != null) {
      all.put(SCALE, scale.toString());
      if (precision > 0) {
        all.put(PRECISION, Integer.toString(precision));
      }
    }
    return all;
  }

  /** Returns whether a name is that of one of the four logical types of Connect itself. */
  public static boolean isConnects(@Nullable String name) {
    return name != null && name.startsWith(CONNECT);
  }

  /** Returns Avro's {@code logicalType} for a type, or null if it has none. */
  public static @Nullable String avroName(Logical type) {
    return type instanceof Decimal(_, Integer scale) && scale != null
        ? "decimal"
        : name(Row::avro, type);
  }

  /** Returns the full name of the Protobuf message for a type, or null if it has none. */
  public static @Nullable String protobufName(Logical type) {
    return name(
        Row::protobuf,
        switch (type) {
          case Decimal _ -> Decimal.VARIABLE;
          case Temporal(Kind kind, _) when kind != Kind.DATE ->
              new Temporal(kind == Kind.LOCAL ? Kind.INSTANT : kind, NANOS);
          default -> type;
        });
  }

  private static @Nullable String name(Function<Row, String> column, @Nullable Logical type) {
    return TABLE.stream()
        .filter(row -> row.type.equals(type))
        .map(column)
        .filter(name -> !name.isEmpty())
        .findFirst()
        .orElse(null);
  }
}
