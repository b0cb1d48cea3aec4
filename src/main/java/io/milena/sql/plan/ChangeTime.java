package io.milena.sql.plan;

/**
 * The rules for the timestamp of a change to a table. A deletion has the values of the old row, so
 * its time must come from the record that has caused it.
 */
public enum ChangeTime {
  /** A row has its own ROWTIME, and a deletion has the time of its cause. */
  OWN,

  /** A group of a stream has the time of its latest record, and so has its deletion. */
  LATEST_OF_STREAM,

  /** A row that combines the rows of tables also changes when one of them is deleted. */
  LATEST_OF_TABLES;

  /**
   * Returns the timestamp of a change. All times are in milliseconds since the epoch.
   *
   * @param rowtime the ROWTIME of the new row, or of the deleted one
   * @param cause the ROWTIME of the source's record that has caused the change
   */
  public long of(long rowtime, long cause, boolean isDeletion) {
    return switch (this) {
      case OWN -> isDeletion ? cause : rowtime;
      case LATEST_OF_STREAM -> isDeletion ? Math.max(rowtime, cause) : rowtime;
      case LATEST_OF_TABLES -> Math.max(rowtime, cause);
    };
  }
}
