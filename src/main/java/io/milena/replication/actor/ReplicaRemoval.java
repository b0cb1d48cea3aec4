package io.milena.replication.actor;

import io.milena.log.LogDirectory;
import io.milena.log.PartitionLog;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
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
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes replicas that are not assigned to this node any more, with their logs and what the
 * checkpoint files say of them. All of these go by name, so that a topic of the same name has to
 * wait for it.
 *
 * <p>One thread at a time works here, in rounds: it takes the names from all replicas that wait,
 * and deletes files while none does. The checkpoints are written once for many: at once where
 * somebody waits for a name, else a little later. So a thousand topics cost little more than one,
 * and no other partition is held up. A node that stops leaves the files to its next start.
 */
final class ReplicaRemoval {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRemoval.class);

  /** Before checkpoints that could not be written are written again. */
  private static final long RETRY_MS = 1_000;

  /** A replica that cannot be found any more. */
  private static final class Removed {
    final ReplicaHandle handle;

    /** Completes once its name is free. */
    final CompletableFuture<Void> gone = new CompletableFuture<>();

    /** Empty where no actor had it open. */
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
  private final ReplicaRepairs repairs;
  private final Executor io;

  /** Partitions of which something is left. */
  private final Map<TopicPartition, Removed> underWay = new ConcurrentHashMap<>();

  /** At most one for each replica that the node has had. Guarded by this, as the next three. */
  private List<Removed> waiting = new ArrayList<>();

  private boolean isWorking;
  private boolean areCheckpointsDue;
  private boolean leavesFiles;

  /** Replicas of which the checkpoints may still speak. Of whoever works, as the next three. */
  private final List<Removed> noted = new ArrayList<>();

  private boolean isPausing;

  /** Logs whose directory has the name of a deleted one. */
  private final ArrayDeque<PartitionLog> aside = new ArrayDeque<>();

  private boolean hasLeftovers;

  /**
   * @param io does the work, on one thread at a time
   */
  ReplicaRemoval(
      AssignedReplicas replicas,
      LogDirectories directories,
      ReplicaCheckpoints checkpoints,
      StrayLogs strays,
      LogMoves moves,
      ReplicaRepairs repairs,
      Executor io) {
    this.replicas = replicas;
    this.directories = directories;
    this.checkpoints = checkpoints;
    this.strays = strays;
    this.moves = moves;
    this.repairs = repairs;
    this.io = io;
  }

  /**
   * Completes once nothing is left of earlier replicas of a partition; null when nothing is now.
   * Any thread.
   */
  @Nullable CompletionStage<Void> underWay(TopicPartition partition) {
    Removed removed = underWay.get(partition);
    if (removed == null) {
      return null;
    }
    removed.isAwaited = true;
    wantCheckpoints();
    return removed.gone;
  }

  /** Begins to remove replicas, which cannot be found from now on. Image thread. */
  void remove(List<ReplicaHandle> handles) {
    for (ReplicaHandle handle : handles) {
      replicas.remove(handle);
      moves.cancel(handle.partition());
      repairs.end(handle);
      Removed removed = new Removed(handle);
      underWay.put(handle.partition(), removed);
      CompletableFuture<Optional<PartitionLog>> released = new CompletableFuture<>();
      var _ =
          released.thenAccept(log -> {
            removed.log = log;
            add(removed);
          });
      if (!handle.tell(new ReplicaCommand.Delete(released))) {
        released.complete(Optional.empty()); // It could not be opened: nobody has its files.
      }
    }
  }

  /** The node stops: names are still freed, as others may wait for them. Any thread. */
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
        LOG.debug("the logs of deleted topics are left to the next start");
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
        takeNames(round);
      }
      if (writes || round.stream().anyMatch(removed -> removed.isAwaited)) {
        forget();
      } else if (round.isEmpty()) {
        deleteFiles();
      } else if (!isPausing) {
        isPausing = true;
        later(checkpoints.pauseMs());
      }
    }
  }

  private boolean hasFiles() {
    return hasLeftovers || !aside.isEmpty();
  }

  private void later(long delayMs) {
    CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, io)
        .execute(this::wantCheckpoints);
  }

  private void takeNames(List<Removed> round) {
    for (Removed removed : round) {
      ReplicaHandle handle = removed.handle;
      try {
        setAside(removed);
      } catch (RuntimeException failure) { // whatever it is: the others wait
        LOG.warn(
            "the directory of deleted partition {} could not be removed: {}",
            handle.partition(),
            failure.getMessage());
      }
      // One that was never opened may have been a namesake of the log that is there.
      if (handle.hasHadLog()) {
        directories.forget(handle.partition());
      }
      noted.add(removed);
    }
    directories.forceNames();
  }

  private void setAside(Removed removed) {
    if (removed.log.isPresent()) {
      PartitionLog log = removed.log.get();
      aside.add(log);
      log.renameForDeletion();
      return;
    }
    ReplicaHandle handle = removed.handle;
    for (LogDirectory directory : directories.usable()) {
      if (directory.topicId(handle.partition()).equals(Optional.of(handle.topicId()))) {
        directories.setAside(directory, handle.partition());
        hasLeftovers = true;
      }
    }
  }

  /**
   * Takes deleted partitions out of the checkpoint files, which go by name; only then may a topic
   * of the same name open its logs: after a crash it would be given the offsets of the old one.
   */
  private void forget() {
    isPausing = false;
    if (noted.isEmpty()) {
      return; // Whoever waits, the replica that was there has not been released yet.
    }
    if (!checkpoints.writeRecoveryPoints() || !checkpoints.writeHighWatermarks()) {
      isPausing = true;
      later(RETRY_MS);
      return;
    }
    for (Removed removed : noted) {
      // Unless another replica of the name has come and gone meanwhile.
      underWay.remove(removed.handle.partition(), removed);
      removed.gone.complete(null);
    }
    noted.clear();
  }

  /** One log at a time: who waits for a name goes first. */
  private void deleteFiles() {
    PartitionLog log = aside.poll();
    if (log == null) {
      hasLeftovers = false;
      strays.deleteFiles();
      return;
    }
    try {
      log.delete();
    } catch (RuntimeException failure) {
      LOG.warn("files of a deleted partition are left to the next start: {}", failure.getMessage());
    }
  }
}
