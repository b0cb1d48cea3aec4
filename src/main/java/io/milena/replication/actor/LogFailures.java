package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles log failures. It reports a failed replica to the metadata quorum so that leadership moves
 * elsewhere, and probes the replica's directory. If the directory has failed, all of its replicas
 * go offline. A replica that recovers is reported too. This class is thread-safe.
 */
final class LogFailures {

  /** The delay before a repair that has failed or lost its source is considered again. */
  private static final long REVIEW_MS = 1_000;

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaRepairs repairs;
  private final Clock clock;
  private final Executor io;
  private volatile Consumer<ReplicaHandle> review = _ -> {};
  private volatile @Nullable LogReports reports;

  /**
   * Creates a handler.
   *
   * @param io the executor that probes directories
   */
  LogFailures(
      AssignedReplicas replicas,
      LogDirectories directories,
      ReplicaRepairs repairs,
      Clock clock,
      Executor io) {
    this.clock = clock;
    this.replicas = replicas;
    this.directories = directories;
    this.repairs = repairs;
    this.io = io;
  }

  /**
   * Sets the reporters. Must be called before the first log is opened.
   *
   * @param newReview applies the latest metadata to a replica again
   */
  void reportBy(LogReports newReports, Consumer<ReplicaHandle> newReview) {
    review = newReview;
    reports = newReports;
  }

  /**
   * Starts sending the reports to the metadata quorum once the node is registered.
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
   * Reports an offline replica so that leadership moves elsewhere, and probes its directory.
   *
   * @param failure the log's failure, or empty if the log did not fail or has no directory
   */
  void onOffline(ReplicaHandle handle, Optional<LogFailedException> failure) {
    repairs.onFailure(handle, failure);
    reviewLater(handle);
    LogReports toGroup = reports;
    if (toGroup != null) {
      boolean isRepairable = failure.isPresent() && handle.isRepairable(failure.get());
      (isRepairable ? toGroup.corrupt() : toGroup.offline()).add(handle);
    }
    LogDirectory directory = handle.directory();
    if (directory != null && failure.isPresent()) {
      io.execute(() -> directories.check(directory));
    }
  }

  /**
   * Reports a replica as usable if its log was reopened after a failure. The replica's new actor
   * calls this after it has published a view, so that {@link #compare} always sees either the
   * repair or the open log, and a new failure cannot precede the end of the previous repair.
   */
  void onOpened(ReplicaHandle handle) {
    LogReports toGroup = reports;
    if (repairs.end(handle) && toGroup != null) {
      toGroup.usable().add(handle);
    }
  }

  /**
   * Repeats a report if the metadata disagrees with the replica's actual state. Reports, especially
   * retried ones, can be reordered, and a stale one would keep the replica out of the ISR forever.
   *
   * @param reportedOffline whether the metadata lists the replica of this incarnation as offline
   */
  void compare(ReplicaHandle handle, boolean reportedOffline) {
    LogReports toGroup = reports;
    if (toGroup == null) {
      return;
    }
    boolean isCorrupt = repairs.has(handle);
    boolean isOpen =
        handle.opened().toCompletableFuture().isDone()
            && handle.view().role() != ReplicaRole.OFFLINE;
    if (reportedOffline && !isCorrupt && isOpen) {
      io.execute(() -> toGroup.usable().add(handle));
    } else if (!reportedOffline && isCorrupt) {
      io.execute(() -> toGroup.corrupt().add(handle));
    }
  }

  /**
   * The metadata may list a replica as offline already, so that no image would start its repair.
   */
  void reviewLater(ReplicaHandle handle) {
    if (repairs.has(handle)) {
      clock.delayed(REVIEW_MS, io).execute(() -> review.accept(handle));
    }
  }

  /** Takes all replicas of a failed directory offline, even if their data is still cached. */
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
