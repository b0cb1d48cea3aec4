package io.milena.sql.state;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The event time of the partitions that one task reads: the lowest of their latest timestamps.
 *
 * <p>An idle partition must not hold back the query, but ignoring it is unsafe, because it can have
 * unread records at any moment. Instead, it adopts a time that the query had reached before the
 * partition was found to have no unread records. A record that was in the log when the query
 * reached a time is therefore never late because of that time.
 *
 * <p>The caller works in rounds. In each, it requests the end offsets and then calls {@link
 * #endRound}. Times are in milliseconds since the epoch.
 */
public final class SourceClock {

  /** The time before the first record. */
  public static final long NONE = Long.MIN_VALUE;

  /** A partition is idle after this many rounds without records, so slow producers can catch up. */
  static final int IDLE_ROUNDS = 5;

  /**
   * Within this many rounds, an idle partition adopts a time that the query has reached. Besides
   * the idle ones, these are the current round, and those in which the tasks exchange that time.
   */
  public static final int SETTLING_ROUNDS = IDLE_ROUNDS + 4;

  private static final class Partition {
    long latest = NONE;
    long time = NONE;
    long quietRounds;
  }

  private final Map<Integer, Partition> partitions = new HashMap<>();

  /** The time of the query at the end of each recent round, oldest first. */
  private final Deque<Long> queryTimes = new ArrayDeque<>();

  private boolean isAssignmentComplete;
  private long time = NONE;
  private long latest = NONE;

  /** Returns the event time, which never decreases. */
  public long time() {
    return time;
  }

  /** Returns the latest timestamp of any record. */
  public long latest() {
    return latest;
  }

  /**
   * Adds a partition that the task has begun to read, with its restored stream time or {@link
   * #NONE}.
   */
  public void add(int partition, long streamTime) {
    Partition state = new Partition();
    state.latest = streamTime;
    state.time = streamTime;
    latest = Math.max(latest, streamTime);
    partitions.put(partition, state);
  }

  /** Stops the clock while the topic has a partition that no task reads yet, or starts it. */
  public void setAssignmentComplete(boolean isComplete) {
    isAssignmentComplete = isComplete;
  }

  /** Records the timestamp of a row that was emitted. */
  public void onRecord(int partition, long timestamp) {
    Partition state = partitions.computeIfAbsent(partition, _ -> new Partition());
    long previous = state.time;
    state.latest = Math.max(state.latest, timestamp);
    state.time = state.latest;
    state.quietRounds = 0;
    latest = Math.max(latest, timestamp);
    if (previous <= time && state.time > time) {
      advance();
    }
  }

  /**
   * Ends a round.
   *
   * @param drained the partitions that have been emitted up to end offsets that were requested
   *     after the previous round
   * @param queryTime the latest timestamp that any source of the query is known to have read
   */
  public void endRound(Set<Integer> drained, long queryTime) {
    long idleTime = queryTimes.size() < IDLE_ROUNDS ? NONE : queryTimes.removeFirst();
    queryTimes.addLast(Math.max(queryTime, latest));
    partitions.forEach((partition, state) -> {
      if (state.quietRounds++ >= IDLE_ROUNDS && drained.contains(partition)) {
        state.time = Math.max(state.time, idleTime);
      }
    });
    if (partitions.isEmpty() && isAssignmentComplete) {
      time = Math.max(time, idleTime);
    }
    advance();
  }

  private void advance() {
    if (isAssignmentComplete && !partitions.isEmpty()) {
      long lowest = Long.MAX_VALUE;
      for (Partition state : partitions.values()) {
        lowest = Math.min(lowest, state.time);
      }
      time = Math.max(time, lowest);
    }
  }
}
