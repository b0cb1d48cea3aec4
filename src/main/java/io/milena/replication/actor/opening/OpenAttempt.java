package io.milena.replication.actor.opening;

import static java.util.Objects.requireNonNull;

import io.milena.common.Clock;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.placement.LogSummary;
import io.milena.replication.RemoteLogs;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.replica.ReplicaLifecycle;
import io.milena.replication.actor.scrub.BackupRepair;
import io.milena.replication.actor.scrub.CorruptionRepairs;
import io.milena.storage.LogDirectory;
import io.milena.storage.PartitionLog;
import io.milena.storage.manifest.ReplayedManifest;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.scrub.OfflineRepair;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the log of one replica, and sends its actor exactly one {@link ReplicaCommand.OpenResult}.
 * The steps are in the order in which they run:
 *
 * <ol>
 *   <li>Choose the directory, and wait for the actor to replay the manifest. A log that was closed
 *       cleanly needs no recovery, so its manifest is simply read.
 *   <li>Scan the segments, and compare them with the manifest.
 *   <li>If the only replica lacks records that the bucket has, download them, and start over.
 *   <li>Handle corrupt and lost records. If that changes the files, start over.
 *   <li>Fill the log if its partition is being restored, and hand it to the actor.
 * </ol>
 *
 * <p>One step runs at a time, on an opener thread. No thread is occupied during a wait.
 */
final class OpenAttempt implements Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(OpenAttempt.class);

  /** The dependencies that the attempts of a node share. */
  record Context(
      LogOpener.Placement placement,
      CorruptionRepairs corruptions,
      UnreadableLogs unreadable,
      RecoverySummary recovery,
      UnallocatedProducerIds producerIds,
      Clock clock,
      Executor openers) {}

  /** How a step ends. */
  private enum Outcome {
    /** The actor has been sent the result. */
    ANSWERED,
    /** The attempt continues when other work has completed. */
    WAITING,
    /** No log is open, and the attempt begins again with the first step. */
    START_OVER
  }

  private final ReplicaHandle handle;
  private final Context context;

  /** The state of the replica when the attempt began. */
  private final ReplicaLifecycle state;

  private final LossHandling losses;
  private boolean hasUsedBackup;

  OpenAttempt(ReplicaHandle handle, Context context) {
    this.handle = handle;
    this.context = context;
    this.state = handle.state();
    this.losses = new LossHandling(handle, state);
  }

  @Override
  public void run() {
    runFrom(this::placeAndReplay);
  }

  private void runFrom(Supplier<Outcome> step) {
    Outcome outcome = runStep(step);
    while (outcome == Outcome.START_OVER) {
      outcome = runStep(this::placeAndReplay);
    }
  }

  private Outcome runStep(Supplier<Outcome> step) {
    try {
      return step.get();
    } catch (Exception failure) {
      return onFailure(failure);
    }
  }

  /** Continues with a step that receives either the result or the failure of some work. */
  private <T> Outcome after(
      CompletionStage<T> work, BiFunction<T, @Nullable Throwable, Outcome> step) {
    var _ =
        work.whenCompleteAsync(
            (result, failure) -> runFrom(() -> step.apply(result, failure)), context.openers());
    return Outcome.WAITING;
  }

  private Outcome placeAndReplay() {
    LogDirectory directory = context.placement().place(handle);
    if (directory == null) {
      return Outcome.ANSWERED;
    }
    Path path = directory.logPath(handle.partition());
    StartCheckpoints atStart = checkpoints(directory);
    if (state instanceof ReplicaLifecycle.Opening
        && atStart.cleanShutdown()
        && atStart.lists(handle)) {
      try {
        return scan(
            directory,
            ReplayedManifest.read(
                path, handle.topicId(), handle.partition().partition(), handle.recoveryWriter()));
      } catch (IOException unreadable) {
        throw LogFailedException.of(path, "opening it", unreadable);
      }
    }
    return after(
        handle.replay(path),
        (manifest, failure) ->
            switch (failure) {
              case null -> scan(directory, manifest);
              case IOException unreadable ->
                  onFailure(LogFailedException.of(path, "opening it", unreadable));
              default -> onFailure(failure);
            });
  }

  private Outcome scan(LogDirectory directory, ReplayedManifest manifest) {
    OpenState expected =
        losses.openState(checkpoints(directory), directory.restore(handle.partition()));
    if (expected.mayLackJournaledEnd(manifest.state())) {
      context.corruptions().onJournalLoss(directory.path());
    }
    losses.onReplayed(manifest);
    PartitionLog.Opened opened =
        PartitionLog.open(
            directory.logPath(handle.partition()),
            handle.partition(),
            manifest,
            handle.config().log(),
            context.clock(),
            expected);
    opened.log().keepFree(directory.reserve());
    opened.log().useJournal(directory.journal());
    context.recovery().add(opened.report());
    RemoteLogs remote = handle.remote();
    TierPointer backup = handle.tierPointer();
    if (remote == null
        || hasUsedBackup
        || handle.hasOthers()
        || !BackupRepair.mayBeNeeded(opened, expected, backup)) {
      return settle(directory, opened);
    }
    hasUsedBackup = true;
    return after(
        remote.withUnstableRecords(handle, backup),
        (extended, failure) -> {
          BackupRepair repair =
              BackupRepair.of(opened, backup, failure == null ? extended : backup);
          return repairFromBackup(remote, directory, opened, repair, failure);
        });
  }

  /** A log that lacks no uploaded records does not wait for a store that has failed. */
  private Outcome repairFromBackup(
      RemoteLogs remote,
      LogDirectory directory,
      PartitionLog.Opened opened,
      @Nullable BackupRepair repair,
      @Nullable Throwable storeFailure) {
    if (repair == null) {
      if (storeFailure != null) {
        logUnrepaired(Errors.maybeUnwrapException(storeFailure).getMessage());
      }
      return settle(directory, opened);
    }
    if (storeFailure != null) {
      discard(opened.log());
      return afterBackupRepair(false, storeFailure);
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
    losses.onBackupRepair(repair, checkpoints(directory));
    return after(
        repair.run(remote, directory, handle.topicId(), context.clock()),
        (isRepaired, failure) -> afterBackupRepair(failure == null && isRepaired, failure));
  }

  private Outcome afterBackupRepair(boolean isRepaired, @Nullable Throwable failure) {
    String reason =
        failure == null
            ? "its later records are unreadable"
            : Errors.maybeUnwrapException(failure).getMessage();
    if (failure != null && !handle.config().allowsUncleanElection()) {
      return answer(
          new ReplicaCommand.OpenPostponed(
              new IOException(
                  reason
                      + ". To accept the loss of records instead, set"
                      + " unclean.leader.election.enable=true for the topic")));
    }
    if (!isRepaired) {
      logUnrepaired(reason);
    }
    return Outcome.START_OVER;
  }

  private void logUnrepaired(@Nullable String reason) {
    LOG.error(
        "Cannot repair {} from the bucket: {}. The earlier restore points have its"
            + " records until they expire: see 'bin/milena topics restore --help'",
        handle.partition(),
        reason);
  }

  private Outcome settle(LogDirectory directory, PartitionLog.Opened opened) {
    PartitionLog log = opened.log();
    if (opened.report().truncatedBytes() > 0 || !opened.report().faults().isEmpty()) {
      LOG.warn("{}", opened.report().summary());
    }
    StartCheckpoints checkpoints = checkpoints(directory);
    try {
      OfflineRepair repair = losses.offlineRepair(opened);
      if (repair != null) {
        return repairOffline(log, repair);
      }
      if (losses.restoreLostStart(opened) || losses.truncateAtHole(opened, checkpoints)) {
        discard(log);
        return Outcome.START_OVER;
      }
      LogLoss loss = losses.settle(opened, checkpoints);
      if (loss != null) {
        discard(log);
        return answer(
            new ReplicaCommand.OpenFailed(
                LogFailedException.lostRecords(
                    log.directory(), loss.description(), loss.firstLostOffset()),
                loss.summary()));
      }
    } catch (RuntimeException e) {
      discard(log);
      throw e;
    }
    return serve(opened);
  }

  private Outcome repairOffline(PartitionLog log, OfflineRepair repair) {
    return after(
        context.corruptions().repairOffline(handle, repair),
        (hasEnded, failure) -> {
          discard(log);
          if (failure != null) {
            return onFailure(Errors.maybeUnwrapException(failure));
          }
          if (!hasEnded) {
            return answer(new ReplicaCommand.NotOpened(requireNonNull(state.damage())));
          }
          losses.onOfflineRepair(repair);
          return Outcome.START_OVER;
        });
  }

  private Outcome serve(PartitionLog.Opened opened) {
    PartitionLog log = opened.log();
    if (context.placement().isStarting()) {
      context.producerIds().collectFrom(log);
    }
    TierPointer.Seed seed = handle.tierPointer().seed();
    if (seed != null && log.logEndOffset() < seed.endOffset()) {
      return restore(log, seed);
    }
    return answer(
        new ReplicaCommand.Opened(
            log,
            LossHandling.highWatermark(log.view(), handle.offsets()),
            LossHandling.rangesBefore(log.logEndOffset(), opened)));
  }

  /** Fills the log of a restored partition. The thread that ends the download also responds. */
  private Outcome restore(PartitionLog log, TierPointer.Seed seed) {
    RemoteLogs remote = handle.remote();
    CompletionStage<Void> downloaded =
        remote == null || seed.manifest() == null
            ? CompletableFuture.runAsync(() -> startEmpty(log, seed), context.openers())
            : remote.download(seed, log, handle.config().allowsUncleanElection());
    var _ =
        downloaded
            .thenRun(() -> log.flush(log.logEndOffset()))
            .whenComplete((_, failure) -> {
              if (failure == null) {
                handle.tell(new ReplicaCommand.Opened(log, 0, List.of()));
              } else {
                discard(log);
                handle.tell(new ReplicaCommand.OpenPostponed(Errors.maybeUnwrapException(failure)));
              }
            });
    return Outcome.WAITING;
  }

  private static void startEmpty(PartitionLog log, TierPointer.Seed seed) {
    if (seed.manifest() != null) {
      throw new IllegalStateException(
          "it must be restored from a bucket, but milena.tier is not set");
    }
    log.truncateFullyAndStartAt(seed.endOffset()).run();
  }

  private Outcome onFailure(Throwable cause) {
    Throwable failure = context.unreadable().onFailure(handle, state, cause);
    if (failure == null) {
      return Outcome.START_OVER;
    }
    return answer(
        failure instanceof LogFailedException ofLog
                && ofLog.kind() == LogFailedException.Kind.SHORTAGE
            ? new ReplicaCommand.OpenPostponed(failure)
            : new ReplicaCommand.OpenFailed(failure, LogSummary.ofLostLog()));
  }

  private Outcome answer(ReplicaCommand.OpenResult result) {
    handle.tell(result);
    return Outcome.ANSWERED;
  }

  private StartCheckpoints checkpoints(LogDirectory directory) {
    return context.placement().checkpoints(directory);
  }

  private static void discard(PartitionLog log) {
    try {
      log.discard();
    } catch (LogFailedException failure) {
      LOG.warn("{}", failure.getMessage());
    }
  }
}
