package io.milena.sql.http;

import org.jspecify.annotations.Nullable;

/**
 * The state of a persistent query, as its server reports it to the nodes.
 *
 * @param state running, starting, paused or error, or {@link #STOPPED}
 * @param lag the number of offsets whose results are not committed, or null if that is unknown
 * @param delayMs the age of the oldest of those records, or null if that is unknown
 * @param skipped the number of invalid or deleted records since the query was created
 * @param late the number of records that missed the grace period
 * @param errors the number of failed expressions
 * @param lastLossMs when one of these numbers last increased, in milliseconds since the epoch, or 0
 * @param hasOldRules whether the query has a plan version that can lose values without counting
 *     them
 * @param hasFailedBackup whether the last attempt to take a savepoint for a restore has failed
 */
public record QueryHealth(
    String id,
    String state,
    @Nullable Long lag,
    @Nullable Long delayMs,
    long skipped,
    long late,
    long errors,
    long lastLossMs,
    boolean hasOldRules,
    boolean hasFailedBackup) {
  /** The request with which a node gets a JSON array of these records from a server. */
  public static final String RESOURCE = "GET /query-health";

  /** The state of a stored query that no connected server reports. */
  static final String STOPPED = "stopped";
}
