package io.milena.replication.actor.replica;

import static io.milena.storage.manifest.LogStep.done;

import io.milena.common.Clock;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.Following;
import io.milena.replication.Leading;
import io.milena.replication.ReplicaCore;
import io.milena.replication.ReplicaView;
import io.milena.storage.CleanableLog;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogMove;
import io.milena.storage.OldFiles;
import io.milena.storage.PartitionLog;
import io.milena.storage.Retention;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Executes the commands that a replica accepts in every role: retention, compaction, repairs, moves
 * and queries.
 */
final class LogMaintenance {

  /** How long a leader keeps expired tombstones for a follower whose catch-up has stalled. */
  private static final Duration CATCH_UP_STALL_MAX = Duration.ofMinutes(5);

  private final ServedLog served;
  private final PartitionLog log;
  private final ReplicaCore core;
  private final FollowerCommands follower;
  private final ExpiredFiles expiredFiles;

  LogMaintenance(ServedLog served, FollowerCommands follower) {
    this.served = served;
    this.log = served.log;
    this.core = served.core;
    this.follower = follower;
    this.expiredFiles =
        new ExpiredFiles(
            log,
            served.environment.clock(),
            served.io,
            served.timers,
            served.environment.failures());
  }

  /** See {@link ServingReplica#isSlow}. */
  static boolean isSlow(ReplicaCommand.Maintenance command) {
    return command instanceof ReplicaCommand.Maintain
        || command instanceof ReplicaCommand.Expire
        || command instanceof ReplicaCommand.FollowTierStart
        || command instanceof ReplicaCommand.DeleteTiered
        || command instanceof ReplicaCommand.Request;
  }

  LogStep<Void> execute(ReplicaCommand.Maintenance command) {
    return switch (command) {
      case ReplicaCommand.Maintain(var done) ->
          LogStep.withFinally(this::onMaintain, () -> done.complete(null));
      case ReplicaCommand.Expire(int leaderEpoch, long offset, var done) ->
          LogStep.withFinally(() -> onExpire(leaderEpoch, offset), () -> done.complete(null));
      case ReplicaCommand.FollowTierStart _ -> served.tryDeletion(this::followTierStart);
      case ReplicaCommand.DeleteTiered(long offset) ->
          log.advanceLogStartOffset(Math.min(offset, log.logEndOffset())).thenRun(served::publish);
      case ReplicaCommand.Request<?> request -> onRequest(request);
      case ReplicaCommand.RemoveFiles _ -> {
        expiredFiles.remove();
        expiredFiles.schedule();
        yield done();
      }
      case ReplicaCommand.GetProducers(var reply) -> {
        reply.complete(log.activeProducers());
        yield done();
      }
      case ReplicaCommand.ExpectTransaction(long producerId, short epoch, var reply) -> {
        reply.complete(log.expectTransaction(producerId, epoch));
        yield done();
      }
      case ReplicaCommand.WakeReaders _ -> {
        served.publish();
        yield done();
      }
      case ReplicaCommand.DirectoryFailed(LogDirectory directory) ->
          throw LogFailedException.ofDirectory(log.directory(), directory.path());
    };
  }

  private LogStep<Void> onExpire(int leaderEpoch, long offset) {
    if (!(core.roleState() instanceof Leading)
        || core.view().leaderEpoch() != leaderEpoch
        || !new ReplicaExpiry(served.handle).hasBuiltInRetention()
        || served.handle.tierPointer().tiered()) {
      return done();
    }
    long start = log.logStartOffset();
    return served
        .tryDeletion(() -> log.expireBelow(Math.min(offset, core.highWatermark())))
        .thenRun(() ->
            Retention.logDeletion(
                served.partition(), start, log.logStartOffset(), ReplicaExpiry.LIMIT))
        .then(this::onMaintain);
  }

  private LogStep<Void> onMaintain() {
    if (!served.handle.isDiskFull()) {
      served.onSpace();
    }
    expiredFiles.remove();
    log.checkFiles();
    if (served.handle.hasOthers()) {
      log.checkFileSizes(); // The only replica keeps serving the records that it has left.
    }
    log.expireVerifiedRanges();
    log.shrinkIndexes();
    long expiryMs = served.environment.clock().expiryTimeMs();
    return LogStep.catching(
            LogFailedException.class,
            () ->
                reviewLeaderStart(expiryMs)
                    .then(() -> enforceRetention(expiryMs))
                    .then(this::recordAgreedExpiry)
                    .thenRun(() -> expiredFiles.onRetention(served.handle)),
            failure -> {
              failure.requireShortage();
              expiredFiles.onRetentionFailed(served.handle, failure);
              return done();
            })
        .thenRun(() -> {
          if (expiryMs != Clock.NO_EXPIRY) {
            log.removeExpiredProducers(expiryMs);
          }
          served.flushes.wantSealed(core.isFsync());
          served.publish();
          expiredFiles.schedule();
        });
  }

  private LogStep<Void> reviewLeaderStart(long expiryMs) {
    return expiryMs != Clock.NO_EXPIRY && core.roleState() instanceof Following following
        ? follower.reviewLeaderStart(following, expiryMs)
        : done();
  }

  private LogStep<Boolean> recordAgreedExpiry() {
    return core.roleState() instanceof Leading leading
        ? leading.recordAgreedExpiry()
        : LogStep.of(false);
  }

  private LogStep<Integer> enforceRetention(long expiryMs) {
    long nowMs = served.nowMs();
    TierPointer tier = served.handle.tierPointer();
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
    TierPointer tier = served.handle.tierPointer();
    return tier.tiered()
        ? log.advanceLogStartOffset(
            Math.min(tier.startOffset(), served.handle.view().highWatermark()))
        : done();
  }

  private LogStep<Void> onRequest(ReplicaCommand.Request<?> request) {
    log.limitPurges(core.purgeLimit(served.nowNanos(), CATCH_UP_STALL_MAX.toNanos()));
    ReplicaView view = served.handle.view();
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
              () ->
                  LogStep.of(
                      new LogMove(
                          log, served.handle.topicId(), target, served.environment.clock())));
      case ReplicaCommand.FinishMove finish ->
          respond(finish.reply(), () -> LogStep.of(finishMove(finish, view.highWatermark())));
    };
  }

  private <R> LogStep<Void> onExecute(ReplicaCommand.Execute<R> execute) {
    return respond(execute.reply(), () -> execute.command().execute(log));
  }

  private Optional<OldFiles> finishMove(ReplicaCommand.FinishMove finish, long highWatermark)
      throws IOException {
    try {
      Optional<OldFiles> left = finish.move().finish(log, highWatermark);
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
                  served.publish();
                  reply.complete(result);
                  expiredFiles.schedule();
                }),
        failure -> {
          reply.completeExceptionally(failure);
          if (failure instanceof RuntimeException fatal) {
            throw fatal;
          }
          return done().thenRun(served::publish);
        });
  }
}
