package io.milena.share.partition;

import java.util.Map;
import java.util.TreeMap;

/** A set of offsets in which consecutive ones share an entry. */
final class OffsetRanges {

  /** The estimated size of a map entry with its boxed key and value. */
  private static final int RANGE_BYTES = 88;

  /** The exclusive end of each range, by its first offset. */
  private final TreeMap<Long, Long> ends = new TreeMap<>();

  private long size;

  /** Adds an offset that is higher than all others. */
  void append(long offset) {
    Map.Entry<Long, Long> last = ends.lastEntry();
    ends.put(last != null && last.getValue() == offset ? last.getKey() : offset, offset + 1);
    size++;
  }

  /** Removes the offsets from the first to an exclusive end. All of them must be in the set. */
  void remove(long firstOffset, long endOffset) {
    Map.Entry<Long, Long> range = ends.floorEntry(firstOffset);
    if (range.getKey() == firstOffset) {
      ends.remove(firstOffset);
    } else {
      ends.put(range.getKey(), firstOffset);
    }
    if (endOffset < range.getValue()) {
      ends.put(endOffset, range.getValue());
    }
    size -= endOffset - firstOffset;
  }

  boolean contains(long offset) {
    return size > 0 && firstAbsent(offset) > offset;
  }

  /** Returns the lowest offset in the set at or above the given one, or {@link Long#MAX_VALUE}. */
  long firstPresent(long offset) {
    if (size == 0) {
      return Long.MAX_VALUE;
    }
    Long next = contains(offset) ? Long.valueOf(offset) : ends.higherKey(offset);
    return next == null ? Long.MAX_VALUE : next;
  }

  /** Returns the lowest offset at or above the given one that is not in the set. */
  long firstAbsent(long offset) {
    Map.Entry<Long, Long> range = ends.floorEntry(offset);
    return range == null ? offset : Math.max(offset, range.getValue());
  }

  long size() {
    return size;
  }

  int rangeCount() {
    return ends.size();
  }

  long memoryBytes() {
    return (long) ends.size() * RANGE_BYTES;
  }
}
