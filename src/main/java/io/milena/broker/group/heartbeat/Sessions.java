package io.milena.broker.group.heartbeat;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.HeartbeatIntervals;
import io.milena.metadata.config.group.MembershipConfig;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The deadlines of the members, on the monotonic clock. They are not stored: a new coordinator
 * grants every member a full timeout.
 */
public final class Sessions {

  private static final long NEVER = Long.MAX_VALUE;

  private static final class Session {
    long expiresAtMs = NEVER;
    long rebalanceDeadlineMs = NEVER;
    long nextHeartbeatMs = NEVER;
    long waitingSinceMs = NEVER;
    boolean hasConfirmedAssignment;
  }

  private final Map<String, Session> sessions = new TreeMap<>();

  /** No deadline is earlier. Heartbeats postpone deadlines without updating it. */
  private long wakeAtMs = NEVER;

  private Session of(String memberId) {
    return sessions.computeIfAbsent(memberId, _ -> new Session());
  }

  /** Returns the monotonic time before which {@link #expired} finds no member. */
  public long wakeAtMs() {
    return sessions.isEmpty() ? NEVER : wakeAtMs;
  }

  /** Returns the IDs of the members that have a session. */
  public Set<String> memberIds() {
    return Collections.unmodifiableSet(sessions.keySet());
  }

  public void remove(String memberId) {
    sessions.remove(memberId);
  }

  public void renew(String memberId, int timeoutMs, Moment now) {
    of(memberId).expiresAtMs = now.monotonicMs() + timeoutMs;
    wakeAtMs = Math.min(wakeAtMs, now.monotonicMs() + timeoutMs);
  }

  long expiresInMs(String memberId, Moment now) {
    return Math.max(0, of(memberId).expiresAtMs - now.monotonicMs());
  }

  /**
   * Starts the time in which the member must play its part in a rebalance, unless it is running.
   */
  public void startRebalanceTimeout(String memberId, int timeoutMs, Moment now) {
    Session session = of(memberId);
    if (session.rebalanceDeadlineMs == NEVER) {
      session.rebalanceDeadlineMs = now.monotonicMs() + timeoutMs;
      wakeAtMs = Math.min(wakeAtMs, session.rebalanceDeadlineMs);
    }
  }

  public void cancelRebalanceTimeout(String memberId) {
    of(memberId).rebalanceDeadlineMs = NEVER;
  }

  /** Returns whether a member that sends its current epoch must know its current assignment. */
  public boolean hasConfirmedAssignment(String memberId) {
    return of(memberId).hasConfirmedAssignment;
  }

  public void setConfirmedAssignment(String memberId, boolean isConfirmed) {
    of(memberId).hasConfirmedAssignment = isConfirmed;
  }

  /** Returns the interval until the member's next heartbeat, and remembers when that is due. */
  public int scheduleHeartbeat(
      String memberId, boolean isWaiting, MembershipConfig config, Moment now) {
    Session session = of(memberId);
    long nowMs = now.monotonicMs();
    session.waitingSinceMs = isWaiting ? Math.min(session.waitingSinceMs, nowMs) : NEVER;
    int intervalMs =
        isWaiting
            ? HeartbeatIntervals.waitingMs(config, nowMs - session.waitingSinceMs)
            : HeartbeatIntervals.stableMs(config, memberId);
    session.nextHeartbeatMs = nowMs + intervalMs;
    return intervalMs;
  }

  /** Returns when the member's next heartbeat is due, or NEVER if it is overdue or unknown. */
  public long nextHeartbeatMs(String memberId, Moment now) {
    long dueMs = of(memberId).nextHeartbeatMs;
    return dueMs < now.monotonicMs() ? NEVER : dueMs;
  }

  /** Returns the members that have missed a deadline, each with a description of it. */
  public Map<String, String> expired(Moment now) {
    if (now.monotonicMs() < wakeAtMs) {
      return Map.of();
    }
    Map<String, String> expired = new TreeMap<>();
    wakeAtMs = NEVER;
    sessions.forEach((memberId, session) -> {
      if (now.monotonicMs() >= session.expiresAtMs) {
        expired.put(memberId, "sent no heartbeat within the session timeout");
      } else if (now.monotonicMs() >= session.rebalanceDeadlineMs) {
        expired.put(memberId, "did not rebalance within max.poll.interval.ms");
      } else {
        wakeAtMs = Math.min(wakeAtMs, Math.min(session.expiresAtMs, session.rebalanceDeadlineMs));
      }
    });
    return Collections.unmodifiableMap(expired);
  }
}
