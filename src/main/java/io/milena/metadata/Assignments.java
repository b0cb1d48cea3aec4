package io.milena.metadata;

import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.placement.ReplicaCapacity;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/** Validates replica assignments. Errors in manual assignments use Kafka's messages. */
final class Assignments {

  private Assignments() {}

  /**
   * Validates the manual assignment of a new topic and returns its replica lists in partition
   * order.
   *
   * @throws Rejection if a partition is missing or a replica list is invalid
   */
  static List<List<Integer>> ofNewTopic(
      MetadataImage image, Map<Integer, List<Integer>> assignments) {
    List<List<Integer>> lists = new ArrayList<>(assignments.size());
    for (int partition = 0; partition < assignments.size(); partition++) {
      List<Integer> replicas = assignments.get(partition);
      if (replicas == null) {
        throw new Rejection(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "partitions should be a consecutive 0-based integer sequence, but partition "
                + partition
                + " is missing");
      }
      lists.add(replicas);
    }
    check(image, lists, 0, lists.getFirst().size());
    return lists;
  }

  /**
   * Validates the manual assignment of consecutive partitions.
   *
   * @param lists the replica lists, starting with that of {@code firstPartition}
   * @param replicationFactor the required size of each list
   * @throws Rejection if a replica list is invalid
   */
  static void check(
      MetadataImage image, List<List<Integer>> lists, int firstPartition, int replicationFactor) {
    for (int i = 0; i < lists.size(); i++) {
      List<Integer> replicas = lists.get(i);
      int partition = firstPartition + i;
      checkNodes(image, replicas);
      checkUncordoned(image, replicas);
      if (replicas.size() != replicationFactor) {
        throw new Rejection(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "The manual partition assignment includes a partition with "
                + replicas.size()
                + " replica(s), but this is not consistent with previous partitions, which have "
                + replicationFactor
                + " replica(s).");
      }
      if (replicas.stream().noneMatch(node -> image.canLead(node))) {
        throw new Rejection(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "All brokers specified in the manual partition assignment for partition "
                + partition
                + " are fenced or in controlled shutdown.");
      }
    }
  }

  /**
   * Validates the node IDs of a replica list.
   *
   * @throws Rejection if the list is empty or contains a duplicate or unregistered node
   */
  static void checkNodes(MetadataImage image, List<Integer> replicas) {
    if (replicas.isEmpty()) {
      throw new Rejection(
          Errors.INVALID_REPLICA_ASSIGNMENT,
          "The manual partition assignment includes an empty replica list.");
    }
    Set<Integer> seen = new HashSet<>();
    for (int node : replicas) {
      if (!image.nodes().containsKey(node)) {
        throw new Rejection(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "The manual partition assignment includes broker "
                + node
                + ", but no such broker is registered.");
      }
      if (!seen.add(node)) {
        throw new Rejection(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "The manual partition assignment includes the broker " + node + " more than once.");
      }
    }
  }

  /**
   * Checks nodes that are to receive a new replica.
   *
   * @throws Rejection if one of them is being decommissioned or has only cordoned directories
   */
  static void checkUncordoned(MetadataImage image, List<Integer> nodes) {
    for (int node : nodes) {
      if (image.balance().isDecommissioning(node)) {
        throw new Rejection(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "The manual partition assignment includes broker %d, but it is being decommissioned."
                .formatted(node));
      }
      if (CordonedDirs.isNodeCordoned(image, node)) {
        throw new Rejection(
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "The manual partition assignment includes broker %d, but all its log directories are cordoned."
                .formatted(node));
      }
    }
  }

  /**
   * Reserves capacity for new replicas, whether they were assigned manually or automatically.
   *
   * @param lists the replicas of each partition
   * @throws Rejection if a node's heap is too small for its new replicas
   */
  static void requireCapacity(ReplicaCapacity capacity, List<List<Integer>> lists) {
    OptionalInt full = capacity.findFull(lists);
    if (full.isPresent()) {
      throw new Rejection(Errors.POLICY_VIOLATION, capacity.describe(full.getAsInt(), lists));
    }
    capacity.reserve(lists);
  }
}
