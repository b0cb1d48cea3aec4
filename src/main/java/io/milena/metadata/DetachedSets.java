package io.milena.metadata;

import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Moves partitions from a shared replica set to a detached one, and merges them back later.
 *
 * <p>Partitions are detached while they are being reassigned, while they are offline on a node that
 * can still serve the rest of their set, or after an unclean election that did not apply to the
 * rest of their set. Partitions that are detached together for the same reason share one set.
 */
final class DetachedSets {

  private DetachedSets() {}

  /**
   * Moves partitions of one set to a new one with the same replicas.
   *
   * @return the new set
   */
  static ReplicaSetImage split(
      Draft draft, ReplicaSetImage from, Map<Uuid, List<Integer>> partitions) {
    return detach(
        draft, from, partitions, from.replicas(), from.addingReplicas(), from.removingReplicas());
  }

  /**
   * Moves partitions of one set to a new detached set. The old set is removed if it was also
   * detached and is now empty.
   *
   * @return the new set
   */
  static ReplicaSetImage detach(
      Draft draft,
      ReplicaSetImage from,
      Map<Uuid, List<Integer>> partitions,
      List<Integer> replicas,
      List<Integer> adding,
      List<Integer> removing) {
    ReplicaSetImage detached =
        Leadership.detached(
            draft.image().next().replicaSetId(),
            from,
            replicas,
            adding,
            removing,
            canLead(draft.image()));
    draft.add(new MetadataRecord.ReplicaSetChanged(detached));
    move(draft, partitions, detached.id());
    if (from.detached() && ReplicaSets.isEmpty(draft.image(), from.id())) {
      draft.add(new MetadataRecord.ReplicaSetRemoved(from.id()));
    }
    return detached;
  }

  /**
   * Completes finished reassignments and merges detached partitions back into the shared set that
   * has the same replicas.
   */
  static void review(Draft draft, Map<String, String> nodeConfig) {
    TreeMap<Integer, ReplicaSetImage> sets = new TreeMap<>(draft.image().replicaSets());
    boolean changed = false;
    for (ReplicaSetImage each : sets.values()) {
      @Nullable ReplicaSetImage set = draft.image().replicaSets().get(each.id());
      if (set == null || !set.detached()) {
        continue;
      }
      if (set.isReassigning()) {
        ReplicaSetImage done =
            Leadership.completed(set, canLead(draft.image()), draft.image().nodes()::containsKey)
                .orElse(null);
        if (done == null) {
          continue;
        }
        draft.add(new MetadataRecord.ReplicaSetChanged(done));
        set = done;
        changed = true;
      }
      changed |= mergeBack(draft, set);
    }
    if (changed) {
      ReplicaSets.reviewEligibility(draft, nodeConfig);
    }
  }

  /**
   * Tries to merge a detached set into the shared set with the same replicas, or to make it that
   * shared set. Returns whether it succeeded.
   */
  private static boolean mergeBack(Draft draft, ReplicaSetImage detached) {
    if (!detached.offline().isEmpty()) {
      return false;
    }
    ReplicaSetImage home = draft.replicaSets().find(detached.replicas());
    if (home != null && !ReplicaSets.isEmpty(draft.image(), home.id())) {
      ReplicaSetImage merged = Leadership.merged(home, detached).orElse(null);
      if (merged == null) {
        if (home.isPlaced() && home.leader() != detached.leader()) {
          // Clear the load-based placement, or the two sets might never have the same leader.
          draft.add(
              new MetadataRecord.ReplicaSetChanged(
                  Leadership.withPlacedLeader(home, ReplicaSetImage.NO_LEADER)));
        }
        return false;
      }
      draft.add(new MetadataRecord.ReplicaSetChanged(merged));
      move(draft, ReplicaSets.partitionsOf(draft.image(), detached.id()), home.id());
      draft.add(new MetadataRecord.ReplicaSetRemoved(detached.id()));
      return true;
    }
    if (home != null) {
      draft.add(new MetadataRecord.ReplicaSetRemoved(home.id()));
    }
    ReplicaSetImage attached = Leadership.attached(detached);
    draft.add(new MetadataRecord.ReplicaSetChanged(attached));
    draft.replicaSets().attached(attached);
    return true;
  }

  private static void move(Draft draft, Map<Uuid, List<Integer>> partitions, int setId) {
    new TreeMap<>(partitions)
        .forEach((topicId, indexes) -> {
          Map<Integer, Integer> moves = new HashMap<>();
          indexes.forEach(partition -> moves.put(partition, setId));
          draft.add(new MetadataRecord.PartitionsMoved(topicId, moves));
        });
  }

  /** Groups the partitions that exist by the ID of their set, for the sets that match a filter. */
  static Map<Integer, Map<Uuid, List<Integer>>> bySet(
      MetadataImage image, List<TopicPartitions> partitions, Predicate<ReplicaSetImage> filter) {
    Map<Integer, Map<Uuid, List<Integer>>> bySet = new TreeMap<>();
    for (TopicPartitions reported : partitions) {
      TopicImage topic = image.topic(reported.topicId());
      if (topic == null) {
        continue;
      }
      for (int index : reported.partitions().stream().distinct().sorted().toList()) {
        if (index < 0 || index >= topic.partitions().size()) {
          continue;
        }
        ReplicaSetImage set = image.replicaSetOf(topic.partitions().get(index));
        if (filter.test(set)) {
          bySet
              .computeIfAbsent(set.id(), _ -> new TreeMap<>())
              .computeIfAbsent(topic.id(), _ -> new ArrayList<>())
              .add(index);
        }
      }
    }
    return bySet;
  }

  /** Returns whether some partitions of a set are all that it has. */
  static boolean isWhole(
      MetadataImage image, ReplicaSetImage set, Map<Uuid, List<Integer>> members) {
    return members.values().stream().mapToInt(List::size).sum()
        == ReplicaSets.size(image, set.id());
  }

  /**
   * Looks up a partition.
   *
   * @throws Rejection with Kafka's message if the partition does not exist
   */
  static PartitionImage existing(MetadataImage image, TopicPartition partition) {
    TopicImage topic = image.topic(partition.topic());
    if (topic == null) {
      throw new Rejection(
          Errors.UNKNOWN_TOPIC_OR_PARTITION, "No such topic as " + partition.topic());
    }
    if (partition.partition() < 0 || partition.partition() >= topic.partitions().size()) {
      throw new Rejection(Errors.UNKNOWN_TOPIC_OR_PARTITION, "No such partition as " + partition);
    }
    return topic.partitions().get(partition.partition());
  }

  private static IntPredicate canLead(MetadataImage image) {
    return node -> image.canLead(node);
  }
}
