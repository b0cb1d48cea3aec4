package io.milena.replication;

import static io.milena.storage.manifest.LogStep.done;

import io.milena.common.Durations;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.storage.ReplicatedLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The replication state machine of one replica. It moves between the {@linkplain RoleState roles},
 * and keeps what outlasts them: the high watermark, the pending appends and the drains. {@link
 * Leading} and {@link Following} have the rules of their roles. This class is not thread-safe.
 *
 * <p>After each change, the owner must publish {@link #view()} before it calls {@link
 * #acknowledge()}, so that acknowledged records are already readable. The owner must flush the log
 * when {@link #awaitsFlush()} returns true, and then call {@link #onLogEnd()}. It must complete
 * each {@link LogStep} before it calls another method.
 */
public final class ReplicaCore {

  private final int nodeId;
  private final ReplicatedLog log;
  private final ReplicaState state;
  private final IsrListener reports;
  private final Acknowledgements waiting = new Acknowledgements();
  private final Drains drains = new Drains();
  private RoleState role = RoleState.Idle.IDLE;

  /**
   * Creates an idle replica.
   *
   * @param nodeId the ID of this node
   * @param highWatermark the last known high watermark (exclusive)
   */
  public ReplicaCore(
      int nodeId,
      TopicPartition partition,
      ReplicatedLog log,
      ReplicaConfig config,
      long highWatermark,
      IsrListener reports) {
    this.nodeId = nodeId;
    this.log = log;
    this.state = new ReplicaState(partition, log, config, highWatermark);
    this.reports = reports;
  }

  /** Returns the state of the current role. It must not be used after the role has changed. */
  public RoleState roleState() {
    return role;
  }

  /** Returns the current role. It is never OFFLINE, because only the owner tracks that state. */
  public ReplicaRole role() {
    return switch (role) {
      case Leading _ -> ReplicaRole.LEADER;
      case Following _ -> ReplicaRole.FOLLOWER;
      case RoleState.Idle _ -> ReplicaRole.IDLE;
    };
  }

  /** Returns the leader epoch of the current role, or -1 before the first. */
  public int leaderEpoch() {
    return state.leaderEpoch;
  }

  private int leaderId() {
    return switch (role) {
      case Leading _ -> nodeId;
      case Following following -> following.leaderId();
      case RoleState.Idle _ -> ReplicaView.NO_LEADER;
    };
  }

  /** Returns the latest configuration. */
  public ReplicaConfig config() {
    return state.config;
  }

  /** Returns the exclusive end of the records that consumers may read. */
  public long highWatermark() {
    return state.highWatermark();
  }

  /**
   * Returns the exclusive end of the records that this replica may acknowledge. With {@code
   * durability=fsync} these are the flushed records. Otherwise they are all records up to the first
   * unflushed batch that requires a sync.
   */
  public long durableEndOffset() {
    return state.durableEndOffset();
  }

  /** Returns whether acknowledgements wait for a flush. */
  public boolean isFsync() {
    return state.isFsync();
  }

  /** Returns whether the log has records that can be acknowledged only after a flush. */
  public boolean awaitsFlush() {
    return !(role instanceof RoleState.Idle) && durableEndOffset() < log.logEndOffset();
  }

  /** Returns a snapshot of the current state for publication. */
  public ReplicaView view() {
    return new ReplicaView(
        role(),
        state.leaderEpoch,
        leaderId(),
        log.view(),
        state.highWatermark(),
        state.lastStableOffset(),
        // A partial copy acknowledges nothing, so that it cannot join the ISR of a shorter log.
        state.isPartialCopy() ? 0 : acknowledgedEndOffset(),
        role instanceof Leading leading ? leading.epochStartOffset() : Long.MAX_VALUE,
        state.isCopyOfSource(),
        role instanceof Following following ? following.rejectedStartOffset() : 0);
  }

  private long acknowledgedEndOffset() {
    return role instanceof Following && state.awaitsConfirmation()
        ? Math.min(durableEndOffset(), state.highWatermark())
        : durableEndOffset();
  }

  /** See {@link LeaderProgress#purgeLimit}; a replica that does not lead has no limit. */
  public long purgeLimit(long nowNanos, long stallMaxNanos) {
    return role instanceof Leading leading
        ? leading.purgeLimit(nowNanos, stallMaxNanos)
        : Long.MAX_VALUE;
  }

  // ---- metadata changes

  /**
   * Makes this replica the leader, or updates its assignment and ISR if it already is. A stale
   * epoch is ignored.
   *
   * @param replicas the assigned node IDs
   * @param inSyncReplicas the node IDs of the ISR, including this node
   * @param minInSyncReplicas {@code min.insync.replicas} from the same metadata image as the ISR;
   *     with values from different images, a leader could commit records that an eligible replica
   *     lacks
   */
  public LogStep<Void> lead(
      int epoch,
      List<Integer> replicas,
      List<Integer> inSyncReplicas,
      int minInSyncReplicas,
      long nowNanos) {
    if (epoch < state.leaderEpoch || (epoch == state.leaderEpoch && role instanceof Following)) {
      return done();
    }
    return (role instanceof Leading current && epoch == state.leaderEpoch
            ? LogStep.of(current)
            : becomeLeader(epoch))
        .thenAccept(leading -> {
          leading.onReplicas(replicas, inSyncReplicas, minInSyncReplicas, nowNanos);
          drains.review(role, epoch);
          if (leading.isUnderMinIsr()) {
            // The records of these appends remain in the log.
            waiting.failAcksAll(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND, leading.tooFewInSync());
          }
          leading.completeDeletions();
        });
  }

  /** If this node was already the leader, pending appends keep waiting for their records. */
  private LogStep<Leading> becomeLeader(int epoch) {
    return truncateFormerSource()
        .then(() -> state.isPartialCopy() ? CompactedCopy.makeAuthoritative(log, epoch) : done())
        .then(() -> {
          state.leaderEpoch = epoch;
          return state.awaitsConfirmation() ? log.confirmEpoch(epoch) : done();
        })
        .thenReturn(() -> {
          Leading leading = new Leading(nodeId, state, drains, reports, role);
          role = leading;
          return leading;
        });
  }

  /**
   * Restarts the log at the end of the tiered records, if it lacks some of them because records
   * were lost. Otherwise their offsets would be reused. This must precede {@link #lead}.
   *
   * @param tier the pointer in the image that elects this replica
   * @return whether the log was restarted
   */
  public LogStep<Boolean> continueTier(int epoch, TierPointer tier) {
    if (!tier.tiered()
        || epoch < state.leaderEpoch
        || (epoch == state.leaderEpoch && !(role instanceof RoleState.Idle))
        || tier.isContinuedBy(log.view())) {
      return LogStep.of(false);
    }
    if (log.logEndOffset() > tier.endOffset()) {
      log.quarantineFrom(Math.min(state.highWatermark(), tier.endOffset()));
    }
    return log.truncateFullyAndStartAt(tier.endOffset())
        .then(() -> log.advanceLogStartOffset(tier.endOffset()))
        .thenRun(() -> state.setHighWatermark(tier.endOffset()))
        .thenReturn(() -> true);
  }

  /** Makes this replica a follower and fails the pending requests. A stale epoch is ignored. */
  public LogStep<Void> follow(int epoch, int leader) {
    if (!isNew(epoch, ReplicaRole.FOLLOWER, leader)) {
      return done();
    }
    become(new Following(state, leader, role instanceof Leading), epoch);
    return truncateFormerSource();
  }

  /**
   * Quarantines and truncates the records that a failover has left behind. Every replica does this
   * itself, because both clusters may have used the same leader epochs since the failover.
   */
  private LogStep<Void> truncateFormerSource() {
    Mirror mirror = state.config.mirror();
    long offset =
        mirror != null && mirror.state() == Mirror.State.TRUNCATING
            ? mirror.switchOffset(state.partition.partition())
            : Long.MAX_VALUE;
    if (offset >= log.logEndOffset()) {
      return done();
    }
    waiting.fail(Errors.NOT_LEADER_OR_FOLLOWER, state.partition + " is becoming a mirror");
    log.quarantineFrom(offset);
    return log.truncateOrRestartAt(offset).thenRun(state::clampHighWatermark);
  }

  /**
   * Sets the latest leader epoch whose leader was allowed to lack committed records. As a follower,
   * this replica discards committed records only if they are from an earlier epoch.
   */
  public void onLossAccepted(int epoch) {
    state.lossAcceptedEpoch = epoch;
  }

  /**
   * Sets the latest leader epoch whose election could not rule out a loss, or -1. As a follower,
   * this replica quarantines the records of earlier epochs that it truncates.
   */
  public void onUnconfirmedElection(int epoch) {
    state.unconfirmedEpoch = epoch;
  }

  /**
   * Makes this replica idle, because there is no leader or this node is no longer assigned. A stale
   * epoch is ignored.
   */
  public void stepDown(int epoch) {
    if (isNew(epoch, ReplicaRole.IDLE, ReplicaView.NO_LEADER)) {
      become(RoleState.Idle.IDLE, epoch);
    }
  }

  private boolean isNew(int epoch, ReplicaRole newRole, int leader) {
    return epoch > state.leaderEpoch
        || (epoch == state.leaderEpoch && (newRole != role() || leader != leaderId()));
  }

  private void become(RoleState next, int epoch) {
    end(Errors.NOT_LEADER_OR_FOLLOWER, "this node no longer leads " + state.partition);
    role = next;
    state.leaderEpoch = epoch;
    drains.review(role, epoch);
  }

  /** Makes this replica idle and fails the pending requests with the given error. */
  public void end(Errors error, String message) {
    RoleState ended = role;
    role = RoleState.Idle.IDLE;
    waiting.fail(error, message);
    if (ended instanceof Leading leading) {
      leading.failDeletions(error.exception(message));
    }
  }

  /** Applies a new topic configuration. */
  public void reconfigure(ReplicaConfig newConfig) {
    state.config = newConfig;
    if (role instanceof Leading leading) {
      leading.onConfig();
    }
  }

  // ---- planned leader changes

  /** Joins a drain, which lasts until another node leads, it is cancelled, or it expires. */
  public void beginDrain(Drain drain, long nowNanos) {
    drains.add(drain, nowNanos);
    drains.review(role, state.leaderEpoch);
  }

  /** Returns how long a drain still delays the appends without {@code acks=all}, or else 0. */
  public long pauseNanos(long nowNanos) {
    long longest = drains.pauseNanos(nowNanos);
    return role instanceof Leading ? longest : 0;
  }

  /** Returns whether {@link #pauseNanos} may be positive, without needing the time. */
  public boolean hasDrains() {
    return !drains.isEmpty();
  }

  /**
   * Returns whether a client that treats this node as the leader may have newer metadata. This is
   * the case if the replica is a follower and was not the previous leader.
   */
  public boolean mayLeadNext() {
    return role instanceof Following following && !following.isDeposed();
  }

  // ---- records, which can arrive in any role

  /**
   * Returns the rejection for an append, or null if the append may proceed.
   *
   * @param expectedLeaderEpoch the leader epoch that the caller expects, or -1
   */
  public AppendOutcome.@Nullable Rejected checkAppend(int expectedLeaderEpoch, short acks) {
    return role instanceof Leading leading
        ? leading.checkAppend(expectedLeaderEpoch, acks)
        : new AppendOutcome.Rejected(
            Errors.NOT_LEADER_OR_FOLLOWER, "this node does not lead " + state.partition);
  }

  /** Updates the high watermark of a leader after an append or a flush. */
  public void onLogEnd() {
    if (role instanceof Leading leading) {
      leading.onLogEnd();
    }
  }

  /** Applies a follower's position if this replica leads. Returns true if the view has changed. */
  public boolean onFollowerPosition(FollowerPosition position) {
    return role instanceof Leading leading && leading.onFollowerPosition(position);
  }

  /**
   * Applies a fetch response. The response is dropped unless it matches this replica's current
   * position and leader epoch.
   *
   * @param nowMs the wall-clock time
   * @throws LogFailedException if the log cannot be written
   */
  public LogStep<FollowerAppendResult> onLeaderResponse(LeaderResponse response, long nowMs) {
    return role instanceof Following following
        ? following.onLeaderResponse(response, nowMs)
        : LogStep.of(FollowerAppendResult.Unchanged.UNCHANGED);
  }

  // ---- acknowledgements

  /**
   * Returns whether the records below {@code endOffset} are as durable as {@code acks} requires.
   */
  public boolean isDurable(long endOffset, short acks) {
    return acks == 0 || endOffset <= (acks == -1 ? highWatermark() : durableEndOffset());
  }

  /**
   * Registers an append, or a duplicate of an earlier one, to be completed by {@link
   * #acknowledge()} once it is as durable as {@code acks} requires.
   *
   * @param endOffset the exclusive end offset of the append
   * @param timeoutMs the time after which the append fails with REQUEST_TIMED_OUT
   */
  public void acknowledgeWhenDurable(
      long endOffset,
      short acks,
      int timeoutMs,
      AppendOutcome outcome,
      CompletableFuture<AppendOutcome> reply,
      long nowNanos) {
    waiting.add(
        endOffset,
        acks == -1,
        nowNanos + Durations.toNanos(Math.max(0, timeoutMs)),
        outcome,
        reply);
  }

  /** Completes the pending appends that have become durable. */
  public void acknowledge() {
    if (!waiting.isEmpty()) {
      waiting.acknowledge(highWatermark(), durableEndOffset());
    }
  }

  /**
   * Fails the pending acks=all appends because this node is isolated and another may have become
   * the leader, so that clients refresh their metadata. The records remain in the log.
   */
  public void rejectPendingAppends() {
    waiting.failAcksAll(
        Errors.NOT_LEADER_OR_FOLLOWER,
        "this node is isolated, and another node may now lead " + state.partition);
  }

  /** Returns whether any append is waiting for its acknowledgement. */
  public boolean hasPendingAppends() {
    return !waiting.isEmpty();
  }

  /** Times out the pending appends whose deadline has passed. */
  public void expire(long nowNanos) {
    waiting.expire(nowNanos);
  }

  /** Returns the time until {@link #expire} has work to do, or a century if nothing is pending. */
  public long nanosToDeadline(long nowNanos) {
    return waiting.nanosToDeadline(nowNanos);
  }
}
