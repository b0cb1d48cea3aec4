package io.milena.broker.group;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.group.GroupContext.Completion;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The appends that a group has in flight. */
final class Appends {

  /**
   * An append in flight.
   *
   * @param producer the producer in whose transaction the records are written, or null
   */
  record Pending(
      List<GroupRecord> records, Effects.@Nullable Producer producer, Completion completion) {}

  private final Map<Long, Pending> inFlight = new HashMap<>();
  private long nextId;

  void begin(List<GroupRecord> records, Completion completion, Effects out) {
    begin(new Pending(records, null, completion), out);
  }

  void begin(Pending append, Effects out) {
    long id = nextId++;
    inFlight.put(id, append);
    out.append(id, append.records(), append.producer());
  }

  Pending end(long appendId) {
    Pending append = inFlight.remove(appendId);
    if (append == null) {
      throw new IllegalStateException("append " + appendId + " is not in flight");
    }
    return append;
  }

  int count() {
    return inFlight.size();
  }

  boolean isEmpty() {
    return inFlight.isEmpty();
  }

  /** Returns the partitions with an offset commit in flight. A deletion must cover these too. */
  Set<TopicPartition> partitionsBeingStored() {
    Set<TopicPartition> partitions = new HashSet<>();
    forEachOffset((partition, _) -> partitions.add(partition));
    return partitions;
  }

  void forEachOffset(BiConsumer<TopicPartition, CommittedOffset> action) {
    for (Pending append : inFlight.values()) {
      for (GroupRecord record : append.records()) {
        if (record instanceof GroupRecord.OffsetStored stored) {
          action.accept(stored.partition(), stored.offset());
        }
      }
    }
  }
}
