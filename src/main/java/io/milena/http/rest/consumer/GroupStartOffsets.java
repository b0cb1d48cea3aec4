package io.milena.http.rest.consumer;

import io.milena.http.PartitionOffsets;
import io.milena.http.group.Groups;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Determines the start offsets of a group's consumer: the committed offsets, or the log start or
 * end for partitions without one. A topic that was recreated after the consumer started to read it
 * contains only new records, so it is read from the beginning. A partition whose offset is being
 * committed by an open transaction has no start offset until that transaction ends (KIP-447).
 */
final class GroupStartOffsets implements ConsumerAssignment.StartOffsetLookup {

  private final String group;
  private final boolean fromEarliest;
  private final Groups groups;
  private final PartitionOffsets offsets;
  private final Function<String, @Nullable Uuid> topicIds;

  /** The ID that each topic had when its start offsets were first looked up. */
  private final Map<String, Uuid> topics = new ConcurrentHashMap<>();

  /**
   * Creates the lookup.
   *
   * @param fromEarliest whether partitions without a committed offset are read from the log start
   * @param topicIds returns the current ID of a topic, or null if the topic does not exist
   */
  GroupStartOffsets(
      String group,
      boolean fromEarliest,
      Groups groups,
      PartitionOffsets offsets,
      Function<String, @Nullable Uuid> topicIds) {
    this.group = group;
    this.fromEarliest = fromEarliest;
    this.groups = groups;
    this.offsets = offsets;
    this.topicIds = topicIds;
  }

  @Override
  public CompletionStage<Void> find(
      List<TopicPartition> partitions, Consumer<Map<TopicPartition, Long>> found) {
    return groups
        .stableOrPending(group, partitions)
        .thenCompose(fetched -> {
          Map<TopicPartition, Long> begin = new HashMap<>();
          fetched.committed().forEach((partition, offset) -> begin.put(partition, offset.offset()));
          found.accept(begin);
          List<TopicPartition> first = new ArrayList<>();
          List<TopicPartition> last = new ArrayList<>();
          for (TopicPartition each : partitions) {
            boolean recreated = isRecreated(each.topic());
            if (!begin.containsKey(each) && !fetched.pending().contains(each)) {
              (recreated || fromEarliest ? first : last).add(each);
            }
          }
          CompletionStage<Void> ends = offsets.now(last, PartitionOffsets.LATEST, true, found);
          return offsets.now(first, PartitionOffsets.EARLIEST, true, found).thenCompose(_ -> ends);
        });
  }

  private boolean isRecreated(String topic) {
    Uuid present = topicIds.apply(topic);
    Uuid before = present == null ? null : topics.putIfAbsent(topic, present);
    return before != null && !before.equals(present);
  }
}
