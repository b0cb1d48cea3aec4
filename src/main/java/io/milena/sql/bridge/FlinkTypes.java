package io.milena.sql.bridge;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import java.util.List;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.ArrayType;
import org.apache.flink.table.types.logical.DecimalType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.MapType;
import org.apache.flink.table.types.logical.RowType;
import org.jspecify.annotations.Nullable;

/** Converts between SQL types and the types of Flink. */
public final class FlinkTypes {
  /** The fractional digits of times. */
  static final int PRECISION = 3;

  private FlinkTypes() {}

  /** Returns the nullable Flink type, whose values have the classes of {@link FlinkValues}. */
  public static DataType of(SqlType type) {
    return external(type).toInternal();
  }

  private static DataType external(SqlType type) {
    return switch (type) {
      // Flink has no columns of the type NULL, and any other type can hold the value.
      case Primitive.NULL, Primitive.BOOLEAN -> DataTypes.BOOLEAN();
      case Primitive.INTEGER -> DataTypes.INT();
      case Primitive.BIGINT -> DataTypes.BIGINT();
      case Primitive.DOUBLE -> DataTypes.DOUBLE();
      case Primitive.STRING -> DataTypes.STRING();
      case Primitive.BYTES -> DataTypes.BYTES();
      case Primitive.DATE -> DataTypes.DATE();
      case Primitive.TIME -> DataTypes.TIME(PRECISION);
      case Primitive.TIMESTAMP -> DataTypes.TIMESTAMP(PRECISION);
      case SqlType.Decimal decimal -> DataTypes.DECIMAL(decimal.precision(), decimal.scale());
      case SqlType.ArrayOf array -> DataTypes.ARRAY(external(array.element()));
      case SqlType.MapOf map -> DataTypes.MAP(external(map.key()), external(map.value()));
      case SqlType.Struct struct ->
          DataTypes.ROW(
              struct.fields().stream()
                  .map(field -> DataTypes.FIELD(field.name(), external(field.type())))
                  .toList());
    };
  }

  /**
   * Returns the SQL type that can hold the values of a Flink type, or null if there is none. The
   * values must be cast to {@link #of} that type before {@link FlinkValues} can read them.
   */
  public static @Nullable SqlType toSqlType(LogicalType type) {
    List<@Nullable SqlType> parts = type.getChildren().stream().map(FlinkTypes::toSqlType).toList();
    if (parts.contains(null)) {
      return null;
    }
    return switch (type) {
      case DecimalType decimal -> new SqlType.Decimal(decimal.getPrecision(), decimal.getScale());
      case ArrayType _ -> new SqlType.ArrayOf(parts.getFirst());
      case MapType _ -> new SqlType.MapOf(parts.getFirst(), parts.getLast());
      case RowType row ->
          new SqlType.Struct(
              row.getFieldNames().stream()
                  .map(name -> new SqlType.Field(name, parts.get(row.getFieldIndex(name))))
                  .toList());
      default -> primitive(type);
    };
  }

  private static @Nullable SqlType primitive(LogicalType type) {
    return switch (type.getTypeRoot()) {
      case BOOLEAN -> Primitive.BOOLEAN;
      case TINYINT, SMALLINT, INTEGER -> Primitive.INTEGER;
      case BIGINT -> Primitive.BIGINT;
      case FLOAT, DOUBLE -> Primitive.DOUBLE;
      case CHAR, VARCHAR -> Primitive.STRING;
      case BINARY, VARBINARY -> Primitive.BYTES;
      case DATE -> Primitive.DATE;
      case TIME_WITHOUT_TIME_ZONE -> Primitive.TIME;
      case TIMESTAMP_WITHOUT_TIME_ZONE, TIMESTAMP_WITH_LOCAL_TIME_ZONE -> Primitive.TIMESTAMP;
      default -> null;
    };
  }
}
