package io.milena.storage.journal;

/**
 * The evidence about a log in the journal of a previous process.
 *
 * @param flushedOffset the offset below which records may have been acknowledged. They are on disk,
 *     unless the disk has lost them from both the segments and the journal.
 * @param mayLackEnd whether lost parts of the journal may have had later records of the log, if
 *     that has a journal ID
 */
public record Replayed(long flushedOffset, boolean mayLackEnd) {

  /** The result for a log that is complete without a journal. */
  public static final Replayed NOTHING = new Replayed(0, false);
}
