package io.milena.replication.actor;

import akka.actor.typed.ActorRef;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.replication.actor.liveness.DiskMonitor;
import io.milena.replication.actor.liveness.LinkMonitor;
import io.milena.replication.actor.opening.LogOpener;
import io.milena.replication.actor.proposals.IsrActor;
import io.milena.replication.actor.proposals.IsrProposalContext;
import io.milena.replication.actor.proposals.LeaderDisputes;
import io.milena.replication.actor.proposals.LogReports;
import io.milena.replication.actor.replica.DiskSpace;
import io.milena.replication.actor.replica.ReplicaActor;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Starts the actors of a node's replicas, and connects them to the node: the actor that manages the
 * ISRs and monitors disks and links, the {@link ReplicaSupervisor}, and one actor for each replica.
 */
final class ReplicaActors {

  private final LogDirectories directories;
  private final AssignedReplicas assigned;
  private final DiskSpace diskSpace;
  private final LogFailures failures;
  private final ActorRef<IsrActor.Command> inSync;
  private final ActorRef<ReplicaSupervisor.Command> supervisor;
  private final DiskMonitor disks;
  private volatile boolean isStopped;
  private volatile Runnable disconnectProducers = () -> {};

  /** Spawns the two top-level actors. */
  ReplicaActors(
      ReplicaContext node,
      LocalReplicas.Spawner spawner,
      IsrProposalContext proposals,
      AssignedReplicas assigned,
      LogOpener opener,
      LogReports reports,
      ReplicaCheckpoints checkpoints,
      ReplicaMaintenance maintenance) {
    int nodeId = node.nodeId();
    Clock clock = node.clock();
    TaskFailures tasks = node.tasks();
    Executor io = node.threads().io();
    MetadataService metadata = proposals.metadata();
    this.directories = node.directories();
    this.assigned = assigned;
    diskSpace =
        new DiskSpace(
            () ->
                metadata.submit(
                    new MetadataCommand.LeaveInSync(nodeId, proposals.nodeEpoch().getAsLong())),
            clock);
    LinkMonitor links =
        new LinkMonitor(nodeId, proposals.nodeEpoch(), metadata, proposals.links(), tasks);
    // That pool grows while its threads wait, so a probe does not queue behind slow flushes.
    disks = new DiskMonitor(nodeId, new MonitoredNode(), node.threads().flushers().get(), tasks);
    failures = new LogFailures(assigned, directories, opener, reports, disks, tasks, io);
    inSync =
        spawner.spawn(
            Supervision.resuming(
                IsrActor.Command.class,
                IsrActor.create(nodeId, assigned.byPartition(), proposals, links, disks, clock),
                "Tracking the in-sync replicas",
                tasks),
            "in-sync");
    directories.onFailure(failures::onDirectoryFailed);
    DirectoryQueues ioQueues = new DirectoryQueues(ReplicaThreads.IO_TASKS_PER_DIRECTORY);
    ReplicaActor.Environment environment =
        new ReplicaActor.Environment(
            nodeId,
            clock,
            io,
            handle -> ioQueues.executor(handle.directory(), io),
            node.threads().flushers(),
            checkpoints::writeSoon,
            diskSpace,
            failures,
            tasks,
            node.producers(),
            handle -> IsrActor.listener(handle, inSync),
            spawner::persistent,
            new LeaderDisputes(nodeId, proposals, reports.uncopied()::add)::onDisputed);
    supervisor =
        spawner.spawn(
            Supervision.resuming(
                ReplicaSupervisor.Command.class,
                ReplicaSupervisor.create(maintenance, node.intervals(), environment),
                "Starting and maintaining replicas",
                tasks),
            "replicas");
  }

  /** Starts the actor of a new replica, which then has its log opened. */
  void start(ReplicaHandle handle) {
    supervisor.tell(new ReplicaSupervisor.Start(handle));
  }

  /** Must be called before any replica is given its role in the image; see {@link IsrActor}. */
  void onImage(MetadataDelta delta, MetadataImage image) {
    inSync.tell(new IsrActor.Image(delta, image));
  }

  DiskMonitor disks() {
    return disks;
  }

  void onStuckLeader(Runnable action) {
    disconnectProducers = action;
  }

  void stopMonitoringDisks() {
    isStopped = true;
  }

  private final class MonitoredNode implements DiskMonitor.Node {

    @Override
    public List<LogDirectory> directories() {
      // Recovery can keep a disk busy for long, and no producer waits for this node yet.
      return directories.isStarting() || isStopped ? List.of() : directories.usable();
    }

    @Override
    public Collection<ReplicaHandle> replicas() {
      return assigned.all();
    }

    @Override
    public void probe(LogDirectory directory) {
      var _ = directories.check(directory);
    }

    @Override
    public void leaveInSync() {
      diskSpace.leaveInSync();
    }

    @Override
    public void report(ReplicaHandle replica) {
      failures.report(replica);
    }

    @Override
    public void disconnectProducers() {
      disconnectProducers.run();
    }
  }
}
