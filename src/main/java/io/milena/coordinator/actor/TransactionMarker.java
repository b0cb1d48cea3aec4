package io.milena.coordinator.actor;

import io.milena.log.batch.AppendOrigin;
import io.milena.log.batch.BatchLayout;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The end of a producer's transaction in one partition (KIP-98).
 *
 * @param version of transactions that the producer speaks: with 2 the epoch is that of its next
 *     transaction (KIP-890)
 * @param coordinatorEpoch of the transaction coordinator that decided it: an older one is fenced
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

  /** As who to append it. */
  public AppendOrigin origin() {
    return version >= 2 ? AppendOrigin.COORDINATOR_OF_EPOCHS : AppendOrigin.COORDINATOR;
  }

  /** The control batch that says so. */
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
