package io.milena.link.control;

import io.milena.link.NotReadyException;
import io.milena.link.client.Brokers;
import io.milena.link.client.GroupPositions;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * Copies committed offsets in either direction. It moves an offset backwards only if that offset is
 * unchanged since the last copy, so a group that has already moved keeps its progress.
 *
 * <p>Copies run one at a time, so that a periodic one cannot overwrite the last one of a move.
 */
final class OffsetCopier {

  private record Key(String group, TopicPartition partition) {}

  /** The offsets that were last written to the destination, or found there already. */
  private final Map<Key, Long> copied = new HashMap<>();

  /**
   * Copies the offsets of all groups.
   *
   * @param ends the partitions with their end offsets in the destination, which no copy exceeds
   * @param isLast whether the applications are about to move. If so, any offset that may still
   *     change or that cannot be written causes an exception.
   * @param notes receives the groups whose offsets differ afterwards
   */
  synchronized void copy(
      Brokers from,
      Brokers to,
      Map<TopicPartition, Long> ends,
      boolean isLast,
      Collection<String> notes) {
    if (ends.isEmpty()) {
      return;
    }
    Set<String> topics =
        ends.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
    Map<String, GroupPositions> originals = GroupPositions.read(from, topics::contains, isLast);
    Map<String, GroupPositions> copies = GroupPositions.read(to, topics::contains, false);
    copied
        .keySet()
        .removeIf(key -> !originals.containsKey(key.group()) && !copies.containsKey(key.group()));
    if (isLast) {
      requireCompleteListing(from, originals.keySet(), topics);
    }
    for (GroupPositions original : originals.values()) {
      if (isLast && original.mayCommit()) {
        throw new NotReadyException(
            "the group %s still has members in the cluster that it leaves: stop them"
                .formatted(original.id()));
      }
      try {
        copyGroup(
            original,
            copies.getOrDefault(
                original.id(), new GroupPositions(original.id(), "", false, false, Map.of())),
            to,
            ends,
            notes);
      } catch (KafkaException failure) {
        if (isLast) {
          throw failure;
        }
        notes.add(String.valueOf(failure.getMessage()));
      }
    }
  }

  /** A group is in no broker's list if its coordinator moves between the requests. */
  private void requireCompleteListing(Brokers from, Set<String> listed, Set<String> topics) {
    copied.keySet().stream()
        .filter(key -> topics.contains(key.partition().topic()))
        .map(Key::group)
        .distinct()
        .filter(group ->
            !listed.contains(group) && GroupPositions.hasOffsets(from, group, topics::contains))
        .findFirst()
        .ifPresent(group -> {
          throw new NotReadyException("the coordinator of the group " + group + " is moving");
        });
  }

  /** Lets later copies replace these offsets of the destination with lower ones. */
  synchronized void markCopied(String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
    offsets.forEach(
        (partition, position) -> copied.put(new Key(group, partition), position.offset()));
  }

  private void copyGroup(
      GroupPositions original,
      GroupPositions copy,
      Brokers to,
      Map<TopicPartition, Long> ends,
      Collection<String> notes) {
    String group = original.id();
    Map<TopicPartition, OffsetAndMetadata> changes = new HashMap<>();
    original
        .offsets()
        .forEach((partition, position) -> {
          Long end = ends.get(partition);
          if (end == null) {
            return;
          }
          OffsetAndMetadata next =
              new OffsetAndMetadata(Math.min(position.offset(), end), position.metadata());
          OffsetAndMetadata present = copy.offsets().get(partition);
          if (next.equals(present)) {
            copied.put(new Key(group, partition), next.offset());
          } else if (present == null || present.offset() < next.offset()) {
            changes.put(partition, next);
          } else if (present.offset() > position.offset()
              && present.offset() != copied.getOrDefault(new Key(group, partition), -1L)) {
            notes.add(
                "the group %s keeps its own offsets of %s, which are ahead of those that would be copied"
                    .formatted(group, partition.topic()));
          } else if (position.offset() <= end && !copy.isActive()) {
            changes.put(partition, next);
          }
        });
    if (changes.isEmpty()) {
      return;
    }
    if (copy.isActive()) {
      throw new NotReadyException(
          "the offsets of the group %s cannot be copied while it has members in the cluster that it moves to"
              .formatted(group));
    }
    GroupPositions.commit(to, group, changes);
    markCopied(group, changes);
  }
}
