package io.milena.replication;

import static io.milena.storage.manifest.LogStep.done;
import static java.util.Objects.requireNonNull;

import io.milena.common.ClockAgreement;
import io.milena.common.Durations;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.storage.ReplicatedLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.Fillers;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * The replication state machine of one replica. It decides whether appends are allowed, which
 * records are committed, when appends are acknowledged, and how a follower applies fetch responses.
 * This class is not thread-safe.
 *
 * <p>After each change, the owner must publish {@link #view()} before it calls {@link
 * #acknowledge()}, so that acknowledged records are already readable. The owner must flush the log
 * when {@link #awaitsFlush()} returns true, and then call {@link #onLogEnd()}. It must complete
 * each {@link LogStep} before it calls another method.
 */
public final class ReplicaCore {

  private static final LogStep<FollowerAppendResult> UNCHANGED =
      LogStep.of(FollowerAppendResult.Unchanged.UNCHANGED);

  /** A drain, and the progress of this replica in it. */
  private static final class Draining {
    final Drain drain;

    boolean isReported;

    Draining(Drain drain) {
      this.drain = drain;
    }

    void report() {
      if (!isReported) {
        isReported = true;
        drain.onDrained();
      }
    }
  }

  private final int nodeId;
  private final TopicPartition partition;
  private final ReplicatedLog log;
  private final IsrListener reports;
  private final Acknowledgements waiting = new Acknowledgements();
  private final PendingDeletions deletions = new PendingDeletions();

  private List<Draining> drains = List.of();

  /**
   * The end of the records that a successor must have: those that this leader has acknowledged
   * before their commit, and those of earlier epochs, whose leaders may have done so.
   */
  private long handoverOffset;

  private ReplicaConfig config;
  private ReplicaRole role = ReplicaRole.IDLE;
  private int leaderEpoch = -1;
  private int leaderId = ReplicaView.NO_LEADER;

  /** Whether this replica was the leader until the current leader took over. */
  private boolean isDeposed;

  private @Nullable LeaderProgress progress;
  private long highWatermark;
  private int lossAcceptedEpoch = -1;
  private int unconfirmedEpoch = -1;

  /** The log start offset of the current leader if this follower has rejected it, or else 0. */
  private long rejectedStartOffset;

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
    this.partition = partition;
    this.log = log;
    this.config = config;
    this.reports = reports;
    // A recovered log needs the high watermark to know which transactions are replicated.
    setHighWatermark(Math.clamp(highWatermark, log.logStartOffset(), log.logEndOffset()));
  }

  /** Returns the current role. It is never OFFLINE, because only the owner tracks that state. */
  public ReplicaRole role() {
    return role;
  }

  /** Returns the exclusive end of the records that consumers may read. */
  public long highWatermark() {
    return highWatermark;
  }

  /**
   * Returns the exclusive end of the records that this replica may acknowledge. With {@code
   * durability=fsync} these are the flushed records. Otherwise they are all records up to the first
   * unflushed batch that requires a sync.
   */
  public long durableEndOffset() {
    return isFsync() ? log.recoveryPoint() : log.firstOffsetAwaitingSync();
  }

  /** Returns whether acknowledgements wait for a flush. */
  public boolean isFsync() {
    return config.log().durability() == LogConfig.Durability.FSYNC;
  }

  /** Returns whether the log has records that can be acknowledged only after a flush. */
  public boolean awaitsFlush() {
    return role != ReplicaRole.IDLE && durableEndOffset() < log.logEndOffset();
  }

  /** Returns a snapshot of the current state for publication. */
  public ReplicaView view() {
    return new ReplicaView(
        role,
        leaderEpoch,
        leaderId,
        log.view(),
        highWatermark,
        lastStableOffset(),
        // A partial copy acknowledges nothing, so that it cannot join the ISR of a shorter log.
        isPartialCopy() ? 0 : acknowledgedEndOffset(),
        progress == null ? Long.MAX_VALUE : progress.epochStartOffset(),
        isCopyOfSource(),
        rejectedStartOffset);
  }

  private long acknowledgedEndOffset() {
    return role == ReplicaRole.FOLLOWER && awaitsConfirmation()
        ? Math.min(durableEndOffset(), highWatermark)
        : durableEndOffset();
  }

  /**
   * Returns whether the log ends in uncommitted records of an earlier epoch, and has no trace of
   * the current one. If they were committed like that, an election could prefer an old copy of a
   * log that has other records of an epoch in between (Figure 8 of the Raft paper). A replica
   * therefore records the current epoch before it counts for such records, as a ZooKeeper server
   * does.
   */
  private boolean awaitsConfirmation() {
    return highWatermark < log.logEndOffset() && needsConfirmation(log.view().latestLeaderEpoch());
  }

  /** The logs of a mirror have the epochs of their source, and do not diverge. */
  private boolean needsConfirmation(int recordEpoch) {
    return recordEpoch < leaderEpoch
        && log.view().confirmedEpoch() != leaderEpoch
        && !isCopyOfSource();
  }

  private boolean awaitsConfirmation(LeaderResponse response) {
    ByteBuffer records = response.records().buffer();
    return awaitsConfirmation()
        || (records.remaining() >= BatchLayout.HEADER_BYTES
            && needsConfirmation(records.getInt(records.position() + BatchLayout.LEADER_EPOCH)));
  }

  private boolean isCopyOfSource() {
    Mirror mirror = config.mirror();
    return mirror != null && mirror.state().followsSource();
  }

  /** An open transaction whose first records were deleted blocks readers from the log start on. */
  private long lastStableOffset() {
    long firstUnstable = log.firstUnstableOffset().orElse(Long.MAX_VALUE);
    return Math.min(highWatermark, Math.max(firstUnstable, log.logStartOffset()));
  }

  private boolean isPartialCopy() {
    return log.view().compaction().isPartial(log.logEndOffset());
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
    if (epoch < leaderEpoch || (epoch == leaderEpoch && role == ReplicaRole.FOLLOWER)) {
      return done();
    }
    return (progress == null || epoch > leaderEpoch ? becomeLeader(epoch) : done())
        .thenRun(() -> {
          LeaderProgress current = requireNonNull(progress);
          current.onReplicas(replicas, inSyncReplicas, minInSyncReplicas, nowNanos);
          followProgress(current);
          reviewDrains();
          failUnderMinIsr(current);
          deletions.complete(current.lowWatermark(log.logStartOffset()));
        });
  }

  private LogStep<Void> becomeLeader(int epoch) {
    return truncateFormerSource()
        .then(() -> isPartialCopy() ? CompactedCopy.makeAuthoritative(log, epoch) : done())
        .then(() -> {
          // If this node was already the leader, pending appends keep waiting for their records.
          role = ReplicaRole.LEADER;
          rejectedStartOffset = 0;
          leaderEpoch = epoch;
          leaderId = nodeId;
          handoverOffset = log.logEndOffset();
          return awaitsConfirmation() ? log.confirmEpoch(epoch) : done();
        })
        .thenRun(() ->
            progress =
                new LeaderProgress(
                    nodeId, epoch, log.logEndOffset(), durableEndOffset(), highWatermark, reports));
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
        || epoch < leaderEpoch
        || (epoch == leaderEpoch && role != ReplicaRole.IDLE)
        || tier.isContinuedBy(log.view())) {
      return LogStep.of(false);
    }
    if (log.logEndOffset() > tier.endOffset()) {
      log.quarantineFrom(Math.min(highWatermark, tier.endOffset()));
    }
    return log.truncateFullyAndStartAt(tier.endOffset())
        .then(() -> log.advanceLogStartOffset(tier.endOffset()))
        .thenRun(() -> setHighWatermark(tier.endOffset()))
        .thenReturn(() -> true);
  }

  /** Makes this replica a follower and fails the pending requests. A stale epoch is ignored. */
  public LogStep<Void> follow(int epoch, int leader) {
    boolean led = progress != null;
    if (!become(ReplicaRole.FOLLOWER, epoch, leader)) {
      return done();
    }
    isDeposed = led;
    return truncateFormerSource();
  }

  /**
   * Quarantines and truncates the records that a failover has left behind. Every replica does this
   * itself, because both clusters may have used the same leader epochs since the failover.
   */
  private LogStep<Void> truncateFormerSource() {
    Mirror mirror = config.mirror();
    long offset =
        mirror != null && mirror.state() == Mirror.State.TRUNCATING
            ? mirror.switchOffset(partition.partition())
            : Long.MAX_VALUE;
    if (offset >= log.logEndOffset()) {
      return done();
    }
    waiting.fail(Errors.NOT_LEADER_OR_FOLLOWER, partition + " is becoming a mirror");
    log.quarantineFrom(offset);
    return log.truncateOrRestartAt(offset).thenRun(this::clampHighWatermark);
  }

  private void clampHighWatermark() {
    setHighWatermark(Math.clamp(highWatermark, log.logStartOffset(), log.logEndOffset()));
  }

  /**
   * Sets the latest leader epoch whose leader was allowed to lack committed records. As a follower,
   * this replica discards committed records only if they are from an earlier epoch.
   */
  public void onLossAccepted(int epoch) {
    lossAcceptedEpoch = epoch;
  }

  /**
   * Sets the latest leader epoch whose election could not rule out a loss, or -1. As a follower,
   * this replica quarantines the records of earlier epochs that it truncates.
   */
  public void onUnconfirmedElection(int epoch) {
    unconfirmedEpoch = epoch;
  }

  /**
   * Makes this replica idle, because there is no leader or this node is no longer assigned. A stale
   * epoch is ignored.
   */
  public void stepDown(int epoch) {
    become(ReplicaRole.IDLE, epoch, ReplicaView.NO_LEADER);
  }

  private boolean become(ReplicaRole newRole, int epoch, int leader) {
    if (epoch < leaderEpoch || (epoch == leaderEpoch && role == newRole && leaderId == leader)) {
      return false;
    }
    end(Errors.NOT_LEADER_OR_FOLLOWER, "this node no longer leads " + partition);
    role = newRole;
    leaderEpoch = epoch;
    leaderId = leader;
    reviewDrains();
    return true;
  }

  /** Makes this replica idle and fails the pending requests with the given error. */
  public void end(Errors error, String message) {
    role = ReplicaRole.IDLE;
    leaderId = ReplicaView.NO_LEADER;
    progress = null;
    rejectedStartOffset = 0;
    waiting.fail(error, message);
    deletions.fail(error.exception(message));
  }

  /** Applies a new topic configuration. */
  public void reconfigure(ReplicaConfig newConfig) {
    config = newConfig;
    LeaderProgress current = progress;
    if (current != null) {
      current.onLocalEnd(log.logEndOffset(), durableEndOffset());
      followProgress(current);
    }
  }

  private void followProgress(LeaderProgress current) {
    // The high watermark never decreases, even if this node has yet to flush records below it.
    if (current.highWatermark() > highWatermark) {
      setHighWatermark(current.highWatermark());
    }
  }

  private void setHighWatermark(long offset) {
    highWatermark = offset;
    log.onHighWatermark(offset);
  }

  /** Fails pending acks=all appends if the ISR is too small. Their records remain in the log. */
  private void failUnderMinIsr(LeaderProgress current) {
    if (current.isUnderMinIsr()) {
      waiting.failAcksAll(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND, tooFewInSync(current));
    }
  }

  private String tooFewInSync(LeaderProgress current) {
    return partition
        + " has "
        + current.inSyncCount()
        + " in-sync replicas and min.insync.replicas is "
        + current.minInSyncReplicas();
  }

  // ---- leader

  /**
   * Returns the rejection for an append, or null if the append may proceed.
   *
   * @param expectedLeaderEpoch the leader epoch that the caller expects, or -1
   */
  public AppendOutcome.@Nullable Rejected checkAppend(int expectedLeaderEpoch, short acks) {
    LeaderProgress current = progress;
    if (current == null) {
      return new AppendOutcome.Rejected(
          Errors.NOT_LEADER_OR_FOLLOWER, "this node does not lead " + partition);
    }
    if (expectedLeaderEpoch >= 0 && expectedLeaderEpoch != leaderEpoch) {
      return new AppendOutcome.Rejected(
          expectedLeaderEpoch < leaderEpoch
              ? Errors.FENCED_LEADER_EPOCH
              : Errors.UNKNOWN_LEADER_EPOCH,
          partition + " is in leader epoch " + leaderEpoch);
    }
    return acks == -1 && current.isUnderMinIsr()
        ? new AppendOutcome.Rejected(Errors.NOT_ENOUGH_REPLICAS, tooFewInSync(current))
        : null;
  }

  /**
   * Records that the records before an offset are acknowledged without waiting for their commit.
   */
  public void onEarlyAcknowledgement(long endOffset) {
    handoverOffset = Math.max(handoverOffset, endOffset);
  }

  /** Joins a drain, which lasts until another node leads, it is cancelled, or it expires. */
  public void beginDrain(Drain drain, long nowNanos) {
    drains =
        Stream.concat(
                drains.stream().filter(each -> each.drain.pauseNanos(nowNanos) > 0),
                Stream.of(new Draining(drain)))
            .toList();
    reviewDrains();
  }

  /** Returns how long a drain still delays the appends without {@code acks=all}, or else 0. */
  public long pauseNanos(long nowNanos) {
    if (drains.isEmpty()) {
      return 0;
    }
    long longest = 0;
    for (Draining draining : drains) {
      longest = Math.max(longest, draining.drain.pauseNanos(nowNanos));
    }
    if (longest == 0) {
      drains = List.of();
    }
    return progress == null ? 0 : longest;
  }

  /** Returns whether {@link #pauseNanos} may be positive, without needing the time. */
  public boolean hasDrains() {
    return !drains.isEmpty();
  }

  private void reviewDrains() {
    LeaderProgress current = progress;
    if (drains.isEmpty()) {
      return;
    }
    List<Draining> remaining = new ArrayList<>();
    for (Draining draining : drains) {
      if (current == null && leaderEpoch >= draining.drain.leaderEpoch) {
        draining.report(); // This replica will acknowledge nothing in that epoch.
        continue;
      }
      remaining.add(draining);
      if (current != null
          && leaderEpoch >= draining.drain.leaderEpoch
          && current.hasCopied(draining.drain.successor, handoverOffset)) {
        draining.report();
      }
    }
    drains = remaining;
  }

  /**
   * Returns whether a client that treats this node as the leader may have newer metadata. This is
   * the case if the replica is a follower and was not the previous leader.
   */
  public boolean mayLeadNext() {
    return role == ReplicaRole.FOLLOWER && !isDeposed;
  }

  /** See {@link LeaderProgress#waitsFor}. The list is empty if this replica is not the leader. */
  public List<Integer> waitsFor() {
    return progress == null ? List.of() : progress.waitsFor();
  }

  /** Returns the leader epoch for appends, or -1. */
  public int leaderEpoch() {
    return leaderEpoch;
  }

  /**
   * Appends batches from the source of a link unmodified, and follows its log start offset.
   *
   * @return the rejection, before which some batches may have been appended, or empty
   */
  public LogStep<Optional<AppendOutcome.Rejected>> appendMirrored(MirrorAppend append, long nowMs) {
    Mirror mirror = config.mirror();
    if (progress == null
        || mirror == null
        || !mirror.state().fetches()
        || append.leaderEpoch() != leaderEpoch
        || append.logEndOffset() != log.logEndOffset()) {
      return LogStep.of(
          Optional.of(
              new AppendOutcome.Rejected(
                  Errors.NOT_LEADER_OR_FOLLOWER, partition + " has changed during the fetch")));
    }
    Iterator<MemoryRecords> runs = append.runs().iterator();
    List<AppendOutcome.Rejected> rejections = new ArrayList<>(0);
    return LogStep.withFinally(
            () ->
                LogStep.repeat(
                    () -> rejections.isEmpty() && runs.hasNext(),
                    () ->
                        log.appendAsFollower(runs.next(), nowMs)
                            .thenAccept(outcome -> {
                              if (outcome instanceof AppendOutcome.Rejected rejected) {
                                rejections.add(rejected);
                              }
                            })),
            this::onLogEnd)
        .then(() ->
            rejections.isEmpty()
                ? log.advanceLogStartOffset(Math.min(append.logStartOffset(), highWatermark))
                : done())
        .thenReturn(() -> rejections.stream().findFirst());
  }

  /** Updates the high watermark after an append or a flush. */
  public void onLogEnd() {
    LeaderProgress current = progress;
    if (current != null && current.onLocalEnd(log.logEndOffset(), durableEndOffset())) {
      followProgress(current);
    }
  }

  /**
   * Returns whether the records below {@code endOffset} are as durable as {@code acks} requires.
   */
  public boolean isDurable(long endOffset, short acks) {
    return acks == 0 || endOffset <= (acks == -1 ? highWatermark : durableEndOffset());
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
      waiting.acknowledge(highWatermark, durableEndOffset());
    }
  }

  /**
   * Fails the pending acks=all appends because this node is isolated and another may have become
   * the leader, so that clients refresh their metadata. The records remain in the log.
   */
  public void rejectPendingAppends() {
    waiting.failAcksAll(
        Errors.NOT_LEADER_OR_FOLLOWER,
        "this node is isolated, and another node may now lead " + partition);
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

  /** Applies a follower's position. Returns true if the view has changed. */
  public boolean onFollowerPosition(FollowerPosition position) {
    LeaderProgress current = progress;
    if (current == null || position.leaderEpoch() != leaderEpoch) {
      return false;
    }
    current.trackCatchUp(position, log.view().compaction().compactedOffset());
    if (position.logEndOffset() == log.logStartOffset()
        && position.checkedStartOffset() < position.logEndOffset()) {
      // This log has deleted all the offsets that the follower holds, so its records may have
      // diverged unnoticed. It must not join the ISR before it has deleted or verified them.
      return false;
    }
    boolean moved = current.onFollower(position);
    if (moved) {
      followProgress(current);
    }
    if (pauseNanos(position.nowNanos()) > 0) {
      reviewDrains();
    }
    if (!deletions.isEmpty()) {
      deletions.complete(current.lowWatermark(log.logStartOffset()));
    }
    return moved;
  }

  /**
   * Records the deletion of the records that have expired both on this leader and on a follower.
   * The deletion then binds every replica, including one that returns after the retention has been
   * raised.
   *
   * @return true if the view has changed
   * @throws LogFailedException if the log cannot be written
   */
  public LogStep<Boolean> recordAgreedExpiry() {
    return hasUnrecordedExpiry()
        ? log.advanceLogStartOffset(agreedExpiry()).thenReturn(() -> true)
        : LogStep.of(false);
  }

  /** Returns whether {@link #recordAgreedExpiry} would write to the log. */
  public boolean hasUnrecordedExpiry() {
    return agreedExpiry() > log.view().deletedOffset();
  }

  private long agreedExpiry() {
    return progress == null
        ? 0
        : Math.min(log.view().justifiedStartOffset(), progress.highestJustifiedStart());
  }

  /** See {@link LeaderProgress#join}. */
  public void join(int epoch, int node, long nodeEpoch) {
    LeaderProgress current = progress;
    if (current != null && epoch == leaderEpoch) {
      current.join(node, nodeEpoch);
    }
  }

  /** See {@link LeaderProgress#withdraw}; returns true when the view has changed. */
  public boolean withdraw(int epoch, int node) {
    LeaderProgress current = progress;
    if (current == null || epoch != leaderEpoch || !current.withdraw(node)) {
      return false;
    }
    followProgress(current);
    return true;
  }

  /**
   * See {@link LeaderProgress#review}. A review that is late shows that this replica was stalled,
   * so its followers are not blamed for that time.
   *
   * @param dueNanos the monotonic time at which the review was requested
   */
  public void review(long dueNanos, long nowNanos, long lagMaxNanos) {
    if (progress != null) {
      if (nowNanos - dueNanos > lagMaxNanos / 8) {
        progress.restartLag(nowNanos);
      }
      progress.review(nowNanos, lagMaxNanos);
    }
  }

  /** See {@link LeaderProgress#purgeLimit}; a replica that does not lead has no limit. */
  public long purgeLimit(long nowNanos, long stallMaxNanos) {
    return progress == null
        ? Long.MAX_VALUE
        : progress.purgeLimit(log.view().compaction().purgedOffset(), nowNanos, stallMaxNanos);
  }

  /**
   * Advances the log start offset (DeleteRecords).
   *
   * @param offset at most the high watermark, or -1 for the high watermark
   * @param reply completes with the low watermark once every in-sync replica has deleted the
   *     records
   * @return true if the log has changed
   */
  public LogStep<Boolean> deleteRecords(long offset, CompletableFuture<Long> reply) {
    LeaderProgress current = progress;
    if (current == null) {
      reply.completeExceptionally(
          Errors.NOT_LEADER_OR_FOLLOWER.exception("this node does not lead " + partition));
      return LogStep.of(false);
    }
    Mirror mirror = config.mirror();
    if (mirror != null && !mirror.state().acceptsWrites()) {
      reply.completeExceptionally(
          new PolicyViolationException(mirror.whyReadOnly(partition.topic())));
      return LogStep.of(false);
    }
    if (!config.log().delete()) {
      reply.completeExceptionally(
          new PolicyViolationException(
              "records of "
                  + partition
                  + " cannot be deleted: its cleanup.policy does not include 'delete'"));
      return LogStep.of(false);
    }
    long target = offset == -1 ? highWatermark : offset;
    if (target < 0 || target > highWatermark) {
      reply.completeExceptionally(
          new OffsetOutOfRangeException(
              "offset "
                  + target
                  + " is not between 0 and the high watermark "
                  + highWatermark
                  + " of "
                  + partition));
      return LogStep.of(false);
    }
    return log.advanceLogStartOffset(target)
        .thenRun(() -> deletions.add(target, reply))
        .thenReturn(() -> true);
  }

  /**
   * Completes the deletions that every in-sync replica has applied. Call after publishing the view.
   */
  public void completeDeletions() {
    if (progress != null) {
      deletions.complete(progress.lowWatermark(log.logStartOffset()));
    }
  }

  // ---- follower

  /**
   * Applies a fetch response. The response is dropped unless it matches this replica's current
   * position and leader epoch.
   *
   * @param nowMs the wall-clock time
   * @throws LogFailedException if the log cannot be written
   */
  public LogStep<FollowerAppendResult> onLeaderResponse(LeaderResponse response, long nowMs) {
    if (role != ReplicaRole.FOLLOWER || response.leaderEpoch() != leaderEpoch) {
      return UNCHANGED;
    }
    if (response.fetchOffset() != log.logEndOffset()
        || response.lastFetchedEpoch() != log.view().latestLeaderEpoch()) {
      return UNCHANGED;
    }
    return switch (response.error()) {
      case OFFSET_OUT_OF_RANGE -> restartAtLeaderStart(response, nowMs);
      case NONE ->
          response.diverging() == null
              ? continueOrRebuild(response, nowMs)
              : truncate(response.diverging(), response, nowMs);
      default -> UNCHANGED;
    };
  }

  /**
   * Returns whether {@link #onLeaderResponse} is likely to wait for a sync, because the response
   * truncates the log, copies the result of a compaction, or changes the manifest in fsync mode.
   */
  public boolean maySync(LeaderResponse response) {
    return response.error() == Errors.OFFSET_OUT_OF_RANGE
        || response.diverging() != null
        || log.logEndOffset() < response.compaction().compactedOffset()
        || (isFsync()
            && (awaitsConfirmation(response)
                || response.deletedOffset() > log.view().deletedOffset()
                || response.logStartOffset()
                    > Math.max(log.logStartOffset(), rejectedStartOffset)));
  }

  private LogStep<FollowerAppendResult> continueOrRebuild(LeaderResponse response, long nowMs) {
    long end = log.logEndOffset();
    boolean restarts =
        end == response.logStartOffset()
            && (hasEpochUnknownToLeader(response) || keepsUnverifiedRecords(response, nowMs));
    return (restarts ? restart(response, nowMs) : done())
        .then(() -> {
          if (CompactedCopy.mustRebuild(
              log.view().compaction(), end, response.compaction(), leaderEpoch)) {
            return rebuild(response, end, nowMs);
          }
          LogStep<FollowerAppendResult> appended = append(response, false, nowMs);
          return restarts ? asChange(appended) : appended;
        });
  }

  private LogStep<FollowerAppendResult> rebuild(LeaderResponse response, long end, long nowMs) {
    if (predatesPossibleLoss() && !isPartialCopy()) {
      log.quarantineFrom(response.logStartOffset()); // Compaction can hide a divergence.
    }
    // If the follower had nothing from the leader's log start on, the records still fit.
    return restart(response, nowMs)
        .then(() ->
            log.logEndOffset() == end
                ? asChange(append(response, true, nowMs))
                : LogStep.of(new FollowerAppendResult.Rebuilding(end)));
  }

  private static LogStep<FollowerAppendResult> asChange(LogStep<FollowerAppendResult> append) {
    return append.thenCompose(result ->
        LogStep.of(
            result instanceof FollowerAppendResult.Unchanged
                ? FollowerAppendResult.Applied.APPLIED
                : result));
  }

  /**
   * Discards the log, and continues at the leader's log start offset. A log cannot have a gap, so
   * records that the leader has deleted without evidence are saved first.
   */
  private LogStep<Void> restart(LeaderResponse response, long nowMs) {
    if (!mayDelete(response, nowMs)) {
      log.quarantineFrom(response.deletedOffset());
    }
    return LogStep.withFinally(
        () ->
            log.truncateFullyAndStartAt(response.logStartOffset())
                .then(() -> log.advanceLogStartOffset(response.deletedOffset())),
        this::clampHighWatermark);
  }

  private LogStep<FollowerAppendResult> restartAtLeaderStart(LeaderResponse response, long nowMs) {
    return response.logStartOffset() <= log.logEndOffset()
        ? UNCHANGED
        : restart(response, nowMs).thenReturn(() -> FollowerAppendResult.Applied.APPLIED);
  }

  /**
   * Truncates to the smaller end offset of the largest epoch that both logs have (KIP-279). Earlier
   * records may still differ in an epoch that only one log has, which the next fetch detects.
   * Committed records are never truncated at the leader's word alone.
   */
  private LogStep<FollowerAppendResult> truncate(
      DivergingEpoch diverging, LeaderResponse response, long nowMs) {
    long end = log.logEndOffset();
    long before = highWatermark;
    long target =
        Math.min(
            Divergence.endOfEpoch(log.view(), diverging.leaderEpoch()).endOffset(),
            diverging.endOffset());
    boolean isLeadersEmpty = diverging.leaderEpoch() < 0;
    if (isLeadersEmpty && response.logStartOffset() < diverging.endOffset()) {
      throw new IllegalStateException(
          "the leader of "
              + partition
              + " has records but no leader epochs, so its log cannot be compared with this one");
    }
    if (log.logStartOffset() == end && target < end) {
      // An empty log holds nothing that supports its offsets against the leader's.
      return restart(response, nowMs)
          .thenReturn(() -> new FollowerAppendResult.Truncated(end, log.logEndOffset(), before));
    }
    // Records below the leader's log start offset have been deleted, not lost.
    boolean losesCommitted = target < before && response.logStartOffset() < before;
    boolean isLossAccepted = lossAcceptedEpoch > log.view().latestLeaderEpoch();
    if (losesCommitted && !isLossAccepted && !config.allowsUncleanElection()) {
      return LogStep.of(
          new FollowerAppendResult.Disputed(
              leaderEpoch, target, before, response.highWatermark() > target));
    }
    // The high watermark of a follower lags, so later records may have been committed too.
    if (losesCommitted || endsInUnexpectedEpoch() || predatesPossibleLoss()) {
      log.quarantineFrom(target);
    }
    LogStep<?> truncation;
    if ((isLeadersEmpty && mayDelete(response, nowMs)) || log.logStartOffset() == end) {
      // If the leader's log is empty, its earlier records were deleted. Restart at its end, as
      // offsets are never reused. If this log is empty, this only drops an epoch that the leader
      // never had.
      truncation = log.truncateFullyAndStartAt(target);
    } else if (target < end) {
      truncation = log.truncateTo(target);
    } else {
      throw new IllegalStateException(
          partition + " ends at " + end + " and cannot truncate to " + diverging);
    }
    return truncation
        .thenRun(this::clampHighWatermark)
        // The truncated records had superseded others, which compaction has removed.
        .then(() -> isPartialCopy() ? restart(response, nowMs) : done())
        .thenReturn(() -> new FollowerAppendResult.Truncated(end, log.logEndOffset(), before));
  }

  /**
   * Returns whether a leader that was elected after the log's last record may lack committed ones.
   */
  private boolean predatesPossibleLoss() {
    int epoch = log.view().latestLeaderEpoch();
    return lossAcceptedEpoch > epoch || unconfirmedEpoch > epoch;
  }

  /**
   * Returns whether a diverging log ends in an epoch that no earlier leader had. That epoch is
   * corrupt, or the metadata was restored from a backup, so the records may be committed. A mirror
   * has the epochs of its source.
   */
  private boolean endsInUnexpectedEpoch() {
    return log.view().latestLeaderEpoch() >= leaderEpoch && !isCopyOfSource();
  }

  private LogStep<FollowerAppendResult> append(
      LeaderResponse response, boolean fromNothing, long nowMs) {
    Offsets before = offsets();
    // The append must not change the verdict on which keepsUnverifiedRecords has relied.
    long justifiedStart =
        before.end() == response.logStartOffset() && mayDelete(response, nowMs)
            ? before.end()
            : before.start();
    return (before.start() == before.end() ? alignToFirstBatch(response) : done())
        .then(() -> awaitsConfirmation(response) ? log.confirmEpoch(leaderEpoch) : done())
        .then(() ->
            LogStep.catching(
                LogFailedException.class,
                () -> appendRecords(response, before.end(), fromNothing, nowMs),
                failure -> {
                  failure.requireShortage();
                  // Only deletions free a full disk, and they end at the high watermark.
                  return followOffsets(response, justifiedStart, nowMs)
                      .then(() -> {
                        throw failure;
                      });
                }))
        .thenCompose(appended ->
            followOffsets(response, justifiedStart, nowMs)
                .thenReturn(() ->
                    appended instanceof FollowerAppendResult.Unchanged && !offsets().equals(before)
                        ? FollowerAppendResult.Applied.APPLIED
                        : appended));
  }

  /** The parts of a follower's view that a response can change without a truncation. */
  private record Offsets(
      long start, long end, long committed, long deleted, long rejectedStart, int confirmedEpoch) {}

  private Offsets offsets() {
    return new Offsets(
        log.logStartOffset(),
        log.logEndOffset(),
        highWatermark,
        log.view().deletedOffset(),
        rejectedStartOffset,
        log.view().confirmedEpoch());
  }

  /** The result is a rejection, or else {@code Unchanged}, even if records were appended. */
  private LogStep<FollowerAppendResult> appendRecords(
      LeaderResponse response, long end, boolean fromNothing, long nowMs) {
    if (response.records().sizeInBytes() == 0) {
      return UNCHANGED;
    }
    return log.updateCompaction(
            CompactedCopy.beforeAppend(
                log.view().compaction(), end, fromNothing, response.compaction(), leaderEpoch))
        .then(() ->
            log.appendAsFollower(Fillers.continuing(response.records(), log.logEndOffset()), nowMs))
        .thenCompose(outcome ->
            outcome instanceof AppendOutcome.Rejected rejected
                ? LogStep.of(
                    new FollowerAppendResult.Rejected(rejected.error(), rejected.message()))
                : UNCHANGED);
  }

  /**
   * Follows the leader's high watermark, and deletes the records that the leader has deleted, as
   * far as there is evidence for it.
   *
   * @param justifiedStart a log start offset that needs no further evidence
   */
  private LogStep<Void> followOffsets(LeaderResponse response, long justifiedStart, long nowMs) {
    long committed =
        Math.min(Math.max(highWatermark, response.highWatermark()), log.logEndOffset());
    if (committed != highWatermark) {
      setHighWatermark(committed);
    }
    long deleted = Math.min(response.deletedOffset(), highWatermark);
    return (deleted > log.view().deletedOffset() ? log.advanceLogStartOffset(deleted) : done())
        .then(() ->
            justifiedStart > log.logStartOffset()
                ? log.expireBelow(Math.min(justifiedStart, highWatermark))
                : done())
        .then(() -> followLeaderStart(response, nowMs));
  }

  private LogStep<Void> followLeaderStart(LeaderResponse response, long nowMs) {
    long leaderStart = Math.min(response.logStartOffset(), highWatermark);
    if (leaderStart > Math.max(log.logStartOffset(), rejectedStartOffset)) {
      if (mayDelete(response, nowMs)) {
        return log.expireBelow(leaderStart);
      }
      rejectedStartOffset = leaderStart;
    }
    return done();
  }

  /**
   * Returns whether a recorded deletion or this replica's own retention covers all its records
   * below the leader's log start offset.
   */
  private boolean mayDelete(LeaderResponse response, long nowMs) {
    long end = log.logEndOffset();
    long leaderStart = response.logStartOffset();
    if (Math.min(leaderStart, end) <= Math.max(log.logStartOffset(), response.deletedOffset())) {
      return true;
    }
    // The records that a follower has yet to copy count towards retention.bytes.
    return isExpiredBelow(leaderStart < end ? leaderStart : response.highWatermark(), nowMs);
  }

  private boolean isExpiredBelow(long offset, long nowMs) {
    return log.isExpiredBelow(offset, nowMs + ClockAgreement.TOLERANCE_MS);
  }

  /** Accepts a rejected log start offset if the time, the size or the settings now justify it. */
  public LogStep<Void> reviewLeaderStart(long nowMs) {
    long offset = Math.min(rejectedStartOffset, highWatermark);
    return offset > log.logStartOffset() && isExpiredBelow(offset, nowMs)
        ? log.expireBelow(offset)
        : done();
  }

  /**
   * Returns whether a log that ends at the leader's log start offset would keep records that may
   * have diverged. The leader has nothing to compare them with.
   */
  private boolean keepsUnverifiedRecords(LeaderResponse response, long nowMs) {
    int epoch = log.view().latestLeaderEpoch();
    boolean isCommitted = highWatermark == log.logEndOffset() && lossAcceptedEpoch <= epoch;
    return !isCommitted && epoch != leaderEpoch && !mayDelete(response, nowMs);
  }

  /**
   * Returns whether a log must restart because it ends at the leader's log start offset in a later
   * epoch than the leader's first batch. The leader does not check such a position for divergence.
   * If the epoch stayed in the history, the next fetch would truncate the new records, which may be
   * committed by then. The log also restarts if a gap precedes that batch, because its own epoch
   * would seem to cover the gap.
   */
  private boolean hasEpochUnknownToLeader(LeaderResponse response) {
    var batches = response.records().batches().iterator();
    int epoch = log.view().latestLeaderEpoch();
    if (epoch < 0 || !batches.hasNext()) {
      return false;
    }
    var first = batches.next();
    return first.partitionLeaderEpoch() < epoch
        || (first.partitionLeaderEpoch() > epoch && first.baseOffset() > log.logEndOffset());
  }

  /**
   * Restarts an empty log at the first batch, because the leader's log start offset may be inside
   * that batch and batches are replicated whole.
   */
  private LogStep<Void> alignToFirstBatch(LeaderResponse response) {
    var batches = response.records().batches().iterator();
    long base = batches.hasNext() ? batches.next().baseOffset() : Long.MAX_VALUE;
    return base < log.logEndOffset() ? log.truncateFullyAndStartAt(base) : done();
  }
}
