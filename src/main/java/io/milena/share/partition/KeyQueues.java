package io.milena.share.partition;

import java.util.HashMap;
import java.util.Map;

/**
 * The keys that a record currently holds, each with the offsets of the records that wait for it.
 * Keys are 64-bit hashes. Two keys with the same hash share a queue, which costs only parallelism.
 *
 * <p>A queue does not depend on the order in which its records arrived, because the next leader
 * cannot know that order. Started records come first, and otherwise the lowest offset does.
 */
final class KeyQueues {

  /** The estimated size of a map entry with its boxed key and its queue. */
  private static final int KEY_BYTES = 112;

  /** The estimated size of a waiting offset, including unused capacity. */
  private static final int OFFSET_BYTES = 32;

  private static final class Key {
    final DueQueue waiting = new DueQueue();
    long holder;

    Key(long holder) {
      this.holder = holder;
    }
  }

  private final Map<Long, Key> byHash = new HashMap<>();
  private long waiting;

  /**
   * Takes a key for a record if it is free, and otherwise queues the record.
   *
   * @param isStarted whether the record is being retried or has failed
   * @return the offset of the record that holds the key now
   */
  long takeOrWait(long hash, long offset, boolean isStarted) {
    Key key = byHash.get(hash);
    if (key == null) {
      byHash.put(hash, new Key(offset));
      return offset;
    }
    key.waiting.add(isStarted ? 0 : 1, offset);
    waiting++;
    return key.holder;
  }

  /** Passes a key on and returns the offset of its new holder, or frees it and returns -1. */
  long passOn(long hash) {
    Key key = byHash.get(hash);
    if (key == null || key.waiting.size() == 0) {
      byHash.remove(hash);
      return -1;
    }
    waiting--;
    key.holder = key.waiting.poll();
    return key.holder;
  }

  /** Returns the number of records that wait for a key. */
  int waitingFor(long hash) {
    Key key = byHash.get(hash);
    return key == null ? 0 : key.waiting.size();
  }

  long memoryBytes() {
    return (long) byHash.size() * KEY_BYTES + waiting * OFFSET_BYTES;
  }
}
