package io.milena.replication.actor.scrub;

import io.milena.storage.scrub.VerifiedBatches;
import java.io.IOException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Reads verified batches from the replicas of other nodes. */
@FunctionalInterface
public interface PeerReader {

  /**
   * Calls {@link VerifiedBatches#read} on another node, and waits for the result.
   *
   * @throws IOException if the node or its replica is unavailable
   */
  VerifiedBatches read(
      int nodeId, Uuid topicId, TopicPartition partition, long offset, boolean withBytes)
      throws IOException;
}
