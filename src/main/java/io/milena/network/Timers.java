package io.milena.network;

import io.milena.network.handler.ConnectionContext.TimerTask;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The timers of one event loop, in a binary heap ordered by deadline. To make cancellation cheap, a
 * cancelled timer stays in the heap until its deadline or until half of the heap is cancelled. The
 * size is bounded by the number of waiting requests. It is confined to the loop's thread.
 */
final class Timers {
  private static final int SWEEP_MIN = 64;

  private final PriorityQueue<Timer> heap = new PriorityQueue<>();
  private int cancelled;

  TimerTask schedule(long deadlineNanos, Runnable task) {
    Timer timer = new Timer(deadlineNanos, task);
    heap.add(timer);
    return timer;
  }

  /**
   * Returns the nanoseconds until the next timer is due: 0 or less if it is due now, or {@link
   * Long#MAX_VALUE} if there are no timers.
   */
  long nanosToNext(long nowNanos) {
    for (Timer next = heap.peek(); next != null; next = heap.peek()) {
      if (next.task != null) {
        return next.deadlineNanos - nowNanos;
      }
      heap.poll();
      cancelled--;
    }
    return Long.MAX_VALUE;
  }

  /** Removes and returns the next due task, or returns null if none is due. */
  @Nullable Runnable pollDue(long nowNanos) {
    if (nanosToNext(nowNanos) > 0) {
      return null;
    }
    Timer due = heap.poll();
    if (due == null) {
      return null;
    }
    Runnable task = due.task;
    due.task = null;
    return task;
  }

  int size() {
    return heap.size() - cancelled;
  }

  private final class Timer implements TimerTask, Comparable<Timer> {
    final long deadlineNanos;

    /** Null once it has run or is cancelled. */
    @Nullable Runnable task;

    Timer(long deadlineNanos, Runnable task) {
      this.deadlineNanos = deadlineNanos;
      this.task = task;
    }

    @Override
    public void cancel() {
      if (task == null) {
        return;
      }
      task = null;
      cancelled++;
      if (cancelled > SWEEP_MIN && cancelled > heap.size() / 2) {
        heap.removeIf(timer -> timer.task == null);
        cancelled = 0;
      }
    }

    @Override
    public int compareTo(Timer other) {
      return Long.signum(deadlineNanos - other.deadlineNanos);
    }
  }
}
