package io.milena.link;

import io.milena.common.notation.Excerpts;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * The committed offsets of a group for some topics in one cluster.
 *
 * @param offsets for a share group, its start offsets
 */
public record GroupPositions(
    String id, Status status, Map<TopicPartition, OffsetAndMetadata> offsets) {

  /** The membership of a group, or the reason why its offsets cannot be copied. */
  public enum Status {
    /** The group has no members, or does not exist. */
    EMPTY,
    /** The group has members, whose subscriptions are unknown. */
    ACTIVE,
    /** A member subscribes to one of the topics. */
    SUBSCRIBED,
    /** The members subscribe only to other topics. */
    UNSUBSCRIBED,
    /** The group is a share group, whose state cannot be copied. */
    SHARE,
    /** The link may not read the offsets. */
    DENIED
  }

  /** Returns a group that does not exist. */
  public static GroupPositions absent(String id) {
    return new GroupPositions(id, Status.EMPTY, Map.of());
  }

  /** Returns whether members of the group may still commit offsets of the topics. */
  public boolean mayCommit() {
    return status == Status.SUBSCRIBED || (status == Status.ACTIVE && !offsets.isEmpty());
  }

  /** Returns whether {@link #offsets} are the committed offsets of consumers. */
  boolean isReadable() {
    return status != Status.SHARE && status != Status.DENIED;
  }

  Map<String, Map<TopicPartition, OffsetAndMetadata>> byTopic() {
    return offsets.entrySet().stream()
        .collect(
            Collectors.groupingBy(
                each -> each.getKey().topic(),
                Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
  }

  /** Names some of the partitions for a message. */
  public String describePartitions() {
    return offsets.isEmpty()
        ? "these topics"
        : Excerpts.list(offsets.keySet().stream().map(TopicPartition::toString).sorted().toList());
  }
}
