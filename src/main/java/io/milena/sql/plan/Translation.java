package io.milena.sql.plan;

import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.state.UpdateBuffer;
import java.io.Serializable;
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
 * @param stateful whether the job keeps state besides its offsets
 * @param isShuffledByKey whether all results with the same key have had the same key in the last
 *     shuffle
 * @param direct a way to run a one-shot query without Flink, if there is one
 */
public record Translation(
    Mode mode,
    PlanVersion version,
    String sql,
    List<Scan> scans,
    Map<String, Routine> routines,
    boolean stateful,
    boolean isShuffledByKey,
    Output output,
    @Nullable Sink sink,
    @Nullable DirectQuery direct)
    implements Serializable {

  /**
   * The rows that the SQL returns.
   *
   * @param columns the columns by position. In a persistent query, they are the {@link
   *     Definition#writtenColumns} of the sink, which can be followed by {@link Scan#ABSENT}.
   * @param visible the number of leading columns that a client sees. The others complete the key.
   * @param updating whether rows are updated and deleted. A retraction that is directly followed by
   *     a row with the same key is an update, and must not be reported as a deletion.
   * @param key the indexes of the columns that identify an updated row. If there are none, an
   *     updating result has a single row.
   * @param limit the number of rows after which the caller must cancel the query
   * @param changeTime the rule for the timestamps that an updating query writes
   */
  public record Output(
      List<Column> columns,
      int visible,
      boolean updating,
      List<Integer> key,
      @Nullable Long limit,
      Buffering buffering,
      ChangeTime changeTime)
      implements Serializable {}

  /**
   * The changes of an updating query that are held back, and the period after which they are
   * emitted.
   */
  public record Buffering(UpdateBuffer.Policy policy, long periodMs) implements Serializable {
    private static final long BRIEF_MS = 50;

    /** Emits each update. */
    public static final Buffering NONE = new Buffering(UpdateBuffer.Policy.RETRACTION, BRIEF_MS);

    /** Hides the transient rows of an outer join of two tables. */
    public static final Buffering OUTER_JOIN =
        new Buffering(UpdateBuffer.Policy.REPLACEMENTS, BRIEF_MS);
  }

  /** Returns whether this is a pull query, which reads a table from memory. */
  public boolean isPull() {
    return direct != null && scans.getFirst().kind() == Scan.Kind.SNAPSHOT;
  }

  /** Returns this query with a cache that emits the last update of each key once per period. */
  public Translation withCache(long periodMs) {
    Buffering cache = new Buffering(UpdateBuffer.Policy.ALL, periodMs);
    Output cached =
        new Output(
            output.columns,
            output.visible,
            output.updating,
            output.key,
            output.limit,
            cache,
            output.changeTime);
    return new Translation(
        mode, version, sql, scans, routines, stateful, isShuffledByKey, cached, sink, direct);
  }

  /** Returns this query with a sink that has the same columns. */
  public Translation withSink(Sink other) {
    return new Translation(
        mode, version, sql, scans, routines, stateful, isShuffledByKey, output, other, direct);
  }

  /**
   * A stream or a table, with the settings to use if its topic must be created. The settings are
   * null if the statement does not specify them.
   */
  public record Sink(
      Definition definition,
      @Nullable Integer partitions,
      @Nullable Short replicas,
      @Nullable Long retentionMs)
      implements Serializable {}
}
