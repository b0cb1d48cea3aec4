package io.milena.sql.catalog;

import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a query that replaces the rows of a table. It computes its result in a staging
 * topic, and writes to the table's topic only after the differences have been copied there.
 *
 * @param stagingId the ID of the staging topic
 * @param predecessor the UUID of the query that wrote the table before, if there was one
 */
public record Rebuild(Phase phase, String stagingId, @Nullable String predecessor) {

  /** The phases, in their order. Only the first two and {@link #DONE} have a job. */
  public enum Phase {
    /** The predecessor still updates the table. */
    BUILDING,
    /** The predecessor is terminated, and the query passes the offsets at which that one ended. */
    FINISHING,
    /** The job stops with a savepoint. */
    STOPPING,
    /** The staging topic has exactly the result of the savepoint. */
    COPYING,
    /** So has the table's topic. */
    COPIED,
    /** The query writes to the table's topic, like any other. */
    DONE,
    /** The query and the staging topic are being removed. */
    ABANDONED
  }

  /** Rejects an incomplete entry of the metastore. */
  public Rebuild {
    Stream.of(phase, stagingId).forEach(Objects::requireNonNull);
  }

  /** Returns a copy in another phase. */
  public Rebuild in(Phase other) {
    return new Rebuild(other, stagingId, predecessor);
  }
}
