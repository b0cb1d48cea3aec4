package io.milena.storage.producer;

/**
 * The state of a producer in a partition, as reported to operators.
 *
 * @param lastSequence the sequence number of its latest record, or -1 if there is none in this
 *     epoch
 * @param lastTimestampMs the timestamp of its latest batch, or -1
 * @param coordinatorEpoch the coordinator epoch of its last transaction marker, or -1
 * @param openTransactionFirstOffset the first offset of its open transaction, or -1 if there is
 *     none
 */
public record ActiveProducer(
    long producerId,
    short epoch,
    int lastSequence,
    long lastTimestampMs,
    int coordinatorEpoch,
    long openTransactionFirstOffset) {}
