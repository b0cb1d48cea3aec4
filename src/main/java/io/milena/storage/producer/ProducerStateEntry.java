package io.milena.storage.producer;

import io.milena.storage.batch.MarkerReader;
import java.util.Arrays;

/**
 * The state of one idempotent or transactional producer in a partition: its epoch and its most
 * recent batches, newest last. It is mutable and owned by {@link ProducerStates}.
 *
 * <p>There may be very many producers, so the batches are packed into one array that starts small.
 */
final class ProducerStateEntry {

  /**
   * The number of batches cached to detect duplicates: the five that a client may have in flight,
   * plus the preceding one, which becomes the latest if those five are truncated.
   */
  static final int BATCHES_MAX = 6;

  /**
   * Half of the sequence space. A sequence that appears to be further behind is treated as ahead.
   */
  private static final int CONTINUOUS_MAX = Integer.MAX_VALUE / 2;

  static final short NO_EPOCH = -1;
  static final int NO_SEQUENCE = -1;
  static final long NO_OFFSET = -1;
  static final long NO_TIMESTAMP = -1;

  /** The longs of a batch: last sequence and offset delta (packed), last offset, and timestamp. */
  private static final int LONGS_PER_BATCH = 3;

  final long producerId;
  short epoch;
  int coordinatorEpoch = MarkerReader.NO_COORDINATOR_EPOCH;
  long lastTimestampMs = NO_TIMESTAMP;

  /** The first offset of the open transaction, or {@link #NO_OFFSET}. */
  long openTransactionFirstOffset = NO_OFFSET;

  private long[] batches = new long[LONGS_PER_BATCH];
  private int batchCount;

  /**
   * The number of records, ending with the latest, that are known to have been appended without a
   * sequence gap.
   */
  private int continuous;

  ProducerStateEntry(long producerId, short epoch) {
    this.producerId = producerId;
    this.epoch = epoch;
  }

  int batchCount() {
    return batchCount;
  }

  /** Sets the epoch. If it changes, the cached batches are discarded. */
  void enterEpoch(short newEpoch) {
    if (newEpoch != epoch) {
      epoch = newEpoch;
      batchCount = 0;
    }
  }

  /** Returns the heap that the next batch adds, which is 0 except for the second one. */
  int growthBytes() {
    return batchCount == 0 ? 0 : (BATCHES_MAX * LONGS_PER_BATCH - batches.length) * Long.BYTES;
  }

  /** Returns the sum of all earlier results of {@link #growthBytes}. */
  int grownBytes() {
    return (batches.length - LONGS_PER_BATCH) * Long.BYTES;
  }

  void addBatch(int lastSequence, long lastOffset, int offsetDelta, long timestampMs) {
    int count = offsetDelta + 1;
    boolean follows = batchCount > 0 && lastSequence == incrementSequence(lastSequence(), count);
    continuous = follows ? Math.min(CONTINUOUS_MAX, continuous + count) : count;
    if (batchCount == BATCHES_MAX) {
      System.arraycopy(batches, LONGS_PER_BATCH, batches, 0, (BATCHES_MAX - 1) * LONGS_PER_BATCH);
      batchCount--;
    } else if ((batchCount + 1) * LONGS_PER_BATCH > batches.length) {
      batches = Arrays.copyOf(batches, BATCHES_MAX * LONGS_PER_BATCH);
    }
    int at = batchCount * LONGS_PER_BATCH;
    batches[at] = ((long) lastSequence << Integer.SIZE) | (offsetDelta & 0xFFFF_FFFFL);
    batches[at + 1] = lastOffset;
    batches[at + 2] = timestampMs;
    batchCount++;
    lastTimestampMs = timestampMs;
  }

  /**
   * Discards the batches at and after an offset to which the log is truncated.
   *
   * @return false if no earlier batch is cached, so that the resulting state is unknown
   */
  boolean truncateTo(long endOffset) {
    if (lastDataOffset() < endOffset) {
      return true;
    }
    int forgotten = evictedSequences();
    while (batchCount > 0 && lastOffsetOf(batchCount - 1) >= endOffset) {
      batchCount--;
    }
    if (batchCount == 0) {
      return false;
    }
    int first = batchCount - 1;
    while (first > 0 && lastSequenceOf(first - 1) == decrementSequence(baseSequenceOf(first), 1)) {
      first--;
    }
    continuous =
        (int) sequencesBetween(baseSequenceOf(first), lastSequence())
            + (first == 0 ? forgotten : 0);
    lastTimestampMs = timestampMsOf(batchCount - 1);
    return true;
  }

  /** Returns the index of the cached batch with exactly these sequence numbers, or -1. */
  int indexOf(int baseSequence, int lastSequence) {
    for (int i = 0; i < batchCount; i++) {
      if (lastSequenceOf(i) == lastSequence && baseSequenceOf(i) == baseSequence) {
        return i;
      }
    }
    return -1;
  }

  /** Returns whether a batch with these sequence numbers was appended before the cached batches. */
  boolean isEvictedDuplicate(int baseSequence, int lastSequence) {
    if (batchCount == 0) {
      return false;
    }
    long remembered = sequencesBetween(baseSequenceOf(0), lastSequence());
    long sinceLast = sequencesBetween(lastSequence, lastSequence()) - 1;
    return sinceLast >= remembered
        && sinceLast + sequencesBetween(baseSequence, lastSequence) <= continuous;
  }

  /** Returns how many records precede the cached batches without a sequence gap. */
  int evictedSequences() {
    return batchCount == 0
        ? 0
        : (int) Math.max(0, continuous - sequencesBetween(baseSequenceOf(0), lastSequence()));
  }

  /** Returns the number of sequence numbers in an inclusive range. */
  private static long sequencesBetween(int from, int to) {
    return decrementSequence(to, from) + 1L;
  }

  int lastSequenceOf(int index) {
    return (int) (batches[index * LONGS_PER_BATCH] >> Integer.SIZE);
  }

  int offsetDeltaOf(int index) {
    return (int) batches[index * LONGS_PER_BATCH];
  }

  int baseSequenceOf(int index) {
    return decrementSequence(lastSequenceOf(index), offsetDeltaOf(index));
  }

  long lastOffsetOf(int index) {
    return batches[index * LONGS_PER_BATCH + 1];
  }

  long baseOffsetOf(int index) {
    return lastOffsetOf(index) - offsetDeltaOf(index);
  }

  long timestampMsOf(int index) {
    return batches[index * LONGS_PER_BATCH + 2];
  }

  int lastSequence() {
    return batchCount == 0 ? NO_SEQUENCE : lastSequenceOf(batchCount - 1);
  }

  long lastDataOffset() {
    return batchCount == 0 ? NO_OFFSET : lastOffsetOf(batchCount - 1);
  }

  int lastOffsetDelta() {
    return batchCount == 0 ? 0 : offsetDeltaOf(batchCount - 1);
  }

  boolean hasOpenTransaction() {
    return openTransactionFirstOffset != NO_OFFSET;
  }

  /** Adds to a sequence number, wrapping from {@code Integer.MAX_VALUE} to 0. */
  static int incrementSequence(int sequence, int by) {
    return (int) (((long) sequence + by) & Integer.MAX_VALUE);
  }

  static int decrementSequence(int sequence, int by) {
    return (sequence - by) & Integer.MAX_VALUE;
  }
}
