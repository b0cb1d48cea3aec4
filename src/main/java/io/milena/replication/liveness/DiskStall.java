package io.milena.replication.liveness;

/**
 * Decides whether a log directory is stalled, and when its replicas may return to their ISRs. After
 * a single stall, they return at once. A disk that stalls repeatedly is avoided for longer each
 * time. Otherwise disks that are all slow would pass the leadership around, and every change would
 * fail the appends that were about to complete. This class is not thread-safe.
 */
public final class DiskStall {

  /** A disk that has been in service for this many checks has no history. */
  static final int FORGET_AFTER = 16 * Checks.TIMEOUT;

  static final int AVOID_MIN = 2 * Checks.TIMEOUT;
  static final int AVOID_MAX = 32 * Checks.TIMEOUT;

  private boolean isStalled;
  private int checksSinceStall = FORGET_AFTER;
  private int avoidChecks;

  /**
   * Applies the result of a check.
   *
   * @param idleChecks the number of consecutive checks that have found pending work but no progress
   */
  public void onCheck(int idleChecks) {
    boolean wasStalled = isStalled;
    isStalled = idleChecks >= Checks.TIMEOUT;
    if (isStalled && !wasStalled) {
      avoidChecks = hasHistory() ? Math.clamp(2L * avoidChecks, AVOID_MIN, AVOID_MAX) : 0;
    }
    if (isStalled) {
      checksSinceStall = 0;
    } else if (hasHistory()) {
      checksSinceStall++;
    }
  }

  /** Returns whether a recent stall would make the next one count as repeated. */
  public boolean hasHistory() {
    return checksSinceStall < avoidChecks + FORGET_AFTER;
  }

  /** Returns whether the replicas must leave the ISRs that have enough other members. */
  public boolean isStalled() {
    return isStalled;
  }

  /** Returns whether the replicas must not return to the ISRs that have enough other members. */
  public boolean isAvoided() {
    return checksSinceStall <= avoidChecks;
  }
}
