package io.milena.share.partition;

import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Moves the records that wait for delivery between the states DELAYED, BLOCKED and READY, and
 * decides the order in which ready records are offered.
 *
 * <p>A key belongs to its record that is locked, being retried or has failed. If there is none, it
 * belongs to the due record with the lowest offset. Apart from locks, this depends only on the log,
 * the stored state and the time, so loading the state again does not change the order.
 */
final class Backlog {

  private final RecordTable table;
  private final DueQueue delayed = new DueQueue();
  private final KeyQueues keys = new KeyQueues();
  private final HotKeys hotKeys;

  /** Ready records that did not wait for a time. */
  private final OffsetQueue fresh = new OffsetQueue();

  /** Ready records that were delayed or are being retried. */
  private final OffsetQueue due = new OffsetQueue();

  /** The ends of the backoffs of blocked records, which occur only after a leader change. */
  private final Map<Long, Long> backoffByOffset = new HashMap<>();

  private boolean isTurnOfDue = true;

  /**
   * @param keyQueueMax the number of records that may wait for a key before further ones are
   *     deferred
   */
  Backlog(RecordTable table, int keyQueueMax) {
    this.table = table;
    this.hotKeys = new HotKeys(keys, keyQueueMax);
  }

  HotKeys hotKeys() {
    return hotKeys;
  }

  /**
   * Adds a record that was read from the log. A delayed record queues for its key only when it is
   * due, whereas a record that has been delivered before keeps its place during its backoff.
   */
  void add(int index, long dueAtMs, long nowMs) {
    boolean isRetry = table.isStarted(index);
    if (dueAtMs > nowMs && !isRetry) {
      schedule(index, dueAtMs, nowMs);
    } else if (!takeKey(index)) {
      table.setState(index, RecordState.BLOCKED);
      if (dueAtMs > nowMs) {
        backoffByOffset.put(table.offset(index), dueAtMs);
      }
    } else if (isRetry) {
      schedule(index, dueAtMs, nowMs);
    } else {
      makeReady(index, fresh);
    }
  }

  /** Makes a record ready at a wall-clock time. */
  void schedule(int index, long dueAtMs, long nowMs) {
    if (dueAtMs > nowMs) {
      table.setState(index, RecordState.DELAYED);
      delayed.add(dueAtMs, table.offset(index));
    } else {
      makeReady(index, due);
    }
  }

  private void makeReady(int index, OffsetQueue queue) {
    table.setState(index, RecordState.READY);
    queue.add(table.offset(index));
  }

  /** Returns whether a record is free to be delivered. If not, it now waits for its key. */
  boolean takeKey(int index) {
    long key = table.key(index);
    if (key == 0 || table.has(index, RecordTable.HOLDS_KEY)) {
      return true;
    }
    long offset = table.offset(index);
    boolean isStarted = table.isStarted(index);
    if (!isStarted && hotKeys.holdBack(key, offset)) {
      return false;
    }
    long holder = keys.takeOrWait(key, offset, isStarted);
    if (holder != offset) {
      if ((!isStarted && holder < offset) || !yieldKey(table.indexOf(holder))) {
        return false;
      }
      // The previous holder preceded all other waiting records, so this record is the first.
      keys.passOn(key);
    }
    table.mark(index, RecordTable.HOLDS_KEY);
    return true;
  }

  /**
   * Returns the holder of a key to the key's queue if it has not started, and reports whether it
   * did.
   */
  private boolean yieldKey(int index) {
    if (table.state(index) != RecordState.READY || table.isStarted(index)) {
      return false;
    }
    table.unmark(index, RecordTable.HOLDS_KEY);
    table.setState(index, RecordState.BLOCKED);
    keys.takeOrWait(table.key(index), table.offset(index), false);
    return true;
  }

  /**
   * Schedules a record that was locked. Unless it has started, it competes for its key again,
   * because an earlier record may have become due meanwhile.
   */
  void reschedule(int index, long dueAtMs, long nowMs) {
    schedule(index, dueAtMs, nowMs);
    if (table.has(index, RecordTable.HOLDS_KEY) && !table.isStarted(index)) {
      if (!yieldKey(index)) {
        table.unmark(index, RecordTable.HOLDS_KEY); // It is delayed.
      }
      passKeyOn(table.key(index), nowMs);
    }
  }

  /** Ends the delays that records have requested with their headers, but not those of retries. */
  void cancelDelays() {
    delayed.removeIf(offset -> !table.isStarted(table.indexOf(offset)));
    for (int index = table.first(); index >= 0; index = table.next(index)) {
      if (table.state(index) == RecordState.DELAYED && !table.isStarted(index)) {
        delayed.add(0, table.offset(index));
      }
    }
  }

  /** Removes a record whose completion is replicated, and unblocks the next one with its key. */
  void remove(int index, long nowMs) {
    long key = table.has(index, RecordTable.HOLDS_KEY) ? table.key(index) : 0;
    table.remove(index);
    if (key != 0) {
      passKeyOn(key, nowMs);
    }
  }

  private void passKeyOn(long key, long nowMs) {
    for (long offset = keys.passOn(key); offset >= 0; offset = keys.passOn(key)) {
      int next = table.indexOf(offset);
      if (next >= 0) {
        table.mark(next, RecordTable.HOLDS_KEY);
        onKeyTaken(next, nowMs);
        break;
      }
      backoffByOffset.remove(offset);
    }
    hotKeys.onDequeued(key);
  }

  /** Lets a record queue for its key after it was held back behind deferred records. */
  void release(long offset, long nowMs) {
    int index = table.indexOf(offset);
    if (index < 0) {
      backoffByOffset.remove(offset);
    } else if (takeKey(index)) {
      onKeyTaken(index, nowMs);
    }
  }

  private void onKeyTaken(int index, long nowMs) {
    Long backoffEndMs = backoffByOffset.remove(table.offset(index));
    if (table.state(index) == RecordState.BLOCKED && backoffEndMs != null) {
      schedule(index, backoffEndMs, nowMs);
    } else if (table.state(index) == RecordState.BLOCKED) {
      makeReady(index, fresh);
    }
  }

  /** Makes the records ready that are due at a wall-clock time. */
  void advance(long nowMs) {
    while (delayed.nextDueAtMs() <= nowMs) {
      int index = table.indexOf(delayed.poll());
      if (takeKey(index)) {
        makeReady(index, due);
      } else {
        table.setState(index, RecordState.BLOCKED);
      }
    }
  }

  /**
   * Offers ready records until one is declined. Due records come first, but they alternate with
   * fresh ones, so that neither kind can starve the other.
   *
   * @param taker returns false to decline a record, and otherwise changes its state
   */
  void offerReady(IntPredicate taker) {
    while (!due.isEmpty() || !fresh.isEmpty()) {
      OffsetQueue queue = fresh.isEmpty() || (isTurnOfDue && !due.isEmpty()) ? due : fresh;
      int index = table.indexOf(queue.peek());
      // An entry is stale if its record was acquired by offerOldest, or has yielded its key.
      if (index >= 0 && table.state(index) == RecordState.READY) {
        if (!taker.test(index)) {
          return;
        }
        isTurnOfDue = queue == fresh;
      }
      queue.poll();
    }
  }

  /** Like {@link #offerReady}, but considers only a number of the oldest records. */
  void offerOldest(int count, IntPredicate taker) {
    int index = table.first();
    for (int i = 0; i < count && index >= 0; i++, index = table.next(index)) {
      if (table.state(index) == RecordState.READY && !taker.test(index)) {
        return;
      }
    }
  }

  /** Drops the records below an offset from the queues, after they were deleted from the log. */
  void dropBelow(long logStartOffset) {
    delayed.removeIf(offset -> offset < logStartOffset);
    fresh.removeIf(offset -> offset < logStartOffset);
    due.removeIf(offset -> offset < logStartOffset);
  }

  int freshCount() {
    return Math.min(fresh.size(), table.count(RecordState.READY));
  }

  /** Returns the earliest due time, or {@link Long#MAX_VALUE} if no record is delayed. */
  long nextDueAtMs() {
    return delayed.nextDueAtMs();
  }

  long memoryBytes() {
    return delayed.memoryBytes()
        + keys.memoryBytes()
        + hotKeys.memoryBytes()
        + fresh.memoryBytes()
        + due.memoryBytes();
  }
}
