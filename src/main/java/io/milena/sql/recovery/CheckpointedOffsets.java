package io.milena.sql.recovery;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;

/**
 * The offsets of one source in the checkpoints of a job. A restart may use any retained checkpoint,
 * so only the oldest one shows which records are no longer needed. This class is thread-safe.
 */
public final class CheckpointedOffsets {

  /** Checkpoints that keep failing are never reported, so the latest ones replace them. */
  private static final int PENDING_MAX = 16;

  private final NavigableMap<Long, Map<TopicPartition, Long>> snapshots = new TreeMap<>();
  private final NavigableSet<Long> completed = new TreeSet<>();

  /** Records the next offsets that a checkpoint contains for the partitions of one task. */
  public synchronized void onSnapshot(long checkpointId, Map<TopicPartition, Long> offsets) {
    snapshots.computeIfAbsent(checkpointId, _ -> new HashMap<>()).putAll(offsets);
    snapshots.keySet().removeIf(id -> id < checkpointId - PENDING_MAX && !completed.contains(id));
  }

  public synchronized void onComplete(long checkpointId) {
    if (snapshots.containsKey(checkpointId)) {
      completed.add(checkpointId);
      if (completed.size() > Checkpoints.RETAINED) {
        snapshots.remove(completed.removeFirst());
      }
    }
  }

  /** Returns the offsets of the newest checkpoint, which are empty until this job has one. */
  public synchronized Map<TopicPartition, Long> newest() {
    return completed.isEmpty() ? Map.of() : snapshots.getOrDefault(completed.getLast(), Map.of());
  }

  /**
   * Returns the offsets of the oldest retained checkpoint. They are empty while that may belong to
   * an earlier job.
   */
  public synchronized Map<TopicPartition, Long> oldest() {
    return completed.size() < Checkpoints.RETAINED
        ? Map.of()
        : snapshots.getOrDefault(completed.getFirst(), Map.of());
  }
}
