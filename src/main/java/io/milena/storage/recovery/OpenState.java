package io.milena.storage.recovery;

import io.milena.storage.journal.Replayed;
import io.milena.storage.manifest.LogManifest;

/**
 * The facts from outside its directory with which a log is opened. They decide what is verified and
 * reported, and never justify the deletion of a valid batch.
 *
 * @param recoveryPoint the offset below which all records are known to be flushed
 * @param manifestNumber the last entry of the manifest that is known to be durable, 0 if there is
 *     none, or {@link #NOT_CHECKPOINTED}
 * @param cleanShutdown whether the log was closed cleanly
 * @param mayHaveLostUnflushed false if the machine has kept running since the log was last written
 * @param maxUnrecordedEpoch the highest leader epoch that is accepted although the manifest lacks
 *     it. This is the partition's epoch if the log is its only replica, and otherwise -1.
 * @param replayed what the journal has shown
 */
public record OpenState(
    long recoveryPoint,
    long manifestNumber,
    boolean cleanShutdown,
    boolean mayHaveLostUnflushed,
    int maxUnrecordedEpoch,
    Replayed replayed) {

  /** The manifest number of a log whose topic ID and partition are not in the checkpoint. */
  public static final long NOT_CHECKPOINTED = -1;

  /** The state of a new log, or of one without a checkpoint. */
  public static final OpenState UNKNOWN = new OpenState(0, NOT_CHECKPOINTED, false);

  /** Creates a state that assumes a machine crash unless the log was closed cleanly. */
  public OpenState(long recoveryPoint, long manifestNumber, boolean cleanShutdown) {
    this(recoveryPoint, manifestNumber, cleanShutdown, !cleanShutdown, -1);
  }

  /** Creates the state of a log that has no entries in a journal. */
  public OpenState(
      long recoveryPoint,
      long manifestNumber,
      boolean cleanShutdown,
      boolean mayHaveLostUnflushed,
      int maxUnrecordedEpoch) {
    this(
        recoveryPoint,
        manifestNumber,
        cleanShutdown,
        mayHaveLostUnflushed,
        maxUnrecordedEpoch,
        Replayed.NOTHING);
  }

  /** Returns whether the log's last records may have been in a part of the journal that is lost. */
  public boolean mayLackJournaledEnd(LogManifest manifest) {
    return replayed.mayLackEnd()
        && mayHaveLostUnflushed
        && manifest.journalId() != LogManifest.NO_JOURNAL_ID;
  }

  /** Returns this state with the result of a replay, which is more recent than any checkpoint. */
  public OpenState after(Replayed journal) {
    return new OpenState(
        Math.max(recoveryPoint, journal.flushedOffset()),
        manifestNumber,
        cleanShutdown,
        mayHaveLostUnflushed,
        maxUnrecordedEpoch,
        journal);
  }
}
