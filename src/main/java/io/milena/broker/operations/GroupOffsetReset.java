package io.milena.broker.operations;

import static org.apache.kafka.common.requests.ListOffsetsRequest.EARLIEST_TIMESTAMP;
import static org.apache.kafka.common.requests.ListOffsetsRequest.LATEST_TIMESTAMP;

import io.milena.common.PartitionOrder;
import io.milena.common.notation.InputException;
import io.milena.common.notation.StartOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Resets the committed offsets of a group, or the start offsets of a share group, by the rules of
 * {@code kafka-consumer-groups --reset-offsets} (KIP-122). The group must have no members, even for
 * a dry run. An offset outside its partition is replaced by the closest valid one. If the offset of
 * any partition cannot be determined, nothing is changed.
 *
 * @param selection the partitions to reset, or null for all partitions of the topics in which the
 *     group has an offset. A shift then omits the partitions without one.
 */
public record GroupOffsetReset(
    String group, Target target, @Nullable List<Selection> selection, boolean isDryRun) {
  private static final int NAMED_MEMBERS_MAX = 5;

  /** The way in which the new offsets are chosen. */
  public sealed interface Target {}

  /** The same position in every partition. */
  public record To(StartOffset position) implements Target {}

  /** A positive or negative shift from the current offsets, which every partition must have. */
  public record Shift(long by) implements Target {}

  /** The offsets of an earlier dry run, which are applied exactly or not at all. */
  public record Exactly(Map<TopicPartition, Long> offsets) implements Target {}

  /** One partition of a topic, or all its partitions if {@code partition} is null. */
  public record Selection(String topic, @Nullable Integer partition) {}

  /**
   * The reset of one partition.
   *
   * @param before the previous offset, or null if the group had none
   * @param requested the offset that the target specifies, which may be out of range
   * @param start the log start offset
   * @param end the high watermark
   */
  public record Change(
      TopicPartition partition, @Nullable Long before, long requested, long start, long end) {
    /** Returns the new offset. */
    public long after() {
      return StartOffset.within(requested, start, end);
    }
  }

  /**
   * Computes the new offsets and, unless this is a dry run, stores them.
   *
   * @return the changes, ordered by partition
   * @throws OperationException if the group has members, or a partition or a required offset does
   *     not exist
   */
  public List<Change> run(GroupAccess access) {
    Optional<List<String>> shareMembers = access.shareMembers(group);
    List<String> members = shareMembers.orElseGet(() -> access.members(group));
    if (!members.isEmpty()) {
      int unnamed = members.size() - NAMED_MEMBERS_MAX;
      throw new OperationException(
          Errors.NON_EMPTY_GROUP,
          "group '%s' still has members (%s%s): stop them first, or they would overwrite the reset"
              .formatted(
                  group,
                  members.stream()
                      .sorted()
                      .limit(NAMED_MEMBERS_MAX)
                      .collect(Collectors.joining(", ")),
                  unnamed > 0 ? " and " + unnamed + " more" : ""));
    }
    Map<TopicPartition, Long> before =
        shareMembers.isPresent() ? access.startOffsets(group) : access.committed(group);
    List<Change> changes = changes(access, partitions(access, before), before);
    if (isDryRun) {
      return changes;
    }
    Map<TopicPartition, Long> after =
        changes.stream().collect(Collectors.toMap(Change::partition, Change::after));
    // Committed offsets would make a new group a consumer group, which no worker could join.
    if (shareMembers.isPresent() || (before.isEmpty() && hasShareSettings(access))) {
      access.setStartOffsets(group, after);
    } else {
      access.commit(group, after);
    }
    return changes;
  }

  private boolean hasShareSettings(GroupAccess access) {
    return access.settingNames(group).stream().anyMatch(name -> name.startsWith("share."));
  }

  private Set<TopicPartition> partitions(GroupAccess access, Map<TopicPartition, Long> before) {
    Set<TopicPartition> partitions = new TreeSet<>(PartitionOrder.BY_TOPIC);
    if (selection == null && target instanceof Shift) {
      partitions.addAll(access.withoutDeletedTopics(before).keySet());
    } else if (selection == null) {
      access.withoutDeletedTopics(before).keySet().stream()
          .map(TopicPartition::topic)
          .distinct()
          .forEach(topic ->
              partitions.addAll(resolve(new Selection(topic, null), access.partitionCount(topic))));
    } else {
      selection.forEach(
          each -> partitions.addAll(resolve(each, access.partitionCount(each.topic()))));
    }
    if (partitions.isEmpty()) {
      throw new OperationException(
          Errors.RESOURCE_NOT_FOUND,
          "group '%s' has no matching committed offsets: specify the topics to reset"
              .formatted(group));
    }
    return partitions;
  }

  private static List<TopicPartition> resolve(Selection selected, int count) {
    String topic = selected.topic();
    Integer partition = selected.partition();
    if (count == 0) {
      throw new OperationException(
          Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic '" + topic + "'");
    }
    if (partition == null) {
      return IntStream.range(0, count).mapToObj(each -> new TopicPartition(topic, each)).toList();
    }
    if (partition < 0 || partition >= count) {
      throw new OperationException(
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "topic '%s' has no partition %d: it has 0 to %d".formatted(topic, partition, count - 1));
    }
    return List.of(new TopicPartition(topic, partition));
  }

  private List<Change> changes(
      GroupAccess access, Set<TopicPartition> partitions, Map<TopicPartition, Long> before) {
    Map<TopicPartition, Long> starts = access.offsets(partitions, EARLIEST_TIMESTAMP);
    Map<TopicPartition, Long> ends = access.offsets(partitions, LATEST_TIMESTAMP);
    if (target instanceof To(StartOffset position)) {
      position.rejectBeyondEnd(ends.values(), StartOffset.TIMESTAMP_MIN_MS);
    }
    Map<TopicPartition, Long> atTime =
        target instanceof To(StartOffset.AtTime(long timestampMs))
            ? access.offsets(partitions, timestampMs)
            : Map.of();
    List<Change> changes = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      long start = starts.getOrDefault(partition, 0L);
      long end = Math.max(start, ends.getOrDefault(partition, start));
      long requested =
          switch (target) {
            case To(StartOffset position) ->
                position.wanted(start, end, atTime.getOrDefault(partition, -1L));
            case Shift(long by) -> shifted(partition, before.get(partition), by);
            case Exactly(var offsets) -> existing(partition, offsets, start, end);
          };
      changes.add(new Change(partition, before.get(partition), requested, start, end));
    }
    return changes;
  }

  private static long existing(
      TopicPartition partition, Map<TopicPartition, Long> offsets, long start, long end) {
    long offset = offsets.getOrDefault(partition, -1L);
    if (offset < start || offset > end) {
      throw new InputException(
          "%s now has the offsets %d to %d, and not %d, so nothing was reset: preview the reset again"
              .formatted(partition, start, end, offset));
    }
    return offset;
  }

  private long shifted(TopicPartition partition, @Nullable Long offset, long by) {
    if (offset == null) {
      throw new OperationException(
          Errors.RESOURCE_NOT_FOUND,
          "group '%s' has no committed offset for %s to shift: select only partitions that have one, or specify a position"
              .formatted(group, partition));
    }
    return offset + Math.min(by, Long.MAX_VALUE - offset);
  }
}
