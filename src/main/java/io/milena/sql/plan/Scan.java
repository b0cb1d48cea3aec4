package io.milena.sql.plan;

import io.milena.sql.expression.Evaluator;
import io.milena.sql.expression.Slot;
import io.milena.sql.model.Definition;
import java.io.Serializable;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A table that must be registered in Flink before a translated query is planned. It has the {@link
 * Definition#scannedColumns}, each under its {@link #column} name.
 *
 * @param name the name of the table in the generated SQL, which is unique in its statement
 * @param watermarkDelayMs null if the query needs no watermarks. Otherwise the table also has the
 *     column {@link #EVENT_TIME}, whose watermark admits records that are this many milliseconds
 *     late.
 * @param lateness the rules of the windows and joins that the records of a stream reach
 * @param selection the records of a stream that become rows, or null for a table. If it is set, the
 *     last columns are {@link #STREAM_TIME} and {@link #ABSENT}.
 * @param used the positions of the scanned columns that the query reads, and possibly {@link
 *     #OTHER_FIELDS}. An invalid value in any other column does not reject its record.
 */
public record Scan(
    String name,
    Definition definition,
    Kind kind,
    @Nullable Long watermarkDelayMs,
    List<Lateness> lateness,
    @Nullable Selection selection,
    Set<Integer> used)
    implements Serializable {
  /** The position of the fields that a record has in addition to the inferred columns. */
  public static final int OTHER_FIELDS = -1;

  /** The name of the column that has ROWTIME as a TIMESTAMP(3) with a watermark. */
  public static final String EVENT_TIME = "$rowtime";

  /**
   * The name of the last column of a lookup, a BIGINT that selects the rows as of an event time.
   */
  public static final String AS_OF = "$asof";

  /** The name of a BIGINT column with the latest event time in the partition, up to this row. */
  public static final String STREAM_TIME = "$streamtime";

  /** The name of an INTEGER column with the sum of {@link #NO_KEY} and {@link #NO_VALUE}. */
  public static final String ABSENT = "$absent";

  /** The flag of a record without a key, as opposed to a key whose columns are NULL. */
  public static final int NO_KEY = 1;

  /** The flag of a record without a value, as opposed to a value whose columns are NULL. */
  public static final int NO_VALUE = 2;

  /**
   * The records of a stream that a query reads. The others do not advance the stream time.
   *
   * @param slots the slots of the scanned columns
   * @param filter a condition on these slots, or null
   * @param keepsTombstones whether a record without a value is a row
   */
  public record Selection(List<Slot> slots, @Nullable Evaluator filter, boolean keepsTombstones)
      implements Serializable {}

  /** Creates a scan that has only the columns of its definition, and possibly watermarks. */
  public Scan(String name, Definition definition, Kind kind, @Nullable Long watermarkDelayMs) {
    this(name, definition, kind, watermarkDelayMs, List.of(), null, Set.of());
  }

  /**
   * Returns Flink's name for a scanned column. Producers choose the real names, which are never SQL
   * text.
   */
  public static String column(int position) {
    return "c" + position;
  }

  /** The ways to read a topic. */
  public enum Kind {
    /** The records of a stream. The order of each partition must be preserved. */
    RECORDS,
    /** The upserts and deletes of a table, with its key and window as the primary key. */
    CHANGELOG,
    /** The current rows of a table, in a one-shot query. */
    SNAPSHOT,
    /** The rows of a table, which a join looks up by the values of any columns. */
    LOOKUP
  }

  /** Returns a copy whose records also reach another window or join. */
  public Scan with(Lateness rule) {
    List<Lateness> all = Stream.concat(lateness.stream(), Stream.of(rule)).toList();
    return new Scan(name, definition, kind, watermarkDelayMs, all, selection, used);
  }

  /** Returns a copy with another selection. */
  public Scan with(Selection other) {
    return new Scan(name, definition, kind, watermarkDelayMs, lateness, other, used);
  }

  /** Returns a copy with other {@link #used} columns. */
  public Scan using(Set<Integer> columns) {
    return new Scan(name, definition, kind, watermarkDelayMs, lateness, selection, columns);
  }
}
