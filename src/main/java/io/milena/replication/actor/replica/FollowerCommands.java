package io.milena.replication.actor.replica;

import static io.milena.storage.manifest.LogStep.done;

import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.StateAccount;
import io.milena.replication.FollowerAppendResult;
import io.milena.replication.Following;
import io.milena.replication.LeaderResponse;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.stream.LogEnd;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the responses of a follower's leader, and reports what the follower cannot copy. */
final class FollowerCommands {

  private static final Logger LOG = LoggerFactory.getLogger(FollowerCommands.class);

  /** The shortest time between two warnings about rejected batches, which are fetched again. */
  private static final Duration REJECTION_LOG_INTERVAL = Duration.ofMinutes(5);

  private final ServedLog served;

  /** The earliest time at which a rejected batch is logged again. */
  private long nextRejectionLogNanos;

  FollowerCommands(ServedLog served) {
    this.served = served;
    this.nextRejectionLogNanos = served.nowNanos();
  }

  LogStep<Void> execute(Following following, ReplicaCommand.LeaderResponded command) {
    if (isShortOfHeap()) {
      // The error makes the follower back off before its next fetch.
      command
          .reply()
          .completeExceptionally(
              Errors.KAFKA_STORAGE_ERROR.exception("the heap has no room for producers"));
      return done();
    }
    return following.onlyAppends(command.response()) ? append(following, command) : apply(command);
  }

  /** Copies the records of an ordinary response. This is complete at once, unless it has events. */
  private LogStep<Void> append(Following following, ReplicaCommand.LeaderResponded command) {
    LeaderResponse response = command.response();
    long end = served.log.logEndOffset();
    long highWatermark = served.core.highWatermark();
    boolean isAppended;
    try {
      isAppended =
          response.records().sizeInBytes() == 0
              || served.log.appender().tryAppendAsFollower(response.records(), served.nowMs());
    } catch (LogFailedException failure) {
      failure.requireShortage();
      // Only deletions free a full disk, and they end at the high watermark.
      following.followHighWatermark(response);
      return served.rejectCopy(command.reply(), failure);
    }
    if (!isAppended) {
      return apply(command);
    }
    following.followHighWatermark(response);
    if (served.log.logEndOffset() != end || served.core.highWatermark() != highWatermark) {
      served.onWritten();
    }
    command.reply().complete(null);
    return done();
  }

  /** Applies any response, which may also roll, truncate or restart the log, or delete records. */
  private LogStep<Void> apply(ReplicaCommand.LeaderResponded response) {
    long recoveryPoint = served.log.recoveryPoint();
    long start = served.log.logStartOffset();
    long end = served.log.logEndOffset();
    return LogStep.catching(
        LogFailedException.class,
        () ->
            served
                .core
                .onLeaderResponse(response.response(), served.nowMs())
                .thenAccept(followed -> {
                  served.logCopiedDeletion(start, end, "leader");
                  onFollowerResult(response, followed, recoveryPoint);
                }),
        failure -> served.rejectCopy(response.reply(), failure));
  }

  /**
   * @param recoveryPoint the recovery point before the response was applied
   */
  private void onFollowerResult(
      ReplicaCommand.LeaderResponded response, FollowerAppendResult followed, long recoveryPoint) {
    switch (followed) {
      case FollowerAppendResult.Unchanged _ -> {}
      case FollowerAppendResult.Applied _, FollowerAppendResult.Rejected _ -> served.onWritten();
      case FollowerAppendResult.Disputed dispute -> {
        reportDispute(dispute);
        served.environment.onDisputed().accept(served.handle, dispute);
        // The error makes the follower back off before its next fetch.
        response
            .reply()
            .completeExceptionally(
                Errors.OFFSET_OUT_OF_RANGE.exception("the leader lacks committed records"));
        return;
      }
      case FollowerAppendResult.Rebuilding(long fromOffset) -> {
        LOG.info(
            "Rebuilding {} from its leader. The local log ended at offset {}, and compaction has"
                + " removed records that are needed to continue from there",
            served.partition(),
            fromOffset);
        served.onWritten();
        served.environment.checkpoints().writeSoon();
      }
      case FollowerAppendResult.Truncated truncated -> {
        logTruncation(truncated, response.response());
        served.onWritten();
        if (truncated.toOffset() < Math.max(recoveryPoint, truncated.highWatermark())) {
          // Otherwise the next startup would conclude that the log has lost records.
          served.environment.checkpoints().writeSoon();
        }
      }
    }

    if (followed instanceof FollowerAppendResult.Rejected(Errors error, String message)) {
      logRejection(message);
      response.reply().completeExceptionally(error.exception(message));
    } else {
      response.reply().complete(null);
    }
  }

  /** Returns whether this follower must pause, and reports that. */
  private boolean isShortOfHeap() {
    boolean isFull = served.heap.isFull();
    if (isFull) {
      StateAccount producers = served.environment.producers();
      String cause = "no heap for more producers: " + producers.memory().describeState();
      String remedy = NodeMemory.REMEDY + ". The follower continues as soon as there is room.";
      ReplicaHandle replica = served.handle;
      served
          .environment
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

  /** See {@link Following#reviewLeaderStart}. Warns about the records that remain. */
  LogStep<Void> reviewLeaderStart(Following following, long nowMs) {
    long start = served.log.logStartOffset();
    return following
        .reviewLeaderStart(nowMs)
        .thenRun(() -> {
          served.logCopiedDeletion(start, served.log.logEndOffset(), "leader");
          logKeptRecords();
        });
  }

  private void logKeptRecords() {
    ReplicaView view = served.core.view();
    if (view.checkedStartOffset() > served.log.logStartOffset()
        && !served.handle.tierPointer().tiered()
        && isRejectionLogDue()) {
      LOG.warn(
          "Follower {} keeps offsets {} to {}, which its leader on node {} has deleted although"
              + " they have not expired here. Compare the retention settings and the clocks of the"
              + " nodes. Consumers receive these records again if this replica leads, unless you"
              + " delete them with 'bin/milena topics delete-records'. See"
              + " docs/operations/deletion.md",
          served.partition(),
          served.log.logStartOffset(),
          view.checkedStartOffset() - 1,
          view.leaderId());
    }
  }

  private boolean isRejectionLogDue() {
    long nowNanos = served.nowNanos();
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
    LogEnd end = LogEnd.of(served.log.view());
    BooleanSupplier isUnresolved =
        () -> {
          ReplicaView view = served.handle.view();
          return view.role() == ReplicaRole.FOLLOWER
              && view.leaderEpoch() == dispute.leaderEpoch()
              && LogEnd.of(view.log()).equals(end);
        };
    served
        .environment
        .failures()
        .failed("Replication of " + served.partition(), records, remedy, isUnresolved);
    if (isRejectionLogDue()) {
      LOG.error("Follower {} keeps {}. {}", served.partition(), records, remedy);
    }
  }

  private void logRejection(String message) {
    if (isRejectionLogDue()) {
      LOG.warn(
          "Follower {} rejected a batch from its leader: {}. It keeps retrying, and logs this at"
              + " most every {} minutes. If this persists, check the leader's log for corruption",
          served.partition(),
          message,
          REJECTION_LOG_INTERVAL.toMinutes());
    }
  }

  private void logTruncation(FollowerAppendResult.Truncated truncated, LeaderResponse response) {
    if (truncated.toOffset() < truncated.highWatermark()) {
      LOG.warn(
          "Truncating {} discards offsets {} to {}, which were committed up to {}: the leader of"
              + " epoch {} does not have them",
          served.partition(),
          truncated.toOffset(),
          truncated.fromOffset() - 1,
          truncated.highWatermark(),
          response.leaderEpoch());
    } else {
      LOG.info(
          "Truncated {} from offset {} to {} to match its leader of epoch {}",
          served.partition(),
          truncated.fromOffset(),
          truncated.toOffset(),
          response.leaderEpoch());
    }
  }
}
