package io.milena.share.partition;

import java.util.HashMap;
import java.util.Map;

/**
 * The keys that a record currently holds, each with the offsets of the records that wait for it.
 * Keys are 64-bit hashes. Two keys with the same hash share a queue, which costs only parallelism.
 */
final class KeyQueues {

  /** The estimated size of a map entry with its boxed key and its queue. */
  private static final int KEY_BYTES = 112;

  /** The estimated size of a waiting offset, including unused capacity. */
  private static final int OFFSET_BYTES = 16;

  private final Map<Long, OffsetQueue> waitingByKey = new HashMap<>();
  private long waiting;

  /** Takes a key for a record and returns true, or queues the record behind the key's holder. */
  boolean takeOrWait(long key, long offset) {
    OffsetQueue queue = waitingByKey.get(key);
    if (queue == null) {
      waitingByKey.put(key, new OffsetQueue());
      return true;
    }
    queue.add(offset);
    waiting++;
    return false;
  }

  /** Passes a key on and returns the offset of its new holder, or frees it and returns -1. */
  long passOn(long key) {
    OffsetQueue queue = waitingByKey.get(key);
    if (queue == null || queue.isEmpty()) {
      waitingByKey.remove(key);
      return -1;
    }
    waiting--;
    return queue.poll();
  }

  /** Returns the number of records that wait for a key. */
  int waitingFor(long key) {
    OffsetQueue queue = waitingByKey.get(key);
    return queue == null ? 0 : queue.size();
  }

  long memoryBytes() {
    return (long) waitingByKey.size() * KEY_BYTES + waiting * OFFSET_BYTES;
  }
}
