package io.milena.replication.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.ExpiringLog;
import io.milena.replication.RemoteLogs;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.comparison.ElectionContext;
import io.milena.replication.actor.comparison.LogElections;
import io.milena.replication.actor.comparison.LogSummaries;
import io.milena.replication.actor.opening.LogOpener;
import io.milena.replication.actor.proposals.IsrProposalContext;
import io.milena.replication.actor.proposals.LogReports;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaExpiry;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.replica.ReplicaTier;
import io.milena.replication.actor.scrub.CorruptionRepairs;
import io.milena.replication.actor.scrub.ReplicaVerifications;
import io.milena.replication.actor.scrub.ScrubContext;
import io.milena.replication.actor.scrub.Scrubber;
import io.milena.storage.LogDirectory;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.scrub.VerifiedBatches;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of this node. This class connects the parts that manage them, gives access to those
 * parts, and stops them in order. {@link ReplicaReconciler} applies the metadata images, {@link
 * LogOpener} opens the logs, and each replica's actor then takes over. Lookups are thread-safe.
 */
public final class LocalReplicas implements ReplicaDirectory {

  /** Spawns the parent of the replica actors and the actor that manages the ISRs. */
  public interface Spawner {
    /** Spawns an actor with the given name. */
    <T> ActorRef<T> spawn(Behavior<T> behavior, String name);

    /** Returns the behavior that runs a persistent actor. A simulation has no Akka extensions. */
    default <T> Behavior<T> persistent(Behavior<T> actor) {
      return actor;
    }
  }

  private final ReplicaContext node;
  private final MetadataService metadata;
  private final AssignedReplicas assigned = new AssignedReplicas();
  private final ReplicaTier tier = new ReplicaTier();
  private final ReplicaCheckpoints checkpoints;
  private final LogCleaner cleaner;
  private final LogMoves moves;
  private final ReplicaRemoval removal;
  private final ReplicaMaintenance maintenance;
  private final LeaderDrains drains;
  private final LogReports reports;
  private final CorruptionRepairs corruptions;
  private final Scrubber scrubber;
  private final ReplicaVerifications verifications;
  private final LogElections elections;
  private final LogOpener opener;
  private final ReplicaActors actors;
  private final ReplicaReconciler reconciler;
  private final ReplicaStartup startup;

  /**
   * Starts the top-level actors. There are no replicas until the {@link #listener} receives images.
   */
  public static LocalReplicas start(
      ReplicaContext node,
      Spawner spawner,
      IsrProposalContext proposals,
      ScrubContext scrubbing,
      ElectionContext electing) {
    return new LocalReplicas(node, spawner, proposals, scrubbing, electing);
  }

  private LocalReplicas(
      ReplicaContext node,
      Spawner spawner,
      IsrProposalContext proposals,
      ScrubContext scrubbing,
      ElectionContext electing) {
    this.node = node;
    this.metadata = proposals.metadata();
    int nodeId = node.nodeId();
    LogDirectories directories = node.directories();
    Clock clock = node.clock();
    TaskFailures tasks = node.tasks();
    ReplicaThreads threads = node.threads();
    Executor io = threads.io();

    checkpoints = new ReplicaCheckpoints(directories, assigned::all, clock, io);
    StrayLogs strays = new StrayLogs(nodeId, directories, assigned);
    cleaner = new LogCleaner(assigned::all, node.cleaning(), tasks, clock);
    moves = new LogMoves(assigned, directories, checkpoints, clock, io, node.moveBytesPerSecond());
    removal = new ReplicaRemoval(assigned, directories, checkpoints, strays, moves, clock, io);
    maintenance = new ReplicaMaintenance(assigned, directories, checkpoints, tasks);

    drains = new LeaderDrains(this::handlesOf, metadata, clock);
    reports = LogReports.create(nodeId, proposals, clock, io);
    corruptions =
        new CorruptionRepairs(
            nodeId,
            metadata::image,
            scrubbing.peers(),
            cleaner::resume,
            reports.uncopied()::add,
            tasks,
            clock,
            threads.repairs());
    scrubber =
        new Scrubber(
            assigned::all, corruptions, scrubbing.settings(), scrubbing.cursorFile(), tasks, clock);
    verifications =
        new ReplicaVerifications(
            nodeId,
            metadata,
            proposals.nodeEpoch(),
            assigned::all,
            corruptions,
            clock,
            threads.repairs());
    elections =
        new LogElections(
            nodeId,
            metadata,
            (_, epoch, partitions) -> summarize(epoch, partitions),
            electing,
            clock,
            threads.elections());

    LostLogs lost = new LostLogs(nodeId, directories);
    LogPlacement placement = new LogPlacement(assigned, directories, checkpoints, strays, lost);
    opener = new LogOpener(placement, corruptions, clock, threads.openers());
    actors =
        new ReplicaActors(
            node, spawner, proposals, assigned, opener, reports, checkpoints, maintenance);
    var services = new ReplicaHandle.Services(clock, corruptions, tier, actors.disks());
    reconciler =
        new ReplicaReconciler(
            node,
            assigned,
            services,
            actors,
            opener,
            lost,
            strays,
            removal,
            maintenance,
            elections,
            verifications);
    startup =
        new ReplicaStartup(
            node,
            assigned,
            checkpoints,
            strays,
            placement,
            opener,
            reports,
            maintenance,
            moves,
            cleaner,
            scrubber);
  }

  /** Returns the listener that creates, changes and removes the replicas. Subscribe it once. */
  public MetadataListener listener() {
    return reconciler;
  }

  /** Returns the steps that bring the replicas into service after the node has registered. */
  public ReplicaStartup startup() {
    return startup;
  }

  /** Returns the moves of logs between this node's directories. */
  public LogMoves moves() {
    return moves;
  }

  /** Returns the drains of this node's leaders. */
  public LeaderDrains drains() {
    return drains;
  }

  /** Returns the elections that this node runs. */
  public LogElections elections() {
    return elections;
  }

  /** Returns the scrubber, which {@link ReplicaStartup#startCleanerAndScrubber} starts. */
  public Scrubber scrubber() {
    return scrubber;
  }

  ReplicaMaintenance maintenance() {
    return maintenance;
  }

  /** Connects the replicas to a bucket. Must be called before the first image arrives. */
  public void useTier(RemoteLogs remote) {
    tier.use(remote);
  }

  /**
   * Sets the action that disconnects the producers which wait for a {@linkplain Replica#isStuck
   * stuck} replica. It must not block.
   */
  public void onStuckLeader(Runnable action) {
    actors.onStuckLeader(action);
  }

  /** Applies new log cleaner settings. */
  public void reconfigureCleaner(CleanerSettings settings) {
    cleaner.reconfigure(settings);
  }

  /** Does one round of the log cleaner's work on the calling thread, as a simulation requires. */
  public void compactNextLog() throws InterruptedException {
    var _ = cleaner.cleanNext(CompactionThrottle.unlimited());
  }

  @Override
  public @Nullable Replica find(TopicPartition partition) {
    return assigned.find(partition);
  }

  @Override
  public Collection<? extends Replica> all() {
    return assigned.all();
  }

  /** Returns all replicas as the built-in retention sees them. Thread-safe. */
  public List<? extends ExpiringLog> expiring() {
    return assigned.all().stream().map(ReplicaExpiry::new).toList();
  }

  /** Returns the path of the log directory that holds a partition's log, or null. Thread-safe. */
  public @Nullable String directoryOf(TopicPartition partition) {
    ReplicaHandle handle = assigned.find(partition);
    LogDirectory directory = handle == null ? null : handle.directory();
    return directory == null ? null : directory.path().toString();
  }

  /** Returns the number of quarantined logs at the last retention check. Does not block. */
  public int quarantinedCount() {
    return maintenance.quarantinedCount();
  }

  /** See {@link CorruptionRepairs#readForPeer}. */
  public VerifiedBatches readForPeer(
      Uuid topicId, TopicPartition partition, long offset, boolean withBytes)
      throws IOException, InterruptedException {
    ReplicaHandle handle = assigned.find(partition);
    if (handle == null || !handle.topicId().equals(topicId)) {
      throw new IOException("this node has no replica of " + partition);
    }
    return corruptions.readForPeer(handle, offset, withBytes);
  }

  /** Describes the local logs for an election; see {@link LogSummaries#read}. Does not block. */
  public List<LogSummaries.Response> summarize(int leaderEpoch, List<TopicPartitions> partitions)
      throws IOException {
    List<LogSummaries.Response> responses = new ArrayList<>();
    for (ReplicaHandle handle : handlesOf(partitions)) {
      responses.add(new LogSummaries.Response(handle.summarize(leaderEpoch)));
    }
    return responses;
  }

  private List<ReplicaHandle> handlesOf(List<TopicPartitions> partitions) throws IOException {
    List<ReplicaHandle> handles = new ArrayList<>();
    for (TopicPartitions requested : partitions) {
      TopicImage topic = metadata.image().topic(requested.topicId());
      for (int index : requested.partitions()) {
        ReplicaHandle handle =
            topic == null ? null : assigned.find(new TopicPartition(topic.name(), index));
        if (handle == null || !handle.topicId().equals(requested.topicId())) {
          throw new IOException(
              "this node has no replica of partition %d of topic %s"
                  .formatted(index, requested.topicId()));
        }
        handles.add(handle);
      }
    }
    return handles;
  }

  /**
   * Fails the pending acks=all appends of the partitions whose leadership this node may have lost.
   */
  public void onIsolated(BiPredicate<String, Integer> mayHaveBeenReplaced) {
    for (ReplicaHandle handle : assigned.all()) {
      if (handle.view().role() == ReplicaRole.LEADER
          && mayHaveBeenReplaced.test(handle.partition().topic(), handle.partition().partition())) {
        handle.tell(new ReplicaCommand.Isolated());
      }
    }
  }

  /** Stops the background work after a failed startup, and leaves the logs as a crash would. */
  public void abandon() {
    stopBackgroundWork();
    checkpoints.stop();
  }

  /**
   * Closes every log cleanly, so that the next startup needs no recovery. Blocks until done.
   *
   * @param onProgress receives the number of closed logs and the total
   */
  public void close(BiConsumer<Integer, Integer> onProgress) {
    drains.close();
    stopBackgroundWork();
    new CleanShutdown(assigned.all(), node.directories(), checkpoints, node.clock())
        .run(onProgress);
    checkpoints.stop();
  }

  private void stopBackgroundWork() {
    actors.stopMonitoringDisks();
    opener.stop();
    reports.stop();
    maintenance.stop();
    removal.leaveFiles();
    corruptions.stop();
    elections.stop();
    verifications.stop();
    scrubber.stop();
    cleaner.stop();
    moves.stop();
  }
}
