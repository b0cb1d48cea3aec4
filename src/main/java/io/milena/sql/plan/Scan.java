package io.milena.sql.plan;

import io.milena.sql.model.Definition;
import org.jspecify.annotations.Nullable;

/**
 * A table that must be registered in Flink before a translated query is planned. It has the {@link
 * Definition#scannedColumns} under their exact names.
 *
 * @param name the name of the table in the generated SQL, which is unique in its statement
 * @param watermarkDelayMs null if the query needs no watermarks. Otherwise the table also has the
 *     column {@link #EVENT_TIME}, whose watermark admits records that are this many milliseconds
 *     late.
 * @param graceMs the grace period of a window that follows the time of each partition instead of a
 *     watermark, or null. The scan counts the records that miss it.
 */
public record Scan(
    String name,
    Definition definition,
    Kind kind,
    @Nullable Long watermarkDelayMs,
    @Nullable Long graceMs) {

  /** The name of the column that has ROWTIME as a TIMESTAMP(3) with a watermark. */
  public static final String EVENT_TIME = "$rowtime";

  /**
   * The name of the last column of a lookup, a BIGINT that selects the rows as of an event time.
   */
  public static final String AS_OF = "$asof";

  /** Creates a scan that no window without watermarks reads. */
  public Scan(String name, Definition definition, Kind kind, @Nullable Long watermarkDelayMs) {
    this(name, definition, kind, watermarkDelayMs, null);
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
}
