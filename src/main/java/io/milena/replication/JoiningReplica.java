package io.milena.replication;

import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The state of a replica that is fetching but outside its set's ISR, for one incarnation of its
 * node. It is mutable and owned by {@link IsrState}.
 */
final class JoiningReplica {

  final int nodeId;
  final long nodeEpoch;

  /** The partitions of the set in which the replica has caught up at some point. */
  final Set<TopicIdPartition> caughtUp = new HashSet<>();

  /** The partitions in which the replica has reached the high watermark and counts for it. */
  final Set<TopicIdPartition> joined = new HashSet<>();

  /** Whether every partition has been asked to count the replica for its high watermark. */
  boolean joining;

  /**
   * Whether the replica was proposed in the set's current partition epoch. Regardless of the
   * response, the metadata quorum may still accept an earlier copy of the request.
   */
  boolean proposed;

  long joiningSinceNanos;

  /** The earliest time of the next attempt after a join has timed out. */
  long notBeforeNanos;

  boolean delayed;

  JoiningReplica(int nodeId, long nodeEpoch) {
    this.nodeId = nodeId;
    this.nodeEpoch = nodeEpoch;
  }
}
