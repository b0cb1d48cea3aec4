package io.milena.replication;

import io.milena.storage.segment.LogView;

/**
 * Whether a follower's log matches the leader's up to the follower's log end offset (KIP-101,
 * KIP-279). The leader checks this for each fetch, and as in KIP-595, the fetch response carries
 * the truncation point.
 */
public sealed interface Divergence {

  /**
   * The logs match. Records may be sent from the fetch offset, and the position counts as progress.
   */
  enum None implements Divergence {
    NONE
  }

  /** The logs may have diverged. The follower must truncate its log and fetch again. */
  record Diverging(DivergingEpoch epoch) implements Divergence {}

  /**
   * The follower's log ends before the leader's starts (OFFSET_OUT_OF_RANGE). The follower must
   * restart its log at the leader's log start offset.
   */
  enum BelowLogStart implements Divergence {
    BELOW_LOG_START
  }

  /**
   * Compares a follower's position with the leader's log.
   *
   * @param leader the leader's log, taken from a replica view in which it is the leader
   * @param fetchOffset the follower's log end offset
   * @param lastFetchedEpoch the latest epoch in the follower's log, or -1 if it has none
   */
  static Divergence of(LogView leader, long fetchOffset, int lastFetchedEpoch) {
    if (fetchOffset < leader.logStartOffset()) {
      return BelowLogStart.BELOW_LOG_START;
    }
    if (fetchOffset == leader.logStartOffset()) {
      return None.NONE; // Nothing that the leader still has can differ.
    }
    if (lastFetchedEpoch < 0 && fetchOffset <= leader.logEndOffset()) {
      return None.NONE; // The follower's log is empty.
    }
    DivergingEpoch common = endOfEpoch(leader, lastFetchedEpoch);
    return common.leaderEpoch() < lastFetchedEpoch || common.endOffset() < fetchOffset
        ? new Diverging(common)
        : None.NONE;
  }

  /**
   * Returns the largest epoch in a log's history that is at most {@code epoch}, with its end
   * offset. That is the log end offset for the latest or any later epoch, and for an empty history.
   */
  static DivergingEpoch endOfEpoch(LogView log, int epoch) {
    int latest = log.latestLeaderEpoch();
    if (epoch < 0 || epoch >= latest) {
      return new DivergingEpoch(latest, log.logEndOffset());
    }
    LogView.EpochEnd end = log.endOffsetForEpoch(epoch);
    return new DivergingEpoch(end.leaderEpoch(), end.endOffset());
  }
}
