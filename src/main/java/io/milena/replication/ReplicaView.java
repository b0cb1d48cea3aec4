package io.milena.replication;

import io.milena.log.segment.LogView;

/**
 * A replica as its actor last published it, by one volatile write: everything a reader needs
 * without asking the actor. A follower's position, from which it fetches next, is the view's {@code
 * log.logEndOffset()} and {@code log.latestLeaderEpoch()}.
 *
 * @param role what the replica is
 * @param leaderEpoch epoch of the leadership that {@code role} speaks of
 * @param leaderId node id of the leader in that epoch, this node's own where it leads, or {@link
 *     #NO_LEADER}
 * @param log the log's segments, log start offset, log end offset and epoch history; safe to read
 *     from any thread
 * @param highWatermark exclusive bound of what consumers may see
 * @param lastStableOffset exclusive bound for {@code read_committed}; between the log start offset
 *     and {@code highWatermark}
 * @param keptEndOffset exclusive end of what the topic's durability mode counts as kept on this
 *     node: the log end, or with {@code fsync} what is on disk. A follower acknowledges it.
 */
public record ReplicaView(
    ReplicaRole role,
    int leaderEpoch,
    int leaderId,
    LogView log,
    long highWatermark,
    long lastStableOffset,
    long keptEndOffset) {

  /** In place of a node id: nobody leads, as far as this replica knows. */
  public static final int NO_LEADER = -1;

  /**
   * Where an epoch ends in the log of this leader (KIP-320), for a reader that has a position of
   * that epoch: the largest known epoch not above it, and that one's end, exclusive. An epoch is
   * known before it has a record: those after the log's newest end where the log does. Epoch -1 and
   * offset -1 for an epoch after the leader's own.
   */
  public LogView.EpochEnd endOfEpoch(int epoch) {
    return epoch > log.latestLeaderEpoch() && epoch <= leaderEpoch
        ? new LogView.EpochEnd(epoch, log.logEndOffset())
        : log.endOffsetForEpoch(epoch);
  }

  /**
   * Whether the high watermark has reached the start of the leader's epoch (KIP-207). Until then a
   * former leader may have shown clients a higher one, and this one must not be told as the newest.
   */
  public boolean isHighWatermarkCurrent() {
    return highWatermark >= endOfEpoch(leaderEpoch - 1).endOffset();
  }
}
