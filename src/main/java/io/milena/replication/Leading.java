package io.milena.replication;

import static io.milena.storage.manifest.LogStep.done;

import io.milena.metadata.image.Mirror;
import io.milena.storage.ReplicatedLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * A replica that leads in one epoch. It decides whether appends are allowed, and commits the
 * records that its in-sync followers have. The rules of {@link ReplicaCore} for its owner apply.
 */
public final class Leading implements RoleState {

  private final ReplicaState state;
  private final ReplicatedLog log;
  private final LeaderProgress progress;
  private final Drains drains;
  private final PendingDeletions deletions;

  /**
   * The end of the records that a successor must have: those that this leader has acknowledged
   * before their commit, and those of earlier epochs, whose leaders may have done so.
   */
  private long handoverOffset;

  /**
   * @param previous the role that this one replaces. If it has led, its deletions keep waiting.
   */
  Leading(int nodeId, ReplicaState state, Drains drains, IsrListener reports, RoleState previous) {
    this.state = state;
    this.log = state.log;
    this.drains = drains;
    this.deletions = previous instanceof Leading led ? led.deletions : new PendingDeletions();
    this.handoverOffset = log.logEndOffset();
    this.progress =
        new LeaderProgress(
            nodeId,
            state.leaderEpoch,
            log.logEndOffset(),
            state.durableEndOffset(),
            state.highWatermark(),
            reports);
  }

  // ---- appending

  /** See {@link ReplicaCore#checkAppend}. */
  AppendOutcome.@Nullable Rejected checkAppend(int expectedLeaderEpoch, short acks) {
    if (expectedLeaderEpoch >= 0 && expectedLeaderEpoch != state.leaderEpoch) {
      return new AppendOutcome.Rejected(
          expectedLeaderEpoch < state.leaderEpoch
              ? Errors.FENCED_LEADER_EPOCH
              : Errors.UNKNOWN_LEADER_EPOCH,
          state.partition + " is in leader epoch " + state.leaderEpoch);
    }
    return acks == -1 && progress.isUnderMinIsr()
        ? new AppendOutcome.Rejected(Errors.NOT_ENOUGH_REPLICAS, tooFewInSync())
        : null;
  }

  /**
   * Records that the records before an offset are acknowledged without waiting for their commit.
   */
  public void onEarlyAcknowledgement(long endOffset) {
    handoverOffset = Math.max(handoverOffset, endOffset);
  }

  /** Returns whether a node has all records that this replica may have acknowledged. */
  boolean canHandOverTo(int successor) {
    return progress.hasCopied(successor, handoverOffset);
  }

  /**
   * Appends batches from the source of a link unmodified, and follows its log start offset.
   *
   * @return the rejection, before which some batches may have been appended, or empty
   */
  public LogStep<Optional<AppendOutcome.Rejected>> appendMirrored(MirrorAppend append, long nowMs) {
    Mirror mirror = state.config.mirror();
    if (mirror == null
        || !mirror.state().fetches()
        || append.leaderEpoch() != state.leaderEpoch
        || append.logEndOffset() != log.logEndOffset()) {
      return LogStep.of(
          Optional.of(
              new AppendOutcome.Rejected(
                  Errors.NOT_LEADER_OR_FOLLOWER,
                  state.partition + " has changed during the fetch")));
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
                ? log.advanceLogStartOffset(
                    Math.min(append.logStartOffset(), state.highWatermark()))
                : done())
        .thenReturn(() -> rejections.stream().findFirst());
  }

  // ---- committing

  /** See {@link ReplicaCore#onLogEnd}. */
  void onLogEnd() {
    if (progress.onLocalEnd(log.logEndOffset(), state.durableEndOffset())) {
      followProgress();
    }
  }

  /** Applies a change of the durability, which may make more records durable. */
  void onConfig() {
    progress.onLocalEnd(log.logEndOffset(), state.durableEndOffset());
    followProgress();
  }

  /** Applies a follower's position. Returns true if the view has changed. */
  boolean onFollowerPosition(FollowerPosition position) {
    if (position.leaderEpoch() != state.leaderEpoch) {
      return false;
    }
    progress.trackCatchUp(position, log.view().compaction().compactedOffset());
    if (position.logEndOffset() == log.logStartOffset()
        && position.checkedStartOffset() < position.logEndOffset()) {
      // This log has deleted all the offsets that the follower holds, so its records may have
      // diverged unnoticed. It must not join the ISR before it has deleted or verified them.
      return false;
    }
    boolean moved = progress.onFollower(position);
    if (moved) {
      followProgress();
    }
    if (drains.pauseNanos(position.nowNanos()) > 0) {
      drains.review(this, state.leaderEpoch);
    }
    if (!deletions.isEmpty()) {
      completeDeletions();
    }
    return moved;
  }

  private void followProgress() {
    // The high watermark never decreases, even if this node has yet to flush records below it.
    if (progress.highWatermark() > state.highWatermark()) {
      state.setHighWatermark(progress.highWatermark());
    }
  }

  long epochStartOffset() {
    return progress.epochStartOffset();
  }

  /** See {@link LeaderProgress#waitsFor}. */
  public List<Integer> waitsFor() {
    return progress.waitsFor();
  }

  // ---- the in-sync replicas

  /** See {@link ReplicaCore#lead}. */
  void onReplicas(
      List<Integer> replicas, List<Integer> inSyncReplicas, int minInSyncReplicas, long nowNanos) {
    progress.onReplicas(replicas, inSyncReplicas, minInSyncReplicas, nowNanos);
    followProgress();
  }

  boolean isUnderMinIsr() {
    return progress.isUnderMinIsr();
  }

  String tooFewInSync() {
    return state.partition
        + " has "
        + progress.inSyncCount()
        + " in-sync replicas and min.insync.replicas is "
        + progress.minInSyncReplicas();
  }

  /** See {@link LeaderProgress#join}. A request of another epoch is ignored. */
  public void join(int epoch, int node, long nodeEpoch) {
    if (epoch == state.leaderEpoch) {
      progress.join(node, nodeEpoch);
    }
  }

  /** See {@link LeaderProgress#withdraw}; returns true when the view has changed. */
  public boolean withdraw(int epoch, int node) {
    if (epoch != state.leaderEpoch || !progress.withdraw(node)) {
      return false;
    }
    followProgress();
    return true;
  }

  /**
   * See {@link LeaderProgress#review}. A review that is late shows that this replica was stalled,
   * so its followers are not blamed for that time.
   *
   * @param dueNanos the monotonic time at which the review was requested
   */
  public void review(long dueNanos, long nowNanos, long lagMaxNanos) {
    if (nowNanos - dueNanos > lagMaxNanos / 8) {
      progress.restartLag(nowNanos);
    }
    progress.review(nowNanos, lagMaxNanos);
  }

  // ---- deleting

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
    return Math.min(log.view().justifiedStartOffset(), progress.highestJustifiedStart());
  }

  long purgeLimit(long nowNanos, long stallMaxNanos) {
    return progress.purgeLimit(log.view().compaction().purgedOffset(), nowNanos, stallMaxNanos);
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
    Mirror mirror = state.config.mirror();
    if (mirror != null && !mirror.state().acceptsWrites()) {
      reply.completeExceptionally(
          new PolicyViolationException(mirror.whyReadOnly(state.partition.topic())));
      return LogStep.of(false);
    }
    if (!state.config.log().delete()) {
      reply.completeExceptionally(
          new PolicyViolationException(
              "records of "
                  + state.partition
                  + " cannot be deleted: its cleanup.policy does not include 'delete'"));
      return LogStep.of(false);
    }
    long target = offset == -1 ? state.highWatermark() : offset;
    if (target < 0 || target > state.highWatermark()) {
      reply.completeExceptionally(
          new OffsetOutOfRangeException(
              "offset "
                  + target
                  + " is not between 0 and the high watermark "
                  + state.highWatermark()
                  + " of "
                  + state.partition));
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
    deletions.complete(progress.lowWatermark(log.logStartOffset()));
  }

  void failDeletions(RuntimeException failure) {
    deletions.fail(failure);
  }
}
