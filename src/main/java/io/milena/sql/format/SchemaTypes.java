package io.milena.sql.format;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Field;
import io.milena.schema.data.Logical;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Temporal;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Column;
import io.milena.sql.model.Format;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Converts between SQL types and the types of {@link io.milena.schema.data}. A part that SQL cannot
 * express, such as a recursive type or a union of several types, is a STRING with its JSON text.
 */
public final class SchemaTypes {
  /** A small schema can describe a huge type by referring to the same record many times. */
  private static final int TYPES_MAX = 5_000;

  private final Set<Shape.Struct> enclosing = new HashSet<>();
  private int count;
  private boolean hasNanos;

  private SchemaTypes() {}

  /**
   * Returns the SQL type of a type's values.
   *
   * @throws InvalidPayloadException if the type is too large
   */
  static SqlType of(DataType type) {
    return MapEntries.withMaps(stored(type));
  }

  /** Like {@link #of}, but a list of map entries remains an array. */
  static SqlType stored(DataType type) {
    return new SchemaTypes().convert(type);
  }

  /** Returns whether a type has a time in nanoseconds. */
  static boolean hasNanos(DataType type) {
    SchemaTypes types = new SchemaTypes();
    var _ = types.convert(type);
    return types.hasNanos;
  }

  /**
   * Returns the columns of a CREATE statement that declares none. As in ksqlDB, all names are in
   * upper case, and a key is the single column ROWKEY, except in Protobuf.
   */
  public static List<Column> columns(LoadedSchema schema, boolean isKey) {
    SqlType type = inUpperCase(of(SchemaLookup.values(schema, schema.codec()).type()));
    List<SqlType.Field> fields =
        type instanceof SqlType.Struct struct
                && (!isKey || SchemaLookup.formatOf(schema) == Format.PROTOBUF)
            ? struct.fields()
            : List.of(new SqlType.Field(isKey ? "ROWKEY" : "ROWVAL", type));
    return fields.stream()
        .map(field ->
            isKey
                ? Column.key(field.name(), field.type())
                : Column.value(field.name(), field.type()))
        .toList();
  }

  private static SqlType inUpperCase(SqlType type) {
    return type.rewrite(each ->
        each instanceof SqlType.Struct struct
            ? new SqlType.Struct(
                struct.fields().stream()
                    .map(field -> new SqlType.Field(Names.folded(field.name()), field.type()))
                    .toList())
            : each);
  }

  private SqlType convert(DataType type) {
    return switch (type.logical()) {
      case Decimal decimal -> decimal(decimal);
      case Temporal temporal -> temporal(temporal);
      case Logical.Semantic.ZONED_TIMESTAMP -> Primitive.TIMESTAMPTZ;
      case Logical.Semantic.BITS -> Primitive.BYTES;
      case Logical.Semantic _ -> Primitive.STRING;
      case null -> convert(type.shape());
    };
  }

  private static SqlType decimal(Decimal decimal) {
    int max = SqlType.Decimal.MAX_PRECISION;
    int precision = decimal.precision() == 0 ? max : decimal.precision();
    Integer scale = decimal.scale();
    return scale == null || scale < 0 || scale > precision || precision > max
        ? Primitive.DECIMAL
        : new SqlType.Decimal(precision, scale);
  }

  private SqlType temporal(Temporal temporal) {
    hasNanos |= temporal.unit() == ChronoUnit.NANOS;
    return switch (temporal.kind()) {
      case DATE -> Primitive.DATE;
      case TIME -> Primitive.TIME;
      case INSTANT, LOCAL -> Primitive.TIMESTAMP;
      case DURATION -> Primitive.BIGINT;
    };
  }

  private SqlType convert(Shape shape) {
    return switch (shape) {
      case Shape.Primitive primitive ->
          switch (primitive) {
            case BOOLEAN -> Primitive.BOOLEAN;
            case INT8, INT16, INT32 -> Primitive.INTEGER;
            case INT64, UINT32, INTEGER -> Primitive.BIGINT;
            case UINT64 -> new SqlType.Decimal(20, 0);
            case FLOAT32, FLOAT64 -> Primitive.DOUBLE;
            case NUMBER -> Primitive.DECIMAL;
            case BYTES -> Primitive.BYTES;
            case NULL, STRING, ANY -> Primitive.STRING;
          };
      case Shape.Fixed _ -> Primitive.BYTES;
      case Shape.ArrayOf array -> new SqlType.ArrayOf(convert(array.element()));
      case Shape.MapOf map -> {
        SqlType key = convert(map.key());
        yield key.isOrdered() ? new SqlType.MapOf(key, convert(map.value())) : Primitive.STRING;
      }
      case Shape.Struct struct -> struct(struct);
      case Shape.Enumeration _, Shape.Union _ -> Primitive.STRING;
    };
  }

  private SqlType struct(Shape.Struct struct) {
    if (++count > TYPES_MAX) {
      throw new InvalidPayloadException("the schema has more than " + TYPES_MAX + " nested types");
    }
    if (struct.fields().isEmpty() || !enclosing.add(struct)) {
      return Primitive.STRING;
    }
    List<SqlType.Field> fields =
        struct.fields().stream()
            .map(field -> new SqlType.Field(field.name(), convert(field.type())))
            .toList();
    enclosing.remove(struct);
    return new SqlType.Struct(fields);
  }

  /**
   * Returns the required type from which {@link #of} derives a SQL type. All nested types are
   * optional.
   *
   * @param name the full name of a record or message
   * @param unit the precision of times
   */
  static DataType toData(SqlType type, String name, ChronoUnit unit) {
    return switch (type) {
      case Primitive.NULL, Primitive.STRING -> DataType.of(Shape.Primitive.STRING);
      case Primitive.BOOLEAN -> DataType.of(Shape.Primitive.BOOLEAN);
      case Primitive.INTEGER -> DataType.of(Shape.Primitive.INT32);
      case Primitive.BIGINT -> DataType.of(Shape.Primitive.INT64);
      case Primitive.DOUBLE -> DataType.of(Shape.Primitive.FLOAT64);
      case Primitive.BYTES -> DataType.of(Shape.Primitive.BYTES);
      case Primitive.DATE -> DataType.of(Temporal.DATE);
      case Primitive.TIME -> DataType.of(new Temporal(Temporal.Kind.TIME, unit));
      case Primitive.TIMESTAMP -> DataType.of(new Temporal(Temporal.Kind.INSTANT, unit));
      case Primitive.TIMESTAMPTZ -> DataType.of(Logical.Semantic.ZONED_TIMESTAMP);
      case Primitive.DECIMAL -> DataType.of(Decimal.VARIABLE);
      case SqlType.Decimal decimal ->
          DataType.of(new Decimal(decimal.precision(), decimal.scale()));
      case SqlType.ArrayOf array ->
          DataType.of(new Shape.ArrayOf(toData(array.element(), name, unit).optional()));
      case SqlType.MapOf map ->
          DataType.of(
              new Shape.MapOf(
                  toData(map.key(), name, unit), toData(map.value(), name, unit).optional()));
      case SqlType.Struct struct ->
          DataType.of(
              Shape.Struct.of(
                  name,
                  struct.fields().stream()
                      .map(field ->
                          new Field(
                              field.name(),
                              toData(field.type(), name + "_" + field.name(), unit).optional()))
                      .toList()));
    };
  }
}
