package io.milena.metadata.placement;

import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Plans the reassignments that add replicas to partitions as brokers join, in steps of limited
 * size. They add replicas on live nodes, and remove only replicas on unregistered nodes. An
 * instance evaluates one image.
 */
public final class ReplicaGrowth {

  private final MetadataImage image;
  private final int replicationFactor;
  private final Set<Integer> live;
  private final Set<Integer> candidates;

  public ReplicaGrowth(MetadataImage image, int replicationFactor) {
    this.image = image;
    this.replicationFactor = replicationFactor;
    this.live = new HashSet<>(image.nodes().keySet());
    live.removeIf(node -> !image.canLead(node));
    this.candidates = new HashSet<>(live);
    candidates.removeIf(node -> CordonedDirs.isNodeCordoned(image, node));
  }

  /**
   * Returns the partitions of growing topics that can gain a replica now, except for those that
   * were placed manually. There are none while the previous step is still advancing.
   */
  public List<TopicPartition> lackingOfGrowingTopics() {
    // There are far fewer sets than partitions.
    if (image.replicaSets().values().stream()
        .noneMatch(set -> !image.isEmpty(set) && lacksReplicas(set))) {
      return List.of();
    }
    List<TopicPartition> partitions = new ArrayList<>();
    for (Uuid id : image.balance().growingTopics()) {
      TopicImage topic = Objects.requireNonNull(image.topic(id));
      Set<Integer> manual = image.balance().manualPartitions(id);
      for (PartitionImage partition : topic.partitions()) {
        if (!manual.contains(partition.partition())) {
          partitions.add(new TopicPartition(topic.name(), partition.partition()));
        }
      }
    }
    return lacking(partitions).toList();
  }

  /** Returns the reassignments to start now; none while the previous step is still advancing. */
  List<Reassignment> step(List<TopicPartition> partitions, int partitionsMax) {
    return lacking(partitions)
        .limit(partitionsMax)
        .map(partition -> new Reassignment(partition, Optional.of(grown(partition, _ -> true))))
        .toList();
  }

  private Stream<TopicPartition> lacking(List<TopicPartition> partitions) {
    return partitions.stream().map(this::setOf).anyMatch(this::isAdvancing)
        ? Stream.empty()
        : partitions.stream().filter(partition -> lacksReplicas(setOf(partition)));
  }

  private boolean isAdvancing(ReplicaSetImage set) {
    return set.isReassigning()
        && live.contains(set.leader())
        && live.containsAll(set.addingReplicas())
        && Collections.disjoint(set.addingReplicas(), set.offline());
  }

  private boolean lacksReplicas(ReplicaSetImage set) {
    // A reassignment that is waiting for an unregistered node is restarted.
    return live.contains(set.leader())
        && (!set.isReassigning() || !image.nodes().keySet().containsAll(set.addingReplicas()))
        && registered(set).size() < replicationFactor
        && !set.replicas().containsAll(candidates);
  }

  /** Returns the replicas of a partition after it has gained those for which nodes have room. */
  public List<Integer> grown(TopicPartition partition, IntPredicate hasRoom) {
    ReplicaSetImage set = setOf(partition);
    Placement placement =
        new Placement(
            image.nodes().values().stream()
                .filter(node ->
                    set.replicas().contains(node.id())
                        || (candidates.contains(node.id()) && hasRoom.test(node.id())))
                .toList());
    return placement.withMoreLive(
        registered(set), set.leader(), partition.partition(), replicationFactor);
  }

  private List<Integer> registered(ReplicaSetImage set) {
    return set.replicas().stream().filter(image.nodes()::containsKey).toList();
  }

  private ReplicaSetImage setOf(TopicPartition partition) {
    TopicImage topic = Objects.requireNonNull(image.topic(partition.topic()));
    return image.replicaSetOf(topic.partitions().get(partition.partition()));
  }
}
