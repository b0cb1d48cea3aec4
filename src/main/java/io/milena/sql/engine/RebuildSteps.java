package io.milena.sql.engine;

import io.milena.sql.catalog.Rebuild.Phase;
import java.io.IOException;
import java.time.Duration;

/**
 * The order of the steps of a rebuild. The stored phase is its only state, and each phase can be
 * repeated, so any server can continue after a failure at any point.
 *
 * <p>Invariant: in COPYING, the staging topic has exactly the rows that the job had written at its
 * newest checkpoint. A job writes only what changes, so a row that the copy lacks is never
 * repaired.
 */
final class RebuildSteps {

  /** A query that takes longer for its backlog would leave the table outdated for that long. */
  private static final Duration BACKLOG_MAX = Duration.ofSeconds(10);

  private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(5);

  /** The effects, which may fail before or after they have happened. */
  interface Effects {
    /** Returns whether the job has committed the results of the current input within a time. */
    boolean catchUp(Duration timeout) throws InterruptedException;

    /** Terminates the query that has written the table, if that still exists. */
    void retirePredecessor();

    /** Returns whether this process has stopped the last job with a committed savepoint. */
    boolean isSuspended();

    /** Gives the table's topic the rows of the staging topic. */
    void copy() throws IOException;

    /** Stores the new definition of the table. */
    void publish();

    /** Deletes the staging topic if it exists. */
    void deleteStaging();

    /** Removes the query. */
    void terminate();

    /** Stores the next phase unless the phase has changed, and starts or stops the job for it. */
    void store(Phase next);
  }

  private RebuildSteps() {}

  /** Takes the steps of the stored phase. The phase stays the same if the job is not ready. */
  static void advance(Phase phase, Effects effects) throws IOException, InterruptedException {
    switch (phase) {
      case BUILDING -> {
        if (effects.catchUp(BACKLOG_MAX)) {
          effects.store(Phase.FINISHING);
        }
      }
      case FINISHING -> {
        effects.retirePredecessor();
        // Otherwise, the table would go back to a time before the predecessor's last rows.
        if (effects.catchUp(FINISH_TIMEOUT)) {
          effects.store(Phase.STOPPING);
        }
      }
      // After a crash, only another job can complete the transaction of the last checkpoint.
      case STOPPING -> effects.store(effects.isSuspended() ? Phase.COPYING : Phase.FINISHING);
      case COPYING -> {
        effects.copy();
        effects.store(Phase.COPIED);
      }
      case COPIED -> {
        effects.publish();
        effects.deleteStaging();
        effects.store(Phase.DONE);
      }
      case ABANDONED -> {
        effects.deleteStaging();
        effects.terminate();
      }
      case DONE -> {}
    }
  }

  /** Returns whether a rebuild can be abandoned, as opposed to having replaced the rows. */
  static boolean canAbandon(Phase phase) {
    return phase != Phase.COPIED && phase != Phase.DONE;
  }
}
