package io.milena.share.state;

import io.milena.broker.monitor.share.SkipCounts;

/**
 * The state of a share-partition without its ranges.
 *
 * @param stateEpoch the state epoch, which a deleted state also has; -1 if there is none
 * @param leaderEpoch the leader epoch of the latest writer, or -1
 * @param startOffset the start offset, or {@link ShareState#NO_OFFSET} if there is no state
 * @param completeCount the number of completed offsets at or above the start offset
 */
public record ShareStateSummary(
    int stateEpoch, int leaderEpoch, long startOffset, long completeCount, SkipCounts skipped) {

  static final ShareStateSummary NONE =
      new ShareStateSummary(-1, -1, ShareState.NO_OFFSET, 0, SkipCounts.NONE);
}
