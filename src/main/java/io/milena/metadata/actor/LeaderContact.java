package io.milena.metadata.actor;

import io.milena.common.Clock;
import java.time.Duration;

/**
 * Tracks this node's last contact with the quorum leader, for components that must not act on a
 * stale image. {@link MetadataQuorum} updates it, and any thread may read it.
 */
public final class LeaderContact {

  private final Clock clock;

  /** Whether this node is the only quorum member, and therefore cannot lose contact. */
  private volatile boolean alone;

  private volatile long lastNanos;
  private volatile long absentVoterNanos;

  public LeaderContact(Clock clock) {
    this.clock = clock;
    this.lastNanos = clock.monotonicNanos();
  }

  /**
   * Returns whether there has been no contact for longer than the given time. A leader that has
   * lost its majority does not count as contact, even if it is this node. A starved node waits
   * longer, as Raft does.
   */
  public boolean isLostFor(Duration time) {
    return timeUntilLostFor(time).isNegative();
  }

  /**
   * Returns the time left until {@link #isLostFor} becomes true, or a negative duration if it
   * already is.
   */
  public Duration timeUntilLostFor(Duration time) {
    return alone ? time : time.minusNanos((clock.monotonicNanos() - lastNanos) / clock.slowdown());
  }

  /**
   * Records that this node follows the leader's log, or that it is the leader.
   *
   * @param timeout how long that leader has been without contact with a majority
   */
  void renew(boolean isAlone, Duration timeout) {
    alone = isAlone;
    lastNanos = clock.monotonicNanos() - timeout.toNanos();
  }

  void clearSingleMember() {
    alone = false;
  }

  /** Returns how long this node has waited at startup for voters that are still absent. */
  public Duration absentVoterWait() {
    return Duration.ofNanos(absentVoterNanos);
  }

  void onAbsentVoterWait(long nanos) {
    absentVoterNanos = nanos;
  }
}
