package io.milena.share.partition;

import java.util.Arrays;
import java.util.function.LongPredicate;

/** A first-in, first-out queue of offsets that takes 8 bytes for each. */
final class OffsetQueue {

  private static final long[] NONE = new long[0];

  private long[] offsets = NONE;
  private int head;
  private int tail;

  void add(long offset) {
    if (tail == offsets.length) {
      resize();
    }
    offsets[tail++] = offset;
  }

  /** Returns the first offset. The queue must not be empty. */
  long peek() {
    return offsets[head];
  }

  /** Removes and returns the first offset. The queue must not be empty. */
  long poll() {
    long offset = offsets[head++];
    if (Capacity.isExcessive(offsets.length, size())) {
      resize();
    }
    return offset;
  }

  void removeIf(LongPredicate isRemoved) {
    offsets = Arrays.stream(offsets, head, tail).filter(isRemoved.negate()).toArray();
    head = 0;
    tail = offsets.length;
  }

  private void resize() {
    int size = size();
    int capacity = Capacity.forSize(size);
    boolean fits = capacity <= offsets.length && !Capacity.isExcessive(offsets.length, size);
    long[] target = fits ? offsets : new long[capacity];
    System.arraycopy(offsets, head, target, 0, size);
    offsets = target;
    head = 0;
    tail = size;
  }

  int size() {
    return tail - head;
  }

  boolean isEmpty() {
    return head == tail;
  }

  long[] toArray() {
    return Arrays.copyOfRange(offsets, head, tail);
  }

  long memoryBytes() {
    return (long) offsets.length * Long.BYTES;
  }
}
