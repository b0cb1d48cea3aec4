package io.milena.replication.actor;

import io.milena.log.LogDirectory;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * What the checkpoint files of a log directory said when the node started: logs that were there
 * then are opened by it.
 */
final class StartCheckpoints {

  /** Nothing is known. */
  static final StartCheckpoints NONE = new StartCheckpoints();

  private final boolean cleanShutdown;
  private final Map<TopicPartition, Long> recoveryPoints;
  private final Map<TopicPartition, Long> logStartOffsets;
  private final Map<TopicPartition, Long> highWatermarks;
  private final Map<String, Uuid> topicIds;

  private StartCheckpoints() {
    this.cleanShutdown = false;
    this.recoveryPoints = new ConcurrentHashMap<>();
    this.logStartOffsets = new ConcurrentHashMap<>();
    this.highWatermarks = new ConcurrentHashMap<>();
    this.topicIds = new ConcurrentHashMap<>();
  }

  private StartCheckpoints(LogDirectory directory) {
    this.cleanShutdown = directory.wasShutDownCleanly();
    this.recoveryPoints = new ConcurrentHashMap<>(directory.recoveryPoints());
    this.logStartOffsets = new ConcurrentHashMap<>(directory.logStartOffsets());
    this.highWatermarks = new ConcurrentHashMap<>(directory.highWatermarks());
    this.topicIds = new ConcurrentHashMap<>(directory.checkpointedTopicIds());
  }

  static StartCheckpoints read(LogDirectory directory) {
    return new StartCheckpoints(directory);
  }

  /** Whether anything was said of a partition. */
  boolean knows(TopicPartition partition) {
    return recoveryPoints.containsKey(partition)
        || logStartOffsets.containsKey(partition)
        || highWatermarks.containsKey(partition);
  }

  /** Whether the last run closed every log. */
  boolean cleanShutdown() {
    return cleanShutdown;
  }

  /** What the files said, to be kept for a log that cannot be opened. */
  ReplicaHandle.Offsets offsets(TopicPartition partition) {
    return new ReplicaHandle.Offsets(
        recoveryPoints.getOrDefault(partition, 0L),
        logStartOffsets.getOrDefault(partition, 0L),
        highWatermark(partition));
  }

  long highWatermark(TopicPartition partition) {
    return highWatermarks.getOrDefault(partition, 0L);
  }

  /**
   * The node serves: a log opened from now on is a new one, and what was said of its name is of no
   * use.
   */
  void forget() {
    recoveryPoints.clear();
    logStartOffsets.clear();
    highWatermarks.clear();
    topicIds.clear();
  }

  /** The log that was meant is gone: what was said of its name is not true of another's. */
  void forget(TopicPartition partition) {
    recoveryPoints.remove(partition);
    logStartOffsets.remove(partition);
    highWatermarks.remove(partition);
  }

  /** Discards the offsets of a partition if they were written for another topic of that name. */
  void forgetIfOfAnotherTopic(TopicPartition partition, Uuid topicId) {
    if (!topicIds.getOrDefault(partition.topic(), topicId).equals(topicId)) {
      forget(partition);
    }
  }
}
