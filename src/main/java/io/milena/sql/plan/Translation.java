package io.milena.sql.plan;

import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A query in Flink SQL, with everything that must be registered to run it. The same statement and
 * definitions always give the same translation.
 *
 * @param sql one SELECT, which contains no literal of the statement
 * @param scans the tables that the SQL reads. The first is the leftmost source.
 * @param routines the functions that the SQL calls, by name
 * @param settings the Flink options that the query needs
 * @param stateful whether the job keeps state besides its offsets
 * @param direct a way to run a one-shot query on a table without Flink, if there is one
 */
public record Translation(
    Mode mode,
    String sql,
    List<Scan> scans,
    Map<String, Routine> routines,
    Map<String, String> settings,
    boolean stateful,
    Output output,
    @Nullable Sink sink,
    @Nullable DirectQuery direct) {

  /**
   * The rows that the SQL returns.
   *
   * @param columns the columns by position. In a persistent query, they are the {@link
   *     Definition#writtenColumns} of the sink.
   * @param visible the number of leading columns that a client sees. The others complete the key.
   * @param updating whether rows are updated and deleted. A retraction that is directly followed by
   *     a row with the same key is an update, and must not be reported as a deletion.
   * @param key the indexes of the columns that identify an updated row. If there are none, an
   *     updating result has a single row.
   * @param limit the number of rows after which the caller must cancel the query
   */
  public record Output(
      List<Column> columns,
      int visible,
      boolean updating,
      List<Integer> key,
      @Nullable Long limit) {}

  /**
   * A stream or a table, with the settings to use if its topic must be created. The settings are
   * null if the statement does not specify them.
   */
  public record Sink(
      Definition definition,
      @Nullable Integer partitions,
      @Nullable Short replicas,
      @Nullable Long retentionMs) {}
}
