package io.milena.replication.actor;

import io.milena.metadata.placement.LogSummary;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * The contents of a log directory's checkpoint files at startup, which are used to open the logs
 * that existed then.
 */
final class StartCheckpoints {

  /** An instance without any checkpoints. */
  static final StartCheckpoints NONE = new StartCheckpoints();

  private final boolean cleanShutdown;
  private final boolean mayHaveLostUnflushed;
  private final Map<TopicPartition, Long> recoveryPoints;
  private final Map<TopicPartition, Long> logStartOffsets;
  private final Map<TopicPartition, Long> highWatermarks;
  private final Map<TopicPartition, Integer> highWatermarkEpochs;
  private final Map<String, Uuid> topicIds;

  private StartCheckpoints() {
    this.cleanShutdown = false;
    this.mayHaveLostUnflushed = true;
    this.recoveryPoints = new ConcurrentHashMap<>();
    this.logStartOffsets = new ConcurrentHashMap<>();
    this.highWatermarks = new ConcurrentHashMap<>();
    this.highWatermarkEpochs = new ConcurrentHashMap<>();
    this.topicIds = new ConcurrentHashMap<>();
  }

  private StartCheckpoints(LogDirectory directory) {
    this.cleanShutdown = directory.wasShutDownCleanly();
    this.mayHaveLostUnflushed = directory.mayHaveLostRecords();
    this.recoveryPoints = new ConcurrentHashMap<>(directory.recoveryPoints());
    this.logStartOffsets = new ConcurrentHashMap<>(directory.logStartOffsets());
    LogDirectory.HighWatermarks committed = directory.highWatermarks();
    this.highWatermarks = new ConcurrentHashMap<>(committed.offsets());
    this.highWatermarkEpochs = new ConcurrentHashMap<>(committed.epochs());
    this.topicIds = new ConcurrentHashMap<>(directory.checkpointedTopicIds());
  }

  static StartCheckpoints read(LogDirectory directory) {
    return new StartCheckpoints(directory);
  }

  /** Returns whether any checkpoint lists a partition. */
  boolean knows(TopicPartition partition) {
    return recoveryPoints.containsKey(partition)
        || logStartOffsets.containsKey(partition)
        || highWatermarks.containsKey(partition);
  }

  /** Returns the partitions that any checkpoint lists, with duplicates. */
  Stream<TopicPartition> partitions() {
    return Stream.of(recoveryPoints, logStartOffsets, highWatermarks)
        .flatMap(offsets -> offsets.keySet().stream());
  }

  /** Returns whether the last run closed every log. */
  boolean cleanShutdown() {
    return cleanShutdown;
  }

  /** Returns whether the last run closed a log and stored its end. */
  boolean wasClosed(TopicPartition partition) {
    return cleanShutdown && recoveryPoints.containsKey(partition);
  }

  /** Returns whether the last run may have ended in a machine crash. */
  boolean mayHaveLostUnflushed() {
    return mayHaveLostUnflushed;
  }

  /**
   * Returns a partition's checkpointed offsets, which are preserved if its log cannot be opened.
   */
  ReplicaHandle.Offsets offsets(TopicPartition partition) {
    return new ReplicaHandle.Offsets(
        recoveryPoints.getOrDefault(partition, 0L),
        logStartOffsets.getOrDefault(partition, 0L),
        highWatermarks.getOrDefault(partition, 0L),
        highWatermarkEpochs.getOrDefault(partition, LogSummary.UNKNOWN_EPOCH));
  }

  /**
   * Clears all entries after startup. Any log that is opened later is new, so they do not apply.
   */
  void forget() {
    recoveryPoints.clear();
    logStartOffsets.clear();
    highWatermarks.clear();
    highWatermarkEpochs.clear();
    topicIds.clear();
  }

  /**
   * Removes the entries of a deleted log, so that they are not applied to a new log with its name.
   */
  void forget(TopicPartition partition) {
    recoveryPoints.remove(partition);
    logStartOffsets.remove(partition);
    highWatermarks.remove(partition);
    highWatermarkEpochs.remove(partition);
  }

  /** Discards the offsets of a partition if they were written for another topic of that name. */
  void forgetIfOfAnotherTopic(TopicPartition partition, Uuid topicId) {
    if (!topicIds.getOrDefault(partition.topic(), topicId).equals(topicId)) {
      forget(partition);
    }
  }
}
