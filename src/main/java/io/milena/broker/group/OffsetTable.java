package io.milena.broker.group;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.pcollections.IntTreePMap;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The committed offsets of a group, and the offsets that are pending in open transactions. It
 * changes only by replaying records. If a partition has several committed offsets, the one written
 * last wins, regardless of the order in which their transactions end.
 */
final class OffsetTable {

  /** The heap of an offset and its map entry, without its metadata. */
  private static final long OFFSET_BYTES = 200;

  /** The heap of a topic that has offsets, without its name. */
  private static final long TOPIC_BYTES = 100;

  /** An offset that takes effect when its producer's transaction commits. */
  private record Pending(long producerId, CommittedOffset offset) {}

  /** A persistent map, so that each commit can be published without copying all other offsets. */
  private PMap<String, PMap<Integer, CommittedOffset>> offsets = TreePMap.empty();

  private long changes;
  private long heapBytes;

  /**
   * The pending offsets of each partition in log order. A later commit or tombstone for the
   * partition removes them.
   */
  private final Map<TopicPartition, List<Pending>> pending = new HashMap<>(0);

  @Nullable CommittedOffset find(String topic, int partition) {
    PMap<Integer, CommittedOffset> ofTopic = offsets.get(topic);
    return ofTopic == null ? null : ofTopic.get(partition);
  }

  boolean isEmpty() {
    return offsets.isEmpty() && pending.isEmpty();
  }

  /** Returns whether an open transaction may change this partition's offset. */
  boolean isPending(TopicPartition partition) {
    return pending.containsKey(partition);
  }

  /**
   * Returns a view of the partitions whose offset an open transaction may change. It must not be
   * modified.
   */
  Iterable<TopicPartition> pending() {
    return pending.keySet();
  }

  /** Returns a counter that increases whenever the result of {@link #all} changes. */
  long changes() {
    return changes;
  }

  /** Returns an immutable map of the committed offsets by topic and partition. */
  Map<String, ? extends Map<Integer, CommittedOffset>> all() {
    return offsets;
  }

  void forEach(BiConsumer<TopicPartition, CommittedOffset> action) {
    offsets.forEach((topic, ofTopic) ->
        ofTopic.forEach(
            (partition, offset) -> action.accept(new TopicPartition(topic, partition), offset)));
  }

  void forEachPending(BiConsumer<TopicPartition, CommittedOffset> action) {
    pending.forEach((partition, all) -> all.forEach(it -> action.accept(partition, it.offset())));
  }

  /** Returns the estimated heap of the committed and pending offsets. */
  long heapBytes() {
    return heapBytes;
  }

  /** Returns the estimated heap of an offset with this metadata. */
  static long heapBytes(String metadata) {
    // A string takes one byte for each character, unless any of them needs two.
    for (int i = 0; i < metadata.length(); i++) {
      if (metadata.charAt(i) > 0xFF) {
        return OFFSET_BYTES + 2L * metadata.length();
      }
    }
    return OFFSET_BYTES + metadata.length();
  }

  static long heapBytes(@Nullable CommittedOffset offset) {
    return offset == null ? 0 : heapBytes(offset.metadata());
  }

  private static long heapBytesOfAll(@Nullable List<Pending> written) {
    return written == null ? 0 : written.stream().mapToLong(it -> heapBytes(it.offset())).sum();
  }

  /**
   * Removes a partition's pending offsets, and stops counting them and its committed offset.
   *
   * @return the committed offsets of its topic
   */
  private PMap<Integer, CommittedOffset> supersede(TopicPartition partition) {
    heapBytes -= heapBytesOfAll(pending.remove(partition));
    PMap<Integer, CommittedOffset> ofTopic =
        offsets.getOrDefault(partition.topic(), IntTreePMap.empty());
    heapBytes -= heapBytes(ofTopic.get(partition.partition()));
    return ofTopic;
  }

  void put(TopicPartition partition, CommittedOffset offset) {
    heapBytes += heapBytes(offset);
    replace(partition.topic(), supersede(partition).plus(partition.partition(), offset));
  }

  void remove(TopicPartition partition) {
    replace(partition.topic(), supersede(partition).minus(partition.partition()));
  }

  private void replace(String topic, PMap<Integer, CommittedOffset> ofTopic) {
    int topics = offsets.size();
    offsets = ofTopic.isEmpty() ? offsets.minus(topic) : offsets.plus(topic, ofTopic);
    heapBytes += (offsets.size() - topics) * topicBytes(topic);
    changes++;
  }

  private static long topicBytes(String topic) {
    return TOPIC_BYTES + topic.length();
  }

  /** Throws {@link IllegalStateException} if {@link #heapBytes()} has drifted. For tests. */
  void checkInvariants() {
    long[] counted = {pending.values().stream().mapToLong(OffsetTable::heapBytesOfAll).sum()};
    forEach((_, offset) -> counted[0] += heapBytes(offset));
    offsets.keySet().forEach(topic -> counted[0] += topicBytes(topic));
    if (counted[0] != heapBytes) {
      throw new IllegalStateException("the offsets take " + counted[0] + ", not " + heapBytes);
    }
  }

  /** Adds an offset that was written in a transaction. */
  void addPending(TopicPartition partition, long producerId, CommittedOffset offset) {
    heapBytes += heapBytes(offset);
    pending
        .computeIfAbsent(partition, _ -> new ArrayList<>(1))
        .add(new Pending(producerId, offset));
  }

  /**
   * Returns whether the producer has pending offsets, so that {@link #end} would have an effect.
   */
  boolean hasPending(long producerId) {
    return pending.values().stream()
        .anyMatch(each -> each.stream().anyMatch(offset -> offset.producerId() == producerId));
  }

  /** Applies or discards the pending offsets of a producer whose transaction has ended. */
  void end(long producerId, boolean committed) {
    for (Map.Entry<TopicPartition, List<Pending>> entry : List.copyOf(pending.entrySet())) {
      TopicPartition partition = entry.getKey();
      List<Pending> written = entry.getValue();
      heapBytes -= heapBytesOfAll(pending.remove(partition));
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
        heapBytes += heapBytesOfAll(written);
      }
    }
  }
}
