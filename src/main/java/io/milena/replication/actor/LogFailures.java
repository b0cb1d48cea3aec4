package io.milena.replication.actor;

import io.milena.common.TaskFailures;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.liveness.DiskMonitor;
import io.milena.replication.actor.opening.LogOpener;
import io.milena.replication.actor.proposals.LogReports;
import io.milena.replication.actor.replica.Damage;
import io.milena.replication.actor.replica.ReplicaActor;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.util.concurrent.Executor;

/**
 * Connects the lifecycles of the replicas to their node. It reports an offline replica to the
 * metadata quorum so that leadership moves elsewhere, and probes the replica's directory. This
 * class is thread-safe.
 *
 * @param io the executor that probes directories
 */
record LogFailures(
    AssignedReplicas replicas,
    LogDirectories directories,
    LogOpener opener,
    LogReports reports,
    DiskMonitor disks,
    TaskFailures tasks,
    Executor io)
    implements ReplicaActor.Supervisor {

  @Override
  public void open(ReplicaHandle replica) {
    opener.open(replica);
  }

  @Override
  public void reopen(ReplicaHandle replica) {
    opener.reopen(replica);
  }

  @Override
  public void report(ReplicaHandle replica) {
    if (!replicas.has(replica)) {
      return; // The partition may have been assigned to this node again, as another replica.
    }
    switch (replica.state().damage()) {
      case null -> (disks.isWithdrawn(replica) ? reports.offline() : reports.usable()).add(replica);
      case Damage.LostRecords _ -> reports.corrupt().add(replica);
      default -> reports.offline().add(replica);
    }
  }

  @Override
  public long onFailure(ReplicaHandle replica, Throwable cause, String remedy) {
    if (cause instanceof LogFailedException failure) {
      LogDirectory directory = replica.directory();
      if (failure.kind() == LogFailedException.Kind.DIRECTORY) {
        return 0; // Diagnostics shows the directory instead of each of its replicas.
      }
      if (failure.isRepairable()) {
        replica.onLoss(String.valueOf(failure.getMessage()));
      }
      if (directory != null && failure.kind() != LogFailedException.Kind.SHORTAGE) {
        io.execute(() -> directories.check(directory));
      }
    }
    return tasks.failed(
        TaskFailures.replica(replica.partition()), cause, remedy, () -> replicas.has(replica));
  }

  @Override
  public void onServing(ReplicaHandle replica) {
    tasks.recovered(TaskFailures.replica(replica.partition()));
  }

  /** Takes all replicas of a failed directory offline, even if their data is still cached. */
  void onDirectoryFailed(LogDirectory directory) {
    for (ReplicaHandle handle : replicas.all()) {
      if (directory.equals(handle.directory()) && handle.view().role() != ReplicaRole.OFFLINE) {
        handle.tell(new ReplicaCommand.DirectoryFailed(directory));
      }
    }
  }
}
