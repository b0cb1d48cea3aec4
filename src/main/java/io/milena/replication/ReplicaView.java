package io.milena.replication;

import io.milena.storage.segment.LogView;

/**
 * A snapshot of a replica that its actor publishes with one volatile write, so that readers need
 * not message the actor. A follower's next fetch position is the view's {@code log.logEndOffset()}
 * and {@code log.latestLeaderEpoch()}.
 *
 * @param role the replica's role
 * @param leaderEpoch the leader epoch to which {@code role} applies
 * @param leaderId the node ID of the leader in that epoch, which may be this node, or {@link
 *     #NO_LEADER}
 * @param log the log's segments, offsets and epoch history, which any thread may read
 * @param highWatermark the exclusive end of the records that consumers may read
 * @param lastStableOffset the exclusive end for {@code read_committed} consumers, between the log
 *     start offset and {@code highWatermark}
 * @param durableEndOffset the exclusive end of the records that are durable on this node, which a
 *     follower acknowledges. This is the log end offset, or the flushed offset with {@code fsync}
 *     durability.
 * @param epochStartOffset the log end offset at which this replica became the leader, or {@code
 *     Long.MAX_VALUE}. The batches of a mirror do not reveal it, because they have the source's
 *     epochs.
 * @param isCopyOfSource whether the log is a mirror that can only grow by the batches of its source
 * @param rejectedStartOffset the leader's log start offset if this follower has decided to keep the
 *     records below it, or else 0
 */
public record ReplicaView(
    ReplicaRole role,
    int leaderEpoch,
    int leaderId,
    LogView log,
    long highWatermark,
    long lastStableOffset,
    long durableEndOffset,
    long epochStartOffset,
    boolean isCopyOfSource,
    long rejectedStartOffset) {

  /** The leader ID if this replica knows of no leader. */
  public static final int NO_LEADER = -1;

  /** Creates a view in which only the log's epoch history gives the start of the epoch. */
  public ReplicaView(
      ReplicaRole role,
      int leaderEpoch,
      int leaderId,
      LogView log,
      long highWatermark,
      long lastStableOffset,
      long durableEndOffset) {
    this(
        role,
        leaderEpoch,
        leaderId,
        log,
        highWatermark,
        lastStableOffset,
        durableEndOffset,
        Long.MAX_VALUE,
        false,
        0);
  }

  /** Returns the highest log start offset that this replica has either applied or rejected. */
  public long checkedStartOffset() {
    return Math.max(log.logStartOffset(), rejectedStartOffset);
  }

  /**
   * Returns the largest known epoch that is at most the given one, and its exclusive end offset in
   * this leader's log (KIP-320). Epochs after the log's latest have no records yet, and end at the
   * log end offset. Both values are -1 for an epoch after the leader's own.
   */
  public LogView.EpochEnd endOfEpoch(int epoch) {
    return epoch > log.latestLeaderEpoch() && epoch <= leaderEpoch
        ? new LogView.EpochEnd(epoch, log.logEndOffset())
        : log.endOffsetForEpoch(epoch);
  }

  /**
   * Returns whether the high watermark has reached the start of the leader's epoch (KIP-207). Until
   * then, a former leader may have exposed a higher one, so it must not be reported as the latest
   * offset.
   */
  public boolean isHighWatermarkCurrent() {
    return highWatermark >= epochStartOffset
        || highWatermark >= endOfEpoch(leaderEpoch - 1).endOffset();
  }
}
