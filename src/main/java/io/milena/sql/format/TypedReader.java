package io.milena.sql.format;

import static java.util.Objects.requireNonNull;

import io.milena.schema.data.Choice;
import io.milena.schema.data.DataType;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.Shape;
import io.milena.schema.mapping.JsonWriter;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Converts the values of a schema's type to those of a SQL type, exactly or not at all. */
@FunctionalInterface
interface TypedReader {
  /**
   * Converts a value that is not null.
   *
   * @throws InvalidPayloadException if the SQL type cannot hold it
   */
  @Nullable Object convert(Object value);

  /** Like {@link #convert}, but also accepts null and an {@link InvalidValue}. */
  default @Nullable Object read(@Nullable Object value) {
    return value == null ? null : convert(InvalidValue.check(value));
  }

  /**
   * Returns the reader from one type to another.
   *
   * @param versions supplies the same type in other versions of the schema, newest first
   * @param columnDepth the number of structs around the one whose fields are columns, or -1
   */
  static TypedReader of(
      DataType from, SqlType to, Supplier<List<DataType>> versions, int columnDepth) {
    Shape shape = from.logical() == null ? from.shape() : null;
    if (to instanceof SqlType.Struct struct && shape instanceof Shape.Struct written) {
      return new StructReader(written, struct, versions, columnDepth);
    } else if (to instanceof SqlType.ArrayOf array && shape instanceof Shape.ArrayOf written) {
      TypedReader elements = of(written.element(), array.element(), inside(versions), -1);
      return value -> ((List<?>) value).stream().map(elements::read).toList();
    } else if (to instanceof SqlType.MapOf map && shape instanceof Shape.MapOf written) {
      return map(
          of(written.key(), map.key(), List::of, -1),
          of(written.value(), map.value(), inside(versions), -1));
    } else if (to instanceof SqlType.MapOf map
        && shape instanceof Shape.ArrayOf written
        && written.element().shape() instanceof Shape.Struct entry
        && entry.fields().size() == 2) {
      TypedReader entries = of(from, new SqlType.ArrayOf(MapEntries.entry(map)), versions, -1);
      return value -> MapEntries.toMap((List<?>) requireNonNull(entries.convert(value)));
    } else if (shape instanceof Shape.Union union) {
      Map<Integer, TypedReader> branches = new HashMap<>();
      return value ->
          branches
              .computeIfAbsent(
                  ((Choice) value).index(),
                  index -> of(union.fields().get(index).type(), to, List::of, columnDepth))
              .read(((Choice) value).value());
    }
    JsonReader json = new JsonReader(to, columnDepth);
    return value -> {
      Object scalar = scalar(value, from, to);
      return scalar != null ? scalar : json.read(Utils.utf8(JsonWriter.readable(value, from)), 0);
    };
  }

  private static TypedReader map(TypedReader keys, TypedReader values) {
    return value -> {
      List<List<?>> entries = new ArrayList<>();
      ((Map<?, ?>) value)
          .forEach((key, item) -> entries.add(Arrays.asList(keys.read(key), values.read(item))));
      return MapEntries.toMap(entries);
    };
  }

  /** Returns the types of the elements or of the map values. */
  private static Supplier<List<DataType>> inside(Supplier<List<DataType>> versions) {
    return () ->
        versions.get().stream()
            .map(type ->
                switch (type.shape()) {
                  case Shape.ArrayOf array -> array.element();
                  case Shape.MapOf map -> map.value();
                  default -> type;
                })
            .toList();
  }

  /** Returns null if the value must be converted through its JSON text. */
  private static @Nullable Object scalar(Object value, DataType from, SqlType to) {
    return switch (value) {
      case String text when to == Primitive.STRING -> text;
      case String text when to.isOrdered() && to != Primitive.BOOLEAN -> Scalars.parse(text, to);
      case Boolean _ when to == Primitive.BOOLEAN -> value;
      case Integer _ when to == Primitive.INTEGER -> value;
      case Long _ when to == Primitive.BIGINT -> value;
      case Double _ when to == Primitive.DOUBLE -> value;
      case Float number when to == Primitive.DOUBLE -> Double.valueOf(number.toString());
      // Only a declaration makes a decimal a DOUBLE, so its user has chosen the nearest one.
      case BigDecimal number when to == Primitive.DOUBLE && Double.isFinite(number.doubleValue()) ->
          number.doubleValue();
      case Number number when to == Primitive.DOUBLE ->
          Numbers.convert(number, Shape.Primitive.FLOAT64);
      case Number number when to.isNumeric() -> Scalars.exact(Numbers.decimal(number), to);
      case ByteBuffer _ when to == Primitive.BYTES -> value;
      case LocalDate date when to == Primitive.DATE -> Scalars.inRange(date);
      case Instant time when to.isTimestamp() -> Scalars.inRange(time);
      case Duration time when to == Primitive.TIME -> Scalars.timeOfDay(time);
      case LocalDate _, Instant _, Duration _
          when to.isNumeric() && from.toStored(value) instanceof Number count ->
          Scalars.exact(Numbers.decimal(count), to);
      default -> null;
    };
  }
}
