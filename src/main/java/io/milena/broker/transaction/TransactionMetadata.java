package io.milena.broker.transaction;

import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * The stored state of a transactional ID.
 *
 * @param producerId the current producer ID, or the one in use when the transaction was decided
 * @param previousProducerId the producer ID of the previous transaction, before its epochs were
 *     exhausted, or -1
 * @param nextProducerId the producer ID to use after this transaction because the epochs of the
 *     current one are exhausted, or -1
 * @param producerEpoch the epoch of the producer ID. Once a transaction is decided, this is the
 *     epoch of its markers, which with transaction version 2 is the bumped epoch that is returned
 *     to the producer.
 * @param lastProducerEpoch the previous epoch, which identifies a retried request, or -1. It is not
 *     stored.
 * @param timeoutMs the transaction timeout
 * @param partitions the partitions in the transaction; empty once it is complete
 * @param startTimestampMs the start time of the transaction, or -1 if there is none
 * @param updateTimestampMs the time at which this state was written
 * @param version the producer's transaction version: 0, or 2 (KIP-890)
 */
public record TransactionMetadata(
    long producerId,
    long previousProducerId,
    long nextProducerId,
    short producerEpoch,
    short lastProducerEpoch,
    int timeoutMs,
    TransactionState state,
    Set<TopicPartition> partitions,
    long startTimestampMs,
    long updateTimestampMs,
    short version) {

  static final long NO_PRODUCER_ID = -1;
  static final short NO_EPOCH = -1;
  static final long NO_TIMESTAMP = -1;

  /** The highest epoch that is given to a producer. One more epoch is reserved for fencing it. */
  static final short EPOCH_MAX = Short.MAX_VALUE - 1;

  /** Returns the state for a newly assigned producer ID. */
  static TransactionMetadata begin(
      long producerId, short lastEpoch, long previousProducerId, int timeoutMs, long nowMs) {
    return new TransactionMetadata(
        producerId,
        previousProducerId,
        NO_PRODUCER_ID,
        (short) 0,
        lastEpoch,
        timeoutMs,
        TransactionState.EMPTY,
        Set.of(),
        NO_TIMESTAMP,
        nowMs,
        (short) 0);
  }

  boolean isEpochExhausted() {
    return TransactionRequest.isLastEpoch(producerEpoch);
  }

  /** Returns the state after a producer has been initialized with the given epoch. */
  TransactionMetadata withEpoch(short epoch, short lastEpoch, int newTimeoutMs, long nowMs) {
    return new TransactionMetadata(
        producerId,
        previousProducerId,
        NO_PRODUCER_ID,
        epoch,
        lastEpoch,
        newTimeoutMs,
        TransactionState.EMPTY,
        Set.of(),
        NO_TIMESTAMP,
        nowMs,
        version);
  }

  /** Returns the state after adding partitions. The first partitions begin the transaction. */
  TransactionMetadata withPartitions(Set<TopicPartition> added, short newVersion, long nowMs) {
    boolean begins = state != TransactionState.ONGOING;
    Set<TopicPartition> all = new LinkedHashSet<>(begins ? Set.of() : partitions);
    all.addAll(added);
    return new TransactionMetadata(
        producerId,
        previousProducerId,
        NO_PRODUCER_ID,
        producerEpoch,
        lastProducerEpoch,
        timeoutMs,
        TransactionState.ONGOING,
        all,
        begins ? nowMs : startTimestampMs,
        nowMs,
        newVersion);
  }

  /**
   * Returns the state after the decision to commit or abort.
   *
   * @param markerEpoch the producer epoch of the markers. It is higher than the producer's epoch if
   *     the producer is being fenced or will continue with the bumped epoch.
   * @param lastEpoch the epoch that identifies a retried request, or -1
   * @param nextId the producer ID to use after this transaction, or -1 to use the same one
   */
  TransactionMetadata decided(
      boolean committed,
      short markerEpoch,
      short lastEpoch,
      long nextId,
      short newVersion,
      long nowMs) {
    return new TransactionMetadata(
        producerId,
        previousProducerId,
        nextId,
        markerEpoch,
        lastEpoch,
        timeoutMs,
        committed ? TransactionState.PREPARE_COMMIT : TransactionState.PREPARE_ABORT,
        partitions,
        startTimestampMs < 0 ? nowMs : startTimestampMs,
        nowMs,
        newVersion);
  }

  /** Returns the state after the markers have been written to all partitions. */
  TransactionMetadata completed(long nowMs) {
    boolean rotated = nextProducerId != NO_PRODUCER_ID;
    return new TransactionMetadata(
        rotated ? nextProducerId : producerId,
        producerId,
        NO_PRODUCER_ID,
        rotated ? 0 : producerEpoch,
        lastProducerEpoch,
        timeoutMs,
        state == TransactionState.PREPARE_COMMIT
            ? TransactionState.COMPLETE_COMMIT
            : TransactionState.COMPLETE_ABORT,
        Set.of(),
        startTimestampMs,
        nowMs,
        version);
  }
}
