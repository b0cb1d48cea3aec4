package io.milena.broker;

import io.milena.common.budget.NodeMemory;
import io.milena.metadata.command.MetadataCommand.MorePartitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.ReplicaCapacity;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Checks that this node has room for its share of the replicas that one request creates. The
 * metadata quorum checks the replicas of every node, but does not know their other state, such as
 * groups and producers. This class is not thread-safe.
 */
final class NewReplicas {

  /** No request creates more partitions than this, and a node has one replica of each at most. */
  private static final int CHECKED_WITHIN_REPLICAS = 10_000;

  private final MetadataImage image;
  private final int nodeId;
  private final NodeMemory memory;
  private long addedBytes;

  NewReplicas(MetadataImage image, int nodeId, NodeMemory memory) {
    this.image = image;
    this.nodeId = nodeId;
    this.memory = memory;
  }

  /** Returns false if any request fits, so that it needs no check. */
  static boolean mayNotFit(NodeMemory memory) {
    return !memory.admitsState(CHECKED_WITHIN_REPLICAS * ReplicaCapacity.REPLICA_BYTES);
  }

  /** Adds the new partitions of an existing topic, or returns the reason why they do not fit. */
  ApiError add(MorePartitions more) {
    TopicImage topic = image.topic(more.topic());
    return topic == null
        ? ApiError.NONE
        : add(
            more.totalCount() - topic.partitions().size(),
            image.replicaSetOf(topic.partitions().getFirst()).replicas().size());
  }

  /** Adds new partitions, or returns the reason why they do not fit. */
  ApiError add(int partitions, int replicationFactor) {
    long replicas =
        Math.ceilDiv((long) partitions * replicationFactor, Math.max(1, image.nodes().size()));
    long bytes = replicas * ReplicaCapacity.REPLICA_BYTES;
    if (!memory.admitsState(addedBytes + bytes)) {
      return new ApiError(
          Errors.POLICY_VIOLATION,
          "The heap of node %d has no room for %d more replica(s), because of its other state. %s."
              .formatted(nodeId, replicas, NodeMemory.REMEDY));
    }
    addedBytes += bytes;
    return ApiError.NONE;
  }
}
