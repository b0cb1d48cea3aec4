package io.milena.broker.group.assignor;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/** A partition of a topic that is identified by its ID. */
public record PartitionId(Uuid topicId, int index) implements Comparable<PartitionId> {

  @Override
  public int compareTo(PartitionId other) {
    int byTopic = topicId.compareTo(other.topicId);
    return byTopic != 0 ? byTopic : Integer.compare(index, other.index);
  }

  /** Groups partition indexes by topic ID. Both are in ascending order. */
  public static SortedMap<Uuid, List<Integer>> byTopic(Collection<PartitionId> partitions) {
    SortedMap<Uuid, List<Integer>> topics = new TreeMap<>();
    for (PartitionId partition : partitions) {
      topics.computeIfAbsent(partition.topicId, _ -> new ArrayList<>()).add(partition.index);
    }
    topics.values().forEach(Collections::sort);
    return topics;
  }
}
