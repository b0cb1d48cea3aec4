package io.milena.metadata.balance;

import io.milena.metadata.balance.NodeModel.Role;
import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.InternalTopicReplicas;
import io.milena.metadata.placement.Placement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Plans the moves that give every partition of a topic a different number of replicas. */
public final class ReplicationFactorChange {

  private final ClusterUsage usage;
  private final ClusterModel model;
  private final TopicImage topic;
  private final int factor;

  private ReplicationFactorChange(
      ClusterUsage usage, ClusterModel model, TopicImage topic, int factor) {
    this.usage = usage;
    this.model = model;
    this.topic = topic;
    this.factor = factor;
  }

  /**
   * Returns the moves, of which there are none if the topic already has this replication factor. A
   * topic that would still grow then gets a move without a change, which ends its growth.
   *
   * @param nodeConfig the static configuration of this node
   * @throws ApiException if the change is impossible or unsafe
   */
  public static List<ReplicaMove> plan(
      ClusterUsage usage, Map<String, String> nodeConfig, String name, int factor) {
    MetadataImage image = usage.image();
    TopicImage topic = image.topic(name);
    if (topic == null) {
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception("Topic " + name + " does not exist");
    }
    ClusterModel model =
        new ClusterModel(usage, BalancePolicy.of(image, nodeConfig), Set.of(), Set.of());
    ReplicationFactorChange change = new ReplicationFactorChange(usage, model, topic, factor);
    change.checkSettings(nodeConfig);
    List<ReplicaMove> moves = new ArrayList<>();
    for (PartitionImage partition : topic.partitions()) {
      change
          .plan(partition, usage.sizeBytes(topic.id(), partition.partition()))
          .ifPresent(moves::add);
    }
    if (moves.isEmpty() && image.balance().growingTopics().contains(topic.id())) {
      topic.partitions().stream()
          .filter(partition -> !image.replicaSetOf(partition).isReassigning())
          .findFirst()
          .ifPresent(partition -> {
            List<Integer> replicas = image.replicaSetOf(partition).replicas();
            moves.add(
                new ReplicaMove(
                    new TopicPartition(name, partition.partition()), replicas, replicas));
          });
    }
    return moves;
  }

  private void checkSettings(Map<String, String> nodeConfig) {
    if (factor < 1) {
      throw invalid("The replication factor must be at least 1");
    }
    String setting = InternalTopicReplicas.replicationFactorSetting(topic.name()).orElse(null);
    if (setting != null
        && factor < number(EffectiveConfigs.effectiveNodeValue(model.image, nodeConfig, setting))) {
      throw invalid(
          "Topic %s would regain its replicas: lower %s on all nodes first"
              .formatted(topic.name(), setting));
    }
    int minIsr =
        number(
            EffectiveConfigs.effectiveTopicValue(
                model.image, nodeConfig, topic.name(), TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG));
    boolean isDecrease =
        topic.partitions().stream()
            .anyMatch(each -> model.image.replicaSetOf(each).targetReplicas().size() > factor);
    if (isDecrease && factor < minIsr) {
      throw invalid(
          "Topic %s has min.insync.replicas=%d: lower that setting first"
              .formatted(topic.name(), minIsr));
    }
  }

  private static int number(@Nullable String value) {
    return Integer.parseInt(Objects.requireNonNull(value).strip());
  }

  private Optional<ReplicaMove> plan(PartitionImage partition, long sizeBytes) {
    ReplicaSetImage set = model.image.replicaSetOf(partition);
    TopicPartition name = new TopicPartition(topic.name(), partition.partition());
    if (set.targetReplicas().size() == factor) {
      return Optional.empty();
    }
    if (set.isReassigning()) {
      throw Errors.REASSIGNMENT_IN_PROGRESS.exception(
          "Partition %s is being reassigned: retry when that has finished".formatted(name));
    }
    if (set.leader() == ReplicaSetImage.NO_LEADER) {
      throw invalid("Partition %s has no leader: start one of its replicas first".formatted(name));
    }
    List<Integer> target =
        factor > set.replicas().size()
            ? increased(set, partition.partition(), sizeBytes)
            : decreased(set, partition.partition());
    model.apply(new PartitionGroup(set.replicas(), set.leader(), true), target, sizeBytes);
    return Optional.of(new ReplicaMove(name, set.replicas(), target));
  }

  /** Adds replicas as for a new partition, on the available nodes that have room for them. */
  private List<Integer> increased(ReplicaSetImage set, int partition, long sizeBytes) {
    List<NodeImage> nodes =
        model.image.nodes().values().stream()
            .filter(node ->
                set.replicas().contains(node.id()) || hasCapacity(model.node(node.id()), sizeBytes))
            .toList();
    List<Integer> target =
        new Placement(nodes).withMoreLive(set.replicas(), set.leader(), partition, factor);
    if (target.size() < factor) {
      throw invalid(
          "Only %d node(s) can hold a replica of %s-%d. A new replica needs a live, active and uncordoned node with free heap and a disk below %s (%d)"
              .formatted(
                  target.size(),
                  topic.name(),
                  partition,
                  BalancePolicy.DISK_MAX,
                  model.policy.diskMaxPercent()));
    }
    return target;
  }

  private boolean hasCapacity(NodeModel node, long sizeBytes) {
    return node.role == Role.AVAILABLE
        && node.partitionHeadroom > 0
        && ClusterModel.significant(sizeBytes) <= node.room(model.policy.diskMaxPercent());
  }

  /**
   * Removes replicas that are out of sync first, then those with known corruption, and then those
   * on nodes that are being decommissioned or in the most used rack. Among equals, it keeps the
   * preferred leader and relieves the node with the most replicas.
   */
  private List<Integer> decreased(ReplicaSetImage set, int partition) {
    Predicate<Integer> isCorrupt = node -> usage.isCorrupt(topic.id(), partition, node);
    List<Integer> target = new ArrayList<>(set.replicas());
    Comparator<Integer> expendability =
        Comparator.<Integer, Boolean>comparing(node -> !set.isr().contains(node))
            .thenComparing(node -> !model.image.canLead(node))
            .thenComparing(isCorrupt::test)
            .thenComparing(model.image.balance()::isDecommissioning)
            .thenComparingInt(node -> model.replicasInRack(target, model.node(node)))
            .thenComparing(node -> !node.equals(set.replicas().getFirst()))
            .thenComparingLong(node -> model.node(node).replicas.amount);
    while (target.size() > factor) {
      target.removeAll(List.of(Collections.max(target, expendability)));
    }
    if (target.stream().allMatch(isCorrupt) && !set.replicas().stream().allMatch(isCorrupt)) {
      throw invalid(
          "Partition %s-%d would keep only corrupt replicas, on node(s) %s: start its other replicas, and retry when 'bin/milena scrub' shows that the corruption is repaired"
              .formatted(topic.name(), partition, target));
    }
    return List.copyOf(target);
  }

  private static ApiException invalid(String message) {
    return Errors.INVALID_REPLICATION_FACTOR.exception(message);
  }
}
