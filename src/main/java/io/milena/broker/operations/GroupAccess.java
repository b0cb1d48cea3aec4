package io.milena.broker.operations;

import io.milena.common.notation.Utf8;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Blocking access to groups and the offsets of their partitions, with the user's permissions. A
 * method that fails throws an exception that its implementer knows how to report.
 */
public interface GroupAccess {
  /** Returns the number of partitions of a topic, or 0 if it does not exist. */
  int partitionCount(String topic);

  /**
   * Returns the {@linkplain #memberName names} of the members of a group that is not a share group.
   */
  List<String> members(String group);

  /** Returns the names of the members, or empty if there is no share group with this ID. */
  Optional<List<String>> shareMembers(String group);

  /** Returns the name by which an operator can find a member's process. */
  static String memberName(String clientId, String host) {
    return Utf8.printable(clientId) + " at " + host.replace("/", "");
  }

  /** Returns the names of the settings that were set for a group ID, whose group need not exist. */
  Set<String> settingNames(String group);

  /** Returns the committed offsets. Partitions without one are omitted. */
  Map<TopicPartition, Long> committed(String group);

  /** Commits offsets for a group without members. */
  void commit(String group, Map<TopicPartition, Long> offsets);

  /** Returns the start offset of each partition for which a share group has state. */
  Map<TopicPartition, Long> startOffsets(String group);

  /** Replaces the state of partitions in a share group without members. */
  void setStartOffsets(String group, Map<TopicPartition, Long> offsets);

  /**
   * Returns the first offset at or after a time in each partition. If there is no such record, the
   * result is -1 or the high watermark.
   *
   * @param timestampMs milliseconds since the epoch, or the special timestamp of ListOffsets for
   *     the earliest or the latest offset
   */
  Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions, long timestampMs);

  /** Works like {@link #offsets}, but omits the partitions that are offline instead of failing. */
  Map<TopicPartition, Long> onlineOffsets(Collection<TopicPartition> partitions, long timestampMs);

  /**
   * Returns the partitions in which the position is valid, and is followed only by transaction
   * markers up to the end offset. A partition is omitted if that cannot be determined.
   */
  Set<TopicPartition> drained(Map<TopicPartition, Long> positions, Map<TopicPartition, Long> ends);

  /** Returns offsets without those of deleted topics, which a coordinator may still store. */
  default Map<TopicPartition, Long> withoutDeletedTopics(Map<TopicPartition, Long> offsets) {
    Map<String, Integer> counts = new HashMap<>();
    Map<TopicPartition, Long> existing = new HashMap<>(offsets);
    existing
        .keySet()
        .removeIf(
            each -> each.partition() >= counts.computeIfAbsent(each.topic(), this::partitionCount));
    return existing;
  }
}
