package io.milena.replication;

/**
 * The leader's state for one follower in one leader epoch. It is mutable and owned by {@link
 * LeaderProgress}.
 */
final class Follower {

  static final long UNKNOWN = -1;

  final int nodeId;
  long nodeEpoch = UNKNOWN;
  long logStartOffset = UNKNOWN;
  long logEndOffset = UNKNOWN;
  long durableEndOffset = UNKNOWN;

  /** Whether the follower is in the ISR that the metadata quorum has committed. */
  boolean inSync;

  /**
   * Whether the follower is joining the ISR and already counts for the high watermark (KIP-497).
   */
  boolean joining;

  /** Whether catching up or joining has been reported, so that it is not reported again. */
  boolean reported;

  /** The latest time at which the follower is known to have stored all of the leader's records. */
  long caughtUpNanos;

  /**
   * The log end offset that it last reported, if that was within the compacted part of the leader's
   * log, or else {@link #UNKNOWN}. Unlike {@link #logEndOffset}, it decreases during a rebuild.
   */
  long catchUpOffset = UNKNOWN;

  /** The time at which {@link #catchUpOffset} last changed. */
  long catchUpNanos;

  private long fetchedNanos;
  private long leaderEndWhenFetched = UNKNOWN;

  Follower(int nodeId, long nowNanos) {
    this.nodeId = nodeId;
    this.caughtUpNanos = nowNanos;
    this.fetchedNanos = nowNanos;
  }

  /** Returns whether the high watermark waits for this follower. */
  boolean counts() {
    return inSync || joining;
  }

  /** Resets the state for a new incarnation of the follower's node. */
  void restart(long newNodeEpoch) {
    nodeEpoch = newNodeEpoch;
    joining = false;
    reported = false;
    leaderEndWhenFetched = UNKNOWN;
    logStartOffset = UNKNOWN;
    logEndOffset = UNKNOWN;
    durableEndOffset = UNKNOWN;
  }

  /**
   * Applies the position from a fetch. Within one leader epoch and node incarnation, the offsets of
   * a follower that matches the leader only increase. A lower position is therefore a delayed
   * request from an old connection.
   */
  void moveTo(FollowerPosition position, long leaderEndOffset) {
    logStartOffset = Math.max(logStartOffset, position.logStartOffset());
    logEndOffset = Math.max(logEndOffset, position.logEndOffset());
    durableEndOffset =
        Math.max(durableEndOffset, Math.min(position.durableEndOffset(), position.logEndOffset()));
    if (durableEndOffset >= leaderEndOffset) {
      caughtUpNanos = later(caughtUpNanos, position.nowNanos());
    } else if (leaderEndWhenFetched >= 0 && durableEndOffset >= leaderEndWhenFetched) {
      // The follower has reached the leader's log end offset as of the previous fetch.
      caughtUpNanos = later(caughtUpNanos, fetchedNanos);
    }
    fetchedNanos = position.nowNanos();
    leaderEndWhenFetched = leaderEndOffset;
  }

  private static long later(long nanos, long otherNanos) {
    return otherNanos - nanos > 0 ? otherNanos : nanos;
  }
}
