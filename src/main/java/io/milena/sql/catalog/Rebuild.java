package io.milena.sql.catalog;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a query that replaces another one, or the checkpoints of its own. It computes its
 * result in a staging topic, and writes to its sink only after the differences have been copied
 * there. The successor of a stream's query has no such topic, and skips STOPPING and COPYING.
 *
 * @param stagingId the ID of the staging topic, or an empty string
 * @param predecessor the UUID of the query that wrote the sink before, if there was one
 * @param cut the input that the predecessor of a stream's query is known to have processed
 * @param sinkOffsets for a stream that is recovered, the offsets of its partitions from which on
 *     the staging topic repeats its rows
 */
public record Rebuild(
    Phase phase,
    String stagingId,
    @Nullable String predecessor,
    @Nullable Cut cut,
    @Nullable List<Long> sinkOffsets) {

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
    return new Rebuild(
        other, stagingId, predecessor, other == Phase.DONE ? null : cut, sinkOffsets);
  }

  /** Returns a copy with another cut. */
  public Rebuild at(Cut other) {
    return new Rebuild(phase, stagingId, predecessor, other, sinkOffsets);
  }
}
