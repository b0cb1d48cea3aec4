package io.milena.share.partition;

import java.util.Arrays;
import java.util.function.LongPredicate;

/**
 * The offsets of delayed records, ordered by due time and then by offset. It is a binary heap in
 * primitive arrays, which takes 16 bytes for each record. {@link KeyQueues} uses it with ranks
 * instead of times.
 */
final class DueQueue {

  private static final long[] NONE = new long[0];

  private long[] times = NONE;
  private long[] offsets = NONE;
  private int size;

  void add(long dueAtMs, long offset) {
    if (size == times.length) {
      resize();
    }
    int index = size++;
    times[index] = dueAtMs;
    offsets[index] = offset;
    while (index > 0 && precedes(index, (index - 1) / 2)) {
      swap(index, (index - 1) / 2);
      index = (index - 1) / 2;
    }
  }

  /** Returns the earliest due time, or {@link Long#MAX_VALUE} if the queue is empty. */
  long nextDueAtMs() {
    return size == 0 ? Long.MAX_VALUE : times[0];
  }

  /** Removes and returns the offset that is due first. The queue must not be empty. */
  long poll() {
    long offset = offsets[0];
    swap(0, --size);
    siftDown(0);
    shrink();
    return offset;
  }

  void removeIf(LongPredicate isRemoved) {
    for (int index = size - 1; index >= 0; index--) {
      if (isRemoved.test(offsets[index])) {
        swap(index, --size);
      }
    }
    for (int index = size / 2; index >= 0; index--) {
      siftDown(index);
    }
    shrink();
  }

  int size() {
    return size;
  }

  long memoryBytes() {
    return 2L * times.length * Long.BYTES;
  }

  private void siftDown(int from) {
    int index = from;
    while (2 * index + 1 < size) {
      int child = 2 * index + 1;
      if (child + 1 < size && precedes(child + 1, child)) {
        child++;
      }
      if (!precedes(child, index)) {
        return;
      }
      swap(index, child);
      index = child;
    }
  }

  private boolean precedes(int left, int right) {
    return times[left] != times[right]
        ? times[left] < times[right]
        : offsets[left] < offsets[right];
  }

  private void swap(int left, int right) {
    long time = times[left];
    times[left] = times[right];
    times[right] = time;
    long offset = offsets[left];
    offsets[left] = offsets[right];
    offsets[right] = offset;
  }

  private void shrink() {
    if (Capacity.isExcessive(times.length, size)) {
      resize();
    }
  }

  private void resize() {
    times = Arrays.copyOf(times, Capacity.forSize(size));
    offsets = Arrays.copyOf(offsets, times.length);
  }
}
