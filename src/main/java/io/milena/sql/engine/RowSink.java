package io.milena.sql.engine;

import io.milena.sql.model.Column;
import java.io.IOException;
import java.util.List;

/** Receives the result of a query. A method throws {@link IOException} if the client has left. */
public interface RowSink {

  /**
   * Begins the result.
   *
   * @param isUnbounded whether the query runs until it is stopped or reaches its limit
   */
  void header(String queryId, List<Column> columns, boolean isUnbounded) throws IOException;

  /**
   * Declares, before the header, that a row replaces the previous row with the same key.
   *
   * @param key the indexes of the key's columns. An index beyond the header's columns is hidden
   */
  void updatesBy(List<Integer> key);

  /**
   * Adds a row.
   *
   * @param isTombstone whether the row with this key was deleted. The other columns are then null
   */
  void row(List<?> values, boolean isTombstone) throws IOException;

  /** Reports a problem that does not stop the query, such as skipped records. */
  void warning(String message) throws IOException;

  /** Returns whether {@link #warning} reaches the client. */
  boolean hasWarnings();

  /** Sends the rows so far. Without new rows, it must still detect that the client has left. */
  void flush() throws IOException;
}
