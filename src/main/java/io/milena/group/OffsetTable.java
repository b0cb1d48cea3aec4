package io.milena.group;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The committed offsets of a group, and those that wait for the end of a transaction. Changed by
 * replayed records only. Of several offsets for a partition that count, the one that was written
 * last is the right one, whenever their transactions end.
 */
final class OffsetTable {

  /** An offset that counts once its producer's transaction is committed. */
  private record Pending(long producerId, CommittedOffset offset) {}

  /** Persistent, so that each commit can be published without a copy of all the others. */
  private PMap<String, PMap<Integer, CommittedOffset>> offsets = TreePMap.empty();

  private long changes;

  /** In the order in which they were written; no later word about the partition is known. */
  private final Map<TopicPartition, List<Pending>> pending = new HashMap<>(0);

  @Nullable CommittedOffset find(String topic, int partition) {
    PMap<Integer, CommittedOffset> ofTopic = offsets.get(topic);
    return ofTopic == null ? null : ofTopic.get(partition);
  }

  boolean isEmpty() {
    return offsets.isEmpty() && pending.isEmpty();
  }

  /** Whether a transaction that is open may change this partition's offset. */
  boolean isPending(TopicPartition partition) {
    return pending.containsKey(partition);
  }

  /** Partitions whose offset an open transaction may change; not to be changed. */
  Iterable<TopicPartition> pending() {
    return pending.keySet();
  }

  /** Grows whenever {@link #all} becomes another. */
  long changes() {
    return changes;
  }

  /** By topic, then partition; immutable. */
  Map<String, ? extends Map<Integer, CommittedOffset>> all() {
    return offsets;
  }

  void forEach(BiConsumer<TopicPartition, CommittedOffset> action) {
    offsets.forEach((topic, ofTopic) ->
        ofTopic.forEach(
            (partition, offset) -> action.accept(new TopicPartition(topic, partition), offset)));
  }

  void put(TopicPartition partition, CommittedOffset offset) {
    pending.remove(partition);
    replace(partition.topic(), of(partition.topic()).plus(partition.partition(), offset));
  }

  void remove(TopicPartition partition) {
    pending.remove(partition);
    replace(partition.topic(), of(partition.topic()).minus(partition.partition()));
  }

  private PMap<Integer, CommittedOffset> of(String topic) {
    return offsets.getOrDefault(topic, TreePMap.empty());
  }

  private void replace(String topic, PMap<Integer, CommittedOffset> ofTopic) {
    offsets = ofTopic.isEmpty() ? offsets.minus(topic) : offsets.plus(topic, ofTopic);
    changes++;
  }

  /** An offset was written within a transaction. */
  void await(TopicPartition partition, long producerId, CommittedOffset offset) {
    pending
        .computeIfAbsent(partition, _ -> new ArrayList<>(1))
        .add(new Pending(producerId, offset));
  }

  /** Whether {@link #end} would change anything. */
  boolean awaits(long producerId) {
    return pending.values().stream()
        .anyMatch(each -> each.stream().anyMatch(offset -> offset.producerId() == producerId));
  }

  /** A producer's transaction has ended. */
  void end(long producerId, boolean committed) {
    for (Map.Entry<TopicPartition, List<Pending>> entry : List.copyOf(pending.entrySet())) {
      TopicPartition partition = entry.getKey();
      List<Pending> written = entry.getValue();
      pending.remove(partition);
      int last = written.size() - 1;
      while (last >= 0 && written.get(last).producerId() != producerId) {
        last--;
      }
      if (committed && last >= 0) {
        put(partition, written.get(last).offset());
        written.subList(0, last + 1).clear();
      } else {
        written.removeIf(offset -> offset.producerId() == producerId);
      }
      if (!written.isEmpty()) {
        pending.put(partition, written);
      }
    }
  }
}
