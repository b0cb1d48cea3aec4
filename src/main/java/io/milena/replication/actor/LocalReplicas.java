package io.milena.replication.actor;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.StateAccount;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.RemoteLogs;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.comparison.ElectionContext;
import io.milena.replication.actor.comparison.LogElections;
import io.milena.replication.actor.comparison.LogSummaries;
import io.milena.replication.actor.liveness.DiskMonitor;
import io.milena.replication.actor.liveness.LinkMonitor;
import io.milena.replication.actor.replica.DiskSpace;
import io.milena.replication.actor.replica.ReplicaActor;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.replica.ReplicaTier;
import io.milena.replication.actor.scrub.CorruptionRepairs;
import io.milena.replication.actor.scrub.ReplicaVerifications;
import io.milena.replication.actor.scrub.ScrubContext;
import io.milena.replication.actor.scrub.Scrubber;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogDirectory;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.scrub.VerifiedBatches;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the replicas of this node according to the metadata image. A replica exists as soon as an
 * image assigns its partition to this node. A small thread pool then opens its log, and the
 * replica's actor takes over. Images are applied one at a time, and lookups are thread-safe.
 */
public final class LocalReplicas implements ReplicaDirectory, MetadataListener {

  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicas.class);

  /** The format level from which no node can return to a release that ignores the journal. */
  private static final int JOURNAL_LEVEL = 11;

  /**
   * The intervals of the periodic maintenance tasks.
   *
   * @param maintain {@code log.retention.check.interval.ms}
   * @param highWatermarkCheckpoint {@code replica.high.watermark.checkpoint.interval.ms}
   * @param recoveryPointCheckpoint {@code log.flush.offset.checkpoint.interval.ms}
   */
  public record Intervals(
      Duration maintain, Duration highWatermarkCheckpoint, Duration recoveryPointCheckpoint) {}

  /** Resolves the effective configuration of a topic's replicas. */
  @FunctionalInterface
  public interface Configs {
    /** Combines the configuration in the image with the node's own settings. */
    ReplicaConfig of(MetadataImage image, String topic);
  }

  /** Spawns the parent of the replica actors and the actor that manages the ISRs. */
  public interface Spawner {
    /** Spawns an actor with the given name. */
    <T> ActorRef<T> spawn(Behavior<T> behavior, String name);

    /** Returns the behavior that runs a persistent actor. A simulation has no Akka extensions. */
    default <T> Behavior<T> persistent(Behavior<T> actor) {
      return actor;
    }
  }

  private final int nodeId;
  private final LogDirectories directories;
  private final Configs configs;
  private final Intervals intervals;
  private final Clock clock;
  private final Executor io;
  private final ReplicaThreads threads;
  private final StateAccount producers;
  private final TaskFailures tasks;
  private final AssignedReplicas assigned = new AssignedReplicas();
  private final ReplicaTier tier = new ReplicaTier();
  private final ReplicaCheckpoints checkpoints;
  private final StrayLogs strays;
  private final LogCleaner cleaner;
  private final LogMoves moves;

  private final LostLogs lost;

  private final ReplicaRemoval removal;
  private final LogOpener opener;
  private final ReplicaRoles roles;
  private final ReplicaMaintenance maintenance;
  private @Nullable ActorRef<IsrActor.Command> inSync;
  private volatile @Nullable CorruptionRepairs corruptions;
  private volatile @Nullable LogReports reports;
  private volatile @Nullable LogFailures failures;
  private volatile ReplicaHandle.@Nullable Services services;
  private volatile @Nullable Scrubber scrubber;
  private volatile @Nullable ReplicaVerifications verifications;
  private volatile @Nullable LogElections elections;
  private volatile boolean isStopped;
  private volatile Runnable disconnectProducers = () -> {};
  private volatile @Nullable LeaderDrains drains;
  private volatile Supplier<MetadataImage> images = () -> MetadataImage.EMPTY;

  /**
   * Whether an image has contained the registration of this incarnation of the node. Earlier images
   * are history that is replayed at startup, and are ignored so that no work is done for topics
   * that were deleted since. Confined to the image thread.
   */
  private boolean isCurrent;

  /**
   * Creates the replica manager.
   *
   * @param incarnation the ID of this incarnation of the node; roles that an image grants to
   *     another incarnation are ignored
   * @param directories the log directories, which also hold the checkpoints
   * @param moveBytesPerSecond {@code replica.alter.log.dirs.io.max.bytes.per.second}
   */
  public LocalReplicas(
      int nodeId,
      Uuid incarnation,
      LogDirectories directories,
      Configs configs,
      Intervals intervals,
      CleanerSettings cleaning,
      long moveBytesPerSecond,
      Clock clock,
      ReplicaThreads threads,
      StateAccount producers,
      TaskFailures tasks) {
    this.producers = producers;
    this.nodeId = nodeId;
    this.directories = directories;
    this.configs = configs;
    this.intervals = intervals;
    this.clock = clock;
    this.threads = threads;
    this.tasks = tasks;
    this.io = threads.io();
    this.checkpoints = new ReplicaCheckpoints(directories, assigned::all, clock, io);
    this.strays = new StrayLogs(nodeId, directories, assigned);
    this.cleaner = new LogCleaner(assigned::all, cleaning, tasks, clock);
    this.moves = new LogMoves(checkpoints, clock, io, moveBytesPerSecond);

    this.lost = new LostLogs(nodeId, directories);

    this.removal = new ReplicaRemoval(assigned, directories, checkpoints, strays, moves, clock, io);
    this.opener =
        new LogOpener(
            assigned, directories, checkpoints, strays, removal, lost, clock, threads.openers());
    this.roles = new ReplicaRoles(nodeId, incarnation, assigned, configs);
    this.maintenance = new ReplicaMaintenance(assigned, directories, checkpoints, tasks);
  }

  /**
   * Starts the actors. Must be called once, before the first image arrives.
   *
   * @param spawner spawns the top-level actors
   */
  public void start(
      Spawner spawner,
      IsrProposalContext proposals,
      ScrubContext scrubbing,
      ElectionContext electing) {
    MetadataService metadata = proposals.metadata();
    images = metadata::image;
    drains = new LeaderDrains(this::handlesOf, metadata, clock);
    LogReports reports = LogReports.create(nodeId, proposals, clock, io);
    Consumer<ReplicaHandle> detach = reports.uncopied()::add;
    CorruptionRepairs corruptionRepairs =
        new CorruptionRepairs(
            nodeId,
            metadata::image,
            scrubbing.peers(),
            cleaner::resume,
            detach,
            tasks,
            clock,
            threads.repairs());
    corruptions = corruptionRepairs;
    scrubber =
        new Scrubber(
            assigned::all,
            corruptionRepairs,
            scrubbing.settings(),
            scrubbing.cursorFile(),
            tasks,
            clock);
    verifications =
        new ReplicaVerifications(
            nodeId,
            metadata,
            proposals.nodeEpoch(),
            assigned::all,
            corruptionRepairs,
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
    DiskSpace diskSpace =
        new DiskSpace(
            () ->
                proposals
                    .metadata()
                    .submit(
                        new MetadataCommand.LeaveInSync(nodeId, proposals.nodeEpoch().getAsLong())),
            clock);
    LinkMonitor links =
        new LinkMonitor(nodeId, proposals.nodeEpoch(), metadata, proposals.links(), tasks);
    // That pool grows while its threads wait, so a probe does not queue behind slow flushes.
    DiskMonitor disks =
        new DiskMonitor(nodeId, new MonitoredNode(diskSpace), threads.flushers().get(), tasks);
    services = new ReplicaHandle.Services(clock, corruptionRepairs, tier, disks);
    ActorRef<IsrActor.Command> isrManager =
        spawner.spawn(
            Supervision.resuming(
                IsrActor.Command.class,
                IsrActor.create(nodeId, assigned, proposals, links, disks, clock),
                "Tracking the in-sync replicas",
                tasks),
            "in-sync");
    inSync = isrManager;
    this.reports = reports;
    LogFailures failures =
        new LogFailures(assigned, directories, opener, reports, disks, tasks, io);
    this.failures = failures;
    directories.onFailure(failures::onDirectoryFailed);
    DirectoryQueues ioQueues = new DirectoryQueues(ReplicaThreads.IO_TASKS_PER_DIRECTORY);
    ReplicaActor.Environment environment =
        new ReplicaActor.Environment(
            nodeId,
            clock,
            io,
            handle -> ioQueues.executor(handle.directory(), io),
            threads.flushers(),
            checkpoints::writeSoon,
            diskSpace,
            failures,
            tasks,
            producers,
            handle -> new IsrActor.Reporter(handle, isrManager),
            spawner::persistent,
            new LeaderDisputes(nodeId, proposals, detach)::onDisputed);
    opener.start(
        spawner.spawn(
            Supervision.resuming(
                ReplicaSupervisor.Command.class,
                ReplicaSupervisor.create(maintenance, intervals, environment),
                "Starting and maintaining replicas",
                tasks),
            "replicas"),
        corruptionRepairs);
  }

  private final class MonitoredNode implements DiskMonitor.Node {

    private final DiskSpace diskSpace;

    MonitoredNode(DiskSpace diskSpace) {
      this.diskSpace = diskSpace;
    }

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
      requireNonNull(failures).report(replica);
    }

    @Override
    public void disconnectProducers() {
      disconnectProducers.run();
    }
  }

  /**
   * Sets the action that disconnects the producers which wait for a {@linkplain Replica#isStuck
   * stuck} replica. It must not block.
   */
  public void onStuckLeader(Runnable action) {
    disconnectProducers = action;
  }

  /** Connects the replicas to a bucket. Must be called before the first image arrives. */
  public void useTier(RemoteLogs remote) {
    tier.use(remote);
  }

  ReplicaMaintenance maintenance() {
    return maintenance;
  }

  /** Returns the scrubber, which exists once {@link #start} has been called. */
  public Scrubber scrubber() {
    return requireNonNull(scrubber);
  }

  /** See {@link CorruptionRepairs#readForPeer}. */
  public VerifiedBatches readForPeer(
      Uuid topicId, TopicPartition partition, long offset, boolean withBytes)
      throws IOException, InterruptedException {
    ReplicaHandle handle = assigned.find(partition);
    if (handle == null || !handle.topicId().equals(topicId)) {
      throw new IOException("this node has no replica of " + partition);
    }
    return requireNonNull(corruptions).readForPeer(handle, offset, withBytes);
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
      TopicImage topic = images.get().topic(requested.topicId());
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

  /** Returns the drains of this node's leaders, which exist once {@link #start} has been called. */
  public LeaderDrains drains() {
    return requireNonNull(drains);
  }

  /** Returns the elections that this node runs. */
  public LogElections elections() {
    return requireNonNull(elections);
  }

  /** Applies new log cleaner settings. */
  public void reconfigureCleaner(CleanerSettings settings) {
    cleaner.reconfigure(settings);
  }

  /** Sets the rate limit for moving logs between directories. */
  public void moveBytesPerSecond(long newest) {
    moves.bytesPerSecond(newest);
  }

  @Override
  public @Nullable Replica find(TopicPartition partition) {
    return assigned.find(partition);
  }

  @Override
  public Collection<? extends Replica> all() {
    return assigned.all();
  }

  /**
   * Creates new replicas, without waiting for their logs, before the image directs clients to them.
   */
  @Override
  public void prepare(MetadataDelta delta, MetadataImage image) {
    if (!isCurrent) {
      return;
    }
    tier.onImage(image.tier());
    strays.onImage(image);
    for (Uuid topicId : delta.topics()) {
      TopicImage topic = image.topic(topicId);
      if (topic != null && !hasDeletedTopicWithSameName(topic)) {
        addPartitions(topic, image);
      }
    }
  }

  /** Returns whether replicas of a deleted topic with the same name have yet to be removed. */
  private boolean hasDeletedTopicWithSameName(TopicImage topic) {
    return topic.partitions().stream()
        .map(partition -> assigned.find(new TopicPartition(topic.name(), partition.partition())))
        .anyMatch(present -> present != null && !present.topicId().equals(topic.id()));
  }

  /**
   * Reconciles the local replicas with an image. Images are ignored until one contains the
   * registration of this incarnation of the node.
   */
  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    if (isCurrent) {
      follow(delta, image);
    } else if (roles.isOfThisIncarnation(image)) {
      isCurrent = true;
      opener.onFirstImage(image);
      follow(MetadataReplay.everything(image), image);
      maintenance.begin();
    }
  }

  private void follow(MetadataDelta delta, MetadataImage image) {
    if (ClusterFeatures.formats(image) >= JOURNAL_LEVEL) {
      directories.usable().forEach(directory -> directory.startJournal(threads.journals()));
    }
    tier.onImage(image.tier());
    ActorRef<IsrActor.Command> isrManager = inSync;
    if (isrManager != null) {
      isrManager.tell(new IsrActor.Image(delta, image));
    }
    strays.onImage(image);
    roles.reconfigure(delta, image);
    // Remove deleted topics first, because a topic may have been recreated with the same name.
    for (Uuid topicId : delta.topics()) {
      if (image.topic(topicId) == null) {
        removal.remove(assigned.ofTopic(topicId));
      }
    }
    for (Uuid topicId : delta.topics()) {
      TopicImage topic = image.topic(topicId);
      if (topic != null) {
        followMoves(topic, image);
        addPartitions(topic, image);
      }
    }
    for (int setId : delta.replicaSets()) {
      ReplicaSetImage set = image.replicaSets().get(setId);
      List<ReplicaHandle> handles = assigned.ofSet(setId);
      if (set != null && set.replicas().contains(nodeId)) {
        handles.forEach(handle -> roles.assign(handle, set, image));
      } else if (set != null) {
        leave(handles, image);
      }
    }
    requireNonNull(elections).onImage(delta, image);
    requireNonNull(verifications).onImage(image);
  }

  /**
   * Handles partitions that a reassignment moved to another set, which may not include this node.
   */
  private void followMoves(TopicImage topic, MetadataImage image) {
    List<ReplicaHandle> removed = new ArrayList<>();
    for (ReplicaHandle handle : assigned.ofTopic(topic.id())) {
      PartitionImage partition = topic.partitions().get(handle.partition().partition());
      if (partition.replicaSetId() == handle.replicaSetId()) {
        continue;
      }
      ReplicaSetImage set = image.replicaSetOf(partition);
      if (set.replicas().contains(nodeId)) {
        assigned.changeSet(handle, set.id());
        roles.assign(handle, set, image);
      } else {
        removed.add(handle);
      }
    }
    leave(removed, image);
  }

  /** Removes replicas that are no longer assigned to this node, and deletes their logs. */
  private void leave(List<ReplicaHandle> handles, MetadataImage image) {
    for (ReplicaHandle handle : handles) {
      TopicImage topic = image.topic(handle.topicId());
      if (topic != null) {
        // Step down first, so that waiting producers find the new leader instead of seeing a
        // deleted topic.
        PartitionImage partition = topic.partitions().get(handle.partition().partition());
        handle.tell(new ReplicaCommand.StepDown(image.replicaSetOf(partition).leaderEpoch()));
      }
      LOG.info(
          "Deleting the log of {}, which is no longer assigned to this node", handle.partition());
    }
    removal.remove(handles);
  }

  private void addPartitions(TopicImage topic, MetadataImage image) {
    ReplicaConfig config = null;
    for (PartitionImage partition : topic.partitions()) {
      TopicPartition key = new TopicPartition(topic.name(), partition.partition());
      ReplicaHandle present = assigned.find(key);
      if (present != null && present.topicId().equals(topic.id())) {
        continue;
      }
      ReplicaSetImage set = image.replicaSetOf(partition);
      if (!set.replicas().contains(nodeId)) {
        continue;
      }
      if (config == null) {
        config = configs.of(image, topic.name());
      }
      ReplicaHandle handle = newReplica(key, topic.id(), set.id(), config);
      assigned.add(handle);
      roles.assign(handle, set, image);
      lost.onAssigned(handle, set);
      opener.startActor(handle);
    }
  }

  private ReplicaHandle newReplica(
      TopicPartition partition, Uuid topicId, int setId, ReplicaConfig config) {
    ReplicaAssignment assignment =
        new ReplicaAssignment(
            setId,
            config,
            () -> directories.offsetsAtStart(new Checkpoint.Key(topicId, partition.partition())));
    ReplicaHandle handle =
        new ReplicaHandle(partition, topicId, assignment, requireNonNull(services));
    assignment.placeIn(directories.checkpointedIn(handle.key()));
    return handle;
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

  /** Returns the path of the log directory that holds a partition's log, or null. Thread-safe. */
  public @Nullable String directoryOf(TopicPartition partition) {
    ReplicaHandle handle = assigned.find(partition);
    LogDirectory directory = handle == null ? null : handle.directory();
    return directory == null ? null : directory.path().toString();
  }

  /**
   * A log that is being moved between directories.
   *
   * @param directory the path of the destination log directory
   * @param copiedBytes the bytes copied so far
   * @param offsetLag the number of offsets by which the copy lags behind the log
   */
  public record MovingLog(
      TopicPartition partition, String directory, long copiedBytes, long offsetLag) {}

  /** Returns the logs that are being moved. This method is thread-safe. */
  public List<MovingLog> arriving() {
    return moves.moving().stream()
        .map(move ->
            new MovingLog(
                move.partition(),
                move.target().path().toString(),
                move.copiedBytes(),
                move.offsetLag()))
        .toList();
  }

  /** Returns whether the last move of a log between directories has failed. Thread-safe. */
  public boolean hasMoveFailed(TopicPartition partition) {
    return moves.hasFailed(partition);
  }

  /**
   * Starts moving a partition's log to another directory of this node (KIP-113). If the node has no
   * replica of the partition, the directory is remembered for a future one. Specifying the log's
   * current directory cancels a move in progress.
   *
   * @param path the destination, which must be one of {@link LogDirectories#paths}
   * @param bytesPerSecondMax a positive limit that applies in addition to that of the node
   * @return NONE if the move was started, otherwise the error
   */
  public Errors move(TopicPartition partition, String path, long bytesPerSecondMax) {
    if (!LogFiles.isMovable(partition)) {
      return Errors.INVALID_TOPIC_EXCEPTION;
    }
    if (directories.paths().stream().noneMatch(known -> known.toString().equals(path))) {
      return Errors.LOG_DIR_NOT_FOUND;
    }
    LogDirectory target = directories.at(path);
    if (target == null) {
      return Errors.KAFKA_STORAGE_ERROR;
    }
    if (directories.isCordoned(target.path())) {
      return Errors.INVALID_REPLICA_ASSIGNMENT;
    }
    ReplicaHandle handle = assigned.find(partition);
    if (handle == null) {
      directories.prefer(partition, target);
      return Errors.REPLICA_NOT_AVAILABLE;
    }
    if (handle.view().role() == ReplicaRole.OFFLINE) {
      return Errors.KAFKA_STORAGE_ERROR;
    }
    moves.move(handle, target, bytesPerSecondMax);
    return Errors.NONE;
  }

  /**
   * Deletes or quarantines the logs that are not assigned to this node. The image must be current:
   * at least as new as the node's own registration.
   */
  public void removeStrays() {
    checkpoints.findObsoleteEntries();
    strays.remove();
  }

  /** Returns the producer IDs that the logs had at startup, but the metadata had not allocated. */
  public Set<Long> unallocatedProducerIds() {
    return opener.unallocatedProducerIds();
  }

  /**
   * Marks the log directories as in use. A crash after this point requires recovery at the next
   * startup.
   */
  public void begin() {
    opener.summarize();
    lost.summarize();
    if (directories.mayHaveLostRecords()) {
      // The next start will not know about the machine crash, so it would report a high watermark
      // beyond the end of a recovered log as corruption.
      checkpoints.write();
    }
    directories.begin();
    io.execute(strays::deleteFiles);
    io.execute(maintenance::countQuarantined);
    io.execute(() -> moves.resume(directories, assigned));
  }

  /** Starts the threads that compact and scrub the logs. Must be called after {@link #begin}. */
  public void startCleanerAndScrubber() {
    cleaner.start();
    scrubber().start();
  }

  /** Does one round of the log cleaner's work on the calling thread, as a simulation requires. */
  public void compactNextLog() throws InterruptedException {
    var _ = cleaner.cleanNext(CompactionThrottle.unlimited());
  }

  /**
   * Starts reporting offline replicas to the metadata quorum, both current and future ones. The
   * node must be registered.
   *
   * @return a stage that completes once all currently offline replicas are reported, or this
   *     incarnation's epoch has become stale
   */
  public CompletionStage<Void> reportOffline() {
    return requireNonNull(reports).begin();
  }

  /**
   * Lets the node start without the logs that are still being opened. Their replicas count as
   * offline until they are open. Must be called before {@link #reportOffline}.
   */
  public void proceedWithoutUnopened() {
    for (ReplicaHandle handle : assigned.all()) {
      if (!handle.opened().toCompletableFuture().isDone()) {
        String cause = "files or a download that do not respond while the log is opened";
        String remedy = "The replica is offline until they do. Check the disk.";
        LOG.error("Replica {} waits for {}. {}", handle.partition(), cause, remedy);
        var _ =
            tasks.failed(
                TaskFailures.replica(handle.partition()),
                cause,
                remedy,
                () -> assigned.has(handle) && !handle.isServing());
        requireNonNull(reports).offline().add(handle);
      }
    }
  }

  /** Returns the number of quarantined logs at the last retention check. Does not block. */
  public int quarantinedCount() {
    return maintenance.quarantinedCount();
  }

  /** Returns whether replicas are offline because their only copy was in a lost directory. */
  public boolean hasLostLogs() {
    return assigned.all().stream().anyMatch(LostLogs::isLost);
  }

  /** Returns the progress of opening the logs. */
  public Progress openingProgress() {
    int opened = 0;
    int all = 0;
    for (ReplicaHandle handle : assigned.all()) {
      all++;
      if (handle.opened().toCompletableFuture().isDone()) {
        opened++;
      }
    }
    return new Progress(opened, all);
  }

  /**
   * The progress of opening the logs.
   *
   * @param opened the number of logs that are open or have failed to open
   * @param all the total number of logs
   */
  public record Progress(int opened, int all) {}

  /** Returns a stage that completes when every current replica has opened or failed to open. */
  public CompletionStage<Void> allOpened() {
    return CompletableFuture.allOf(
        assigned.all().stream()
            .map(handle -> handle.opened().toCompletableFuture())
            .toArray(CompletableFuture[]::new));
  }

  /** Stops the background work after a failed startup, and leaves the logs as a crash would. */
  public void abandon() {

    stopBackgroundWork();
    checkpoints.stop();
  }

  private void stopBackgroundWork() {
    isStopped = true;
    opener.stop();
    requireNonNull(reports).stop();
    maintenance.stop();
    removal.leaveFiles();
    requireNonNull(corruptions).stop();
    requireNonNull(elections).stop();
    requireNonNull(verifications).stop();
    scrubber().stop();
    cleaner.stop();
    moves.stop();
  }

  /**
   * Closes every log cleanly, so that the next startup needs no recovery. Blocks until done.
   *
   * @param onProgress receives the number of closed logs and the total
   */
  public void close(BiConsumer<Integer, Integer> onProgress) {
    if (drains != null) {
      drains.close();
    }
    stopBackgroundWork();
    new CleanShutdown(assigned.all(), directories, checkpoints, clock).run(onProgress);
    checkpoints.stop();
  }
}
