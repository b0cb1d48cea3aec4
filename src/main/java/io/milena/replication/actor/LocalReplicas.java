package io.milena.replication.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import io.milena.common.Clock;
import io.milena.log.LogDirectory;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.DiskSpace;
import io.milena.replication.actor.replica.ReplicaActor;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas of this node, kept as the metadata image says: one is there as soon as an image
 * assigns a partition to this node, its log is opened by a few opener threads, and its actor takes
 * over from there. Images arrive one at a time; look-ups come from any thread.
 */
public final class LocalReplicas implements ReplicaDirectory, MetadataListener {

  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicas.class);

  /**
   * How often the common chores are done.
   *
   * @param maintain {@code log.retention.check.interval.ms}
   * @param highWatermarkCheckpoint {@code replica.high.watermark.checkpoint.interval.ms}
   * @param recoveryPointCheckpoint {@code log.flush.offset.checkpoint.interval.ms}
   */
  public record Intervals(
      Duration maintain, Duration highWatermarkCheckpoint, Duration recoveryPointCheckpoint) {}

  /** The effective configuration of a topic's replicas. */
  @FunctionalInterface
  public interface Configs {
    /** What the image and the node's own settings come to. */
    ReplicaConfig of(MetadataImage image, String topic);
  }

  /** Spawns the parent of the replica actors, and the keeper of the in-sync replicas. */
  public interface Spawner {
    /** Spawns it under this name. */
    <T> ActorRef<T> spawn(Behavior<T> behavior, String name);
  }

  private final int nodeId;
  private final LogDirectories directories;
  private final Configs configs;
  private final Intervals intervals;
  private final Clock clock;
  private final Executor io;
  private final FlushRounds flusher;
  private final AssignedReplicas assigned = new AssignedReplicas();
  private final ReplicaCheckpoints checkpoints;
  private final StrayLogs strays;
  private final LogCleaner cleaner;
  private final LogMoves moves;
  private final LogFailures failures;
  private final ReplicaRemoval removal;
  private final LogOpener opener;
  private final ReplicaRoles roles;
  private final ReplicaChores chores;
  private @Nullable ActorRef<InSyncActor.Command> inSync;

  /**
   * Whether an image has shown this life of the node. Those before that are of the past: a node
   * that starts goes through them once more, and has nothing to do for topics that came and went.
   * Image thread.
   */
  private boolean isCurrent;

  /**
   * @param incarnation this life of the node: what an image grants to another one is not for it
   * @param directories where the partitions' directories are; checkpoints are kept there too
   * @param moveBytesPerSecond {@code replica.alter.log.dirs.io.max.bytes.per.second}
   * @param openers opens (and recovers) logs, as many at a time as it has threads
   * @param io runs flushes that nobody waits for, checkpoints and the removal of files
   * @param flusher runs the flushes of fsync mode, see {@link FlushRounds}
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
      ExecutorService openers,
      Executor io,
      Executor flusher) {
    this.nodeId = nodeId;
    this.directories = directories;
    this.configs = configs;
    this.intervals = intervals;
    this.clock = clock;
    this.io = io;
    this.flusher = new FlushRounds(flusher, clock);
    this.checkpoints = new ReplicaCheckpoints(directories, assigned::all, clock, io);
    this.strays = new StrayLogs(nodeId, directories, assigned);
    this.cleaner = new LogCleaner(assigned::all, cleaning, clock);
    this.moves = new LogMoves(checkpoints, clock, io, moveBytesPerSecond);
    ReplicaRepairs repairs = new ReplicaRepairs(nodeId);
    this.failures = new LogFailures(assigned, directories, repairs, io);
    this.removal =
        new ReplicaRemoval(assigned, directories, checkpoints, strays, moves, repairs, io);
    this.opener =
        new LogOpener(assigned, directories, strays, removal, repairs, failures, clock, openers);
    this.roles =
        new ReplicaRoles(nodeId, incarnation, assigned, configs, repairs, failures, opener);
    this.chores = new ReplicaChores(assigned, directories, checkpoints);
    directories.onFailure(failures::onDirectoryFailed);
  }

  /**
   * Starts the parent of the replica actors. Call it once, before the first image arrives.
   *
   * @param spawner spawns their parent
   */
  public void start(Spawner spawner, InSyncProposals proposals) {
    ActorRef<InSyncActor.Command> keeper =
        spawner.spawn(InSyncActor.create(nodeId, assigned, proposals, clock), "in-sync");
    inSync = keeper;
    failures.reportBy(LogReports.create(nodeId, proposals, io));
    DiskSpace diskSpace =
        new DiskSpace(
            () ->
                proposals
                    .metadata()
                    .submit(
                        new MetadataCommand.LeaveInSync(nodeId, proposals.nodeEpoch().getAsLong())),
            clock);
    ReplicaActor.Environment environment =
        new ReplicaActor.Environment(
            nodeId,
            clock,
            io,
            flusher::forReplica,
            checkpoints::writeRecoveryPointsSoon,
            diskSpace,
            failures::onOffline,
            handle -> new InSyncActor.Reporter(handle, keeper));
    opener.startActorsBy(
        spawner.spawn(ReplicaSupervisor.create(chores, intervals, environment), "replicas"));
  }

  ReplicaChores chores() {
    return chores;
  }

  /** Compacts by other settings from now on. */
  public void reconfigureCleaner(CleanerSettings settings) {
    cleaner.reconfigure(settings);
  }

  /** Copies logs between directories no faster from now on. */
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

  /** New replicas are there, if not open yet, before the image sends anybody to them. */
  @Override
  public void prepare(MetadataDelta delta, MetadataImage image) {
    if (!isCurrent) {
      return;
    }
    strays.onImage(image);
    for (Uuid topicId : delta.topics()) {
      TopicImage topic = image.topic(topicId);
      if (topic != null && !hasNamesake(topic)) {
        addPartitions(topic, image);
      }
    }
  }

  /** Whether logs of a deleted topic of this name are still to go. */
  private boolean hasNamesake(TopicImage topic) {
    return topic.partitions().stream()
        .map(partition -> assigned.find(new TopicPartition(topic.name(), partition.partition())))
        .anyMatch(present -> present != null && !present.topicId().equals(topic.id()));
  }

  /**
   * Acts on the difference between what is here and the image; the first that counts is the one in
   * which this life of the node is registered.
   */
  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    if (isCurrent) {
      follow(delta, image);
    } else if (roles.isOfThisLife(image)) {
      isCurrent = true;
      opener.nextProducerId(image.next().producerId());
      follow(MetadataReplay.everything(image), image);
      chores.begin();
    }
  }

  private void follow(MetadataDelta delta, MetadataImage image) {
    ActorRef<InSyncActor.Command> keeper = inSync;
    if (keeper != null) {
      keeper.tell(new InSyncActor.Image(delta, image));
    }
    strays.onImage(image);
    roles.reconfigure(delta, image);
    // First what is gone: a topic of the same name may have come in its place.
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
  }

  /** Partitions of a reassignment are in another set now, which may leave this node out. */
  private void followMoves(TopicImage topic, MetadataImage image) {
    List<ReplicaHandle> gone = new ArrayList<>();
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
        gone.add(handle);
      }
    }
    leave(gone, image);
  }

  /** This node is no replica of these any more: their logs go. */
  private void leave(List<ReplicaHandle> handles, MetadataImage image) {
    for (ReplicaHandle handle : handles) {
      TopicImage topic = image.topic(handle.topicId());
      if (topic != null) {
        // Who waits for an acknowledgement must look for the new leader, not give the topic up.
        PartitionImage partition = topic.partitions().get(handle.partition().partition());
        handle.tell(new ReplicaCommand.StepDown(image.replicaSetOf(partition).leaderEpoch()));
      }
      LOG.info("{} is no longer on this node: its log is removed", handle.partition());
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
      ReplicaHandle handle = newReplica(key, topic.id(), set.id());
      assigned.add(handle);
      handle.config(config);
      roles.assign(handle, set, image);
      opener.open(handle, config);
    }
  }

  private ReplicaHandle newReplica(TopicPartition partition, Uuid topicId, int setId) {
    directories.forgetOtherTopics(partition, topicId);
    ReplicaHandle handle =
        new ReplicaHandle(partition, topicId, setId, () -> directories.offsetsAtStart(partition));
    LogDirectory noted = directories.noted(partition);
    if (noted != null) {
      handle.directory(noted);
    }
    return handle;
  }

  /** The node is cut off from the others, which may lead what it led: nobody must wait for them. */
  public void onCutOff() {
    for (ReplicaHandle handle : assigned.all()) {
      if (handle.view().role() == ReplicaRole.LEADER) {
        handle.tell(new ReplicaCommand.CutOff());
      }
    }
  }

  /** Path of the log directory that holds the log of a partition, or null. Any thread. */
  public @Nullable String directoryOf(TopicPartition partition) {
    ReplicaHandle handle = assigned.find(partition);
    LogDirectory directory = handle == null ? null : handle.directory();
    return directory == null ? null : directory.path().toString();
  }

  /**
   * A log that is being moved.
   *
   * @param directory path of the log directory it goes to
   * @param copiedBytes so far
   * @param offsetLag offsets that the copy is behind the log
   */
  public record Arriving(
      TopicPartition partition, String directory, long copiedBytes, long offsetLag) {}

  /** The logs that are being moved. Any thread. */
  public List<Arriving> arriving() {
    return moves.moving().stream()
        .map(move ->
            new Arriving(
                move.partition(),
                move.target().path().toString(),
                move.copiedBytes(),
                move.offsetLag()))
        .toList();
  }

  /**
   * Has the log of a partition moved to another directory of the node (KIP-113); without a replica
   * here, a later one goes there. To where it is already: a move elsewhere is given up.
   *
   * @param path of the directory, as {@link LogDirectories#paths} says it
   * @return NONE when that was begun
   */
  public Errors move(TopicPartition partition, String path) {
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
    moves.move(handle, target);
    return Errors.NONE;
  }

  /**
   * Deletes or quarantines the logs that are not assigned to this node. The image must be current:
   * at least as new as the node's own registration.
   */
  public void removeStrays() {
    strays.remove();
  }

  /** Returns the producer IDs that the logs had at startup, but the metadata had not allocated. */
  public Set<Long> unallocatedProducerIds() {
    return opener.unallocatedProducerIds();
  }

  /** From now on logs change: a crash after this makes the next start check them. */
  public void begin() {
    opener.summarize();
    directories.begin();
    io.execute(strays::deleteFiles);
    io.execute(() -> moves.resume(directories, assigned));
    cleaner.start();
  }

  /**
   * The node is registered: tells the metadata group which replicas are offline here, now and
   * whenever one fails.
   *
   * @return completes once it knows of all there are now, or this life of the node is over
   */
  public CompletionStage<Void> reportOffline() {
    return failures.beginReports();
  }

  /** How many replicas there are, and how many of them have been opened or have failed to. */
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
   * @param opened logs that are open, or have failed to open
   * @param all logs there are
   */
  public record Progress(int opened, int all) {}

  /** Completes when every replica there is now has been opened, or has failed to. */
  public CompletionStage<Void> allOpened() {
    return CompletableFuture.allOf(
        assigned.all().stream()
            .map(handle -> handle.opened().toCompletableFuture())
            .toArray(CompletableFuture[]::new));
  }

  /**
   * The node does not come up: stops what runs beside the actors, and leaves the logs as a crash
   * would.
   */
  public void abandon() {
    stopBackgroundWork();
  }

  private void stopBackgroundWork() {
    failures.stopReports();
    removal.leaveFiles();
    cleaner.stop();
    moves.stop();
  }

  /**
   * Closes every log cleanly; the next start will scan nothing. Blocks until it is done.
   *
   * @param onProgress told how many are closed, of how many
   */
  public void close(BiConsumer<Integer, Integer> onProgress) {
    stopBackgroundWork();
    new CleanShutdown(assigned.all(), directories, checkpoints).run(onProgress);
  }
}
