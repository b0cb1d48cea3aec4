package io.milena.sql.model;

import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * A column of a stream, a table or a query result.
 *
 * @param name the exact name, which is in upper case if it was declared without quotes
 * @param role the part of a record that holds the column
 * @param header the key of the header if the role is {@link Role#HEADER}
 */
public record Column(String name, SqlType type, Role role, @Nullable String header)
    implements Serializable {

  /** The event time of a record, in milliseconds since the epoch. */
  public static final Column ROWTIME = system("ROWTIME", SqlType.Primitive.BIGINT);

  /** The partition of a record. */
  public static final Column ROWPARTITION = system("ROWPARTITION", SqlType.Primitive.INTEGER);

  /** The offset of a record. */
  public static final Column ROWOFFSET = system("ROWOFFSET", SqlType.Primitive.BIGINT);

  /** The start of a row's window, in milliseconds since the epoch. */
  public static final Column WINDOWSTART = system("WINDOWSTART", SqlType.Primitive.BIGINT);

  /** The end of a row's window, in milliseconds since the epoch. */
  public static final Column WINDOWEND = system("WINDOWEND", SqlType.Primitive.BIGINT);

  /** The part of a record that holds a column. */
  public enum Role {
    KEY,
    VALUE,
    /** All headers, as {@code ARRAY<STRUCT<KEY STRING, VALUE BYTES>>}. */
    HEADERS,
    /** The value of the last header with a given key, as BYTES. */
    HEADER,
    /**
     * One of the constants of {@link Column}. A statement cannot declare these columns, but an
     * undeclared topic has one for its headers.
     */
    SYSTEM
  }

  /** Returns a column of the record's key. */
  public static Column key(String name, SqlType type) {
    return new Column(name, type, Role.KEY, null);
  }

  /** Returns a column of the record's value. */
  public static Column value(String name, SqlType type) {
    return new Column(name, type, Role.VALUE, null);
  }

  private static Column system(String name, SqlType type) {
    return new Column(name, type, Role.SYSTEM, null);
  }
}
