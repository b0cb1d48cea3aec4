package io.milena.broker.group;

import io.milena.metadata.config.group.MembershipConfig;

/**
 * Chooses the interval that a heartbeat response specifies. Members learn of a new assignment only
 * from their heartbeats, so the interval determines how long a rebalance takes. An interval that is
 * set explicitly for the group or the node is always used as it is.
 */
public final class HeartbeatIntervals {

  private static final int STABLE_MIN_MS = 800;
  private static final int STABLE_SPREAD_MS = 200;
  private static final int WAITING_MIN_MS = 100;
  private static final int BACKOFF_DIVISOR = 10;

  private HeartbeatIntervals() {}

  /**
   * Returns the interval of a member that is not waiting for partitions. It differs among members,
   * so that the heartbeats of members that started together spread out.
   */
  public static int stableMs(MembershipConfig config, String memberId) {
    return limited(config, STABLE_MIN_MS + Math.floorMod(memberId.hashCode(), STABLE_SPREAD_MS));
  }

  /**
   * Returns the interval of a member that is waiting for partitions. It grows with the time waited,
   * because the previous owner may have died, in which case the wait lasts a session timeout.
   */
  public static int waitingMs(MembershipConfig config, long waitedMs) {
    return limited(config, Math.clamp(waitedMs / BACKOFF_DIVISOR, WAITING_MIN_MS, STABLE_MIN_MS));
  }

  /** Returns the interval of a member for which nothing can change within the given time. */
  public static int afterMs(MembershipConfig config, long delayMs) {
    return limited(config, Math.clamp(delayMs, WAITING_MIN_MS, Integer.MAX_VALUE));
  }

  private static int limited(MembershipConfig config, int intervalMs) {
    return config.isHeartbeatIntervalExplicit()
        ? config.heartbeatIntervalMs()
        : Math.min(config.heartbeatIntervalMs(), intervalMs);
  }
}
