package io.milena.replication.actor.replica;

import static io.milena.storage.manifest.LogStep.done;

import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.common.Clock;
import io.milena.common.EventLog;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.StateAccount;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.Drain;
import io.milena.replication.FollowerAppendResult;
import io.milena.replication.LeaderResponse;
import io.milena.replication.MirrorLog;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaCore;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.stream.LogEnd;
import io.milena.storage.CleanableLog;
import io.milena.storage.DiskProgress;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogMove;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The behavior of a {@link ReplicaActor} while its log is open. An exception ends this state.
 *
 * <p>{@link ReplicaCore} implements the replication logic. An append is written, published in the
 * view, and then acknowledged. In fsync mode, the high watermark and the acknowledgement wait for a
 * flush that covers the append, and all appends that arrive during one flush share the next (group
 * commit).
 */
final class ServingReplica {

  private static final Logger LOG = LoggerFactory.getLogger(ServingReplica.class);

  /** How long a leader keeps expired tombstones for a follower whose catch-up has stalled. */
  private static final Duration CATCH_UP_STALL_MAX = Duration.ofMinutes(5);

  /** The shortest time between two warnings about rejected batches, which are fetched again. */
  private static final Duration REJECTION_LOG_INTERVAL = Duration.ofMinutes(5);

  private final ActorContext<ReplicaCommand> context;
  private final ReplicaHandle handle;
  private final PartitionLog log;
  private final ReplicaActor.Environment environment;
  private final TimerScheduler<ReplicaCommand> timers;
  private final ReplicaCore core;
  private final ReplicaFlushes flushes;
  private final Executor io = this::runPaced;
  private final ExpiredFiles expiredFiles;
  private final LogHeap heap;
  private final EarlyBatches early = new EarlyBatches();

  /**
   * The appends that wait for the end of a {@link Drain}. Their requests count against a budget.
   */
  private final ArrayDeque<ReplicaCommand.Append> paused = new ArrayDeque<>(0);

  /** When the timer of {@link #scheduleExpiry} fires. Only valid while that timer is active. */
  private long expiryDueNanos;

  private boolean hasReportedShortage;

  /** The earliest time at which a rejected batch is logged again. */
  private long nextRejectionLogNanos;

  private ReplicaConfig config;

  /** Whether recovered data is being flushed, so that another crash does not rescan it. */
  private boolean settling;

  ServingReplica(
      ActorContext<ReplicaCommand> context,
      ReplicaHandle handle,
      PartitionLog log,
      ReplicaConfig config,
      long highWatermark,
      ReplicaActor.Environment environment,
      TimerScheduler<ReplicaCommand> timers) {

    this.context = context;
    this.handle = handle;
    this.log = log;
    this.config = config;
    this.environment = environment;
    this.timers = timers;
    this.nextRejectionLogNanos = environment.clock().monotonicNanos();
    this.core =
        new ReplicaCore(
            environment.nodeId(),
            handle.partition(),
            log,
            config,
            highWatermark,
            environment.inSync().apply(handle));
    this.heap = new LogHeap(environment.producers());
    this.flushes =
        new ReplicaFlushes(
            log, handle, context.getSelf(), timers, environment.flushers().get(), io);
    this.expiredFiles =
        new ExpiredFiles(log, environment.clock(), io, timers, environment.failures());
  }

  /** Publishes the first view, and starts to flush what recovery has scanned. */
  void start() {
    publish();
    limitIndexHeap();
    flushes.schedule(config.log().flushMs());
    if (log.recoveryPoint() < log.logEndOffset()) {
      settling = true;
      onFlushDue();
    }
  }

  private void runPaced(Runnable task) {
    environment.pacedIo().apply(handle).execute(task);
  }

  private DiskProgress disk() {
    LogDirectory directory = handle.directory();
    return directory == null ? new DiskProgress() : directory.progress();
  }

  /** Returns whether a command must stay off the threads that append to other logs. */
  boolean isSlow(ReplicaCommand command) {
    return switch (command) {
      case ReplicaCommand.LeaderResponded responded -> core.maySync(responded.response());
      case ReplicaCommand.AppendMirrored mirrored ->
          core.isFsync() && mirrored.append().logStartOffset() > log.view().deletedOffset();
      case ReplicaCommand.RecordAgreedExpiry _ -> core.isFsync();
      case ReplicaCommand.Lead lead ->
          core.isFsync()
              && lead.leaderEpoch() > core.leaderEpoch()
              && core.highWatermark() < log.logEndOffset();
      case ReplicaCommand.Maintain _,
          ReplicaCommand.DeleteRecords _,
          ReplicaCommand.FollowTierStart _,
          ReplicaCommand.DeleteTiered _,
          ReplicaCommand.Request<?> _ ->
          true;
      default -> false;
    };
  }

  /** Executes a command. The caller must complete the step before it passes the next command. */
  LogStep<Void> onMessage(ReplicaCommand command) {
    DiskProgress.Work work = disk().writes();
    long endOffset = log.logEndOffset();
    work.begin();
    return LogStep.withFinally(
        () -> execute(command).thenRun(this::limitIndexHeap),
        () -> work.end(log.logEndOffset() != endOffset));
  }

  /** While the node has no heap for index entries, they are written to their files sooner. */
  private void limitIndexHeap() {
    if (heap.mustShrinkIndexes()) {
      log.shrinkIndexes();
      publish();
    }
  }

  /** Executes the commands that may change the manifest, and passes on the others. */
  private LogStep<Void> execute(ReplicaCommand command) throws IOException {
    return switch (command) {
      case ReplicaCommand.Append append -> onAppend(append);
      case ReplicaCommand.FollowerFetched fetched -> onFollowerFetched(fetched);
      case ReplicaCommand.LeaderResponded response -> onLeaderResponded(response);
      case ReplicaCommand.AppendMirrored append -> onAppendMirrored(append);
      case ReplicaCommand.Flushed flushed -> onFlushed(flushed);
      case ReplicaCommand.ExpireWaiting _ -> onExpireWaiting();
      case ReplicaCommand.Role role -> onRole(role).then(this::onChange);
      case ReplicaCommand.Reconfigure reconfigure -> onReconfigure(reconfigure);
      case ReplicaCommand.DeleteRecords delete -> onDeleteRecords(delete);
      case ReplicaCommand.RecordAgreedExpiry _ -> tryDeletion(core::recordAgreedExpiry);
      case ReplicaCommand.FollowTierStart _ -> tryDeletion(this::followTierStart);
      case ReplicaCommand.DeleteTiered(long offset) ->
          log.advanceLogStartOffset(Math.min(offset, log.logEndOffset())).thenRun(this::publish);
      case ReplicaCommand.Maintain(var done) ->
          LogStep.withFinally(this::onMaintain, () -> done.complete(null));
      case ReplicaCommand.Request<?> request -> onRequest(request);
      default -> {
        executeWithoutEvents(command);
        yield done();
      }
    };
  }

  private void executeWithoutEvents(ReplicaCommand command) {
    switch (command) {
      case ReplicaCommand.Join(int epoch, int node, long nodeEpoch) ->
          core.join(epoch, node, nodeEpoch);
      case ReplicaCommand.Withdraw(int epoch, int node) -> {
        if (core.withdraw(epoch, node)) {
          publish();
          core.acknowledge();
        }
      }
      case ReplicaCommand.GetWaitsFor(var reply) -> reply.complete(core.waitsFor());
      case ReplicaCommand.GetProducers(var reply) -> reply.complete(log.activeProducers());
      case ReplicaCommand.ExpectTransaction(long producerId, short epoch, var reply) ->
          reply.complete(log.expectTransaction(producerId, epoch));
      case ReplicaCommand.Review(long sentNanos, long lagMaxNanos) ->
          core.review(sentNanos, environment.clock().monotonicNanos(), lagMaxNanos);
      case ReplicaCommand.BeginDrain(Drain drain) ->
          core.beginDrain(drain, environment.clock().monotonicNanos());
      case ReplicaCommand.Isolated _ -> core.rejectPendingAppends();
      case ReplicaCommand.WakeReaders _ -> publish();
      case ReplicaCommand.DirectoryFailed(LogDirectory directory) ->
          throw LogFailedException.ofDirectory(log.directory(), directory.path());
      case ReplicaCommand.FlushFailed failed -> flushes.onFailed(failed.failure());
      case ReplicaCommand.FlushDue _, ReplicaCommand.RetryFlush _ -> onFlushDue();
      case ReplicaCommand.RemoveFiles _ -> {
        expiredFiles.remove();
        expiredFiles.schedule();
      }
      default -> throw new IllegalArgumentException(command + " is not for a serving replica");
    }
  }

  private LogStep<Void> onRole(ReplicaCommand.Role role) {
    return switch (role) {
      case ReplicaCommand.Lead lead -> onLead(lead);
      case ReplicaCommand.Follow(int epoch, int leader, int lossAccepted, int unconfirmed) -> {
        core.onLossAccepted(lossAccepted);
        core.onUnconfirmedElection(unconfirmed);
        LOG.debug("Replica {} follows node {} in epoch {}", handle.partition(), leader, epoch);
        yield core.follow(epoch, leader);
      }
      case ReplicaCommand.StepDown(int epoch) -> stepDown(epoch);
      case ReplicaCommand.ListedOffline(ReplicaSetImage set) -> stepDown(set.leaderEpoch());
    };
  }

  private LogStep<Void> stepDown(int epoch) {
    core.stepDown(epoch);
    return done();
  }

  // ---- leader

  private LogStep<Void> onAppend(ReplicaCommand.Append append) {
    if (append.acks() != -1 && (!paused.isEmpty() || isPaused())) {
      paused.addLast(append);
      scheduleExpiry(environment.clock().monotonicNanos());
      return done();
    }
    return appendOrHold(append);
  }

  private boolean isPaused() {
    return core.hasDrains() && core.pauseNanos(environment.clock().monotonicNanos()) > 0;
  }

  /** Appends the paused batches if the drain has ended, or rejects them if another node leads. */
  private LogStep<Void> resume() {
    return LogStep.repeat(
        () -> !paused.isEmpty() && !isPaused(),
        () -> {
          ReplicaCommand.Append append = paused.removeFirst();
          return LogStep.catching(
              RuntimeException.class,
              () -> appendOrHold(append),
              failure -> {
                ReplicaHandle.reject(append, handle.partition()); // The replica is going offline.
                throw failure;
              });
        });
  }

  private LogStep<Void> appendOrHold(ReplicaCommand.Append append) {
    long producerId =
        early.isEmpty() ? RecordBatch.NO_PRODUCER_ID : EarlyBatches.producerId(append);
    return append(append)
        .thenCompose(outcome -> {
          if (outcome instanceof AppendOutcome.Rejected rejected
              && !isHeld(
                  rejected, EarlyBatches.arrived(append, environment.clock().monotonicNanos()))) {
            append.reply().complete(rejected);
          }
          if (early.isEmpty()) {
            return done();
          }
          return (outcome instanceof AppendOutcome.Appended ? appendEarlyOf(producerId) : done())
              .thenRun(() -> scheduleExpiry(environment.clock().monotonicNanos()));
        });
  }

  /** Holds a rejected append if it may succeed shortly, and returns whether it is held. */
  private boolean isHeld(AppendOutcome.Rejected rejected, EarlyBatches.Held append) {
    return switch (rejected.error()) {
      case OUT_OF_ORDER_SEQUENCE_NUMBER -> early.holdForOthers(append);
      case NOT_LEADER_OR_FOLLOWER ->
          core.mayLeadNext()
              && append.append().origin().isClient()
              && early.holdForLeadership(append);
      default -> false;
    };
  }

  /** Retries the held and the paused batches after a role change or a timeout. */
  private LogStep<Void> appendEarly() {
    Iterator<Long> producerIds = early.producerIds().iterator();
    return LogStep.repeat(producerIds::hasNext, () -> appendEarlyOf(producerIds.next()))
        .then(this::resume);
  }

  /** Retries a producer's held batches. */
  private LogStep<Void> appendEarlyOf(long producerId) {
    Retry retry = new Retry(early.take(producerId));
    return LogStep.catching(
            RuntimeException.class,
            () -> LogStep.repeat(() -> !retry.batches.isEmpty(), retry::appendFirst),
            failure -> {
              // The replica is going offline, and these batches are not tracked anywhere else.
              retry.batches.forEach(
                  lost -> ReplicaHandle.reject(lost.append(), handle.partition()));
              throw failure;
            })
        .then(() -> retry.isAnyAppended ? appendEarlyOf(producerId) : done());
  }

  /** One more attempt for each held batch of a producer. */
  private final class Retry {
    final ArrayDeque<EarlyBatches.Held> batches;
    boolean isAnyAppended;
    private boolean isAnyLate;

    Retry(ArrayDeque<EarlyBatches.Held> batches) {
      this.batches = batches;
    }

    LogStep<Void> appendFirst() {
      return append(batches.getFirst().append())
          .thenAccept(outcome -> {
            EarlyBatches.Held held = batches.removeFirst();
            isAnyAppended |= outcome instanceof AppendOutcome.Appended;
            if (outcome instanceof AppendOutcome.Rejected rejected) {
              // Also reject the batches after an expired one, because they would overtake it.
              isAnyLate |= held.isLate(environment.clock().monotonicNanos());
              if (isAnyLate || !isHeld(rejected, held)) {
                held.append().reply().complete(rejected);
              }
            }
          });
    }
  }

  /** Appends and replies once the records are durable. The caller must reply to a rejection. */
  private LogStep<AppendOutcome> append(ReplicaCommand.Append requested) {
    ReplicaCommand.Append append =
        handle.requiresCommit(core.leaderEpoch()) && !isPaused()
            ? requested.withAcksAll()
            : requested;
    AppendOutcome.Rejected rejection =
        core.checkAppend(append.expectedLeaderEpoch(), append.acks());
    if (rejection == null && append.acks() != -1 && isPaused()) {
      rejection =
          new AppendOutcome.Rejected(
              Errors.NOT_LEADER_OR_FOLLOWER, "another node is about to lead " + handle.partition());
    }
    Mirror mirror = config.mirror();
    if (rejection == null && mirror != null) {
      rejection =
          MirrorLog.checkAppend(
              mirror,
              handle.partition().topic(),
              append.records(),
              append.origin(),
              append.expectedLeaderEpoch());
    }
    if (rejection != null) {
      return LogStep.of(rejection);
    }
    return LogStep.catching(
            LogFailedException.class,
            () ->
                log.appendAsLeader(
                    append.records(),
                    core.leaderEpoch(),
                    append.origin(),
                    environment.clock().wallClockMs()),
            failure -> LogStep.of(onNoSpace(failure)))
        .thenCompose(outcome -> {
          onOutcome(append, outcome);
          return LogStep.of(outcome);
        });
  }

  private void onOutcome(ReplicaCommand.Append append, AppendOutcome outcome) {
    switch (outcome) {
      case AppendOutcome.Rejected _ -> {}
      case AppendOutcome.Appended(long _, long lastOffset, long _) -> {
        onSpace();
        core.onLogEnd();
        flush();
        publish();
        acknowledge(append, outcome, lastOffset + 1);
      }
      case AppendOutcome.Duplicate(long _, long lastOffset, long _) ->
          acknowledge(append, outcome, lastOffset + 1);
      case AppendOutcome.Unverified _ -> append.reply().complete(outcome);
    }
  }

  private void acknowledge(ReplicaCommand.Append append, AppendOutcome outcome, long endOffset) {
    if (append.acks() != -1) {
      core.onEarlyAcknowledgement(endOffset);
    }
    if (core.isDurable(endOffset, append.acks())) {
      append.reply().complete(outcome);
      return;
    }
    append.onWritten().run();
    long now = environment.clock().monotonicNanos();
    core.acknowledgeWhenDurable(
        endOffset, append.acks(), append.timeoutMs(), outcome, append.reply(), now);
    scheduleExpiry(now);
    flushIfAwaited();
  }

  private LogStep<Void> onAppendMirrored(ReplicaCommand.AppendMirrored command) {
    long start = log.logStartOffset();
    long end = log.logEndOffset();
    return LogStep.catching(
        LogFailedException.class,
        () ->
            core.appendMirrored(command.append(), environment.clock().wallClockMs())
                .thenAccept(rejection -> {
                  logCopiedDeletion(start, end, "source");
                  onFollowed();
                  rejection.ifPresentOrElse(
                      rejected -> fail(command.done(), rejected),
                      () -> command.done().complete(null));
                }),
        failure -> rejectCopy(command.done(), failure));
  }

  /** Reports a shortage to the thread that fetches. Some of its batches may have been appended. */
  private LogStep<Void> rejectCopy(CompletableFuture<Void> done, LogFailedException failure) {
    AppendOutcome.Rejected rejection = onNoSpace(failure);
    publish();
    fail(done, rejection);
    return done();
  }

  private static void fail(CompletableFuture<Void> done, AppendOutcome.Rejected rejection) {
    done.completeExceptionally(rejection.error().exception(rejection.message()));
  }

  private LogStep<Void> onLead(ReplicaCommand.Lead lead) {
    long now = environment.clock().monotonicNanos();
    if (lead.leaderEpoch() > core.leaderEpoch()) {
      LOG.debug("Replica {} is the leader in epoch {}", handle.partition(), lead.leaderEpoch());
      early.begin(now);
    }
    return core.continueTier(lead.leaderEpoch(), lead.tier())
        .thenCompose(isRestarted -> {
          if (isRestarted) {
            LOG.warn(
                "The log of {} lacked records that are in the bucket, and continues after them at"
                    + " offset {}",
                handle.partition(),
                log.logEndOffset());
            environment.checkpoints().writeSoon();
          }
          return core.lead(
              lead.leaderEpoch(),
              lead.replicas(),
              lead.inSyncReplicas(),
              lead.minInSyncReplicas(),
              now);
        });
  }

  private LogStep<Void> onFollowerFetched(ReplicaCommand.FollowerFetched fetched) {
    if (core.onFollowerPosition(fetched.position())) {
      publish();
      core.acknowledge();
    }
    if (!core.hasUnrecordedExpiry()) {
      return done();
    }
    ReplicaCommand record = new ReplicaCommand.RecordAgreedExpiry();
    if (isSlow(record)) {
      context.getSelf().tell(record);
      return done();
    }
    return tryDeletion(core::recordAgreedExpiry);
  }

  /** Runs a deletion that the next retention check repeats if a shortage prevents it. */
  private <T> LogStep<Void> tryDeletion(LogStep.Part<LogStep<T>> deletion) {
    return LogStep.catching(
            LogFailedException.class,
            () -> deletion.run().then(LogStep::done),
            failure -> done().thenRun(failure::requireShortage))
        .thenRun(this::publish);
  }

  private LogStep<Void> onDeleteRecords(ReplicaCommand.DeleteRecords delete) {
    return LogStep.catching(
        LogFailedException.class,
        () ->
            core.deleteRecords(delete.offset(), delete.reply())
                .thenAccept(isDeleted -> {
                  if (isDeleted) {
                    publish();
                    core.completeDeletions();
                  }
                }),
        failure -> {
          failure.requireShortage();
          publish();
          delete
              .reply()
              .completeExceptionally(Errors.KAFKA_STORAGE_ERROR.exception(failure.getMessage()));
          return done();
        });
  }

  private void scheduleExpiry(long nowNanos) {
    if (!core.hasPendingAppends() && early.isEmpty() && paused.isEmpty()) {
      return;
    }
    long next = core.nanosToDeadline(nowNanos);
    next = paused.isEmpty() ? next : Math.min(next, core.pauseNanos(nowNanos));
    long delay =
        Math.max(0, early.isEmpty() ? next : Math.min(next, early.nanosToDeadline(nowNanos)));
    if (!timers.isTimerActive(ReplicaCommand.ExpireWaiting.class)
        || nowNanos + delay - expiryDueNanos < 0) {
      expiryDueNanos = nowNanos + delay;
      timers.startSingleTimer(
          ReplicaCommand.ExpireWaiting.class,
          new ReplicaCommand.ExpireWaiting(),
          Duration.ofNanos(delay).plusMillis(1));
    }
  }

  private LogStep<Void> onExpireWaiting() {
    long now = environment.clock().monotonicNanos();
    core.expire(now);
    return appendEarly().thenRun(() -> scheduleExpiry(now));
  }

  // ---- follower

  private LogStep<Void> onLeaderResponded(ReplicaCommand.LeaderResponded response) {
    if (isShortOfHeap()) {
      // The error makes the follower back off before its next fetch.
      response
          .done()
          .completeExceptionally(
              Errors.KAFKA_STORAGE_ERROR.exception("the heap has no room for producers"));
      return done();
    }
    long recoveryPoint = log.recoveryPoint();
    long start = log.logStartOffset();
    long end = log.logEndOffset();
    return LogStep.catching(
        LogFailedException.class,
        () ->
            core.onLeaderResponse(response.response(), environment.clock().wallClockMs())
                .thenAccept(followed -> {
                  logCopiedDeletion(start, end, "leader");
                  onFollowerResult(response, followed, recoveryPoint);
                }),
        failure -> rejectCopy(response.done(), failure));
  }

  /**
   * @param recoveryPoint the recovery point before the response was applied
   */
  private void onFollowerResult(
      ReplicaCommand.LeaderResponded response, FollowerAppendResult followed, long recoveryPoint) {
    switch (followed) {
      case FollowerAppendResult.Unchanged _ -> {}
      case FollowerAppendResult.Applied _, FollowerAppendResult.Rejected _ -> onFollowed();
      case FollowerAppendResult.Disputed dispute -> {
        reportDispute(dispute);
        environment.onDisputed().accept(handle, dispute);
        // The error makes the follower back off before its next fetch.
        response
            .done()
            .completeExceptionally(
                Errors.OFFSET_OUT_OF_RANGE.exception("the leader lacks committed records"));
        return;
      }
      case FollowerAppendResult.Rebuilding(long fromOffset) -> {
        LOG.info(
            "Rebuilding {} from its leader. The local log ended at offset {}, and compaction has"
                + " removed records that are needed to continue from there",
            handle.partition(),
            fromOffset);
        onFollowed();
        environment.checkpoints().writeSoon();
      }
      case FollowerAppendResult.Truncated truncated -> {
        logTruncation(truncated, response.response());
        onFollowed();
        if (truncated.toOffset() < Math.max(recoveryPoint, truncated.highWatermark())) {
          // Otherwise the next startup would conclude that the log has lost records.
          environment.checkpoints().writeSoon();
        }
      }
    }

    if (followed instanceof FollowerAppendResult.Rejected(Errors error, String message)) {
      logRejection(message);
      response.done().completeExceptionally(error.exception(message));
    } else {
      response.done().complete(null);
    }
  }

  /** Returns whether this follower must pause, and reports that. */
  private boolean isShortOfHeap() {
    boolean isFull = heap.isFull();
    if (isFull) {
      StateAccount producers = environment.producers();
      String cause = "no heap for more producers: " + producers.memory().describeState();
      String remedy = NodeMemory.REMEDY + ". The follower continues as soon as there is room.";
      ReplicaHandle replica = handle;
      environment
          .failures()
          .failed(
              "Copying the producers of " + replica.partition(),
              cause,
              remedy,
              () -> replica.view().role() == ReplicaRole.FOLLOWER && producers.loadableBytes() < 0);
      if (isRejectionLogDue()) {
        LOG.error(
            "Follower {} is paused, because there is {}. {}", replica.partition(), cause, remedy);
      }
    }
    return isFull;
  }

  private void logCopiedDeletion(long oldStart, long oldEnd, String origin) {
    long end = Math.min(log.logStartOffset(), oldEnd);
    if (end > oldStart) {
      EventLog.log(
          "replicated deletions",
          "Deleted offsets %d to %d of %s because its %s has deleted them"
              .formatted(oldStart, end - 1, handle.partition(), origin));
    }
  }

  private LogStep<Void> reviewLeaderStart(long nowMs) {
    long start = log.logStartOffset();
    return core.reviewLeaderStart(nowMs)
        .thenRun(() -> {
          logCopiedDeletion(start, log.logEndOffset(), "leader");
          logKeptRecords();
        });
  }

  private void logKeptRecords() {
    ReplicaView view = core.view();
    if (view.checkedStartOffset() > log.logStartOffset()
        && !handle.tierPointer().tiered()
        && isRejectionLogDue()) {
      LOG.warn(
          "Follower {} keeps offsets {} to {}, which its leader on node {} has deleted although"
              + " they have not expired here. Compare the retention settings and the clocks of the"
              + " nodes. Consumers receive these records again if this replica leads, unless you"
              + " delete them with 'bin/milena topics delete-records'. See"
              + " docs/operations/deletion.md",
          handle.partition(),
          log.logStartOffset(),
          view.checkedStartOffset() - 1,
          view.leaderId());
    }
  }

  private boolean isRejectionLogDue() {
    long nowNanos = environment.clock().monotonicNanos();
    boolean isDue = nowNanos - nextRejectionLogNanos >= 0;
    if (isDue) {
      nextRejectionLogNanos = nowNanos + REJECTION_LOG_INTERVAL.toNanos();
    }
    return isDue;
  }

  private void reportDispute(FollowerAppendResult.Disputed dispute) {
    String records =
        "its committed offsets %d to %d, which the leader of epoch %d does not have"
            .formatted(dispute.firstOffset(), dispute.highWatermark() - 1, dispute.leaderEpoch());
    String remedy =
        (dispute.hasForked()
                ? "The leader has committed other records there, so this replica stays out of the"
                    + " ISR."
                : "This replica requests another election, and stays out of the ISR if several"
                    + " in-sync replicas contradict it. Check the disks of the nodes.")
            + " Set unclean.leader.election.enable=true for the topic to quarantine these records"
            + " and let it continue. See docs/operations/recovery.md.";
    LogEnd end = LogEnd.of(log.view());
    BooleanSupplier isUnresolved =
        () -> {
          ReplicaView view = handle.view();
          return view.role() == ReplicaRole.FOLLOWER
              && view.leaderEpoch() == dispute.leaderEpoch()
              && LogEnd.of(view.log()).equals(end);
        };
    environment
        .failures()
        .failed("Replication of " + handle.partition(), records, remedy, isUnresolved);
    if (isRejectionLogDue()) {
      LOG.error("Follower {} keeps {}. {}", handle.partition(), records, remedy);
    }
  }

  private void logRejection(String message) {
    if (isRejectionLogDue()) {
      LOG.warn(
          "Follower {} rejected a batch from its leader: {}. It keeps retrying, and logs this at"
              + " most every {} minutes. If this persists, check the leader's log for corruption",
          handle.partition(),
          message,
          REJECTION_LOG_INTERVAL.toMinutes());
    }
  }

  private void onFollowed() {
    onSpace();
    flush();
    publish();
  }

  private void logTruncation(FollowerAppendResult.Truncated truncated, LeaderResponse response) {
    if (truncated.toOffset() < truncated.highWatermark()) {
      LOG.warn(
          "Truncating {} discards offsets {} to {}, which were committed up to {}: the leader of"
              + " epoch {} does not have them",
          handle.partition(),
          truncated.toOffset(),
          truncated.fromOffset() - 1,
          truncated.highWatermark(),
          response.leaderEpoch());
    } else {
      LOG.info(
          "Truncated {} from offset {} to {} to match its leader of epoch {}",
          handle.partition(),
          truncated.fromOffset(),
          truncated.toOffset(),
          response.leaderEpoch());
    }
  }

  // ---- flushing and disk space

  /** Starts the flush that the topic's configuration requires after an append. */
  private void flush() {
    if (core.isFsync() || core.awaitsFlush()) {
      flushIfAwaited();
    } else {
      flushes.wantSealed(false);
    }
  }

  /** Starts a flush if acknowledgements, here or on the leader, are waiting for one. */
  private void flushIfAwaited() {
    if (core.awaitsFlush()) {
      flushes.want(log.logEndOffset(), true);
    }
  }

  private LogStep<Void> onFlushed(ReplicaCommand.Flushed flushed) {
    boolean wanted = flushes.isWanted();
    boolean wasAwaited = core.isFsync() || core.durableEndOffset() < log.logEndOffset();
    return flushes.onFlushed(flushed.flush()).thenRun(() -> afterFlush(wanted, wasAwaited));
  }

  private void afterFlush(boolean wanted, boolean wasAwaited) {
    if (settling) {
      settling = false;
      environment.checkpoints().writeSoon();
    }
    if (wasAwaited) {
      core.onLogEnd();
      publish();
      core.acknowledge();
      // This also covers a segment that was rolled during the flush.
      flushIfAwaited();
    }
    if (wanted && !core.isFsync() && !flushes.isRunning()) {
      onFlushDue();
    }
  }

  private void onFlushDue() {
    if (log.recoveryPoint() < log.logEndOffset()) {
      flushes.want(log.logEndOffset(), core.isFsync());
    }
  }

  /**
   * Handles a full disk. The log has truncated the partial write, so reads continue, and writes
   * resume once space is available.
   *
   * @return the rejection of the append
   * @throws LogFailedException if the failure is not a resource shortage
   */
  private AppendOutcome.Rejected onNoSpace(LogFailedException failure) {
    failure.requireShortage();
    handle.diskFull(true);
    if (!hasReportedShortage) {
      hasReportedShortage = true;
      environment.diskSpace().onFull(String.valueOf(failure.getMessage()));
    }
    environment.diskSpace().leaveInSync();
    return new AppendOutcome.Rejected(
        Errors.KAFKA_STORAGE_ERROR, String.valueOf(failure.getMessage()));
  }

  private void onSpace() {
    if (hasReportedShortage) {
      hasReportedShortage = false;
      handle.diskFull(false);
      environment.diskSpace().onSpace();
    }
  }

  // ---- maintenance

  private LogStep<Void> onReconfigure(ReplicaCommand.Reconfigure reconfigure) {
    config = reconfigure.config();
    log.updateConfig(config.log());
    flushes.schedule(config.log().flushMs());
    core.reconfigure(config);
    if (core.isFsync()) {
      onFlushDue(); // A replica without a leader may have acknowledged records too.
    }
    return onChange();
  }

  private LogStep<Void> onMaintain() {
    if (!handle.isDiskFull()) {
      onSpace();
    }
    expiredFiles.remove();
    log.checkFiles();
    if (handle.hasOthers()) {
      log.checkFileSizes(); // The only replica keeps serving the records that it has left.
    }
    log.expireVerifiedRanges();
    log.shrinkIndexes();
    long expiryMs = environment.clock().expiryTimeMs();
    return LogStep.catching(
            LogFailedException.class,
            () ->
                (expiryMs == Clock.NO_EXPIRY ? done() : reviewLeaderStart(expiryMs))
                    .then(() -> enforceRetention(expiryMs))
                    .then(core::recordAgreedExpiry)
                    .thenRun(() -> expiredFiles.onRetention(handle)),
            failure -> {
              failure.requireShortage();
              expiredFiles.onRetentionFailed(handle, failure);
              return done();
            })
        .thenRun(() -> {
          if (expiryMs != Clock.NO_EXPIRY) {
            log.removeExpiredProducers(expiryMs);
          }
          flushes.wantSealed(core.isFsync());
          publish();
          expiredFiles.schedule();
        });
  }

  private LogStep<Integer> enforceRetention(long expiryMs) {
    long nowMs = environment.clock().wallClockMs();
    TierPointer tier = handle.tierPointer();
    if (!tier.tiered()) {
      return log.enforceRetention(nowMs, expiryMs, core.highWatermark());
    }
    return followTierStart()
        .then(() ->
            log.enforceLocalRetention(
                nowMs,
                expiryMs,
                Math.min(tier.deletableOffset(log.logStartOffset()), core.highWatermark())));
  }

  private LogStep<Void> followTierStart() {
    TierPointer tier = handle.tierPointer();
    return tier.tiered()
        ? log.advanceLogStartOffset(Math.min(tier.startOffset(), handle.view().highWatermark()))
        : done();
  }

  private LogStep<Void> onRequest(ReplicaCommand.Request<?> request) {
    log.limitPurges(
        core.purgeLimit(environment.clock().monotonicNanos(), CATCH_UP_STALL_MAX.toNanos()));
    ReplicaView view = handle.view();
    return switch (request) {
      case ReplicaCommand.Execute<?> execute -> onExecute(execute);
      case ReplicaCommand.PlanCompaction(long nowMs, var reply) ->
          respond(
              reply,
              () ->
                  CleanableLog.snapshot(log, view.lastStableOffset(), view.highWatermark(), nowMs));
      case ReplicaCommand.BeginMove(LogDirectory target, var reply) ->
          respond(
              reply,
              () -> LogStep.of(new LogMove(log, handle.topicId(), target, environment.clock())));
      case ReplicaCommand.FinishMove finish ->
          respond(finish.reply(), () -> LogStep.of(finishMove(finish, view.highWatermark())));
    };
  }

  private <R> LogStep<Void> onExecute(ReplicaCommand.Execute<R> execute) {
    return respond(execute.reply(), () -> execute.command().execute(log));
  }

  private Optional<PartitionLog.OldFiles> finishMove(
      ReplicaCommand.FinishMove finish, long highWatermark) throws IOException {
    try {
      Optional<PartitionLog.OldFiles> left = finish.move().finish(log, highWatermark);
      left.ifPresent(_ -> finish.onMoved().run());
      return left;
    } catch (RuntimeException failure) {
      throw new IOException(failure.getMessage(), failure); // Only the copy has failed.
    }
  }

  /**
   * Replies with the result of a request. Only an {@link IOException} leaves the replica in
   * service. Even a shortage does not, because only recovery completes a segment swap.
   */
  private <R> LogStep<Void> respond(CompletableFuture<R> reply, LogStep.Part<LogStep<R>> request) {
    return LogStep.catching(
        Exception.class,
        () ->
            request
                .run()
                .thenAccept(result -> {
                  publish();
                  reply.complete(result);
                  expiredFiles.schedule();
                }),
        failure -> {
          reply.completeExceptionally(failure);
          if (failure instanceof RuntimeException fatal) {
            throw fatal;
          }
          return done().thenRun(this::publish);
        });
  }

  /** Rejects the pending requests. No further command may follow. */
  void end(Errors error, String reason) {
    flushes.end();
    onSpace();
    core.end(error, reason);
    appendEarly().run(); // An idle replica rejects every batch, so this has no event.
  }

  /**
   * After a state change, publishes the view, completes pending appends and starts any needed
   * flush.
   */
  private LogStep<Void> onChange() {
    boolean isTruncated = log.logEndOffset() < handle.view().log().logEndOffset();
    publish();
    if (isTruncated) {
      // Otherwise the next startup would conclude that the log has lost records.
      environment.checkpoints().writeSoon();
    }
    core.acknowledge();
    return appendEarly().thenRun(this::flushIfAwaited);
  }

  void publish() {
    heap.count(log);
    handle.publish(core.view());
  }

  /** Stops counting the state of the log, after the last view has been published. */
  void releaseHeap() {
    heap.release();
  }
}
