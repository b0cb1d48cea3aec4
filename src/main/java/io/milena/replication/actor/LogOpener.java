package io.milena.replication.actor;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorRef;
import io.milena.common.Clock;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.placement.LogSummary;
import io.milena.replication.RemoteLogs;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.Damage;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.replica.ReplicaLifecycle;
import io.milena.replication.actor.scrub.BackupRepair;
import io.milena.replication.actor.scrub.CorruptionRepairs;
import io.milena.storage.LogDirectory;
import io.milena.storage.PartitionLog;
import io.milena.storage.manifest.ReplayedManifest;
import io.milena.storage.producer.ActiveProducer;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.scrub.OfflineRepair;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and, if necessary, recovers the logs of replicas, and hands them to the replicas' actors.
 * The work runs on a small thread pool, so callers do not block.
 */
final class LogOpener {

  private static final Logger LOG = LoggerFactory.getLogger(LogOpener.class);

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaCheckpoints checkpointFiles;
  private final StrayLogs strays;
  private final ReplicaRemoval removal;

  private final LostLogs lost;

  private final Clock clock;
  private final Executor openers;

  /** The number of logs that are not in any usable log directory. */
  private final AtomicInteger nowhere = new AtomicInteger();

  private final Set<Long> unallocatedProducerIds = ConcurrentHashMap.newKeySet();
  private volatile long nextProducerId = Long.MAX_VALUE;

  /** A link copies the producer IDs of another cluster. */
  private volatile boolean hasLinks;

  private volatile boolean isStopped;

  private final UnreadableLogs unreadable = new UnreadableLogs();
  private final RecoverySummary recovery = new RecoverySummary();
  private @Nullable ActorRef<ReplicaSupervisor.Command> supervisor;
  private @Nullable CorruptionRepairs corruptions;

  /**
   * Creates an opener.
   *
   * @param openers opens and recovers logs, one per thread
   */
  LogOpener(
      AssignedReplicas replicas,
      LogDirectories directories,
      ReplicaCheckpoints checkpointFiles,
      StrayLogs strays,
      ReplicaRemoval removal,
      LostLogs lost,
      Clock clock,
      Executor openers) {
    this.replicas = replicas;
    this.directories = directories;
    this.checkpointFiles = checkpointFiles;
    this.strays = strays;
    this.removal = removal;

    this.lost = lost;

    this.clock = clock;
    this.openers = openers;
  }

  /**
   * Sets the supervisor that starts the replica actors, and the service that repairs corrupt logs.
   * Must be called before any log is opened.
   */
  void start(ActorRef<ReplicaSupervisor.Command> newSupervisor, CorruptionRepairs newCorruptions) {
    supervisor = newSupervisor;
    corruptions = newCorruptions;
  }

  /** Notes which producer IDs the metadata had allocated when the node started. */
  void onFirstImage(MetadataImage image) {
    nextProducerId = image.next().producerId();
    hasLinks = !image.topics().links().byName().isEmpty();
  }

  /** Returns the producer IDs that are in the logs although the metadata has not allocated them. */
  Set<Long> unallocatedProducerIds() {
    return unallocatedProducerIds;
  }

  /** Starts the actor of a new replica. Call it on the image thread. */
  void startActor(ReplicaHandle handle) {
    Runnable start = () -> requireNonNull(supervisor).tell(new ReplicaSupervisor.Start(handle));
    CompletionStage<Void> removed = removal.pendingRemoval(handle.partition());
    if (removed == null) {
      start.run();
    } else {
      // A topic with the same name is being deleted, and its directory must be removed first.
      var _ = removed.whenComplete((_, _) -> start.run());
    }
  }

  /** Opens or creates the log of a replica for its actor. */
  void open(ReplicaHandle handle) {
    openers.execute(new Attempt(handle)::run);
  }

  /** Opens the log of a replica again, unless the node is stopping. */
  void reopen(ReplicaHandle handle) {
    if (!isStopped) {
      open(handle);
    }
  }

  void stop() {
    isStopped = true;
  }

  /** Opens a log, repeatedly if a repair intervenes, and delivers exactly one result. */
  private final class Attempt {
    private final ReplicaHandle handle;
    private final ReplicaLifecycle state;
    private final LossHandling losses;
    private boolean hasUsedBackup;

    Attempt(ReplicaHandle handle) {
      this.handle = handle;
      this.state = handle.state();
      this.losses = new LossHandling(handle, state);
    }

    void run() {
      try {
        LogDirectory directory = chooseDirectory();
        if (directory != null) {
          ReplicaAssignment.of(handle).placeIn(directory);
          openIn(directory);
        }
      } catch (Exception failure) {
        onFailure(failure);
      }
    }

    /** Returns null if the attempt has ended. */
    private @Nullable LogDirectory chooseDirectory() {
      TopicPartition partition = handle.partition();
      if (!replicas.has(handle)) {
        // The replica was deleted while queued. The removal deletes its files.
        handle.tell(new ReplicaCommand.Unassigned());
        return null;
      }
      LogDirectory directory = directories.find(partition, handle.topicId());
      if (directory != null) {
        // If the checkpoint lists this replica, another topic ID is damage, and justifies no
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
        postpone("the checkpoint cannot be written; check the free disk space");
        return null;
      }
      LogDirectory placed =
          directory != null ? directory : directories.place(handle, replicas.all());
      if (placed == null) {
        nowhere.incrementAndGet();
        handle.tell(new ReplicaCommand.NotOpened(new Damage.Unusable()));
      }
      return placed;
    }

    /** The actor replays the manifest, and the scan then compares the segments with it. */
    private void openIn(LogDirectory directory) {
      Path path = directory.logPath(handle.partition());
      var _ =
          handle
              .replay(path)
              .whenCompleteAsync(
                  (manifest, failure) -> {
                    try {
                      if (failure == null) {
                        scan(directory, manifest);
                      } else {
                        onFailure(
                            failure instanceof IOException unreadable
                                ? LogFailedException.of(path, "opening it", unreadable)
                                : failure);
                      }
                    } catch (RuntimeException e) {
                      onFailure(e);
                    }
                  },
                  openers);
    }

    private void scan(LogDirectory directory, ReplayedManifest manifest) {
      OpenState expected =
          losses.openState(
              directories.checkpoints(directory), directory.restore(handle.partition()));
      losses.onReplayed(manifest);
      PartitionLog.Opened opened =
          PartitionLog.open(
              directory.logPath(handle.partition()),
              handle.partition(),
              manifest,
              handle.config().log(),
              clock,
              expected);
      opened.log().keepFree(directory.reserve());
      opened.log().useJournal(directory.journal());
      recovery.add(opened.report());
      RemoteLogs remote = handle.remote();
      TierPointer backup = handle.tierPointer();
      if (remote == null
          || hasUsedBackup
          || handle.hasOthers()
          || !BackupRepair.mayBeNeeded(opened, expected, backup)) {
        serve(directory, opened);
        return;
      }
      hasUsedBackup = true;
      var _ =
          remote
              .withUnstableRecords(handle, backup)
              .whenCompleteAsync(
                  (extended, failure) -> {
                    try {
                      repairFromBackup(
                          remote,
                          directory,
                          opened,
                          BackupRepair.of(opened, backup, failure == null ? extended : backup),
                          failure);
                    } catch (RuntimeException e) {
                      onFailure(e);
                    }
                  },
                  openers);
    }

    private void serve(LogDirectory directory, PartitionLog.Opened opened) {
      PartitionLog log = opened.log();
      if (opened.report().truncatedBytes() > 0 || !opened.report().faults().isEmpty()) {
        LOG.warn("{}", opened.report().summary());
      }
      if (!settle(opened, directories.checkpoints(directory))) {
        return;
      }
      if (directories.isStarting()) {
        log.activeProducers().stream()
            .map(ActiveProducer::producerId)
            .filter(id -> id >= nextProducerId)
            .forEach(unallocatedProducerIds::add);
      }
      TierPointer.Seed seed = handle.tierPointer().seed();
      if (seed != null && log.logEndOffset() < seed.endOffset()) {
        restore(log, seed);
      } else {
        handle.tell(
            new ReplicaCommand.Opened(
                log,
                LossHandling.highWatermark(log.view(), handle.offsets()),
                LossHandling.rangesBefore(log.logEndOffset(), opened)));
      }
    }

    /** A log that lacks no uploaded records does not wait for a store that has failed. */
    private void repairFromBackup(
        RemoteLogs remote,
        LogDirectory directory,
        PartitionLog.Opened opened,
        @Nullable BackupRepair repair,
        @Nullable Throwable storeFailure) {
      if (repair == null) {
        if (storeFailure != null) {
          logUnrepaired(Errors.maybeUnwrapException(storeFailure).getMessage());
        }
        serve(directory, opened);
        return;
      }
      if (storeFailure != null) {
        discard(opened.log());
        afterBackupRepair(false, storeFailure);
        return;
      }
      if (handle.view().role() != ReplicaRole.OFFLINE) {
        LOG.warn(
            "The log of {} has lost records; check the disk. Offsets {} to {} are downloaded from"
                + " the bucket",
            handle.partition(),
            repair.records().startOffset(),
            repair.records().endOffset() - 1);
        handle.onLoss("its log lacks records that the bucket has");
      }
      losses.onBackupRepair(repair, directories.checkpoints(directory));
      var _ =
          repair
              .run(remote, directory, handle.topicId(), clock)
              .whenCompleteAsync(
                  (isRepaired, failure) ->
                      afterBackupRepair(failure == null && isRepaired, failure),
                  openers);
    }

    private void afterBackupRepair(boolean isRepaired, @Nullable Throwable failure) {
      String reason =
          failure == null
              ? "its later records are unreadable"
              : Errors.maybeUnwrapException(failure).getMessage();
      if (failure != null && !handle.config().allowsUncleanElection()) {
        postpone(
            reason
                + ". To accept the loss of records instead, set"
                + " unclean.leader.election.enable=true for the topic");
        return;
      }
      if (!isRepaired) {
        logUnrepaired(reason);
      }
      run();
    }

    private void logUnrepaired(@Nullable String reason) {
      LOG.error(
          "Cannot repair {} from the bucket: {}. The earlier restore points have its"
              + " records until they expire: see 'bin/milena topics restore --help'",
          handle.partition(),
          reason);
    }

    /** Fills the log of a restored partition from the bucket. */
    private void restore(PartitionLog log, TierPointer.Seed seed) {
      RemoteLogs remote = handle.remote();
      CompletionStage<Void> downloaded =
          remote == null || seed.manifest() == null
              ? CompletableFuture.runAsync(() -> startEmpty(log, seed), openers)
              : remote.download(seed, log, handle.config().allowsUncleanElection());
      var _ =
          downloaded
              .thenRun(() -> log.flush(log.logEndOffset()))
              .whenComplete((_, failure) -> {
                if (failure == null) {
                  handle.tell(new ReplicaCommand.Opened(log, 0, List.of()));
                } else {
                  discard(log);
                  handle.tell(
                      new ReplicaCommand.OpenPostponed(Errors.maybeUnwrapException(failure)));
                }
              });
    }

    /** Handles any lost records, and returns whether the log can be served now. */
    private boolean settle(PartitionLog.Opened opened, StartCheckpoints checkpoints) {
      PartitionLog log = opened.log();
      try {
        OfflineRepair repair = losses.offlineRepair(opened);
        if (repair != null) {
          repairOffline(log, repair);
          return false;
        }
        if (losses.restoreLostStart(opened) || losses.truncateAtHole(opened, checkpoints)) {
          discard(log);
          run();
          return false;
        }
        LogLoss loss = losses.settle(opened, checkpoints);
        if (loss != null) {
          discard(log);
          handle.tell(
              new ReplicaCommand.OpenFailed(
                  LogFailedException.lostRecords(
                      log.directory(), loss.description(), loss.firstLostOffset()),
                  loss.summary()));
        }
        return loss == null;
      } catch (RuntimeException e) {
        discard(log);
        throw e;
      }
    }

    private void repairOffline(PartitionLog log, OfflineRepair repair) {
      var _ =
          requireNonNull(corruptions)
              .repairOffline(handle, repair)
              .whenCompleteAsync(
                  (hasEnded, failure) -> {
                    discard(log);
                    if (failure != null) {
                      onFailure(Errors.maybeUnwrapException(failure));
                    } else if (hasEnded) {
                      losses.onOfflineRepair(repair);
                      run();
                    } else {
                      handle.tell(new ReplicaCommand.NotOpened(requireNonNull(state.damage())));
                    }
                  },
                  openers);
    }

    private void postpone(String reason) {
      handle.tell(new ReplicaCommand.OpenPostponed(new IOException(reason)));
    }

    private void onFailure(Throwable cause) {
      Throwable failure = unreadable.onFailure(handle, state, cause);
      if (failure == null) {
        run();
        return;
      }
      handle.tell(
          failure instanceof LogFailedException ofLog
                  && ofLog.kind() == LogFailedException.Kind.SHORTAGE
              ? new ReplicaCommand.OpenPostponed(failure)
              : new ReplicaCommand.OpenFailed(failure, LogSummary.ofLostLog()));
    }
  }

  private static void startEmpty(PartitionLog log, TierPointer.Seed seed) {
    if (seed.manifest() != null) {
      throw new IllegalStateException(
          "it must be restored from a bucket, but milena.tier is not set");
    }
    log.truncateFullyAndStartAt(seed.endOffset()).run();
  }

  private static void discard(PartitionLog log) {
    try {
      log.discard();
    } catch (LogFailedException failure) {
      LOG.warn("{}", failure.getMessage());
    }
  }

  /** Logs a summary of the recovery so far, if there is anything to report. Thread-safe. */
  void summarize() {
    if (!recovery.untouched()) {
      LOG.info("{}", recovery.sentence(directories.cleanShutdown()));
    }
    if (!unallocatedProducerIds.isEmpty() && !hasLinks) {
      LOG.warn(
          "The logs contain {} producer ID(s) that the metadata has not allocated, so the metadata"
              + " is probably older than the logs. If it was restored from a backup, see"
              + " docs/operations/deletion.md",
          unallocatedProducerIds.size());
    }
    if (nowhere.get() > 0) {
      LOG.error(
          "{} replicas stay offline: their logs are not in any usable log directory",
          nowhere.get());
    }
  }
}
