package io.milena.sql.bridge;

import io.milena.sql.expression.Types;
import io.milena.sql.expression.Values;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.PlanVersion;
import java.io.Serializable;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.temporal.ChronoField;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.data.ArrayData;
import org.apache.flink.table.data.DecimalData;
import org.apache.flink.table.data.GenericArrayData;
import org.apache.flink.table.data.GenericMapData;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.MapData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.types.DataType;
import org.jspecify.annotations.Nullable;

/**
 * Converts SQL types, and the Java values that they describe, to and from Flink's internal ones.
 *
 * @param version decides how times and structs are represented, on which checkpoints depend
 */
public record FlinkValues(PlanVersion version) implements Serializable {
  /** Returns the nullable Flink type for a SQL type. */
  public DataType type(SqlType type) {
    return external(type).toInternal();
  }

  private DataType external(SqlType type) {
    return switch (type) {
      // Flink has no columns of the type NULL, and any other type can hold the value.
      case Primitive.NULL, Primitive.BOOLEAN -> DataTypes.BOOLEAN();
      case Primitive.INTEGER -> DataTypes.INT();
      case Primitive.BIGINT -> DataTypes.BIGINT();
      case Primitive.DOUBLE -> DataTypes.DOUBLE();
      case Primitive.STRING, Primitive.DECIMAL -> DataTypes.STRING();
      case Primitive.BYTES -> DataTypes.BYTES();
      case Primitive.DATE -> DataTypes.DATE();
      // Flink's TIME has milliseconds, whatever its precision is.
      case Primitive.TIME -> hasNanos() ? DataTypes.BIGINT() : DataTypes.TIME(precision());
      case Primitive.TIMESTAMP, Primitive.TIMESTAMPTZ -> DataTypes.TIMESTAMP(precision());
      case SqlType.Decimal decimal -> DataTypes.DECIMAL(decimal.precision(), decimal.scale());
      case SqlType.ArrayOf array -> DataTypes.ARRAY(external(array.element()));
      case SqlType.MapOf map -> DataTypes.MAP(external(map.key()), external(map.value()));
      // Producers choose the names of fields, so Flink's generated code must not contain them.
      case SqlType.Struct struct ->
          DataTypes.ROW(
              (version == PlanVersion.V2 ? struct : Types.tuple(struct.components()))
                  .fields().stream()
                      .map(field -> DataTypes.FIELD(field.name(), external(field.type())))
                      .toList());
    };
  }

  private boolean hasNanos() {
    return version != PlanVersion.V2;
  }

  private int precision() {
    return hasNanos() ? 9 : 3;
  }

  /** Returns Flink's representation of a value. */
  public @Nullable Object toFlink(SqlType type, @Nullable Object value) {
    if (value == null) {
      return null;
    }
    return switch (type) {
      case Primitive primitive -> primitiveToFlink(primitive, value);
      case SqlType.Decimal d ->
          DecimalData.fromBigDecimal((BigDecimal) value, d.precision(), d.scale());
      case SqlType.ArrayOf array -> {
        @Nullable Object[] elements = ((List<?>) value).toArray(new Object[0]);
        Arrays.setAll(elements, i -> toFlink(array.element(), elements[i]));
        yield new GenericArrayData(elements);
      }
      case SqlType.MapOf map -> {
        Map<@Nullable Object, @Nullable Object> entries = new LinkedHashMap<>();
        ((Map<?, ?>) value)
            .forEach((k, v) -> entries.put(toFlink(map.key(), k), toFlink(map.value(), v)));
        yield new GenericMapData(entries);
      }
      case SqlType.Struct struct -> {
        GenericRowData row = new GenericRowData(struct.fields().size());
        for (int i = 0; i < row.getArity(); i++) {
          row.setField(i, toFlink(struct.fields().get(i).type(), ((List<?>) value).get(i)));
        }
        yield row;
      }
    };
  }

  private Object primitiveToFlink(Primitive type, Object value) {
    return switch (type) {
      case NULL, BOOLEAN, INTEGER, BIGINT -> value;
      // Flink groups and joins by the bits of a value. Adding zero turns -0.0 into 0.0.
      case DOUBLE -> (Double) value + 0.0;
      case STRING -> StringData.fromString((String) value);
      case BYTES -> Values.bytes((ByteBuffer) value);
      case DATE -> (int) ((LocalDate) value).toEpochDay();
      case DECIMAL -> StringData.fromString(SortableDecimal.encode((BigDecimal) value));
      case TIME ->
          hasNanos()
              ? (Object) ((LocalTime) value).toNanoOfDay()
              : (Object) ((LocalTime) value).get(ChronoField.MILLI_OF_DAY);
      case TIMESTAMP, TIMESTAMPTZ ->
          hasNanos()
              ? TimestampData.fromInstant((Instant) value)
              : TimestampData.fromEpochMillis(((Instant) value).toEpochMilli());
    };
  }

  /** Returns a row with a value of each type. */
  public GenericRowData toRow(List<SqlType> types, List<? extends @Nullable Object> values) {
    GenericRowData row = new GenericRowData(types.size());
    for (int i = 0; i < types.size(); i++) {
      row.setField(i, toFlink(types.get(i), values.get(i)));
    }
    return row;
  }

  /** Returns a copy of one of Flink's values. Its lists and maps are mutable. */
  public @Nullable Object fromFlink(SqlType type, @Nullable Object value) {
    if (value == null) {
      return null;
    }
    return switch (type) {
      case Primitive primitive -> primitiveFromFlink(primitive, value);
      case SqlType.Decimal _ -> ((DecimalData) value).toBigDecimal();
      case SqlType.ArrayOf array -> elements(array.element(), (ArrayData) value);
      case SqlType.MapOf map -> {
        List<@Nullable Object> keys = elements(map.key(), ((MapData) value).keyArray());
        List<@Nullable Object> values = elements(map.value(), ((MapData) value).valueArray());
        Map<@Nullable Object, @Nullable Object> entries = new LinkedHashMap<>();
        for (int i = 0; i < keys.size(); i++) {
          entries.put(keys.get(i), values.get(i));
        }
        yield entries;
      }
      case SqlType.Struct struct -> {
        List<@Nullable Object> fields = new ArrayList<>(struct.fields().size());
        for (int i = 0; i < struct.fields().size(); i++) {
          fields.add(field(struct.fields().get(i).type(), (RowData) value, i));
        }
        yield fields;
      }
    };
  }

  private Object primitiveFromFlink(Primitive type, Object value) {
    return switch (type) {
      case NULL, BOOLEAN, INTEGER, BIGINT, DOUBLE -> value;
      case STRING -> value.toString();
      case BYTES -> ByteBuffer.wrap((byte[]) value);
      case DATE -> LocalDate.ofEpochDay((Integer) value);
      case DECIMAL -> SortableDecimal.decode(value.toString());
      case TIME ->
          hasNanos()
              ? LocalTime.ofNanoOfDay((Long) value)
              : LocalTime.MIDNIGHT.with(ChronoField.MILLI_OF_DAY, (Integer) value);
      case TIMESTAMP, TIMESTAMPTZ -> ((TimestampData) value).toInstant();
    };
  }

  /** Returns the leading fields of a row, one for each type. */
  public List<@Nullable Object> fromRow(List<SqlType> types, RowData row) {
    List<@Nullable Object> values = new ArrayList<>(types.size());
    for (int i = 0; i < types.size(); i++) {
      values.add(field(types.get(i), row, i));
    }
    return values;
  }

  /** Returns a copy of one field of a row. */
  public @Nullable Object field(SqlType type, RowData row, int i) {
    if (row.isNullAt(i)) {
      return null;
    }
    // A switch that also names the primitives would compare the type with each of them in turn.
    return switch (type) {
      case Primitive primitive -> primitiveFromFlink(primitive, primitiveField(primitive, row, i));
      case SqlType.Decimal d -> fromFlink(type, row.getDecimal(i, d.precision(), d.scale()));
      case SqlType.ArrayOf _ -> fromFlink(type, row.getArray(i));
      case SqlType.MapOf _ -> fromFlink(type, row.getMap(i));
      case SqlType.Struct struct -> fromFlink(type, row.getRow(i, struct.fields().size()));
    };
  }

  private Object primitiveField(Primitive type, RowData row, int i) {
    return switch (type) {
      case NULL, BOOLEAN -> row.getBoolean(i);
      case INTEGER, DATE -> row.getInt(i);
      case TIME -> hasNanos() ? (Object) row.getLong(i) : (Object) row.getInt(i);
      case BIGINT -> row.getLong(i);
      case DOUBLE -> row.getDouble(i);
      case STRING, DECIMAL -> row.getString(i);
      case BYTES -> row.getBinary(i);
      case TIMESTAMP, TIMESTAMPTZ -> row.getTimestamp(i, precision());
    };
  }

  private List<@Nullable Object> elements(SqlType type, ArrayData array) {
    List<@Nullable Object> elements = new ArrayList<>(array.size());
    for (int i = 0; i < array.size(); i++) {
      elements.add(array.isNullAt(i) ? null : fromFlink(type, element(type, array, i)));
    }
    return elements;
  }

  private Object element(SqlType type, ArrayData array, int i) {
    return switch (type) {
      case Primitive primitive -> primitiveElement(primitive, array, i);
      case SqlType.Decimal decimal -> array.getDecimal(i, decimal.precision(), decimal.scale());
      case SqlType.ArrayOf _ -> array.getArray(i);
      case SqlType.MapOf _ -> array.getMap(i);
      case SqlType.Struct struct -> array.getRow(i, struct.fields().size());
    };
  }

  private Object primitiveElement(Primitive type, ArrayData array, int i) {
    return switch (type) {
      case NULL, BOOLEAN -> array.getBoolean(i);
      case INTEGER, DATE -> array.getInt(i);
      case TIME -> hasNanos() ? (Object) array.getLong(i) : (Object) array.getInt(i);
      case BIGINT -> array.getLong(i);
      case DOUBLE -> array.getDouble(i);
      case STRING, DECIMAL -> array.getString(i);
      case BYTES -> array.getBinary(i);
      case TIMESTAMP, TIMESTAMPTZ -> array.getTimestamp(i, precision());
    };
  }
}
