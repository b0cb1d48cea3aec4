package io.milena.metadata;

import static io.milena.metadata.config.ReplicaSetConfigs.SAFE_REPLICAS;
import static java.util.Objects.requireNonNull;
import static org.apache.kafka.common.config.TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

import io.milena.metadata.command.MetadataCommand.AlterReassignments;
import io.milena.metadata.command.MetadataCommand.GrowReplicas;
import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import io.milena.metadata.command.MetadataReply.ItemResult;
import io.milena.metadata.command.MetadataReply.ItemResults;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.BalanceRecord;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.InternalTopicReplicas;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Records which topics requested no replication factor, and therefore grow to the default as
 * brokers join. A topic stops growing when a client chooses its replication factor, or when it has
 * the default of a cluster with at least three brokers.
 */
final class GrowingTopics {

  /** The level of the formats that can store growing topics and interim minimums. */
  static final int FORMATS_LEVEL = 11;

  private GrowingTopics() {}

  /** Lets a topic grow, unless it cannot lack replicas. */
  static void start(Draft draft, String name, Map<String, String> nodeConfig) {
    MetadataImage image = draft.image();
    TopicImage topic = requireNonNull(image.topic(name));
    if (ClusterFeatures.formats(image) >= FORMATS_LEVEL
        && InternalTopicReplicas.replicationFactorSetting(name).isEmpty()
        && !hasGrown(image, topic, SafeDefaults.replicationFactor(image, nodeConfig))) {
      set(draft, topic.id(), true);
    }
  }

  /**
   * Lets a topic grow whose request is unknown, if it has a replica on every broker. Its creator
   * could not have chosen more, and it gains replicas only on the disks of future brokers.
   */
  static void startIfOnAllBrokers(Draft draft, String name, Map<String, String> nodeConfig) {
    MetadataImage image = draft.image();
    int brokers = CordonedDirs.uncordonedNodes(image).size();
    if (requireNonNull(image.topic(name)).partitions().stream()
        .allMatch(each -> image.replicaSetOf(each).targetReplicas().size() >= brokers)) {
      start(draft, name, nodeConfig);
    }
  }

  /** Keeps the replication factor that a client has chosen for a topic. */
  static void stop(Draft draft, Uuid topicId) {
    set(draft, topicId, false);
  }

  /** Selects the growing topics of a cluster that has just reached {@link #FORMATS_LEVEL}. */
  static void onUpgrade(Draft draft, Map<String, String> nodeConfig) {
    for (String name : new TreeMap<>(draft.image().topicsByName()).keySet()) {
      startIfOnAllBrokers(draft, name, nodeConfig);
      if (hasInterimMinIsr(draft.image(), nodeConfig, name, overrides(draft.image(), name))) {
        // A topic that already requires two replicas continues to do so.
        DetachedSets.separateByConfigs(
            draft, List.of(name), set -> Optional.of("1").filter(_ -> settled(set) == 1));
      }
    }
  }

  /** Ends the growth of the topics that have their replicas. */
  static void review(Draft draft, Map<String, String> nodeConfig) {
    MetadataImage image = draft.image();
    if (!image.balance().growingTopics().isEmpty() && image.nodes().size() >= SAFE_REPLICAS) {
      int factor = SafeDefaults.replicationFactor(image, nodeConfig);
      image.balance().growingTopics().stream()
          .filter(id -> hasGrown(image, requireNonNull(image.topic(id)), factor))
          .forEach(id -> stop(draft, id));
    }
  }

  /** Starts the moves of a step that are still current. */
  static Decision<ItemResults<TopicPartition>> grow(MetadataImage image, GrowReplicas command) {
    List<Reassignment> current = new ArrayList<>();
    List<ItemResult<TopicPartition>> results = new ArrayList<>();
    for (ReplicaMove move : command.moves()) {
      if (isCurrent(image, move)) {
        current.add(new Reassignment(move.partition(), Optional.of(move.to())));
      } else {
        results.add(
            new ItemResult<>(
                move.partition(),
                Errors.REASSIGNMENT_IN_PROGRESS,
                "Partition " + move.partition() + " was changed after its growth was planned"));
      }
    }
    Decision<ItemResults<TopicPartition>> decision =
        ReassignmentRules.alter(image, new AlterReassignments(current, true), false);
    results.addAll(decision.reply().results());
    return new Draft(decision).decided(new ItemResults<>(results));
  }

  private static boolean isCurrent(MetadataImage image, ReplicaMove move) {
    TopicImage topic = image.topic(move.partition().topic());
    int index = move.partition().partition();
    return topic != null
        && index < topic.partitions().size()
        && image.balance().growingTopics().contains(topic.id())
        && !image.balance().manualPartitions(topic.id()).contains(index)
        && image.replicaSetOf(topic.partitions().get(index)).replicas().equals(move.from());
  }

  /** Returns whether a topic gains replicas automatically. */
  static boolean grows(MetadataImage image, TopicImage topic) {
    return image.balance().growingTopics().contains(topic.id())
        || InternalTopicReplicas.replicationFactorSetting(topic.name()).isPresent();
  }

  /**
   * Returns whether a topic starts with an {@linkplain ReplicaSetImage#INTERIM_MIN_ISR interim
   * minimum} of 1. Coordinators give their topics a minimum of 2 even in a smaller cluster, where
   * the second broker would otherwise be needed for every write.
   */
  static boolean hasInterimMinIsr(
      MetadataImage image,
      Map<String, String> nodeConfig,
      String name,
      Map<String, String> overrides) {
    return ClusterFeatures.formats(image) >= FORMATS_LEVEL
        && overrides.containsKey(MIN_IN_SYNC_REPLICAS_CONFIG)
        && InternalTopicReplicas.replicationFactor(image, nodeConfig, name) >= SAFE_REPLICAS;
  }

  /** Keeps the previous default minimum for each growing partition until it has three replicas. */
  static void onMinIsrRaised(Draft draft, int previous) {
    MetadataImage image = draft.image();
    if (ClusterFeatures.formats(image) >= FORMATS_LEVEL) {
      DetachedSets.separateByConfigs(
          draft,
          image.topicsByName().values().stream()
              .filter(topic -> grows(image, topic))
              .map(TopicImage::name)
              .filter(name -> !overrides(image, name).containsKey(MIN_IN_SYNC_REPLICAS_CONFIG))
              .toList(),
          set -> Optional.of(Integer.toString(previous)).filter(_ -> settled(set) < SAFE_REPLICAS));
    }
  }

  /** Applies a minimum that a client has chosen for some topics at once. */
  static void onMinIsrChosen(Draft draft, Collection<String> topics) {
    DetachedSets.separateByConfigs(draft, topics, _ -> Optional.empty());
  }

  private static boolean hasGrown(MetadataImage image, TopicImage topic, int factor) {
    return image.nodes().size() >= SAFE_REPLICAS
        && topic.partitions().stream()
            .allMatch(each ->
                settled(image.replicaSetOf(each)) >= factor
                    || image.balance().manualPartitions(topic.id()).contains(each.partition()));
  }

  private static int settled(ReplicaSetImage set) {
    return set.replicas().size() - set.addingReplicas().size();
  }

  private static Map<String, String> overrides(MetadataImage image, String topic) {
    return image.overrides(MetadataReplay.topicResource(topic));
  }

  private static void set(Draft draft, Uuid topicId, boolean grows) {
    if (draft.image().balance().growingTopics().contains(topicId) != grows) {
      draft.add(new MetadataRecord.BalanceChanged(new BalanceRecord.GrowthChanged(topicId, grows)));
    }
  }
}
