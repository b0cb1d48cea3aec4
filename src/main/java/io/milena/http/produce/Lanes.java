package io.milena.http.produce;

import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The source of the producer IDs and sequence numbers with which a leader detects duplicate
 * batches. A lane is a producer ID with its next sequence number in one partition. It carries one
 * batch at a time, so sequence numbers never arrive out of order.
 */
interface Lanes {

  /** A partition, identified by topic ID because a topic may be deleted and recreated. */
  record PartitionKey(Uuid topicId, int partition) {}

  /** One producer id in one partition. */
  final class Lane {
    final PartitionKey partitionKey;
    final long producerId;
    final short producerEpoch;
    int sequence;

    Lane(PartitionKey partitionKey, long producerId, short producerEpoch) {
      this.partitionKey = partitionKey;
      this.producerId = producerId;
      this.producerEpoch = producerEpoch;
    }
  }

  /** Returns the transactional ID of the batches, or null if they are not transactional. */
  @Nullable String transactionalId();

  /** Acquires a lane for one batch. Release it afterward, unless the batch's outcome is unknown. */
  CompletionStage<Lane> take(PartitionKey key);

  /** Releases a lane for use by the next batch. */
  void release(Lane lane);
}
