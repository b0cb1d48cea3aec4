package io.milena.sql.model;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A stream or a table: the way in which the records of a topic are read as rows.
 *
 * @param name the exact name, which is in upper case if it was declared without quotes
 * @param columns the declared columns, in the order of {@code SELECT *}
 * @param formatOptions the properties of the WITH clause that configure a format, such as {@code
 *     VALUE_DELIMITER} and {@code WRAP_SINGLE_VALUE}, by their names in upper case
 * @param timestamp the column that gives ROWTIME, or null for the timestamp of the record
 * @param window the windowing of the keys, or null if they have no window
 */
public record Definition(
    String name,
    Kind kind,
    String topic,
    List<Column> columns,
    Format keyFormat,
    Format valueFormat,
    Map<String, String> formatOptions,
    @Nullable TimestampColumn timestamp,
    @Nullable Window window)
    implements Serializable {

  /**
   * The format option that makes the key a record with a field for each key column and window
   * bound.
   */
  public static final String WRAP_KEY = "WRAP_SINGLE_KEY";

  /**
   * The format option with the digits after the seconds that the times of a generated schema have.
   */
  public static final String TIME_PRECISION = "TIME_PRECISION";

  /**
   * The format option whose presence means that each value has the envelope of Connect's
   * JsonConverter.
   */
  public static final String CONNECT_SCHEMA = "VALUE_CONNECT_SCHEMA";

  /**
   * The format option whose presence means that values had that envelope when the columns were
   * declared.
   */
  public static final String FOUND_CONNECT_SCHEMA = "VALUE_CONNECT_SCHEMA_FOUND";

  /** The prefix of the format options that name the earlier types of a column's field. */
  public static final String KNOWN_TYPE = "KNOWN_TYPE ";

  /**
   * The format option whose presence means that a key column can be NULL, as that of a group can.
   */
  public static final String NULLABLE_KEY = "NULLABLE_KEY";

  public Definition {
    columns = List.copyOf(columns);
    formatOptions = Map.copyOf(formatOptions);
  }

  /** The two ways to interpret a topic. */
  public enum Kind {
    /** Each record is a row. */
    STREAM,
    /** Each record replaces the row with its key, and a record without a value deletes it. */
    TABLE
  }

  /** Returns a copy with further format options. It keeps the options that this definition has. */
  public Definition withDefaults(Map<String, String> options) {
    Map<String, String> all = new HashMap<>(options);
    all.putAll(formatOptions);
    return new Definition(
        name, kind, topic, columns, keyFormat, valueFormat, all, timestamp, window);
  }

  /** Returns whether {@link #NULLABLE_KEY} is set. */
  public boolean hasNullableKey() {
    return formatOptions.containsKey(NULLABLE_KEY);
  }

  /** Returns the columns with the given role. */
  public List<Column> columns(Column.Role role) {
    return columns.stream().filter(column -> column.role() == role).toList();
  }

  /**
   * Returns the columns of a row that is written to the topic: the declared columns, WINDOWSTART
   * and WINDOWEND if the keys have a window, and ROWTIME.
   */
  public List<Column> writtenColumns() {
    List<Column> all = new ArrayList<>(columns);
    if (window != null) {
      all.addAll(List.of(Column.WINDOWSTART, Column.WINDOWEND));
    }
    all.add(Column.ROWTIME);
    return all;
  }

  /**
   * Returns the columns of a row that is read from the topic: {@link #writtenColumns}, ROWPARTITION
   * and ROWOFFSET.
   */
  public List<Column> scannedColumns() {
    List<Column> all = new ArrayList<>(writtenColumns());
    all.addAll(List.of(Column.ROWPARTITION, Column.ROWOFFSET));
    return all;
  }
}
