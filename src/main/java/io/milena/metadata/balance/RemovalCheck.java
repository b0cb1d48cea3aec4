package io.milena.metadata.balance;

import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds the reasons why a node cannot be removed from the cluster. */
public final class RemovalCheck {

  private static final int TOPICS_NAMED_MAX = 10;

  private RemovalCheck() {}

  /** Explains why the replicas of a node cannot move to other nodes, or returns empty. */
  public static Optional<String> obstacleToDecommissioning(MetadataImage image, int nodeId) {
    Set<Integer> receivers = new HashSet<>();
    CordonedDirs.uncordonedNodes(image).forEach(node -> receivers.add(node.id()));
    receivers.remove(nodeId);
    if (receivers.isEmpty()) {
      return Optional.of(
          "No other node can receive the replicas of node %d: add a node first".formatted(nodeId));
    }
    return topics(image, set -> lacksNodes(image, set, nodeId, receivers))
        .map(topics ->
            "Without node %d, there are too few nodes for the replication factor of %s: add a node first, or lower the replication factor"
                .formatted(nodeId, topics))
        .or(() ->
            leaderlessPartitions(image, nodeId)
                .map(reason ->
                    reason + ". Start one of their replicas first, or delete the topics"));
  }

  private static boolean lacksNodes(
      MetadataImage image, ReplicaSetImage set, int nodeId, Set<Integer> receivers) {
    List<Integer> replicas = set.targetReplicas();
    long leaving =
        replicas.stream()
            .filter(node -> node == nodeId || image.balance().isDecommissioning(node))
            .count();
    return replicas.contains(nodeId)
        && receivers.stream().filter(node -> !replicas.contains(node)).count() < leaving;
  }

  /** Describes the partitions of a node that have no leader, or returns empty if there are none. */
  public static Optional<String> leaderlessPartitions(MetadataImage image, int nodeId) {
    return topics(
            image,
            set -> set.replicas().contains(nodeId) && set.leader() == ReplicaSetImage.NO_LEADER)
        .map(topics ->
            "Node %d may have the only copy of records, because its partitions of %s have no leader"
                .formatted(nodeId, topics));
  }

  /** Names the topics that have partitions in the matching sets. */
  private static Optional<String> topics(MetadataImage image, Predicate<ReplicaSetImage> filter) {
    Set<Integer> sets =
        image.replicaSets().values().stream()
            .filter(filter)
            .map(ReplicaSetImage::id)
            .collect(Collectors.toSet());
    if (sets.isEmpty()) {
      return Optional.empty();
    }
    List<String> names =
        image.topicsByName().values().stream()
            .filter(topic ->
                topic.partitions().stream().anyMatch(each -> sets.contains(each.replicaSetId())))
            .map(TopicImage::name)
            .sorted()
            .toList();
    int unnamed = Math.max(0, names.size() - TOPICS_NAMED_MAX);
    String named = String.join(", ", names.subList(0, names.size() - unnamed));
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(unnamed == 0 ? named : named + " and " + unnamed + " more topics");
  }
}
