package io.milena.storage.segment;

/**
 * A transaction that was completed in this partition by a commit or abort marker.
 *
 * @param producerId the ID of the transaction's producer
 * @param firstOffset the offset of its first record in this partition
 * @param lastOffset the offset of the marker
 * @param aborted true for an abort marker, false for a commit marker
 */
public record CompletedTransaction(
    long producerId, long firstOffset, long lastOffset, boolean aborted) {}
