package io.milena.replication;

import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import java.util.Collections;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * The rules for the log of a topic that a cluster link copies.
 *
 * <p>Where the source has compacted whole batches away, a mirror has an empty batch, called a
 * <em>filler</em>. A real gap would make the followers partial copies ({@link CompactedCopy}) while
 * they are in the ISR.
 */
public final class MirrorLog {

  private MirrorLog() {}

  /**
   * Returns the rejection for an append of a producer or a coordinator, or null if it may proceed.
   *
   * @param records batches that have not been validated yet
   * @param expectedLeaderEpoch the epoch that the caller expects. A failover names it for its abort
   *     markers, whereas transaction coordinators pass -1.
   */
  public static AppendOutcome.@Nullable Rejected checkAppend(
      Mirror mirror,
      String topic,
      MemoryRecords records,
      AppendOrigin origin,
      int expectedLeaderEpoch) {
    long producerId = PartitionLog.producerId(records);
    if (Collections.binarySearch(mirror.foreignProducerIds(), producerId) >= 0) {
      return new AppendOutcome.Rejected(
          Errors.POLICY_VIOLATION,
          "a producer of the cluster that %s was copied from also had the producer ID %d: restart this producer, with a new transactional.id if it has one"
              .formatted(topic, producerId));
    }
    boolean acceptsMarkers =
        mirror.state() == State.FINISHING
            || (mirror.state() == State.FAILING_OVER && expectedLeaderEpoch >= 0);
    return mirror.state().acceptsWrites()
            || (acceptsMarkers && !origin.isClient() && records.firstBatch().isControlBatch())
        ? null
        : new AppendOutcome.Rejected(Errors.POLICY_VIOLATION, mirror.whyReadOnly(topic));
  }
}
