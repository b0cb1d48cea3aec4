package io.milena.replication;

import static io.milena.storage.segment.CompactionState.NO_SOURCE;

import io.milena.storage.ReplicatedLog;
import io.milena.storage.batch.Fillers;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogView;

/**
 * The rules for copying a compacted log, which ensure that a consumer derives the same state from
 * every in-sync replica. Each replica compacts on its own schedule, so a follower can meet a leader
 * that no longer has the records that the follower missed.
 *
 * <p>A follower discards its log and copies it again (a <em>rebuild</em>) in three cases:
 *
 * <ol>
 *   <li>The leader has purged a tombstone or a marker at or after the follower's log end. The
 *       follower would otherwise keep the deleted record, or never complete the transaction.
 *   <li>The follower's log is a partial copy that another leader epoch, or a truncation, left
 *       behind. It lacks records whose replacements the current leader may never have had.
 *   <li>The follower's log ends before the leader's first batch, in a gap whose leader epochs the
 *       leader does not know. The follower would otherwise keep uncommitted records there.
 * </ol>
 *
 * <p>No case can affect a replica that is in sync or eligible to lead (KIP-966), because only
 * committed records are compacted and such a replica has all of them. The rules need no clock and
 * no knowledge of absent replicas, so an absent replica never delays compaction.
 */
public final class CompactedCopy {

  private CompactedCopy() {}

  /**
   * Returns the state that a leader reports to its followers. A log that was copied derives its
   * epochs from its batches, so it cannot detect a divergence in a gap before the first one. It
   * therefore reports that batch as purged.
   *
   * @param state the state of the leader's log when the records were read
   */
  public static CompactionState reported(CompactionState state, LogView leader) {
    long firstEpochOffset = leader.endOffsetForEpoch(0).endOffset();
    boolean hasUnknownEpochs =
        firstEpochOffset > leader.logStartOffset()
            && firstEpochOffset < state.compactedOffset()
            && leader.epochAt(firstEpochOffset - 1) < 0;
    return CompactionState.of(
        state.compactedOffset(),
        Math.max(state.purgedOffset(), hasUnknownEpochs ? firstEpochOffset + 1 : 0),
        state.purgeCount());
  }

  /**
   * Returns whether a follower must discard its log before it accepts records from a leader.
   *
   * @param own the follower's state
   * @param logEndOffset the follower's log end offset
   * @param leader the state of the leader's log when the records were read
   */
  static boolean mustRebuild(
      CompactionState own, long logEndOffset, CompactionState leader, int leaderEpoch) {
    boolean sameLeader = own.sourceEpoch() == leaderEpoch;
    // A copy that started after the leader's last purge has nothing that a purged record deleted.
    boolean startedAfterPurge = sameLeader && own.sourcePurgeCount() == leader.purgeCount();
    return (logEndOffset < leader.purgedOffset() && !startedAfterPurge)
        || (own.isPartial(logEndOffset) && !sameLeader);
  }

  /**
   * Returns the state that a follower must store before it appends records from a leader. The
   * follower inherits the leader's gaps, and must report them if it becomes the leader later.
   *
   * @param fromNothing whether the follower has just discarded its log
   */
  static CompactionState beforeAppend(
      CompactionState own,
      long logEndOffset,
      boolean fromNothing,
      CompactionState leader,
      int leaderEpoch) {
    if (logEndOffset >= leader.compactedOffset()) {
      return own;
    }
    int sourcePurgeCount = own.sourceEpoch() == leaderEpoch ? own.sourcePurgeCount() : NO_SOURCE;
    return new CompactionState(
        Math.min(own.cleanOffset(), logEndOffset),
        Math.max(own.compactedOffset(), leader.compactedOffset()),
        logEndOffset < leader.purgedOffset()
            ? Math.max(own.purgedOffset(), leader.purgedOffset())
            : own.purgedOffset(),
        own.purgeCount(),
        leaderEpoch,
        fromNothing ? leader.purgeCount() : sourcePurgeCount);
  }

  /**
   * Turns a partial copy into the log that all replicas must copy, after an unclean election has
   * made it the leader. This method appends an empty batch and counts it as purged. No other
   * replica has that batch, so each of them is rebuilt instead of keeping records that the leader
   * lacks.
   */
  static LogStep<Void> makeAuthoritative(ReplicatedLog log, int leaderEpoch) {
    long offset = log.logEndOffset();
    // The log remains partial until the append, so a crash between the steps repeats both.
    return log.updateCompaction(CompactionState.of(offset + 1, offset + 1, 0))
        .then(() -> log.appendAsFollower(Fillers.of(offset, offset + 1, leaderEpoch).getFirst(), 0))
        .then(LogStep::done);
  }
}
