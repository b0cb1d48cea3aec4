package io.milena.share.group;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * The {@code simple} assignor (KIP-932). Every member gets all partitions of its topics, because a
 * client fetches only from its assignment: a partition whose members are all busy would keep its
 * records from the idle ones.
 *
 * <p>If that would exceed {@link #PAIRS_MAX} or {@link #MEMBER_PARTITIONS_MAX}, the members get
 * overlapping windows of each topic's partitions, which are as wide as those limits allow. The
 * windows move on with each epoch, so every member reaches every partition.
 */
final class SimpleAssignor {

  static final String NAME = "simple";

  /**
   * Limits the pairs of a member and a partition, each of which takes memory in a share session.
   */
  static final int PAIRS_MAX = 20_000;

  /** Limits the partitions of a member to half of what its share session can have. */
  private static final int MEMBER_PARTITIONS_MAX = 5_000;

  /** A topic with its assignable partitions and the IDs of the members that subscribe to it. */
  record Topic(Uuid id, Set<Integer> partitions, List<String> subscribers) {}

  private SimpleAssignor() {}

  /** Returns the assignment of each member that subscribes to one of the topics. */
  static Map<String, Assignment> assign(Collection<Topic> topics, int epoch) {
    double fraction = affordableFraction(topics);
    Map<String, Map<Uuid, List<Integer>>> byMember = new HashMap<>();

    for (Topic topic : topics) {
      List<Integer> partitions = topic.partitions().stream().sorted().toList();
      int count = partitions.size();
      int members = topic.subscribers().size();
      for (int member = 0; member < members; member++) {
        int width = Math.max(Math.ceilDiv(count, members), (int) (count * fraction));
        int first = (int) (((long) member * count / members + (long) epoch * width) % count);
        byMember
            .computeIfAbsent(topic.subscribers().get(member), _ -> new HashMap<>())
            .put(
                topic.id(),
                IntStream.range(first, first + width)
                    .mapToObj(i -> partitions.get(i % count))
                    .toList());
      }
    }
    Map<String, Assignment> result = new TreeMap<>();
    byMember.forEach((id, partitions) -> result.put(id, new Assignment(partitions)));
    return result;
  }

  /** Returns whether every member gets all partitions of its topics. */
  static boolean assignsAll(Collection<Topic> topics) {
    return affordableFraction(topics) >= 1;
  }

  /**
   * Returns the fraction of its topics' partitions that each member can get, which is at most 1.
   */
  private static double affordableFraction(Collection<Topic> topics) {
    double pairs = 0;
    double partitions = 0;
    for (Topic topic : topics) {
      partitions += topic.partitions().size();
      pairs += (double) topic.partitions().size() * topic.subscribers().size();
    }
    return Math.min(1, Math.min(PAIRS_MAX / pairs, MEMBER_PARTITIONS_MAX / partitions));
  }
}
