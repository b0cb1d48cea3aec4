package io.milena.replication;

import org.apache.kafka.common.protocol.Errors;

/** The result of applying a leader's fetch response to a follower. */
public sealed interface FollowerAppendResult {

  /** Nothing has changed. */
  enum Unchanged implements FollowerAppendResult {
    UNCHANGED
  }

  /** The log, the high watermark or the log start offset has changed. */
  enum Applied implements FollowerAppendResult {
    APPLIED
  }

  /**
   * The log was truncated to the point up to which it may match the leader's.
   *
   * @param fromOffset the log end offset before the truncation
   * @param toOffset the log end offset after the truncation
   * @param highWatermark the previous high watermark, which only exceeds {@code toOffset} if their
   *     loss was accepted
   */
  record Truncated(long fromOffset, long toOffset, long highWatermark)
      implements FollowerAppendResult {}

  /**
   * The leader lacks records that this replica knows to be committed, and no election has accepted
   * their loss. The log is unchanged.
   *
   * @param leaderEpoch the epoch of that leader
   * @param firstOffset the first offset that the leader lacks
   * @param highWatermark the exclusive end of this replica's committed records
   * @param hasForked whether the leader has committed other records at those offsets, so that
   *     electing this replica would lose records too
   */
  record Disputed(int leaderEpoch, long firstOffset, long highWatermark, boolean hasForked)
      implements FollowerAppendResult {}

  /**
   * The log was discarded and is being copied again, see {@link CompactedCopy}.
   *
   * @param fromOffset the log end offset before the rebuild
   */
  record Rebuilding(long fromOffset) implements FollowerAppendResult {}

  /**
   * A batch was rejected. The preceding batches have been appended.
   *
   * @param error CORRUPT_MESSAGE, or another error if the leader sent offsets that were not
   *     requested
   */
  record Rejected(Errors error, String message) implements FollowerAppendResult {}
}
