package io.milena.link.copy;

import io.milena.link.CopyProgress;
import io.milena.link.LinkedTopic;
import io.milena.replication.Replica;
import io.milena.storage.batch.LogConfig;
import org.apache.kafka.common.TopicPartition;

/**
 * A partition of a link that this node leads.
 *
 * @param sourceEpoch the epoch of its leader in the source
 */
record LedPartition(
    LinkedTopic topic, Replica replica, LogConfig config, int sourceEpoch, CopyProgress progress) {

  TopicPartition id() {
    return replica.partition();
  }

  /** Returns the first offset that clients can read, which may be in tiered storage. */
  long logStartOffset() {
    return replica.clientView().log().logStartOffset();
  }
}
