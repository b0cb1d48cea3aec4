package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import io.milena.storage.PartitionLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the replicas that are no longer assigned to this node, along with their logs and
 * checkpoint entries. A new replica of a partition with the same name must wait for the removal.
 *
 * <p>One thread at a time does the work in rounds. It renames the directories of all queued
 * replicas, and deletes files while the queue is empty. One checkpoint write covers many removals.
 * It happens immediately if a new replica is waiting for a name, and otherwise after a short delay.
 * Removing a thousand topics therefore costs little more than removing one, and does not delay
 * other partitions. At shutdown, the remaining files are left to the next startup.
 */
final class ReplicaRemoval {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRemoval.class);

  /** The delay before a failed checkpoint write is retried. */
  private static final long RETRY_MS = 1_000;

  /** A replica that is being removed and is no longer visible to lookups. */
  private static final class Removed {
    final ReplicaHandle handle;

    /** Completes once the partition's name can be reused. */
    final CompletableFuture<Void> removed = new CompletableFuture<>();

    /** The replica's log, or empty if no actor had it open. */
    volatile Optional<PartitionLog> log = Optional.empty();

    volatile boolean isAwaited;

    Removed(ReplicaHandle handle) {
      this.handle = handle;
    }
  }

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaCheckpoints checkpoints;
  private final StrayLogs strays;
  private final LogMoves moves;

  private final Clock clock;
  private final Executor io;

  /** The removals in progress. */
  private final Map<TopicPartition, Removed> pendingRemoval = new ConcurrentHashMap<>();

  /** The queue, with at most one entry per former replica. Guarded by this, like the next three. */
  private List<Removed> waiting = new ArrayList<>();

  private boolean isWorking;
  private boolean areCheckpointsDue;
  private boolean leavesFiles;

  /**
   * The replicas that may still be in the checkpoints. Confined to the worker, like the next three.
   */
  private final List<Removed> noted = new ArrayList<>();

  private boolean isPausing;

  /** The logs whose directories have been renamed for deletion. */
  private final ArrayDeque<PartitionLog> deferred = new ArrayDeque<>();

  private boolean hasLeftovers;

  /**
   * Creates a remover.
   *
   * @param io the executor for the work, which uses one thread at a time
   */
  ReplicaRemoval(
      AssignedReplicas replicas,
      LogDirectories directories,
      ReplicaCheckpoints checkpoints,
      StrayLogs strays,
      LogMoves moves,
      Clock clock,
      Executor io) {
    this.clock = clock;
    this.replicas = replicas;
    this.directories = directories;
    this.checkpoints = checkpoints;
    this.strays = strays;
    this.moves = moves;

    this.io = io;
  }

  /**
   * Returns a stage that completes when the earlier replicas of a partition are removed, or null if
   * no removal is in progress. This method is thread-safe.
   */
  @Nullable CompletionStage<Void> pendingRemoval(TopicPartition partition) {
    Removed removed = pendingRemoval.get(partition);
    if (removed == null) {
      return null;
    }
    removed.isAwaited = true;
    wantCheckpoints();
    return removed.removed;
  }

  /** Unregisters replicas and starts removing them. Must be called on the image thread. */
  void remove(List<ReplicaHandle> handles) {
    for (ReplicaHandle handle : handles) {
      replicas.remove(handle);
      moves.cancel(handle.partition());

      Removed removed = new Removed(handle);
      pendingRemoval.put(handle.partition(), removed);
      CompletableFuture<Optional<PartitionLog>> released = new CompletableFuture<>();
      var _ =
          released.thenAccept(log -> {
            removed.log = log;
            add(removed);
          });
      if (!handle.tell(new ReplicaCommand.Delete(released))) {
        released.complete(Optional.empty()); // The node is shutting down.
      }
    }
  }

  /**
   * Stops deleting files at shutdown. Names are still freed, as others may wait for them.
   * Thread-safe.
   */
  synchronized void leaveFiles() {
    leavesFiles = true;
  }

  private synchronized void add(Removed removed) {
    waiting.add(removed);
    begin();
  }

  private synchronized void wantCheckpoints() {
    areCheckpointsDue = true;
    begin();
  }

  private synchronized void begin() {
    if (!isWorking) {
      isWorking = true;
      try {
        io.execute(this::work);
      } catch (RejectedExecutionException stopping) {
        LOG.debug("Shutting down; the logs of deleted topics are removed at the next startup");
      }
    }
  }

  private void work() {
    while (true) {
      List<Removed> round;
      boolean writes;
      synchronized (this) {
        round = waiting;
        writes = areCheckpointsDue;
        if (round.isEmpty() && !writes && (leavesFiles || !hasFiles())) {
          isWorking = false;
          return;
        }
        waiting = new ArrayList<>();
        areCheckpointsDue = false;
      }
      if (!round.isEmpty()) {
        renameLogs(round);
      }
      if (writes || round.stream().anyMatch(removed -> removed.isAwaited)) {
        removeFromCheckpoints();
      } else if (round.isEmpty()) {
        deleteFiles();
      } else if (!isPausing) {
        isPausing = true;
        later(checkpoints.pauseMs());
      }
    }
  }

  private boolean hasFiles() {
    return hasLeftovers || !deferred.isEmpty();
  }

  private void later(long delayMs) {
    clock.delayed(delayMs, io).execute(this::wantCheckpoints);
  }

  private void renameLogs(List<Removed> round) {
    for (Removed removed : round) {
      ReplicaHandle handle = removed.handle;
      try {
        markForDeletion(removed);
      } catch (RuntimeException failure) { // One failure must not block the others.
        LOG.warn(
            "Failed to remove the directory of deleted partition {}: {}",
            handle.partition(),
            failure.getMessage());
      }
      directories.forget(handle.key());
      noted.add(removed);
    }
    directories.syncDirectories();
  }

  private void markForDeletion(Removed removed) {
    if (removed.log.isPresent()) {
      PartitionLog log = removed.log.get();
      deferred.add(log);
      log.renameForDeletion();
      return;
    }
    ReplicaHandle handle = removed.handle;
    for (LogDirectory directory : directories.usable()) {
      if (directory.topicId(handle.partition()).equals(Optional.of(handle.topicId()))) {
        directory.markForDeletion(handle.partition());
        hasLeftovers = true;
      }
    }
  }

  /**
   * Removes deleted replicas from the checkpoint. A replica that is assigned to this node again
   * must wait for that, or it would appear to have lost records after a crash.
   */
  private void removeFromCheckpoints() {
    isPausing = false;
    if (noted.isEmpty()) {
      return; // The replica that a caller is waiting for has not been released yet.
    }
    if (!checkpoints.write()) {
      isPausing = true;
      later(RETRY_MS);
      return;
    }
    for (Removed removed : noted) {
      // Keep the entry if it belongs to a later removal of the same partition name.
      pendingRemoval.remove(removed.handle.partition(), removed);
      removed.removed.complete(null);
    }
    noted.clear();
  }

  /** Deletes one log at a time, so that freeing a name takes priority. */
  private void deleteFiles() {
    PartitionLog log = deferred.poll();
    if (log == null) {
      hasLeftovers = false;
      strays.deleteFiles();
      return;
    }
    try {
      log.delete();
    } catch (RuntimeException failure) {
      LOG.warn(
          "Failed to delete a removed log; the next startup deletes it: {}", failure.getMessage());
    }
  }
}
