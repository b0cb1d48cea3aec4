package io.milena.metadata;

import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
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
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Splits replica sets, and merges those whose partitions no longer differ.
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
            // A leader that is shutting down is replaced only after a drain.
            canLead(draft.image()).or(node -> node == from.leader()));
    draft.add(new MetadataRecord.ReplicaSetChanged(detached));
    move(draft, partitions, detached.id());
    if (from.detached() && ReplicaSets.isEmpty(draft.image(), from.id())) {
      draft.add(new MetadataRecord.ReplicaSetRemoved(from.id()));
    }
    return detached;
  }

  /**
   * Returns a set that has only the given partitions of another set, and the same state. Unless the
   * caller changes it, {@link #review} merges it back.
   */
  static ReplicaSetImage isolate(
      Draft draft, ReplicaSetImage from, Map<Uuid, List<Integer>> partitions) {
    if (isWhole(draft.image(), from, partitions)) {
      return from;
    }
    ReplicaSetImage split = split(draft, from, partitions);
    ReplicaSetImage copy =
        split.next().detached(from.detached()).placedLeader(from.placedLeader()).build();
    draft.change(split, copy);
    return copy;
  }

  /**
   * Gives the partitions of some topics sets with their configs. Call this after the overrides or
   * the number of replicas of these topics have changed.
   */
  static void separateByConfigs(Draft draft, Collection<String> topics) {
    separateByConfigs(
        draft,
        topics,
        set -> Optional.ofNullable(set.configs().get(ReplicaSetImage.INTERIM_MIN_ISR)));
  }

  /**
   * Does the same, and changes the {@link ReplicaSetImage#INTERIM_MIN_ISR} of the partitions.
   *
   * @param interimMinIsr returns the new value for the partitions of a set
   */
  static void separateByConfigs(
      Draft draft,
      Collection<String> topics,
      Function<ReplicaSetImage, Optional<String>> interimMinIsr) {
    record Change(int setId, Map<String, String> configs) {}
    MetadataImage image = draft.image();
    Map<Change, Map<Uuid, List<Integer>>> changes = new LinkedHashMap<>();
    for (String name : new TreeSet<>(topics)) {
      TopicImage topic = image.topic(name);
      if (topic == null) {
        continue;
      }
      Map<String, String> overrides = image.overrides(MetadataReplay.topicResource(name));
      Map<Integer, Map<String, String>> bySet = new HashMap<>();
      for (PartitionImage partition : topic.partitions()) {
        ReplicaSetImage set = image.replicaSetOf(partition);
        Map<String, String> configs =
            bySet.computeIfAbsent(
                set.id(),
                _ -> {
                  Map<String, String> selected =
                      new HashMap<>(ReplicaSetConfigs.select(overrides, set.replicas().size()));
                  interimMinIsr
                      .apply(set)
                      .ifPresent(value -> selected.put(ReplicaSetImage.INTERIM_MIN_ISR, value));
                  return selected;
                });
        if (!configs.equals(set.configs())) {
          changes
              .computeIfAbsent(new Change(set.id(), configs), _ -> new TreeMap<>())
              .computeIfAbsent(topic.id(), _ -> new ArrayList<>())
              .add(partition.partition());
        }
      }
    }
    changes.forEach((change, partitions) -> {
      ReplicaSetImage set =
          isolate(draft, LeadershipRules.existing(image, change.setId()), partitions);
      draft.change(set, set.next().configs(change.configs()).build());
    });
  }

  /** Completes finished reassignments, and merges the sets that no longer differ. */
  static void review(Draft draft, DecisionContext context) {
    MetadataImage image = draft.image();
    List<ReplicaSetImage> completed =
        new TreeMap<>(image.replicaSets())
            .values().stream()
                .filter(ReplicaSetImage::isReassigning)
                .flatMap(set ->
                    Leadership.completed(set, canLead(image), image.nodes()::containsKey)
                        .filter(
                            done -> context.handovers().allowsFollowUp(image, set, done.leader()))
                        .stream())
                .toList();
    if (!completed.isEmpty()) {
      completed.forEach(set -> draft.add(new MetadataRecord.ReplicaSetChanged(set)));
      ReplicaSets.reviewEligibility(draft, context.nodeConfig());
    }
    ReplicaSets.byKey(draft.image(), set -> !set.isReassigning() && set.offline().isEmpty())
        .values()
        .forEach(sets -> merge(draft, sets));
  }

  /**
   * Merges sets that have the same replicas and configs. A detached set takes part when all of its
   * replicas are in sync, or when there is no shared set whose followers it could delay.
   */
  private static void merge(Draft draft, List<ReplicaSetImage> sets) {
    MetadataImage image = draft.image();
    // The partitions of the largest shared set stay where they are.
    Comparator<ReplicaSetImage> order =
        Comparator.comparing(image::isEmpty)
            .thenComparing(ReplicaSetImage::detached)
            .thenComparingInt(set -> -ReplicaSets.size(image, set.id()));
    List<Integer> shared = new ArrayList<>();
    for (ReplicaSetImage set : sets.stream().sorted(order).toList()) {
      boolean mayShare =
          !set.detached() || shared.isEmpty() || set.isr().containsAll(set.replicas());
      if (image.isEmpty(set) && !shared.isEmpty()) {
        draft.add(new MetadataRecord.ReplicaSetRemoved(set.id()));
      } else if (mayShare && !mergeInto(draft, shared, set)) {
        shared.add(set.id());
        if (set.detached()) {
          draft.change(set, set.next().detached(false).build());
        }
      }
    }
  }

  /** Merges a set into the first target that has the same state. Returns false if none has. */
  private static boolean mergeInto(Draft draft, List<Integer> targets, ReplicaSetImage set) {
    for (int target : targets) {
      Optional<ReplicaSetImage> merged =
          Leadership.merged(LeadershipRules.existing(draft.image(), target), set);
      if (merged.isPresent()) {
        draft.add(new MetadataRecord.ReplicaSetChanged(merged.get()));
        move(draft, draft.image().partitionsOf(set.id()), target);
        draft.add(new MetadataRecord.ReplicaSetRemoved(set.id()));
        return true;
      }
    }
    return false;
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
