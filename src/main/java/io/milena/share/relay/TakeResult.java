package io.milena.share.relay;

import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;

/**
 * The response to a {@link RelayRequest.Take}.
 *
 * @param partitions the partitions in which jobs were locked
 * @param remaining what the request may still take from other leaders
 * @param lockDurationMs how long the locks last unless they are renewed
 * @param error why a partition could not be read, or NONE. Others may have returned jobs anyway.
 */
public record TakeResult(
    List<Locked> partitions, AcquireLimits remaining, int lockDurationMs, ApiError error) {

  /**
   * The jobs of one partition.
   *
   * @param ranges the locked offsets in ascending order
   * @param batches the batches that contain every locked record, and possibly others
   * @param transactions "aborted" or "pending" by offset, for the records that are not committed
   */
  public record Locked(
      int partition,
      List<AcquiredRange> ranges,
      ByteBuffer batches,
      Map<Long, String> transactions) {

    public MemoryRecords records() {
      return MemoryRecords.readableRecords(batches);
    }
  }

  /** Returns a result without jobs. */
  public static TakeResult failed(AcquireLimits limits, ApiError error) {
    return new TakeResult(List.of(), limits, 0, error);
  }
}
