package io.milena.replication.actor;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.RemovedReplicas;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles logs on disk that the metadata does not assign to this node. Such a log is deleted only
 * if the metadata records that its topic was deleted or its replica moved. Any other log is
 * quarantined: it is renamed and left for the operator, because the metadata may be older than the
 * log. See docs/operations/deletion.md. Thread-safe.
 */
final class StrayLogs {

  private static final Logger LOG = LoggerFactory.getLogger(StrayLogs.class);

  /** How many partitions one log message names. */
  private static final int NAMED_MAX = 10;

  private enum Outcome {
    RETAINED,
    DELETED,
    QUARANTINED
  }

  private final int nodeId;
  private final LogDirectories directories;
  private final AssignedReplicas replicas;
  private volatile RemovedReplicas removed = RemovedReplicas.EMPTY;

  StrayLogs(int nodeId, LogDirectories directories, AssignedReplicas replicas) {
    this.nodeId = nodeId;
    this.directories = directories;
    this.replicas = replicas;
  }

  /** Must be called with each image before the assigned replicas are changed to match it. */
  void onImage(MetadataImage image) {
    removed = image.topics().removed();
  }

  /**
   * Deletes or quarantines every log without an assigned replica. The files of deleted logs remain
   * until {@link #deleteFiles}.
   */
  void remove() {
    for (LogDirectory directory : directories.usable()) {
      try {
        clear(
            directory,
            List.copyOf(directory.partitions(each -> replicas.find(each) == null).keySet()));
      } catch (LogFailedException failure) {
        LOG.warn("Logs of deleted topics may remain: {}", failure.getMessage());
      }
    }
  }

  private void clear(LogDirectory directory, List<TopicPartition> partitions) {
    List<TopicPartition> deleted = new ArrayList<>();
    List<TopicPartition> quarantined = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      try {
        switch (dispose(directory, partition)) {
          case DELETED -> deleted.add(partition);
          case QUARANTINED -> quarantined.add(partition);
          case RETAINED -> {}
        }
      } catch (LogFailedException failure) {
        LOG.warn("The unassigned log of {} remains: {}", partition, failure.getMessage());
      }
    }
    report(directory, deleted, quarantined);
  }

  /**
   * Deletes or quarantines a log whose topic ID differs from that of the assigned replica.
   *
   * @throws LogFailedException if the log cannot be renamed
   */
  void removeConflictingLog(LogDirectory directory, TopicPartition partition) {
    switch (dispose(directory, partition)) {
      case DELETED -> report(directory, List.of(partition), List.of());
      case QUARANTINED -> report(directory, List.of(), List.of(partition));
      case RETAINED -> {}
    }
  }

  /** Checks the log again under the lock, because a replica may have been assigned meanwhile. */
  private synchronized Outcome dispose(LogDirectory directory, TopicPartition partition) {
    Optional<Uuid> topicId = directory.readableTopicId(partition);
    ReplicaHandle assigned = replicas.find(partition);
    if (!directory.has(partition)
        || (assigned != null && topicId.map(assigned.topicId()::equals).orElse(true))) {
      return Outcome.RETAINED;
    }
    topicId.ifPresent(id -> directories.forget(new Checkpoint.Key(id, partition.partition())));
    if (topicId.isPresent() && isRemovalRecorded(directory, partition, topicId.get())) {
      directory.markForDeletion(partition);
      return Outcome.DELETED;
    }
    Path target = directory.quarantine(partition);

    LOG.debug("Renamed the log of {} to {}", partition, target);
    return Outcome.QUARANTINED;
  }

  private boolean isRemovalRecorded(LogDirectory directory, TopicPartition partition, Uuid topic) {
    RemovedReplicas recorded = removed;
    try {
      return recorded.isDeleted(topic)
          || recorded.isMoved(
              new RemovedReplicas.Replica(topic, partition.partition(), nodeId),
              directory.freshness(partition).latestEpoch());
    } catch (LogFailedException unreadableEpochs) {
      return false;
    }
  }

  private static void report(
      LogDirectory directory, List<TopicPartition> deleted, List<TopicPartition> quarantined) {
    if (!deleted.isEmpty() || !quarantined.isEmpty()) {
      directory.force();
    }
    if (!deleted.isEmpty()) {
      LOG.info(
          "Deleting {} log(s) in {} whose topics were deleted or whose replicas moved while this"
              + " node was offline: {}",
          deleted.size(),
          directory.path(),
          names(deleted));
    }
    if (!quarantined.isEmpty()) {
      LOG.warn(
          "Quarantined {} log(s) in {}: {}. The metadata neither assigns them to this node nor"
              + " records their deletion, so it may be older than the logs. Their directories now"
              + " end in -stray, and 'bin/milena cluster' lists them. Restore or delete them as"
              + " docs/operations/deletion.md describes",
          quarantined.size(),
          directory.path(),
          names(quarantined));
    }
  }

  private static String names(List<TopicPartition> partitions) {
    return partitions.size() > NAMED_MAX
        ? partitions.subList(0, NAMED_MAX) + " and others"
        : partitions.toString();
  }

  /** Deletes the files of all logs that were renamed for deletion, also before a crash. Blocks. */
  void deleteFiles() {
    for (LogDirectory directory : directories.usable()) {
      try {
        directory.deleteLeftovers();
      } catch (LogFailedException failure) {
        LOG.warn("Failed to delete the files of deleted topics: {}", failure.getMessage());
      }
    }
  }
}
