package io.milena.metadata.placement;

import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.SchemaValidation;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * The replicas that the cluster's own topics lack. They are created with as many as there are live
 * nodes; as others join they get more, until they have what the configuration asks for. Topics that
 * clients asked for stay as they were created.
 */
public final class InternalTopicReplicas {

  /** Partitions that get replicas at a time: each copies its log, and changes its leader epoch. */
  static final int STEP_PARTITIONS_MAX = 10;

  private static final Map<String, String> REPLICATION_FACTORS =
      Map.of(
          Topic.GROUP_METADATA_TOPIC_NAME,
          "offsets.topic.replication.factor",
          Topic.TRANSACTION_STATE_TOPIC_NAME,
          "transaction.state.log.replication.factor",
          SchemaValidation.TOPIC,
          "offsets.topic.replication.factor");

  private InternalTopicReplicas() {}

  /**
   * The reassignments to begin now: they add replicas on live nodes, and take away none but those
   * of nodes that were unregistered. Partitions that are being reassigned are left alone.
   *
   * @param nodeConfig the deciding node's configuration file
   * @return none while an earlier step is under way
   */
  public static List<Reassignment> missing(MetadataImage image, Map<String, String> nodeConfig) {
    List<Reassignment> missing = new ArrayList<>();
    REPLICATION_FACTORS.forEach((name, key) -> {
      TopicImage topic = image.topic(name);
      String factor = EffectiveConfigs.effectiveNodeValue(image, nodeConfig, key);
      if (topic != null && factor != null) {
        missing.addAll(missing(image, topic, Integer.parseInt(factor.trim())));
      }
    });
    return missing;
  }

  private static List<Reassignment> missing(
      MetadataImage image, TopicImage topic, int replicationFactor) {
    Set<Integer> live = new HashSet<>(image.nodes().keySet());
    live.removeIf(node -> !image.canLead(node));
    Set<Integer> candidates = new HashSet<>(live);
    candidates.removeIf(node -> CordonedDirs.isNodeCordoned(image, node));
    List<PartitionImage> lacking = new ArrayList<>();
    for (PartitionImage partition : topic.partitions()) {
      ReplicaSetImage set = image.replicaSetOf(partition);
      if (!live.contains(set.leader())) {
        continue; // Nobody could copy anything.
      }
      // One that waits for a node that is gone for good begins anew.
      if (!image.nodes().keySet().containsAll(set.addingReplicas()) || !set.isReassigning()) {
        if (registered(image, set).size() < replicationFactor
            && !set.replicas().containsAll(candidates)) {
          lacking.add(partition);
        }
      } else if (live.containsAll(set.addingReplicas())) {
        return List.of(); // One that waits for a node that is gone must not hold up the others.
      }
    }
    if (lacking.isEmpty()) {
      return List.of();
    }

    return lacking.stream()
        .limit(STEP_PARTITIONS_MAX)
        .map(partition -> {
          ReplicaSetImage set = image.replicaSetOf(partition);
          Placement placement =
              new Placement(
                  image.nodes().values().stream()
                      .filter(node ->
                          candidates.contains(node.id()) || set.replicas().contains(node.id()))
                      .toList());
          return new Reassignment(
              new TopicPartition(topic.name(), partition.partition()),
              Optional.of(
                  placement.withMoreLive(
                      registered(image, set),
                      set.leader(),
                      partition.partition(),
                      replicationFactor)));
        })
        .toList();
  }

  private static List<Integer> registered(MetadataImage image, ReplicaSetImage set) {
    return set.replicas().stream().filter(image.nodes()::containsKey).toList();
  }
}
