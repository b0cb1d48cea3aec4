package io.milena.sql.state;

import java.time.Duration;

/**
 * The event time up to which a query deletes its state. Each partition has its own stream time, and
 * a replay reads some partitions far ahead of others. The horizon therefore advances once an hour,
 * to the lowest stream time of the rows in that hour. It does not advance while no rows arrive, so
 * neither a pause nor an idle topic expires any state.
 */
public final class Horizon {
  /** The wall-clock time between two advances. */
  public static final long PERIOD_MS = Duration.ofHours(1).toMillis();

  private long time;
  private long lowestStreamTime = Long.MAX_VALUE;
  private long periodStartMs;

  /** Creates a horizon at a saved time, or at 0 for a new query. */
  public Horizon(long time) {
    this.time = time;
  }

  /** Returns the horizon, in milliseconds since the epoch. */
  public long time() {
    return time;
  }

  /** Records that a row has arrived at a wall-clock time. Returns whether the horizon advanced. */
  public boolean onRow(long streamTime, long nowMs) {
    if (lowestStreamTime == Long.MAX_VALUE) {
      periodStartMs = nowMs;
    }
    lowestStreamTime = Math.min(lowestStreamTime, streamTime);
    if (nowMs - periodStartMs < PERIOD_MS) {
      return false;
    }
    long previous = time;
    // A timestamp in the future must not close the current windows of the other partitions.
    time = Math.max(time, Math.min(lowestStreamTime, periodStartMs));
    lowestStreamTime = Long.MAX_VALUE;
    return time > previous;
  }

  /** Advances the horizon of a processor that follows watermarks instead of its rows. */
  public void advanceTo(long newTime) {
    time = Math.max(time, newTime);
  }
}
