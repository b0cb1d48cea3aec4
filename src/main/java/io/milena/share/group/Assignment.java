package io.milena.share.group;

import io.milena.broker.coordinator.RecordReader;
import io.milena.broker.coordinator.RecordWriter;
import io.milena.broker.group.RecordValue;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/**
 * The partitions of one member. As a record, it is the member's target assignment.
 *
 * @param partitions the sorted partitions by topic ID
 */
record Assignment(Map<Uuid, List<Integer>> partitions) implements RecordValue {

  static final Assignment EMPTY = new Assignment(Map.of());

  Assignment {
    Map<Uuid, List<Integer>> sorted = new TreeMap<>();
    partitions.forEach((topic, indexes) -> {
      if (!indexes.isEmpty()) {
        sorted.put(topic, indexes.stream().sorted().toList());
      }
    });
    partitions = Collections.unmodifiableMap(sorted);
  }

  List<Integer> of(Uuid topicId) {
    return partitions.getOrDefault(topicId, List.of());
  }

  /** Returns the part of this assignment that belongs to the matching topics. */
  Assignment within(Predicate<Uuid> topics) {
    Map<Uuid, List<Integer>> some = new TreeMap<>(partitions);
    some.keySet().removeIf(topics.negate());
    return new Assignment(some);
  }

  @Override
  public void write(RecordWriter out) {
    out.compactArray(
            partitions.entrySet(),
            topic ->
                out.uuid(topic.getKey())
                    .compactArray(topic.getValue(), out::int32)
                    .noTaggedFields())
        .noTaggedFields();
  }

  static Assignment read(RecordReader in) {
    Map<Uuid, List<Integer>> partitions = new TreeMap<>();
    in.compactArray(
            () -> {
              var topic = Map.entry(in.uuid(), in.compactArray(in::int32));
              in.taggedFields();
              return topic;
            })
        .forEach(topic -> partitions.put(topic.getKey(), topic.getValue()));
    return new Assignment(partitions);
  }
}
