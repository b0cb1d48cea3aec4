package io.milena.replication.actor;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorRef;
import io.milena.common.Clock;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.RemoteLogs;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.scrub.BackupRepair;
import io.milena.replication.actor.scrub.CorruptionRepairs;
import io.milena.storage.LogDirectory;
import io.milena.storage.PartitionLog;
import io.milena.storage.producer.ActiveProducer;
import io.milena.storage.scrub.OfflineRepair;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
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

  /** The delay before retrying a log that could not be opened because the disk was full. */
  private static final long RETRY_MS = 1_000;

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaCheckpoints checkpointFiles;
  private final StrayLogs strays;
  private final ReplicaRemoval removal;
  private final ReplicaRepairs repairs;
  private final LostLogs lost;
  private final LogFailures failures;
  private final Clock clock;
  private final Executor openers;

  /** The number of logs that are not in any usable log directory. */
  private final AtomicInteger nowhere = new AtomicInteger();

  private final Set<Long> unallocatedProducerIds = ConcurrentHashMap.newKeySet();
  private volatile long nextProducerId = Long.MAX_VALUE;

  /** The replicas whose next attempt to open their log follows a {@link BackupRepair}. */
  private final Set<ReplicaHandle> afterBackupRepair = ConcurrentHashMap.newKeySet();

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
      ReplicaRepairs repairs,
      LostLogs lost,
      LogFailures failures,
      Clock clock,
      Executor openers) {
    this.replicas = replicas;
    this.directories = directories;
    this.checkpointFiles = checkpointFiles;
    this.strays = strays;
    this.removal = removal;
    this.repairs = repairs;
    this.lost = lost;
    this.failures = failures;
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

  /** Sets the first producer ID that the metadata had not allocated when the node started. */
  void nextProducerId(long producerId) {
    nextProducerId = producerId;
  }

  /** Returns the producer IDs that are in the logs although the metadata has not allocated them. */
  Set<Long> unallocatedProducerIds() {
    return unallocatedProducerIds;
  }

  /** Opens or creates a replica's log asynchronously. Must be called on the image thread. */
  void open(ReplicaHandle handle, ReplicaConfig config) {
    CompletionStage<Void> removed = removal.pendingRemoval(handle.partition());
    if (removed == null) {
      openers.execute(() -> openNow(handle, config));
    } else {
      // A topic with the same name is being deleted, and its directory must be removed first.
      var _ = removed.whenCompleteAsync((_, _) -> openNow(handle, config), openers);
    }
  }

  /** Runs on an opener thread, like the following methods through {@link #openLater}. */
  private void openNow(ReplicaHandle handle, ReplicaConfig config) {
    try {
      TopicPartition partition = handle.partition();
      LogDirectory directory = directories.find(partition, handle.topicId());
      // If the checkpoint lists this replica, another topic ID is damage, and justifies no
      // deletion.
      boolean ofAnother =
          directory != null
              && !directories.checkpoints(directory).lists(handle)
              && !directory.topicId(partition).orElse(handle.topicId()).equals(handle.topicId());
      if (!replicas.has(handle)) {
        handle.fail(); // The replica was deleted while queued. The removal deletes its files.
        return;
      }
      boolean ownDirectory = directory != null && !ofAnother;
      if (directory != null && ofAnother) {
        strays.removeConflictingLog(directory, partition);
      }
      if ((directory == null || ofAnother) && lost.onMissing(handle)) {
        stayOffline(handle);
        return;
      }
      if (!ownDirectory && !checkpointFiles.removeObsoleteEntries(handle.key())) {
        openLater(
            handle,
            config,
            new IOException("the checkpoint cannot be written; check the free disk space"));
        return;
      }
      if (directory == null) {
        directory = directories.place(handle, replicas.all());
      }
      if (directory == null) {
        LOG.debug(
            "Replica {} stays offline: its log is not in any usable log directory", partition);
        nowhere.incrementAndGet();
        stayOffline(handle);
        return;
      }
      handle.directory(directory);
      openIn(directory, handle, config);
    } catch (Exception failure) {
      onFailure(handle, config, failure);
    }
  }

  private void stayOffline(ReplicaHandle handle) {
    handle.fail();
    failures.onMissing(handle);
  }

  private void openIn(LogDirectory directory, ReplicaHandle handle, ReplicaConfig config) {
    StartCheckpoints checkpoints = directories.checkpoints(directory);
    PartitionLog.Opened opened =
        PartitionLog.open(
            directory.logPath(handle.partition()),
            handle.partition(),
            handle.topicId(),
            config.log(),
            clock,
            repairs.openState(handle, checkpoints));
    recovery.add(opened.report());
    if (repairFromBackup(directory, handle, config, opened)) {
      return;
    }
    if (opened.report().truncatedBytes() > 0 || !opened.report().faults().isEmpty()) {
      LOG.warn("{}", opened.report().summary());
    }
    if (!settle(handle, config, opened, checkpoints)) {
      return;
    }
    if (directories.isStarting()) {
      opened.log().activeProducers().stream()
          .map(ActiveProducer::producerId)
          .filter(id -> id >= nextProducerId)
          .forEach(unallocatedProducerIds::add);
    }
    TierPointer.Seed seed = handle.tierPointer().seed();
    if (seed != null && opened.log().logEndOffset() < seed.endOffset()) {
      restore(handle, config, opened.log(), seed);
      return;
    }
    supervisor()
        .tell(
            new ReplicaSupervisor.Start(
                handle,
                opened.log(),
                config,
                ReplicaRepairs.highWatermark(opened.log().view(), handle.offsets()),
                ReplicaRepairs.rangesBefore(opened.log().logEndOffset(), opened)));
  }

  /** Returns true if the log is being repaired, and will be opened again afterwards. */
  private boolean repairFromBackup(
      LogDirectory directory,
      ReplicaHandle handle,
      ReplicaConfig config,
      PartitionLog.Opened opened) {
    RemoteLogs remote = handle.remote();
    if (remote == null || afterBackupRepair.remove(handle) || handle.hasOthers()) {
      return false;
    }
    BackupRepair repair = BackupRepair.of(opened, handle.tierPointer());
    if (repair == null) {
      return false;
    }
    if (handle.view().role() != ReplicaRole.OFFLINE) {
      LOG.warn(
          "The log of {} has lost records; check the disk. Offsets {} to {} are downloaded from the"
              + " bucket, but any later ones that are missing are lost",
          handle.partition(),
          repair.records().startOffset(),
          repair.records().endOffset() - 1);
    }
    var _ =
        repair
            .run(remote, directory, handle.topicId(), clock)
            .whenCompleteAsync(
                (isRepaired, failure) -> {
                  String reason =
                      failure == null
                          ? "its later records are unreadable"
                          : Errors.maybeUnwrapException(failure).getMessage();
                  if (failure != null && !config.allowsUncleanElection()) {
                    openLater(
                        handle,
                        config,
                        new IOException(
                            reason
                                + ". To accept the loss of records instead, set"
                                + " unclean.leader.election.enable=true for the topic"));
                    return;
                  }
                  if (failure != null || !isRepaired) {
                    LOG.error(
                        "Cannot repair {} from the bucket: {}. The earlier restore points have its"
                            + " records until they expire: see 'bin/milena topics restore --help'",
                        handle.partition(),
                        reason);
                  }
                  afterBackupRepair.add(handle);
                  openNow(handle, config);
                },
                openers);
    return true;
  }

  /** Fills the log of a restored partition from the bucket, and then starts its actor. */
  private void restore(
      ReplicaHandle handle, ReplicaConfig config, PartitionLog log, TierPointer.Seed seed) {
    RemoteLogs remote = handle.remote();
    CompletionStage<Void> downloaded =
        remote == null || seed.manifest() == null
            ? CompletableFuture.runAsync(() -> startEmpty(log, seed), openers)
            : remote.download(seed, log);
    var _ =
        downloaded
            .thenRun(() -> log.flush(log.logEndOffset()))
            .whenComplete((_, failure) -> {
              if (failure == null) {
                supervisor().tell(new ReplicaSupervisor.Start(handle, log, config, 0, List.of()));
              } else {
                discard(log);
                openLater(handle, config, Errors.maybeUnwrapException(failure));
              }
            });
  }

  private static void startEmpty(PartitionLog log, TierPointer.Seed seed) {
    if (seed.manifest() != null) {
      throw new IllegalStateException(
          "it must be restored from a bucket, but milena.tier is not set");
    }
    log.truncateFullyAndStartAt(seed.endOffset());
  }

  /**
   * Handles any lost records, and closes the log if that throws.
   *
   * @return false if the log is being repaired, and will be opened again afterwards
   */
  private boolean settle(
      ReplicaHandle handle,
      ReplicaConfig config,
      PartitionLog.Opened opened,
      StartCheckpoints checkpoints) {
    try {
      OfflineRepair repair = repairs.offlineRepair(handle, opened);
      if (repair == null) {
        repairs.settle(handle, opened, checkpoints);
        return true;
      }
      var _ =
          requireNonNull(corruptions)
              .repairOffline(handle, repair)
              .whenCompleteAsync(
                  (hasEnded, failure) ->
                      reopen(
                          handle,
                          config,
                          opened.log(),
                          failure == null && hasEnded ? repair : null,
                          failure),
                  openers);
      return false;
    } catch (RuntimeException e) {
      discard(opened.log());
      throw e;
    }
  }

  private void reopen(
      ReplicaHandle handle,
      ReplicaConfig config,
      PartitionLog log,
      @Nullable OfflineRepair ended,
      @Nullable Throwable failure) {
    discard(log);
    if (failure != null) {
      onFailure(handle, config, failure);
    } else if (ended != null) {
      repairs.onOfflineRepair(handle, ended);
      openNow(handle, config);
    } else {
      handle.fail();
      repairs.onSourceLost(handle);
      failures.reviewLater(handle);
    }
  }

  private static void discard(PartitionLog log) {
    try {
      log.discard();
    } catch (LogFailedException failure) {
      LOG.warn("{}", failure.getMessage());
    }
  }

  private ActorRef<ReplicaSupervisor.Command> supervisor() {
    ActorRef<ReplicaSupervisor.Command> ref = supervisor;
    if (ref == null) {
      throw new IllegalStateException("start() was not called before the first image");
    }
    return ref;
  }

  private void onFailure(ReplicaHandle handle, ReplicaConfig config, Throwable failure) {
    Optional<LogFailedException> ofLog =
        failure instanceof LogFailedException log ? Optional.of(log) : Optional.empty();
    if (ofLog.isPresent() && ofLog.get().kind() == LogFailedException.Kind.SHORTAGE) {
      openLater(handle, config, ofLog.get());
      return;
    }
    LOG.error(
        "Failed to open the log of {}, so its replica is offline; other partitions are not"
            + " affected: {}",
        handle.partition(),
        failure.getMessage(),
        ofLog.isPresent() ? null : failure);
    handle.fail();
    failures.onOffline(handle, failure);
  }

  /** Keeps the replica offline and retries until disk space or the bucket is available. */
  private void openLater(ReplicaHandle handle, ReplicaConfig config, Throwable failure) {
    failures.onPostponed(handle, failure);
    if (handle.view().role() != ReplicaRole.OFFLINE) {
      LOG.error(
          "The log of {} cannot be opened yet and stays offline until a retry succeeds: {}",
          handle.partition(),
          failure.getMessage());
      handle.failForNow();
    }
    ReplicaConfig newest = handle.config();
    clock
        .delayed(RETRY_MS, openers)
        .execute(() -> openNow(handle, newest == null ? config : newest));
  }

  /** Logs a summary of the recovery so far, if there is anything to report. Thread-safe. */
  void summarize() {
    if (!recovery.untouched()) {
      LOG.info("{}", recovery.sentence(directories.cleanShutdown()));
    }
    if (!unallocatedProducerIds.isEmpty()) {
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
