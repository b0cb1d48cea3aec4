package io.milena.replication.actor;

import io.milena.log.LogDirectory;
import io.milena.log.segment.LogFailedException;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * What follows from a log that fails: the metadata group is told, so that others lead its
 * partition; its directory is looked at, and where that has failed none of its replicas serves any
 * more; and a replica that comes back is reported too. Any thread.
 */
final class LogFailures {

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaRepairs repairs;
  private final Executor io;
  private volatile @Nullable LogReports reports;

  /**
   * @param io looks at directories
   */
  LogFailures(
      AssignedReplicas replicas, LogDirectories directories, ReplicaRepairs repairs, Executor io) {
    this.replicas = replicas;
    this.directories = directories;
    this.repairs = repairs;
    this.io = io;
  }

  /** Reports by these from now on; before the first log is opened. */
  void reportBy(LogReports newReports) {
    reports = newReports;
  }

  /**
   * The node is registered: what has been reported reaches the metadata group from now on.
   *
   * @return see {@link LogReports#begin}
   */
  CompletionStage<Void> beginReports() {
    LogReports toGroup = reports;
    return toGroup == null ? CompletableFuture.completedStage(null) : toGroup.begin();
  }

  void stopReports() {
    LogReports toGroup = reports;
    if (toGroup != null) {
      toGroup.stop();
    }
  }

  /**
   * A replica is offline: others must lead its partition; and perhaps all of its directory has
   * failed.
   *
   * @param failure of its log; empty when that did not fail, or is in no directory
   */
  void onOffline(ReplicaHandle handle, Optional<LogFailedException> failure) {
    repairs.onFailure(handle, failure);
    LogReports toGroup = reports;
    if (toGroup != null) {
      boolean isRepairable = failure.isPresent() && handle.isRepairable(failure.get());
      (isRepairable ? toGroup.damaged() : toGroup.offline()).add(handle);
    }
    LogDirectory directory = handle.directory();
    if (directory != null && failure.isPresent()) {
      io.execute(() -> directories.check(directory));
    }
  }

  /** The log of a replica is open, perhaps once more after it had failed. */
  void onOpened(ReplicaHandle handle) {
    LogReports toGroup = reports;
    if (repairs.end(handle) && toGroup != null) {
      toGroup.usable().add(handle);
    }
  }

  /**
   * Reports may overtake each other, one that is made again above all: where the metadata group has
   * the wrong one last it is told once more, or the replica would never be in sync again.
   *
   * @param saidOffline what it says of a replica of this life of the node
   */
  void compare(ReplicaHandle handle, boolean saidOffline) {
    LogReports toGroup = reports;
    if (toGroup == null) {
      return;
    }
    boolean isDamaged = repairs.has(handle);
    boolean isOpen =
        handle.opened().toCompletableFuture().isDone()
            && handle.view().role() != ReplicaRole.OFFLINE;
    if (saidOffline && !isDamaged && isOpen) {
      io.execute(() -> toGroup.usable().add(handle));
    } else if (!saidOffline && isDamaged) {
      io.execute(() -> toGroup.damaged().add(handle));
    }
  }

  /** A directory has failed: none of its replicas serves any more, whatever is still cached. */
  void onDirectoryFailed(LogDirectory directory) {
    for (ReplicaHandle handle : replicas.all()) {
      if (directory.equals(handle.directory()) && handle.view().role() != ReplicaRole.OFFLINE) {
        handle.tell(
            new ReplicaCommand.ChangeLog(
                log -> {
                  throw LogFailedException.ofDirectory(log.directory(), directory.path());
                },
                new CompletableFuture<>()));
      }
    }
  }
}
