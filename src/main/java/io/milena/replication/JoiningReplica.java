package io.milena.replication;

import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The state of a replica that is fetching but outside its set's ISR, for one incarnation of its
 * node. It is mutable and owned by {@link IsrState}.
 */
final class JoiningReplica {

  /** The steps by which a replica enters the ISR. */
  enum Phase {
    /** The replica joins as soon as it has caught up in every partition. */
    CATCHING_UP,
    /** A join has timed out, and the next attempt waits until {@code notBeforeNanos}. */
    DELAYED,
    /** Every partition has received the request to count the replica for its high watermark. */
    JOINING,
    /**
     * The joining replica was proposed in the set's current partition epoch. Regardless of the
     * response, the metadata quorum may still accept an earlier copy of the request.
     */
    PROPOSED
  }

  final int nodeId;
  final long nodeEpoch;

  /** The partitions of the set in which the replica has caught up at some point. */
  final Set<TopicIdPartition> caughtUp = new HashSet<>();

  /** The partitions in which the replica has reached the high watermark and counts for it. */
  final Set<TopicIdPartition> joined = new HashSet<>();

  Phase phase = Phase.CATCHING_UP;

  long joiningSinceNanos;

  /** The time at which the join started or was last completed in a partition. */
  long progressNanos;

  /** How long the join may go without progress. It doubles with each attempt. */
  long stallMaxNanos;

  /** The earliest time of the next attempt after a join has timed out. */
  long notBeforeNanos;

  JoiningReplica(int nodeId, long nodeEpoch) {
    this.nodeId = nodeId;
    this.nodeEpoch = nodeEpoch;
  }

  /** Returns whether the partitions count the replica, which they also do after its proposal. */
  boolean isJoining() {
    return phase == Phase.JOINING || phase == Phase.PROPOSED;
  }
}
