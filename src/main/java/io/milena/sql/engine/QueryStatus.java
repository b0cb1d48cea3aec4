package io.milena.sql.engine;

import org.jspecify.annotations.Nullable;

/**
 * The health of a persistent query.
 *
 * @param lag the number of offsets that remain to be read, or null if that is unknown
 * @param skipped the number of invalid or deleted records since the server started
 * @param late the number of records since the server started that missed the grace period
 * @param errors the number of values since the server started that an error has made NULL
 * @param checkpointAgeMs the age of the newest checkpoint, or null if there is none
 * @param failure the most recent failure since the server started, even if the query has recovered
 */
record QueryStatus(
    State state,
    @Nullable Long lag,
    double recordsPerSecond,
    long skipped,
    long late,
    long errors,
    @Nullable Long checkpointAgeMs,
    @Nullable Failure failure) {

  /** The states of a query. */
  enum State {
    RUNNING,
    PAUSED,
    /** The server has just started, and is about to resume the query. */
    STARTING,
    /** The query has failed, and is restarted after a delay. */
    ERROR,
    /** The query belongs to a server with another data directory. */
    ELSEWHERE
  }

  /** A failure, and its time in milliseconds since the epoch. */
  record Failure(long timeMs, String message) {}

  static QueryStatus of(State state) {
    return new QueryStatus(state, null, 0, 0, 0, 0, null, null);
  }
}
