package io.milena.broker.monitor;

import io.milena.broker.monitor.Finding.Severity;
import io.milena.broker.monitor.Finding.Subject;
import io.milena.broker.monitor.health.NodeState;
import io.milena.broker.monitor.health.PartitionHealthIssue;
import io.milena.broker.monitor.health.PartitionState;
import io.milena.broker.monitor.health.ReplicaStallReason;
import io.milena.broker.transaction.LongTransaction;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * Explains why partitions are stalled or at risk.
 *
 * @param staticConfig the local node's static configuration, which provides the topic defaults
 * @param stallReasons the stall reasons that the nodes have reported for their replicas
 */
public record PartitionDiagnosis(
    MetadataImage image, Map<String, String> staticConfig, List<ReplicaStallReason> stallReasons) {

  /** Returns the problems of the given topics, most severe first. */
  public List<PartitionHealthIssue> issues(Collection<TopicImage> topics) {
    if (stallReasons.isEmpty()
        && image.replicaSets().values().stream().allMatch(PartitionDiagnosis::isHealthy)) {
      return List.of();
    }
    Set<String> stalled =
        stallReasons.stream().map(ReplicaStallReason::topic).collect(Collectors.toSet());
    List<PartitionState> suspects = new ArrayList<>();
    for (TopicImage topic : topics) {
      for (PartitionImage partition : topic.partitions()) {
        ReplicaSetImage set = image.replicaSetOf(partition);
        if (!isHealthy(set) || stalled.contains(topic.name())) {
          suspects.add(PartitionState.of(topic.name(), partition.partition(), set));
        }
      }
    }
    suspects.sort(Comparator.comparing(PartitionState::topic));
    Map<String, Integer> configured = new HashMap<>();
    return PartitionHealthIssue.find(
        suspects,
        nodeStates(),
        each ->
            Math.min(
                configured.computeIfAbsent(each.topic(), this::minInSync),
                setOf(each).interimMinIsr().orElse(Integer.MAX_VALUE)),
        stallReasons);
  }

  /** Returns the state of each registered node, by node ID. */
  public Map<Integer, NodeState> nodeStates() {
    Map<Integer, NodeState> nodes = new HashMap<>();
    image
        .nodes()
        .forEach((id, node) -> nodes.put(id, node.fenced() ? NodeState.FENCED : NodeState.LIVE));
    return nodes;
  }

  private static boolean isHealthy(ReplicaSetImage set) {
    return set.leader() != ReplicaSetImage.NO_LEADER && set.isr().size() == set.replicas().size();
  }

  /** Returns the configured {@code min.insync.replicas} of a topic. */
  public int minInSync(String topic) {
    String value =
        EffectiveConfigs.effectiveTopicValue(
            image, staticConfig, topic, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
    return value == null ? 1 : Integer.parseInt(value);
  }

  private ReplicaSetImage setOf(PartitionState partition) {
    TopicImage topic = Objects.requireNonNull(image.topic(partition.topic()));
    return image.replicaSetOf(topic.partitions().get(partition.partition()));
  }

  /**
   * Returns the problems as findings. Problems with the same cause form one finding, however many
   * topics they affect.
   */
  public List<Finding> findings(Collection<TopicImage> topics, ChangeTimes times) {
    return issues(topics).stream()
        .collect(
            Collectors.groupingBy(
                PartitionHealthIssue::reason, LinkedHashMap::new, Collectors.toList()))
        .values()
        .stream()
        .map(alike -> finding(alike, times))
        .toList();
  }

  private Finding finding(List<PartitionHealthIssue> alike, ChangeTimes times) {
    PartitionHealthIssue first = alike.getFirst();
    List<String> topics = alike.stream().map(PartitionHealthIssue::topic).distinct().toList();
    List<Integer> partitions =
        alike.stream().flatMap(each -> each.partitions().stream()).sorted().toList();
    String label =
        topics.size() > 1
            ? Finding.count(partitions.size(), "partition")
                + " of "
                + Finding.count(topics.size(), "topic")
            : "%s %s of %s"
                .formatted(
                    partitions.size() == 1 ? "Partition" : "Partitions",
                    PartitionHealthIssue.ranges(partitions),
                    first.topic());
    String description =
        switch (first.kind()) {
          case NO_LEADER -> "no leader";
          case DISK_FULL -> "the disk is full";
          case BELOW_MIN_IN_SYNC -> "too few replicas in sync";
          case HELD_BACK -> "held back by a replica";
          case UNDER_REPLICATED -> "a replica is missing";
        };
    String remedy =
        switch (first.kind()) {
          case NO_LEADER, DISK_FULL -> "";
          case BELOW_MIN_IN_SYNC ->
              "Restart the missing nodes, or lower `min.insync.replicas` at the cost of"
                  + " durability.";
          case HELD_BACK -> "Check that node's disk, network and log.";
          case UNDER_REPLICATED ->
              "A running node catches up automatically. Start any node that is down.";
        };
    return new Finding(
        first.kind().stopsWrites() ? Severity.CRITICAL : Severity.WARNING,
        Subject.TOPIC,
        topics,
        label + ": " + description,
        Finding.sentence(first.reason()),
        remedy,
        sinceMs(first, times));
  }

  private @Nullable Long sinceMs(PartitionHealthIssue issue, ChangeTimes times) {
    TopicImage topic = Objects.requireNonNull(image.topic(issue.topic()));
    return switch (issue.kind()) {
      case DISK_FULL, HELD_BACK -> null; // The metadata does not record these.
      case NO_LEADER, BELOW_MIN_IN_SYNC, UNDER_REPLICATED ->
          times
              .byReplicaSet()
              .get(topic.partitions().get(issue.state().partition()).replicaSetId());
    };
  }

  /** Returns the finding for an open transaction that is blocking consumers. */
  public static Finding finding(LongTransaction transaction) {
    return new Finding(
        transaction.isHanging() ? Severity.CRITICAL : Severity.WARNING,
        Subject.TOPIC,
        transaction.partitions().stream().map(TopicPartition::topic).distinct().toList(),
        "Consumers are waiting for an open transaction",
        Finding.sentence(transaction.reason()),
        transaction.isHanging()
            ? ""
            : "Check why that producer does not commit. Restarting it aborts the transaction"
                + " immediately.",
        transaction.sinceMs());
  }
}
