package io.milena.metadata;

import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.MinIsrBySet;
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
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * An index of a draft's shared replica sets by replica list. Partitions with the same replica list
 * share one set.
 */
public final class ReplicaSets {

  /**
   * The maximum number of empty sets that are retained for reuse by new topics. Above it, all empty
   * sets are removed, so that sets from manual assignments do not accumulate.
   */
  static final int EMPTY_SETS_MAX = 64;

  private final Draft draft;
  private final Map<List<Integer>, Integer> idsByReplicas = new HashMap<>();

  ReplicaSets(Draft draft) {
    this.draft = draft;
    for (ReplicaSetImage set : draft.image().replicaSets().values()) {
      if (!set.detached()) {
        // Two shared sets never have the same list. If they did, the older one would be used.
        idsByReplicas.merge(set.replicas(), set.id(), Math::min);
      }
    }
  }

  /** Returns the shared set with these replicas, or null if there is none. */
  @Nullable ReplicaSetImage find(List<Integer> replicas) {
    Integer id = idsByReplicas.get(replicas);
    return id == null ? null : draft.image().replicaSets().get(id);
  }

  /** Registers a set as the shared set for its replica list. */
  void attached(ReplicaSetImage set) {
    idsByReplicas.put(set.replicas(), set.id());
  }

  /** Returns the ID of the shared set with these replicas, creating the set if necessary. */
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
   * Returns the smallest {@code min.insync.replicas} among the topics of each set. Empty sets have
   * no entry, and the map is empty if the ELR feature is disabled. A missing entry means 1.
   */
  static Map<Integer, Integer> minIsrBySet(MetadataImage image, Map<String, String> nodeConfig) {
    // Before KIP-966 only the last in-sync replica remains eligible.
    return ClusterFeatures.isElrEnabled(image)
        ? MinIsrBySet.of(image, nodeConfig, Math::min)
        : Map.of();
  }

  /**
   * Clears the ELR of each set whose ISR can now commit records without it. Call this after a topic
   * or a configuration has changed.
   */
  static void reviewEligibility(Draft draft, Map<String, String> nodeConfig) {
    List<ReplicaSetImage> withElr =
        draft.image().replicaSets().values().stream()
            .filter(set -> !set.eligibleReplicas().isEmpty())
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
   * Returns the sets in which the node flushes every partition before it acknowledges records
   * ({@code durability=fsync}), according to the settings of the given registration.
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

  /** Returns the number of partitions in the set. */
  static int size(MetadataImage image, int setId) {
    return image.topics().partitionsBySet().getOrDefault(setId, 0);
  }

  /** Returns whether the set has no partitions. */
  static boolean isEmpty(MetadataImage image, int setId) {
    return !image.topics().partitionsBySet().containsKey(setId);
  }

  /** Returns the partitions of a set, grouped by topic ID. */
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

  /**
   * Removes empty detached sets after a topic deletion, and all empty sets if there are more than
   * {@link #EMPTY_SETS_MAX}.
   */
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

  /** Removes the empty sets that match a filter. */
  static void removeEmpty(Draft draft, Predicate<ReplicaSetImage> filter) {
    for (ReplicaSetImage set : new TreeMap<>(draft.image().replicaSets()).values()) {
      if (draft.image().isEmpty(set) && filter.test(set)) {
        draft.add(new MetadataRecord.ReplicaSetRemoved(set.id()));
      }
    }
  }
}
