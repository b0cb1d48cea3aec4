package io.milena.replication.actor.replica;

import static io.milena.storage.manifest.LogStep.done;
import static java.util.Objects.requireNonNull;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.Following;
import io.milena.replication.Leading;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaCore;
import io.milena.storage.DiskProgress;
import io.milena.storage.LogDirectory;
import io.milena.storage.manifest.LogStep;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The behavior of a {@link ReplicaActor} while its log is open. It changes the replica's role, and
 * passes each other command to the class for its group. An exception ends this state.
 */
final class ServingReplica {

  private static final Logger LOG = LoggerFactory.getLogger(ServingReplica.class);

  private final ServedLog served;
  private final ReplicaCore core;
  private final LeaderAppends appends;
  private final LeaderCommands leader;
  private final FollowerCommands follower;
  private final LogMaintenance maintenance;

  /** The disk that counts the operation in progress, and the log end offset at its start. */
  private DiskProgress.@Nullable Work work;

  private long endOffsetBefore;

  ServingReplica(ServedLog served) {
    this.served = served;
    this.core = served.core;
    this.appends = new LeaderAppends(served);
    this.leader = new LeaderCommands(served);
    this.follower = new FollowerCommands(served);
    this.maintenance = new LogMaintenance(served, follower);
  }

  /** See {@link ServedLog#start}. */
  void start() {
    served.start();
  }

  /** Returns whether a command must stay off the threads that append to other logs. */
  boolean isSlow(ReplicaCommand command) {
    return switch (command) {
      case ReplicaCommand.ToLeader request -> leader.isSlow(request);
      case ReplicaCommand.LeaderResponded responded ->
          core.roleState() instanceof Following following
              && following.maySync(responded.response());
      case ReplicaCommand.Maintenance task -> LogMaintenance.isSlow(task);
      case ReplicaCommand.Lead lead ->
          core.isFsync()
              && lead.leaderEpoch() > core.leaderEpoch()
              && core.highWatermark() < served.log.logEndOffset();
      default -> false;
    };
  }

  /**
   * Begins an operation. The caller must complete the step, and call {@link #endOperation} even
   * after an exception, before it begins the next.
   */
  LogStep<Void> begin(ReplicaCommand.Operation command) {
    LogDirectory directory = served.handle.directory();
    work = (directory == null ? new DiskProgress() : directory.progress()).writes();
    endOffsetBefore = served.log.logEndOffset();
    work.begin();
    return switch (command) {
      case ReplicaCommand.Appending append -> appends.execute(append);
      case ReplicaCommand.ToLeader request -> onLeaderCommand(request);
      case ReplicaCommand.LeaderResponded response -> onLeaderResponded(response);
      case ReplicaCommand.Flushing flush -> served.execute(flush);
      case ReplicaCommand.Maintenance task -> maintenance.execute(task);
      case ReplicaCommand.Role role -> onRole(role).then(this::onChange);
      case ReplicaCommand.Reconfigure(ReplicaConfig config) -> onReconfigure(config);
    };
  }

  /**
   * Ends the operation in progress.
   *
   * @param isComplete false if it has thrown an exception
   */
  void endOperation(boolean isComplete) {
    try {
      if (isComplete) {
        served.limitIndexHeap();
      }
    } finally {
      requireNonNull(work).end(served.log.logEndOffset() != endOffsetBefore);
    }
  }

  private LogStep<Void> onLeaderCommand(ReplicaCommand.ToLeader command) {
    if (core.roleState() instanceof Leading leading) {
      return leader.execute(leading, command);
    }
    command.rejectAsNonLeader(served.partition());
    return done();
  }

  private LogStep<Void> onLeaderResponded(ReplicaCommand.LeaderResponded command) {
    if (core.roleState() instanceof Following following) {
      return follower.execute(following, command);
    }
    command.reply().complete(null); // The response is from an earlier epoch.
    return done();
  }

  // ---- metadata changes

  private LogStep<Void> onRole(ReplicaCommand.Role role) {
    return switch (role) {
      case ReplicaCommand.Lead lead -> onLead(lead);
      case ReplicaCommand.Follow(int epoch, int leader, int lossAccepted, int unconfirmed) -> {
        core.onLossAccepted(lossAccepted);
        core.onUnconfirmedElection(unconfirmed);
        LOG.debug("Replica {} follows node {} in epoch {}", served.partition(), leader, epoch);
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

  private LogStep<Void> onLead(ReplicaCommand.Lead lead) {
    long now = served.nowNanos();
    if (lead.leaderEpoch() > core.leaderEpoch()) {
      LOG.debug("Replica {} is the leader in epoch {}", served.partition(), lead.leaderEpoch());
      appends.onElected(now);
    }
    return core.continueTier(lead.leaderEpoch(), lead.tier())
        .thenCompose(isRestarted -> {
          if (isRestarted) {
            LOG.warn(
                "The log of {} lacked records that are in the bucket, and continues after them at"
                    + " offset {}",
                served.partition(),
                served.log.logEndOffset());
            served.environment.checkpoints().writeSoon();
          }
          return core.lead(
              lead.leaderEpoch(),
              lead.replicas(),
              lead.inSyncReplicas(),
              lead.minInSyncReplicas(),
              now);
        });
  }

  private LogStep<Void> onReconfigure(ReplicaConfig config) {
    served.log.updateConfig(config.log());
    served.flushes.schedule(config.log().flushMs());
    core.reconfigure(config);
    if (core.isFsync()) {
      served.onFlushDue(); // A replica without a leader may have acknowledged records too.
    }
    return onChange();
  }

  /**
   * After a state change, publishes the view, completes pending appends and starts any needed
   * flush.
   */
  private LogStep<Void> onChange() {
    boolean isTruncated = served.log.logEndOffset() < served.handle.view().log().logEndOffset();
    served.publish();
    if (isTruncated) {
      // Otherwise the next startup would conclude that the log has lost records.
      served.environment.checkpoints().writeSoon();
    }
    core.acknowledge();
    return appends.retryWaiting().thenRun(served::flushIfAwaited);
  }

  // ---- ending

  /** Rejects the pending requests. No further command may follow. */
  void end(Errors error, String reason) {
    served.flushes.end();
    served.onSpace();
    core.end(error, reason);
    appends.retryWaiting().run(); // An idle replica rejects every batch, so this has no event.
  }

  /** Publishes the view of the replica that has ended. */
  void publish() {
    served.publish();
  }

  /** Stops counting the state of the log, after the last view has been published. */
  void releaseHeap() {
    served.heap.release();
  }
}
