package io.milena.metadata.image;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import org.apache.kafka.common.Uuid;
import org.pcollections.OrderedPMap;
import org.pcollections.OrderedPSet;

/**
 * The most recent topic deletions and replica moves. A node that was offline when they were
 * committed deletes a log only if it finds the reason here, because a log that the metadata merely
 * does not know may be newer than the metadata. When an entry has been evicted, the node
 * quarantines the log instead.
 *
 * @param deletedTopics the IDs of at most {@link #LIMIT} deleted topics, oldest first
 * @param moves at most {@link #LIMIT} replicas that were removed from their nodes, oldest first,
 *     each with the partition's leader epoch after the removal
 */
public record RemovedReplicas(
    OrderedPSet<Uuid> deletedTopics, OrderedPMap<Replica, Integer> moves) {

  /** The maximum number of retained deletions, and of retained moves. */
  public static final int LIMIT = 10_000;

  /** The instance without any deletions or moves. */
  public static final RemovedReplicas EMPTY =
      new RemovedReplicas(OrderedPSet.empty(), OrderedPMap.empty());

  /** The replica of one partition on one node. */
  public record Replica(Uuid topicId, int partition, int nodeId) {}

  /** Returns whether the deletion of a topic is recorded. */
  public boolean isDeleted(Uuid topicId) {
    return deletedTopics.contains(topicId);
  }

  /**
   * Returns whether a move of the replica to other nodes is recorded. The caller must check that
   * the replica has not been assigned to the node again.
   *
   * @param latestEpoch the latest leader epoch in the replica's log. A log with a later epoch than
   *     the move was written after a reassignment that this metadata does not know.
   */
  public boolean isMoved(Replica replica, int latestEpoch) {
    Integer epoch = moves.get(replica);
    return epoch != null && latestEpoch <= epoch;
  }

  RemovedReplicas withDeleted(Uuid topicId) {
    OrderedPSet<Uuid> all = deletedTopics.plus(topicId);
    return new RemovedReplicas(all.size() > LIMIT ? all.minus(all.iterator().next()) : all, moves);
  }

  RemovedReplicas withMoved(Replica replica, int leaderEpoch) {
    OrderedPMap<Replica, Integer> all = moves.minus(replica).plus(replica, leaderEpoch);
    return new RemovedReplicas(
        deletedTopics, all.size() > LIMIT ? all.minus(all.keySet().iterator().next()) : all);
  }

  /** Records the nodes that a partition leaves when its replica set changes or is replaced. */
  RemovedReplicas withMoves(
      Uuid topicId, int partition, ReplicaSetImage before, ReplicaSetImage after) {
    RemovedReplicas all = this;
    for (int nodeId : before.replicas()) {
      if (!after.replicas().contains(nodeId)) {
        all = all.withMoved(new Replica(topicId, partition, nodeId), after.leaderEpoch());
      }
    }
    return all;
  }

  void write(BytesWriter out) {
    out.list(deletedTopics, out::uuid);
    out.list(
        moves.entrySet(),
        move -> {
          out.uuid(move.getKey().topicId());
          out.number(move.getKey().partition());
          out.number(move.getKey().nodeId());
          out.number(move.getValue());
        });
  }

  static RemovedReplicas read(BytesReader in) {
    RemovedReplicas all =
        new RemovedReplicas(OrderedPSet.from(in.list(in::uuid)), OrderedPMap.empty());
    for (int left = in.count(); left > 0; left--) {
      all = all.withMoved(new Replica(in.uuid(), in.int32(), in.int32()), in.int32());
    }
    return all;
  }
}
