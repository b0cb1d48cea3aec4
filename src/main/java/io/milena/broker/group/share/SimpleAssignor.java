package io.milena.broker.group.share;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * The {@code simple} assignor (KIP-932). Within each topic, every subscriber gets a partition, all
 * partitions have the same number of members, and the members' partition counts differ by at most
 * one. Members keep their previous partitions as far as these rules allow.
 */
final class SimpleAssignor {

  static final String NAME = "simple";

  /** A topic with its assignable partitions and the IDs of the members that subscribe to it. */
  record Topic(Uuid id, Set<Integer> partitions, List<String> subscribers) {}

  /** The assignment of one member while it is being computed. */
  private static final class Draft {
    final Assignment previous;
    final Map<Uuid, List<Integer>> partitions = new HashMap<>();
    List<Integer> ofTopic = new ArrayList<>();
    int inEarlierTopics;

    Draft(Assignment previous) {
      this.previous = previous;
    }
  }

  private SimpleAssignor() {}

  /** Returns the assignment of each member that subscribes to one of the topics. */
  static Map<String, Assignment> assign(
      Collection<Topic> topics, Map<String, Assignment> previous) {
    Map<String, Draft> drafts = new TreeMap<>();
    for (Topic topic : topics) {
      List<Draft> members = new ArrayList<>();
      for (String id : topic.subscribers()) {
        members.add(
            drafts.computeIfAbsent(
                id, _ -> new Draft(previous.getOrDefault(id, Assignment.EMPTY))));
      }
      if (!members.isEmpty() && !topic.partitions().isEmpty()) {
        assign(topic, members);
      }
    }
    Map<String, Assignment> result = new TreeMap<>();
    drafts.forEach((id, draft) -> result.put(id, new Assignment(draft.partitions)));
    return result;
  }

  private static void assign(Topic topic, List<Draft> members) {
    int membersPerPartition = Math.ceilDiv(members.size(), topic.partitions().size());
    int slots = membersPerPartition * topic.partitions().size();
    Map<Integer, Integer> vacancies = new LinkedHashMap<>();
    topic.partitions().forEach(partition -> vacancies.put(partition, membersPerPartition));

    int quota = slots / members.size();
    members.forEach(member -> retain(member, topic.id(), quota, vacancies));
    int remainder = slots % members.size();
    for (Draft member : members) {
      if (remainder > 0 && retain(member, topic.id(), quota + 1, vacancies)) {
        remainder--;
      }
    }
    fill(members, vacancies);

    for (Draft member : members) {
      member.partitions.put(topic.id(), member.ofTopic);
      member.inEarlierTopics += member.ofTopic.size();
      member.ofTopic = new ArrayList<>();
    }
  }

  /** Lets a member keep previous partitions up to a total, and returns whether it reached it. */
  private static boolean retain(
      Draft member, Uuid topicId, int total, Map<Integer, Integer> vacancies) {
    Set<Integer> retained = Set.copyOf(member.ofTopic);
    for (int partition : member.previous.of(topicId)) {
      if (member.ofTopic.size() < total
          && vacancies.getOrDefault(partition, 0) > 0
          && !retained.contains(partition)) {
        member.ofTopic.add(partition);
        vacancies.merge(partition, -1, Integer::sum);
      }
    }
    return member.ofTopic.size() == total;
  }

  /** Gives each vacancy to the least loaded member that does not have the partition yet. */
  private static void fill(List<Draft> members, Map<Integer, Integer> vacancies) {
    PriorityQueue<Draft> byLoad =
        new PriorityQueue<>(
            Comparator.<Draft>comparingInt(member -> member.ofTopic.size())
                .thenComparingInt(member -> member.inEarlierTopics));
    byLoad.addAll(members);
    vacancies.forEach((partition, count) -> {
      List<Draft> visited = new ArrayList<>();
      for (int open = count; open > 0; ) {
        Draft member = byLoad.remove();
        visited.add(member);
        if (!member.ofTopic.contains(partition)) {
          member.ofTopic.add(partition);
          open--;
        }
      }
      byLoad.addAll(visited);
    });
  }
}
