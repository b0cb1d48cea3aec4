package io.milena.replication.actor;

import io.milena.replication.actor.opening.LogOpener;
import io.milena.replication.actor.opening.StartCheckpoints;
import io.milena.replication.actor.replica.Damage;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the directory that holds the log of a replica, or chooses one for a new log, unless an
 * empty log would hide the loss of the old one. This class is thread-safe.
 */
final class LogPlacement implements LogOpener.Placement {

  private static final Logger LOG = LoggerFactory.getLogger(LogPlacement.class);

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaCheckpoints checkpointFiles;
  private final StrayLogs strays;
  private final LostLogs lost;

  /** The number of logs that are not in any usable log directory. */
  private final AtomicInteger nowhere = new AtomicInteger();

  LogPlacement(
      AssignedReplicas replicas,
      LogDirectories directories,
      ReplicaCheckpoints checkpointFiles,
      StrayLogs strays,
      LostLogs lost) {
    this.replicas = replicas;
    this.directories = directories;
    this.checkpointFiles = checkpointFiles;
    this.strays = strays;
    this.lost = lost;
  }

  @Override
  public @Nullable LogDirectory place(ReplicaHandle handle) {
    LogDirectory directory = choose(handle);
    if (directory != null) {
      ReplicaAssignment.of(handle).placeIn(directory);
    }
    return directory;
  }

  private @Nullable LogDirectory choose(ReplicaHandle handle) {
    TopicPartition partition = handle.partition();
    if (!replicas.has(handle)) {
      // The replica was deleted while queued. The removal deletes its files.
      handle.tell(new ReplicaCommand.Unassigned());
      return null;
    }
    LogDirectory directory = directories.find(partition, handle.topicId());
    if (directory != null) {
      // If the checkpoint lists this replica, another topic ID is corruption, and justifies no
      // deletion.
      if (directories.checkpoints(directory).lists(handle)
          || directory.topicId(partition).orElse(handle.topicId()).equals(handle.topicId())) {
        return directory;
      }
      strays.removeConflictingLog(directory, partition);
    }
    if (lost.requiresLog(handle)) {
      handle.tell(
          new ReplicaCommand.NotOpened(new Damage.LostDirectory(directories.hasFailedAtStart())));
      return null;
    }
    if (!checkpointFiles.removeObsoleteEntries(handle.key())) {
      handle.tell(
          new ReplicaCommand.OpenPostponed(
              new IOException("the checkpoint cannot be written; check the free disk space")));
      return null;
    }
    LogDirectory placed = directory != null ? directory : directories.place(handle, replicas.all());
    if (placed == null) {
      nowhere.incrementAndGet();
      handle.tell(new ReplicaCommand.NotOpened(new Damage.Unusable()));
    }
    return placed;
  }

  @Override
  public StartCheckpoints checkpoints(LogDirectory directory) {
    return directories.checkpoints(directory);
  }

  @Override
  public boolean isStarting() {
    return directories.isStarting();
  }

  /** Logs the replicas that stay offline for lack of a log. Call it when all logs are opened. */
  void summarize() {
    if (nowhere.get() > 0) {
      LOG.error(
          "{} replicas stay offline: their logs are not in any usable log directory",
          nowhere.get());
    }
    lost.summarize();
  }
}
