package io.milena.share.partition;

import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The incomplete records behind the cursor, in offset order. Each attribute is a primitive array,
 * so that an entry takes 23 bytes, plus 8 each for a key and an expiry time if any record has one.
 *
 * <p>Entries are addressed by index. An index is valid until the next {@link #append}, {@link
 * #restore} or {@link #trim}. The deferred records of {@link HotKeys} have no entries.
 */
@SuppressWarnings("EnumOrdinal") // The ordinals pack a state into three bits and are never stored.
final class RecordTable {

  /** The flag of the first record of a batch in the log. */
  static final int STARTS_BATCH = 1 << 3;

  /** The flag of a record that no other record with its key may overtake. */
  static final int HOLDS_KEY = 1 << 4;

  /** The flag of a record that has a range in the stored state. */
  private static final int STORED = 1 << 5;

  static final int COMPLETED_RANGE_BYTES = 4;
  private static final int STARTED_RANGE_BYTES = 8;

  private static final int STATE_MASK = 7;
  private static final RecordState[] STATES = RecordState.values();

  private long[] offsets = new long[0];
  private byte[] flags = new byte[0];
  private short[] deliveryCounts = new short[0];
  private int[] sizes = new int[0];

  /** Unsigned seconds since the epoch plus one, or 0 for a record without a timestamp. */
  private int[] timestamps = new int[0];

  private @Nullable Lock[] locks = new Lock[0];
  private long @Nullable [] keys;
  private long @Nullable [] expiries;

  /** The index of the first entry that is not removed, or {@link #end} if there is none. */
  private int first;

  private int end;
  private int size;
  private final int[] countByState = new int[STATES.length];

  private final OffsetRanges deferred = new OffsetRanges();

  /** The number of maximal sequences of consecutive offsets that are deferred or have entries. */
  private int runs;

  private int stored;
  private long readyBytes;

  /**
   * Adds a record after all others, and returns its index.
   *
   * @param key the hash of its key, or 0 if it is unordered
   * @param expiresAtMs its expiry time, or 0 if it has none
   */
  int append(long offset, RecordState state, int sizeBytes, long key, long expiresAtMs) {
    if (end == offsets.length) {
      compact();
    }
    int index = end++;
    initialize(index, offset, state, sizeBytes, key, expiresAtMs);
    runs += isIncomplete(index - 1, offset - 1) ? 0 : 1;
    return index;
  }

  private void initialize(
      int index, long offset, RecordState state, int sizeBytes, long key, long expiresAtMs) {
    offsets[index] = offset;
    flags[index] = (byte) state.ordinal();
    deliveryCounts[index] = 0;
    sizes[index] = sizeBytes;
    keys = set(keys, index, key);
    expiries = set(expiries, index, expiresAtMs);
    size++;
    countByState[state.ordinal()]++;
  }

  /** Adds a record after all others, but without an entry. */
  void defer(long offset) {
    runs += isIncomplete(end - 1, offset - 1) ? 0 : 1;
    deferred.append(offset);
  }

  /** Returns the offsets of the deferred records. The caller must not change them. */
  OffsetRanges deferred() {
    return deferred;
  }

  /** Creates the entry of a deferred record in the state BLOCKED, and returns its index. */
  int restore(long offset, int sizeBytes, long key, long expiresAtMs) {
    if (end == offsets.length) {
      compact();
    }
    deferred.remove(offset, offset + 1);
    int index = openSlotBefore(-Arrays.binarySearch(offsets, first, end, offset) - 1);
    locks[index] = null;
    initialize(index, offset, RecordState.BLOCKED, sizeBytes, key, expiresAtMs);
    return index;
  }

  /**
   * Shifts entries towards the nearest unused one, and returns the index that has become free. The
   * completed predecessors of a deferred record usually leave unused entries nearby.
   */
  private int openSlotBefore(int index) {
    for (int left = index - 1, right = index; ; left--, right++) {
      if (left >= 0 && state(left) == RecordState.REMOVED) {
        for (int target = left; target < index - 1; target++) {
          move(target + 1, target);
        }
        first = Math.min(first, left);
        return index - 1;
      }
      if (right == end || state(right) == RecordState.REMOVED) {
        for (int target = right; target > index; target--) {
          move(target - 1, target);
        }
        end = Math.max(end, right + 1);
        return index;
      }
    }
  }

  /** Removes the deferred records from an offset to an exclusive end. All must be deferred. */
  void removeDeferred(long firstOffset, long endOffset) {
    deferred.remove(firstOffset, endOffset);
    runs +=
        runsAfterRemoval(
            isIncomplete(indexOf(firstOffset - 1), firstOffset - 1),
            isIncomplete(indexOf(endOffset), endOffset));
  }

  /** Returns how the number of runs changes when the offsets between two neighbors complete. */
  private static int runsAfterRemoval(boolean hasPredecessor, boolean hasSuccessor) {
    return (hasPredecessor ? 1 : 0) + (hasSuccessor ? 1 : 0) - 1;
  }

  private long @Nullable [] set(long @Nullable [] column, int index, long value) {
    long[] result = column == null && value != 0 ? new long[offsets.length] : column;
    if (result != null) {
      result[index] = value;
    }
    return result;
  }

  void remove(int index) {
    long offset = offsets[index];
    runs +=
        runsAfterRemoval(isIncomplete(index - 1, offset - 1), isIncomplete(index + 1, offset + 1));
    stored -= has(index, STORED) ? 1 : 0;
    countByState[flags[index] & STATE_MASK]--;
    flags[index] = 0;
    size--;
    while (first < end && state(first) == RecordState.REMOVED) {
      first++;
    }
  }

  private boolean isIncomplete(int index, long offset) {
    return isLive(index, offset) || deferred.contains(offset);
  }

  private boolean isLive(int index, long offset) {
    return index >= first
        && index < end
        && offsets[index] == offset
        && state(index) != RecordState.REMOVED;
  }

  /** Returns the index of an offset, or -1 if the table has no such record. */
  int indexOf(long offset) {
    if (first == end || offset < offsets[first]) {
      return -1;
    }
    // Recent offsets are usually consecutive, so the distance from the end gives the index.
    long guess = end - 1 - (offsets[end - 1] - offset);
    int index =
        guess >= first && guess < end && offsets[(int) guess] == offset
            ? (int) guess
            : Arrays.binarySearch(offsets, first, end, offset);
    return isLive(index, offset) ? index : -1;
  }

  /** Returns the index of the oldest record, or -1 if the table is empty. */
  int first() {
    return first < end ? first : -1;
  }

  /** Returns the index of the next record, or -1 if there is none. */
  int next(int index) {
    for (int next = Math.max(first, index + 1); next < end; next++) {
      if (state(next) != RecordState.REMOVED) {
        return next;
      }
    }
    return -1;
  }

  /** Returns the index of the record with the next offset in the same batch, or -1. */
  int nextInBatch(int index) {
    return isLive(index + 1, offsets[index] + 1) && !has(index + 1, STARTS_BATCH) ? index + 1 : -1;
  }

  long offset(int index) {
    return offsets[index];
  }

  RecordState state(int index) {
    return STATES[flags[index] & STATE_MASK];
  }

  void setState(int index, RecordState state) {
    readyBytes += state == RecordState.READY ? sizes[index] : 0;
    readyBytes -= state(index) == RecordState.READY ? sizes[index] : 0;
    countByState[flags[index] & STATE_MASK]--;
    countByState[state.ordinal()]++;
    flags[index] = (byte) ((flags[index] & ~STATE_MASK) | state.ordinal());
  }

  boolean has(int index, int flag) {
    return (flags[index] & flag) != 0;
  }

  void mark(int index, int flag) {
    flags[index] = (byte) (flags[index] | flag);
  }

  void unmark(int index, int flag) {
    flags[index] = (byte) (flags[index] & ~flag);
  }

  /** Returns whether the stored state shows that a record is being retried or has failed. */
  boolean isStarted(int index) {
    return has(index, STORED);
  }

  /** Records that the stored state has a range for this record. */
  void markStored(int index) {
    stored += has(index, STORED) ? 0 : 1;
    mark(index, STORED);
  }

  /** Returns the number of delivery attempts, including one that is in progress. */
  int deliveryCount(int index) {
    return deliveryCounts[index];
  }

  void setDeliveryCount(int index, int count) {
    deliveryCounts[index] = (short) count;
  }

  int sizeBytes(int index) {
    return sizes[index];
  }

  /** Returns the timestamp, rounded down to seconds, or -1 if the record has none. */
  long timestampMs(int index) {
    return Math.max(-1, (Integer.toUnsignedLong(timestamps[index]) - 1) * 1000);
  }

  void setTimestampMs(int index, long timestampMs) {
    timestamps[index] = (int) Math.clamp(Math.floorDiv(timestampMs, 1000) + 1, 0L, 0xFFFFFFFFL);
  }

  @Nullable Lock lock(int index) {
    return locks[index];
  }

  void setLock(int index, @Nullable Lock lock) {
    locks[index] = lock;
  }

  long key(int index) {
    return keys == null ? 0 : keys[index];
  }

  long expiresAtMs(int index) {
    return expiries == null ? 0 : expiries[index];
  }

  void setExpiresAtMs(int index, long expiresAtMs) {
    expiries = set(expiries, index, expiresAtMs);
  }

  void clearExpiries() {
    expiries = null;
  }

  boolean hasKeys() {
    return keys != null;
  }

  int size() {
    return size;
  }

  int count(RecordState state) {
    return countByState[state.ordinal()];
  }

  /** Returns the total size of the records in the state READY. */
  long readyBytes() {
    return readyBytes;
  }

  /** Estimates the size of the packed ranges that these records cause in the stored state. */
  long stateBytes() {
    return (long) COMPLETED_RANGE_BYTES * runs + (long) STARTED_RANGE_BYTES * stored;
  }

  long memoryBytes() {
    return offsets.length * (23L + (keys == null ? 0 : 8) + (expiries == null ? 0 : 8))
        + deferred.memoryBytes();
  }

  /** Returns the state and the delivery count of each incomplete record, by offset. */
  SortedMap<Long, String> describe() {
    SortedMap<Long, String> states = new TreeMap<>();
    for (int index = first(); index >= 0; index = next(index)) {
      states.put(offset(index), state(index) + "/" + deliveryCount(index));
    }
    for (long offset = deferred.firstPresent(0);
        offset < Long.MAX_VALUE;
        offset = deferred.firstPresent(offset + 1)) {
      states.put(offset, RecordState.BLOCKED + "/0");
    }
    return states;
  }

  /** Frees memory if most of the table is unused. */
  void trim() {
    if (Capacity.isExcessive(offsets.length, size)) {
      compact();
    }
  }

  /** Moves the entries to the front without the removed ones, and adjusts the capacity. */
  private void compact() {
    int target = 0;
    for (int source = first; source < end; source++) {
      if (state(source) != RecordState.REMOVED) {
        move(source, target++);
      }
    }
    Arrays.fill(locks, target, end, null);
    first = 0;
    end = target;
    int capacity = Capacity.forSize(size);
    if (capacity > offsets.length || Capacity.isExcessive(offsets.length, size)) {
      offsets = Arrays.copyOf(offsets, capacity);
      flags = Arrays.copyOf(flags, capacity);
      deliveryCounts = Arrays.copyOf(deliveryCounts, capacity);
      sizes = Arrays.copyOf(sizes, capacity);
      timestamps = Arrays.copyOf(timestamps, capacity);
      locks = Arrays.copyOf(locks, capacity);
      keys = keys == null ? null : Arrays.copyOf(keys, capacity);
      expiries = expiries == null ? null : Arrays.copyOf(expiries, capacity);
    }
  }

  private void move(int source, int target) {
    offsets[target] = offsets[source];
    flags[target] = flags[source];
    deliveryCounts[target] = deliveryCounts[source];
    sizes[target] = sizes[source];
    timestamps[target] = timestamps[source];
    locks[target] = locks[source];
    if (keys != null) {
      keys[target] = keys[source];
    }
    if (expiries != null) {
      expiries[target] = expiries[source];
    }
  }
}
