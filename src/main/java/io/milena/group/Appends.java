package io.milena.group;

import io.milena.coordinator.Effects;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The appends that a group has in flight, in the order in which they were started. */
final class Appends {

  private final Map<Long, PendingAppend> inFlight = new LinkedHashMap<>();
  private long nextId;

  void begin(Effects out, PendingAppend append) {
    long id = nextId++;
    inFlight.put(id, append);
    out.append(id, append.records(), append.producer());
  }

  PendingAppend end(long appendId) {
    @Nullable PendingAppend append = inFlight.remove(appendId);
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

  /** Returns true while the assignment of the given generation is being written. */
  boolean hasAssignmentOf(int generation) {
    return inFlight.values().stream()
        .anyMatch(append ->
            append instanceof PendingAppend.Assignment assignment
                && assignment.generation() == generation);
  }

  /** Returns the partitions with an offset commit in flight. A deletion must cover these too. */
  Set<TopicPartition> partitionsBeingStored() {
    Set<TopicPartition> partitions = new HashSet<>();
    for (PendingAppend append : inFlight.values()) {
      for (GroupRecord record : append.records()) {
        if (record instanceof GroupRecord.OffsetStored stored) {
          partitions.add(stored.partition());
        }
      }
    }
    return partitions;
  }
}
