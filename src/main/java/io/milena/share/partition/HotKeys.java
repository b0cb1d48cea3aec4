package io.milena.share.partition;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SequencedSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys whose queues have overflowed. Their further records are <em>deferred</em>: they have no
 * entry in the table, and are read from the log again when the queue runs low.
 *
 * <p>Rereading proceeds in passes over the deferred offsets. A pass serves one key, but also
 * refills the queue of any other key of which it has missed no record.
 */
final class HotKeys {

  /** The estimated size of a {@link HotKey} with its map entry. */
  private static final int KEY_BYTES = 224;

  /** The estimated size of a boxed offset in a priority queue. */
  private static final int OFFSET_BYTES = 32;

  private static final class HotKey {
    final long hash;

    /** The inclusive bounds of the offsets of all deferred records of this key. */
    long firstOffset;

    long lastOffset;

    /** The number of the last pass that has found the queue of this key full. */
    long fullInPass = -1;

    /** The records that have an entry in the table, but may follow deferred ones. */
    final PriorityQueue<Long> heldBack = new PriorityQueue<>(1);

    HotKey(long hash, long offset) {
      this.hash = hash;
      this.firstOffset = offset;
    }
  }

  private final KeyQueues queues;
  private final int queueMax;
  private final Map<Long, HotKey> byHash = new HashMap<>();

  /** The keys whose queues have run low, in the order in which they did. */
  private final SequencedSet<HotKey> low = new LinkedHashSet<>();

  private long heldBackCount;

  /** The key that the current pass serves, or null if there is no pass. */
  private @Nullable HotKey target;

  private long pass;
  private long passStart;
  private long position;

  /**
   * @param queueMax the number of records that may wait in the queue of a key
   */
  HotKeys(KeyQueues queues, int queueMax) {
    this.queues = queues;
    this.queueMax = queueMax;
  }

  private @Nullable HotKey find(long key) {
    return byHash.isEmpty() ? null : byHash.get(key);
  }

  /** Returns whether the record at the cursor must be deferred, and registers it if so. */
  boolean defer(long key, long offset) {
    if (find(key) == null && queues.waitingFor(key) < queueMax) {
      return false;
    }
    byHash.computeIfAbsent(key, _ -> new HotKey(key, offset)).lastOffset = offset;
    return true;
  }

  /** Returns whether a record in the table must wait for deferred ones, and registers it if so. */
  boolean holdBack(long key, long offset) {
    HotKey hot = find(key);
    if (hot == null || offset < hot.firstOffset) {
      return false;
    }
    hot.heldBack.add(offset);
    heldBackCount++;
    return true;
  }

  /** Reports that the queue of a key has become shorter. */
  void onDequeued(long key) {
    HotKey hot = find(key);
    if (hot != null && isLow(hot)) {
      low.add(hot);
    }
  }

  private boolean isLow(HotKey hot) {
    return queues.waitingFor(hot.hash) <= queueMax / 4;
  }

  /**
   * Ends the current pass if it is finished, and starts the next one if necessary.
   *
   * @param released receives the records that are no longer held back
   * @return the next offset to reread, or -1 if no queue is low
   */
  long nextReread(OffsetRanges deferred, LongConsumer released) {
    while (target != null || startPass()) {
      HotKey hot = target;
      position = deferred.firstPresent(position);
      if (hot != null && hot.fullInPass != pass) {
        advance(hot, position, released);
        if (position <= hot.lastOffset) {
          return position;
        }
      }
      target = null;
    }
    return -1;
  }

  private boolean startPass() {
    while (!low.isEmpty()) {
      HotKey hot = low.removeFirst();
      if (isLow(hot)) {
        target = hot;
        pass++;
        passStart = hot.firstOffset;
        position = passStart;
        return true;
      }
    }
    return false;
  }

  /** Returns the offset below which the current pass has seen every deferred record. */
  long position() {
    return position;
  }

  void moveTo(long offset) {
    position = Math.max(position, offset);
  }

  /**
   * Offers the queue of its key a deferred record that the current pass has found.
   *
   * @param restore adds the record to the table and to the queue; it runs only if there is room
   * @param released receives the records that are no longer held back
   */
  void refill(long key, long offset, Runnable restore, LongConsumer released) {
    HotKey hot = find(key);
    if (hot == null || hot.firstOffset < passStart || hot.fullInPass == pass) {
      return;
    }
    advance(hot, offset, released);
    if (queues.waitingFor(key) >= queueMax) {
      hot.fullInPass = pass;
      return;
    }
    hot.firstOffset = offset + 1;
    restore.run();
    advance(hot, offset + 1, released);
  }

  /** Records that a key has no deferred record below an offset. */
  private void advance(HotKey hot, long offset, LongConsumer released) {
    hot.firstOffset = offset > hot.lastOffset ? Long.MAX_VALUE : Math.max(hot.firstOffset, offset);
    while (!hot.heldBack.isEmpty() && hot.heldBack.element() < hot.firstOffset) {
      heldBackCount--;
      released.accept(hot.heldBack.remove());
    }
    if (hot.firstOffset == Long.MAX_VALUE) {
      byHash.remove(hot.hash, hot);
      low.remove(hot);
    }
  }

  long memoryBytes() {
    return (long) byHash.size() * KEY_BYTES + heldBackCount * OFFSET_BYTES;
  }
}
