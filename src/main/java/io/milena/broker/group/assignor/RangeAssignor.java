package io.milena.broker.group.assignor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.apache.kafka.common.Uuid;

/**
 * Divides each topic into one contiguous range for each subscriber. Topics with the same
 * subscribers and the same number of partitions are divided alike, which joins rely on. Members are
 * ordered by instance ID, so a static member keeps its ranges when its member ID changes.
 */
final class RangeAssignor {

  private static final Comparator<Subscriber> ORDER =
      Comparator.comparing(Subscriber::instanceId, Comparator.nullsLast(String::compareTo))
          .thenComparing(Subscriber::memberId);

  private RangeAssignor() {}

  static Map<String, Set<PartitionId>> assign(
      List<Subscriber> members, SortedMap<Uuid, Integer> partitionCounts) {
    Map<String, Set<PartitionId>> result = new HashMap<>();
    Map<Uuid, List<Set<PartitionId>>> subscribers = new HashMap<>();
    for (Subscriber member : members.stream().sorted(ORDER).toList()) {
      Set<PartitionId> partitions = new HashSet<>();
      result.put(member.memberId(), partitions);
      for (Uuid topic : member.topics()) {
        subscribers.computeIfAbsent(topic, _ -> new ArrayList<>()).add(partitions);
      }
    }
    partitionCounts.forEach((topic, count) -> {
      List<Set<PartitionId>> owners = subscribers.getOrDefault(topic, List.of());
      int next = 0;
      for (int i = 0; i < owners.size() && next < count; i++) {
        int end = next + count / owners.size() + (i < count % owners.size() ? 1 : 0);
        while (next < end) {
          owners.get(i).add(new PartitionId(topic, next++));
        }
      }
    });
    return result;
  }
}
