package io.milena.sql.flink;

import io.milena.sql.bridge.FlinkValues;
import io.milena.sql.model.Column;
import io.milena.sql.model.SqlType;
import java.io.Serializable;
import java.util.List;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.jspecify.annotations.Nullable;

/** Converts between the rows of {@link RowCodec} and Flink's internal rows. */
record Rows(FlinkValues flink, List<SqlType> types) implements Serializable {
  static Rows of(FlinkValues flink, List<Column> columns) {
    return new Rows(flink, columns.stream().map(Column::type).toList());
  }

  /** Converts a row, and leaves room for {@code extra} more fields. */
  GenericRowData toFlink(List<?> values, int extra) {
    GenericRowData row = new GenericRowData(types.size() + extra);
    for (int i = 0; i < types.size(); i++) {
      row.setField(i, flink.toFlink(types.get(i), values.get(i)));
    }
    return row;
  }

  List<@Nullable Object> fromFlink(RowData row) {
    return flink.fromRow(types, row);
  }

  /** Returns the values that a row has after passing through Flink, such as 0.0 for -0.0. */
  List<@Nullable Object> normalized(List<?> values) {
    return fromFlink(toFlink(values, 0));
  }

  @Nullable Object field(RowData row, int index) {
    return flink.field(types.get(index), row, index);
  }

  /** Sets a field of a row to a copy of that field of another one. */
  void copyField(RowData source, int index, GenericRowData target) {
    target.setField(index, flink.toFlink(types.get(index), field(source, index)));
  }

  /** Returns the schema of a sink with these types. Its columns are matched by position. */
  Schema sinkSchema() {
    Schema.Builder schema = Schema.newBuilder();
    for (int i = 0; i < types.size(); i++) {
      schema.column("c" + i, flink.type(types.get(i)));
    }
    return schema.build();
  }
}
