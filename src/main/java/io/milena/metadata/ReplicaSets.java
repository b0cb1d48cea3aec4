package io.milena.metadata;

import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.MinimumBySet;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The replica sets of a draft, by their list of replicas: partitions of the same list share one.
 */
public final class ReplicaSets {

  /**
   * Sets without a partition that are kept, as the next topic will want them. Above that all of
   * them go: lists given by hand must not pile up.
   */
  static final int EMPTY_SETS_MAX = 64;

  private final Draft draft;
  private final Map<List<Integer>, Integer> idsByReplicas = new HashMap<>();

  ReplicaSets(Draft draft) {
    this.draft = draft;
    for (ReplicaSetImage set : draft.image().replicaSets().values()) {
      if (!set.detached()) {
        // Two sets of one list cannot arise here; were there two, the older one is taken.
        idsByReplicas.merge(set.replicas(), set.id(), Math::min);
      }
    }
  }

  /** The set of these replicas where partitions are placed; null if there is none. */
  @Nullable ReplicaSetImage find(List<Integer> replicas) {
    Integer id = idsByReplicas.get(replicas);
    return id == null ? null : draft.image().replicaSets().get(id);
  }

  /** A set is the one of its replicas from now on: partitions are placed in it. */
  void attached(ReplicaSetImage set) {
    idsByReplicas.put(set.replicas(), set.id());
  }

  /** The id of the set of these replicas, which is made if there is none. */
  int idOf(List<Integer> replicas) {
    Integer id = idsByReplicas.get(replicas);
    if (id == null) {
      id = draft.image().next().replicaSetId();
      MetadataImage image = draft.image();
      draft.add(
          new MetadataRecord.ReplicaSetChanged(
              Leadership.create(id, replicas, node -> image.canLead(node))));
      idsByReplicas.put(List.copyOf(replicas), id);
    }
    return id;
  }

  /**
   * The smallest {@code min.insync.replicas} among the topics of each set; absent for sets without
   * a partition, and where the cluster keeps no eligible replicas. Absent means 1.
   */
  static Map<Integer, Integer> minIsrBySet(MetadataImage image, Map<String, String> nodeConfig) {
    // Before KIP-966 only the last in-sync replica remains eligible.
    return ClusterFeatures.keepsEligibleReplicas(image)
        ? MinimumBySet.of(image, nodeConfig, Math::min)
        : Map.of();
  }

  /**
   * After a topic or a configuration changed: ends the eligibility of replicas that the ISR may now
   * leave behind.
   */
  static void reviewEligibility(Draft draft, Map<String, String> nodeConfig) {
    List<ReplicaSetImage> withElr =
        draft.image().replicaSets().values().stream()
            .filter(set -> !set.elr().isEmpty())
            .sorted(Comparator.comparingInt(ReplicaSetImage::id))
            .toList();
    if (withElr.isEmpty()) {
      return;
    }
    Map<Integer, Integer> minIsr = minIsrBySet(draft.image(), nodeConfig);
    for (ReplicaSetImage set : withElr) {
      ReplicaSetImage next = Leadership.withMinIsr(set, minIsr.getOrDefault(set.id(), 1));
      if (!next.equals(set)) {
        draft.add(new MetadataRecord.ReplicaSetChanged(next));
      }
    }
  }

  /**
   * The sets in which every partition is of a topic of which a node has on disk what it
   * acknowledges ({@code durability=fsync}): by the settings of that very node, in the life that is
   * meant.
   */
  static Set<Integer> durableSets(MetadataImage image, NodeImage node) {
    Set<Integer> durable = new HashSet<>(image.replicaSets().keySet());
    for (TopicImage topic : image.topicsById().values()) {
      if (!EffectiveConfigs.isFsync(image, node, topic.name())) {
        topic.partitions().forEach(partition -> durable.remove(partition.replicaSetId()));
      }
    }
    return durable;
  }

  /** How many partitions are in the set. */
  static int size(MetadataImage image, int setId) {
    return image.topics().partitionsBySet().getOrDefault(setId, 0);
  }

  /** Whether no partition is in the set. */
  static boolean isEmpty(MetadataImage image, int setId) {
    return !image.topics().partitionsBySet().containsKey(setId);
  }

  /** The partitions of a set, by topic. */
  static Map<Uuid, List<Integer>> partitionsOf(MetadataImage image, int setId) {
    Map<Uuid, List<Integer>> partitions = new TreeMap<>();
    for (TopicImage topic : image.topicsById().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (partition.replicaSetId() == setId) {
          partitions.computeIfAbsent(topic.id(), _ -> new ArrayList<>()).add(partition.partition());
        }
      }
    }
    return partitions;
  }

  /** After topics were deleted: removes the sets without a partition, if there are many. */
  static void removeEmpty(Draft draft) {
    Map<Integer, ReplicaSetImage> empty = new TreeMap<>(draft.image().replicaSets());
    empty.keySet().removeAll(draft.image().topics().partitionsBySet().keySet());
    boolean many = empty.size() > EMPTY_SETS_MAX;
    for (ReplicaSetImage set : empty.values()) {
      if (many || set.detached()) {
        draft.add(new MetadataRecord.ReplicaSetRemoved(set.id()));
      }
    }
  }
}
