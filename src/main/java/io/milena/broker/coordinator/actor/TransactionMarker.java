package io.milena.broker.coordinator.actor;

import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.BatchLayout;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The marker that ends a producer's transaction in one partition (KIP-98).
 *
 * @param version the producer's transaction version. With version 2, the producer epoch is that of
 *     the next transaction (KIP-890).
 * @param coordinatorEpoch the epoch of the transaction coordinator that decided the outcome.
 *     Markers from older coordinators are fenced.
 * @param requiresSync whether every in-sync replica must flush the marker, and with it the
 *     transaction's records, before the write completes
 */
public record TransactionMarker(
    long producerId,
    short producerEpoch,
    short version,
    int coordinatorEpoch,
    boolean committed,
    boolean requiresSync) {

  /** Returns the origin to append the marker with. */
  public AppendOrigin origin() {
    return version >= 2 ? AppendOrigin.COORDINATOR_OF_EPOCHS : AppendOrigin.COORDINATOR;
  }

  /** Returns the marker as a control batch. */
  public MemoryRecords toRecords(long timestampMs) {
    MemoryRecords marker =
        MemoryRecords.withEndTransactionMarker(
            timestampMs,
            producerId,
            producerEpoch,
            new EndTransactionMarker(
                committed ? ControlRecordType.COMMIT : ControlRecordType.ABORT, coordinatorEpoch));
    return requiresSync ? BatchLayout.requireSync(marker) : marker;
  }
}
