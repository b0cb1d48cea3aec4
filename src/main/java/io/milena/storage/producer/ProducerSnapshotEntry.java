package io.milena.storage.producer;

import static io.milena.storage.producer.ProducerStateEntry.BATCHES_MAX;
import static io.milena.storage.producer.ProducerStateEntry.NO_OFFSET;

import java.util.function.Consumer;

/**
 * One batch of a producer in a snapshot file. A snapshot has an entry for each cached batch, oldest
 * first, because a client may retry any of them after a restart. Kafka writes only the latest
 * batch, and uses the latest if it reads several.
 *
 * @param producerId the producer ID
 * @param epoch the producer's current epoch
 * @param lastSequence the last sequence number of the batch, or -1
 * @param lastOffset the last offset of the batch, or -1 if there is no batch in this epoch
 * @param offsetDelta the batch's last sequence number minus its first
 * @param timestampMs the batch's timestamp; in the latest entry, that of the producer's last batch
 *     or marker
 * @param coordinatorEpoch the coordinator epoch of the last transaction marker, or -1
 * @param openTransactionFirstOffset the first offset of the open transaction, or -1
 */
record ProducerSnapshotEntry(
    long producerId,
    short epoch,
    int lastSequence,
    long lastOffset,
    int offsetDelta,
    long timestampMs,
    int coordinatorEpoch,
    long openTransactionFirstOffset) {

  /** Adds the entries for a producer to a snapshot. */
  static void add(ProducerStateEntry producer, Consumer<ProducerSnapshotEntry> snapshot) {
    int forgotten = producer.evictedSequences();
    if (forgotten > 0 && producer.batchCount() == BATCHES_MAX) {
      // Store the evicted sequences as one batch, which is evicted again when the others are
      // loaded.
      snapshot.accept(
          of(
              producer,
              ProducerStateEntry.decrementSequence(producer.baseSequenceOf(0), 1),
              producer.baseOffsetOf(0) - 1,
              forgotten - 1,
              producer.timestampMsOf(0)));
    }
    int newest = Math.max(0, producer.batchCount() - 1);
    for (int i = 0; i < newest; i++) {
      snapshot.accept(
          of(
              producer,
              producer.lastSequenceOf(i),
              producer.lastOffsetOf(i),
              producer.offsetDeltaOf(i),
              producer.timestampMsOf(i)));
    }
    snapshot.accept(
        of(
            producer,
            producer.lastSequence(),
            producer.lastDataOffset(),
            producer.lastOffsetDelta(),
            producer.lastTimestampMs));
  }

  private static ProducerSnapshotEntry of(
      ProducerStateEntry producer,
      int lastSequence,
      long lastOffset,
      int offsetDelta,
      long timestampMs) {
    return new ProducerSnapshotEntry(
        producer.producerId,
        producer.epoch,
        lastSequence,
        lastOffset,
        offsetDelta,
        timestampMs,
        producer.coordinatorEpoch,
        producer.openTransactionFirstOffset);
  }

  /** Applies this entry to a producer. Entries must be applied in snapshot order. */
  void restore(ProducerStateEntry producer) {
    producer.enterEpoch(epoch);
    if (lastOffset >= 0) {
      producer.addBatch(lastSequence, lastOffset, offsetDelta, timestampMs);
    }
    producer.lastTimestampMs = timestampMs;
    producer.coordinatorEpoch = coordinatorEpoch;
    producer.openTransactionFirstOffset =
        openTransactionFirstOffset >= 0 ? openTransactionFirstOffset : NO_OFFSET;
  }
}
