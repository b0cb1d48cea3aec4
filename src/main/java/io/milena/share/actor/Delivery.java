package io.milena.share.actor;

import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The records that a request has locked in one partition.
 *
 * @param ranges the locked records in offset order; may be empty
 * @param records batches that contain every locked record, and possibly others
 * @param remaining what the request may still acquire from other partitions
 * @param isPending whether there may be records although none is delivered, because the state is
 *     being loaded or verified, or the search for the next record has not finished
 * @param renewsLease whether records are ready, and this request has started the renewal of the
 *     lease that their delivery needs. A waiter is woken when that write is replicated.
 */
public record Delivery(
    List<AcquiredRange> ranges,
    BaseRecords records,
    AcquireLimits remaining,
    boolean isPending,
    boolean renewsLease) {

  Delivery(List<AcquiredRange> ranges, BaseRecords records, AcquireLimits remaining) {
    this(ranges, records, remaining, false, false);
  }

  static Delivery none(AcquireLimits limits, boolean isPending) {
    return new Delivery(List.of(), MemoryRecords.EMPTY, limits, isPending, false);
  }

  static Delivery afterLeaseRenewal(AcquireLimits limits) {
    return new Delivery(List.of(), MemoryRecords.EMPTY, limits, true, true);
  }
}
