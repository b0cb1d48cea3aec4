package io.milena.broker.group.assignor;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Balances the number of partitions per member and moves as few partitions as possible.
 *
 * <p>Members keep their partitions, free partitions go to the least loaded subscribers, and then
 * partitions move from the most to the least loaded members. In the result, no member could pass a
 * partition to a subscriber that has at least two partitions fewer. With equal subscriptions, the
 * members therefore differ by at most one partition.
 */
final class UniformAssignor {

  private static final Comparator<Owner> LEAST_LOADED_FIRST =
      Comparator.<Owner>comparingInt(owner -> owner.load).thenComparingInt(owner -> -owner.rank);

  /** A member and the partitions that it has so far. */
  private static final class Owner {
    final Subscriber member;
    final int rank;
    final SortedMap<Uuid, TreeSet<Integer>> partitions = new TreeMap<>();
    int load;

    Owner(Subscriber member, int rank) {
      this.member = member;
      this.rank = rank;
    }

    void add(PartitionId partition) {
      partitions.computeIfAbsent(partition.topicId(), _ -> new TreeSet<>()).add(partition.index());
      load++;
    }

    PartitionId removeOneOf(Uuid topic) {
      TreeSet<Integer> indexes = Objects.requireNonNull(partitions.get(topic));
      PartitionId removed = new PartitionId(topic, indexes.removeLast());
      if (indexes.isEmpty()) {
        partitions.remove(topic);
      }
      load--;
      return removed;
    }

    /**
     * Returns the topic whose transfer best evens out the two members, or null if none can move.
     */
    @Nullable Uuid topicFor(Owner receiver) {
      Uuid best = null;
      int bestSurplus = Integer.MIN_VALUE;
      for (Map.Entry<Uuid, TreeSet<Integer>> topic : partitions.entrySet()) {
        if (receiver.member.topics().contains(topic.getKey())) {
          Set<Integer> received = receiver.partitions.get(topic.getKey());
          int surplus = topic.getValue().size() - (received == null ? 0 : received.size());
          if (surplus > bestSurplus) {
            best = topic.getKey();
            bestSurplus = surplus;
          }
        }
      }
      return best;
    }
  }

  private UniformAssignor() {}

  static Map<String, Set<PartitionId>> assign(
      List<Subscriber> members, SortedMap<Uuid, Integer> partitionCounts) {
    List<Owner> owners = new ArrayList<>(members.size());
    Set<PartitionId> kept = new HashSet<>();
    for (Subscriber member : members) {
      Owner owner = new Owner(member, owners.size());
      owners.add(owner);
      for (PartitionId partition : member.previous()) {
        if (member.topics().contains(partition.topicId())
            && partition.index() < partitionCounts.getOrDefault(partition.topicId(), 0)
            && kept.add(partition)) {
          owner.add(partition);
        }
      }
    }
    assignFreePartitions(owners, partitionCounts, kept);
    balance(owners);
    Map<String, Set<PartitionId>> result = new HashMap<>();
    for (Owner owner : owners) {
      Set<PartitionId> partitions = new HashSet<>();
      owner.partitions.forEach(
          (topic, indexes) -> indexes.forEach(it -> partitions.add(new PartitionId(topic, it))));
      result.put(owner.member.memberId(), partitions);
    }
    return result;
  }

  /**
   * Starts with the topics that have the fewest subscribers, because they leave the least choice.
   */
  private static void assignFreePartitions(
      List<Owner> owners, SortedMap<Uuid, Integer> partitionCounts, Set<PartitionId> kept) {
    record Free(List<PartitionId> partitions, List<Owner> subscribers) {}
    List<Free> topics = new ArrayList<>();
    partitionCounts.forEach((topic, count) -> {
      List<PartitionId> free =
          IntStream.range(0, count)
              .mapToObj(index -> new PartitionId(topic, index))
              .filter(partition -> !kept.contains(partition))
              .toList();
      if (!free.isEmpty()) {
        topics.add(
            new Free(
                free, owners.stream().filter(it -> it.member.topics().contains(topic)).toList()));
      }
    });
    topics.removeIf(topic -> topic.subscribers().isEmpty());
    topics.sort(Comparator.comparingInt(topic -> topic.subscribers().size()));
    for (Free topic : topics) {
      PriorityQueue<Owner> subscribers = new PriorityQueue<>(LEAST_LOADED_FIRST);
      subscribers.addAll(topic.subscribers());
      for (PartitionId partition : topic.partitions()) {
        Owner owner = subscribers.remove();
        owner.add(partition);
        subscribers.add(owner);
      }
    }
  }

  /** Ends because each move lowers the sum of the squared loads. */
  private static void balance(List<Owner> owners) {
    boolean hasMoved = true;
    while (hasMoved) {
      hasMoved = false;
      TreeSet<Owner> byLoad = new TreeSet<>(LEAST_LOADED_FIRST);
      byLoad.addAll(owners);
      while (!byLoad.isEmpty()) {
        // A member that cannot give up a partition is left out until the next pass.
        Owner donor = byLoad.removeLast();
        if (moveOne(donor, byLoad)) {
          byLoad.add(donor);
          hasMoved = true;
        }
      }
    }
  }

  private static boolean moveOne(Owner donor, SortedSet<Owner> receivers) {
    Set<Set<Uuid>> tried = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Owner receiver : receivers) {
      if (receiver.load + 1 >= donor.load) {
        break;
      }
      Uuid topic = tried.add(receiver.member.topics()) ? donor.topicFor(receiver) : null;
      if (topic != null) {
        move(donor.removeOneOf(topic), receiver, receivers);
        return true;
      }
    }
    return false;
  }

  /** Reinserts the receiver, because its load determines its position. */
  private static void move(PartitionId partition, Owner receiver, SortedSet<Owner> byLoad) {
    byLoad.remove(receiver);
    receiver.add(partition);
    byLoad.add(receiver);
  }
}
