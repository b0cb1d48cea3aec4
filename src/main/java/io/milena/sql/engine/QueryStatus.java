package io.milena.sql.engine;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.http.QueryHealth;
import io.milena.sql.plan.Placement;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.recovery.QueryTotals;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The health of a persistent query.
 *
 * @param lag the number of offsets whose results are not committed, or null if that is unknown
 * @param delayMs the age of the oldest of those records, or null if that is unknown
 * @param checkpointAgeMs the age of the newest checkpoint, or null if there is none
 * @param placement where its job runs, or null if it has none
 * @param parallelismLimit a sentence if the job has fewer tasks than the user has set
 * @param failure the most recent failure since the server started, even if the query has recovered
 */
record QueryStatus(
    State state,
    @Nullable Long lag,
    @Nullable Long delayMs,
    double recordsPerSecond,
    QueryTotals totals,
    @Nullable Long checkpointAgeMs,
    @Nullable Placement placement,
    @Nullable String parallelismLimit,
    @Nullable Failure failure) {

  /** The states of a query. */
  enum State {
    RUNNING,
    PAUSED,
    /** The server has just started, and is about to resume the query. */
    STARTING,
    /** The query has failed, and is restarted after a delay. */
    ERROR,
    /** The query belongs to a server with other checkpoints. */
    ELSEWHERE
  }

  /** A failure, and its time in milliseconds since the epoch. */
  record Failure(long timeMs, String message) {}

  static QueryStatus of(State state) {
    return new QueryStatus(state, null, null, 0, QueryTotals.NONE, null, null, null, null);
  }

  /** Omits the failure, which can quote records. */
  QueryHealth health(StoredQuery query, boolean hasFailedBackup) {
    return new QueryHealth(
        query.id(),
        state.name().toLowerCase(Locale.ROOT),
        lag,
        delayMs,
        totals.skipped(),
        totals.late(),
        totals.errors(),
        totals.lastLossMs(),
        PlanVersion.V2.name().equals(query.planVersion()),
        hasFailedBackup);
  }
}
