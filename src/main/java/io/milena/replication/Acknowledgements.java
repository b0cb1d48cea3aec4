package io.milena.replication;

import io.milena.storage.batch.AppendOutcome;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;

/**
 * The appends that are in the leader's log but not yet durable enough to be acknowledged. Appends
 * with acks=all wait for the high watermark. The others wait only for a flush on this node, if they
 * require one. The network layer bounds their number, because each pending append holds a request
 * buffer from its budget.
 */
final class Acknowledgements {

  private record PendingAppend(
      long endOffset,
      long deadlineNanos,
      AppendOutcome outcome,
      CompletableFuture<AppendOutcome> reply) {}

  private static final long NEVER_NANOS = TimeUnit.DAYS.toNanos(36_525);

  /** The shared empty queue of replicas that were never written to. It is never modified. */
  private static final ArrayDeque<PendingAppend> NONE = new ArrayDeque<>(0);

  /** In offset order, except for duplicates, which wait behind the entries ahead of them. */
  private ArrayDeque<PendingAppend> forHighWatermark = NONE;

  private ArrayDeque<PendingAppend> forFlush = NONE;

  boolean isEmpty() {
    return forHighWatermark.isEmpty() && forFlush.isEmpty();
  }

  /**
   * Adds a pending append.
   *
   * @param endOffset the exclusive end offset of the append
   * @param everyReplica true to wait for the high watermark, false to wait only for this node's
   *     flush
   */
  void add(
      long endOffset,
      boolean everyReplica,
      long deadlineNanos,
      AppendOutcome outcome,
      CompletableFuture<AppendOutcome> reply) {
    PendingAppend waiting = new PendingAppend(endOffset, deadlineNanos, outcome, reply);
    if (everyReplica) {
      forHighWatermark = with(forHighWatermark, waiting);
    } else {
      forFlush = with(forFlush, waiting);
    }
  }

  // The identity comparison detects the shared empty queue.
  @SuppressWarnings("ReferenceEquality")
  private static ArrayDeque<PendingAppend> with(
      ArrayDeque<PendingAppend> queue, PendingAppend waiting) {
    ArrayDeque<PendingAppend> own = queue == NONE ? new ArrayDeque<>() : queue;
    own.add(waiting);
    return own;
  }

  /** Acknowledges the appends that end at or below the exclusive offset that they wait for. */
  void acknowledge(long highWatermark, long durableEndOffset) {
    acknowledge(forHighWatermark, highWatermark);
    acknowledge(forFlush, durableEndOffset);
  }

  private static void acknowledge(ArrayDeque<PendingAppend> queue, long endOffset) {
    while (!queue.isEmpty() && queue.peek().endOffset() <= endOffset) {
      PendingAppend waiting = queue.remove();
      waiting.reply().complete(waiting.outcome());
    }
  }

  /** Times out the appends whose deadline has passed. Their records remain in the log. */
  void expire(long nowNanos) {
    expire(forHighWatermark, nowNanos);
    expire(forFlush, nowNanos);
  }

  private static void expire(ArrayDeque<PendingAppend> queue, long nowNanos) {
    queue.removeIf(waiting -> {
      if (waiting.deadlineNanos() - nowNanos > 0) {
        return false;
      }
      waiting
          .reply()
          .complete(
              new AppendOutcome.Rejected(
                  Errors.REQUEST_TIMED_OUT,
                  "the batch is in the leader's log, but was not replicated to all in-sync"
                      + " replicas in time"));
      return true;
    });
  }

  /**
   * Returns the time to the earliest deadline, which may be negative, or a century if there is
   * none.
   */
  long nanosToDeadline(long nowNanos) {
    long shortest = NEVER_NANOS;
    for (PendingAppend waiting : forHighWatermark) {
      shortest = Math.min(shortest, waiting.deadlineNanos() - nowNanos);
    }
    for (PendingAppend waiting : forFlush) {
      shortest = Math.min(shortest, waiting.deadlineNanos() - nowNanos);
    }
    return shortest;
  }

  /** Fails the appends that wait for other replicas. */
  void failAcksAll(Errors error, String message) {
    fail(forHighWatermark, error, message);
  }

  /** Fails all pending appends. */
  void fail(Errors error, String message) {
    fail(forHighWatermark, error, message);
    fail(forFlush, error, message);
  }

  private static void fail(ArrayDeque<PendingAppend> queue, Errors error, String message) {
    if (queue.isEmpty()) {
      return;
    }
    AppendOutcome rejected = new AppendOutcome.Rejected(error, message);
    for (PendingAppend waiting : queue) {
      waiting.reply().complete(rejected);
    }
    queue.clear();
  }
}
