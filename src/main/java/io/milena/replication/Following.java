package io.milena.replication;

import static io.milena.storage.manifest.LogStep.done;

import io.milena.common.ClockAgreement;
import io.milena.storage.ReplicatedLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.Fillers;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;

/**
 * A replica that follows one leader in one epoch. It applies that leader's responses, and deletes
 * or truncates records only as far as there is evidence for it. The rules of {@link ReplicaCore}
 * for its owner apply.
 */
public final class Following implements RoleState {

  private static final LogStep<FollowerAppendResult> UNCHANGED =
      LogStep.of(FollowerAppendResult.Unchanged.UNCHANGED);

  private final ReplicaState state;
  private final ReplicatedLog log;
  private final int leaderId;

  /** Whether this replica was the leader until the current leader took over. */
  private final boolean isDeposed;

  /** The log start offset of the leader if this follower has rejected it, or else 0. */
  private long rejectedStartOffset;

  Following(ReplicaState state, int leaderId, boolean isDeposed) {
    this.state = state;
    this.log = state.log;
    this.leaderId = leaderId;
    this.isDeposed = isDeposed;
  }

  int leaderId() {
    return leaderId;
  }

  boolean isDeposed() {
    return isDeposed;
  }

  long rejectedStartOffset() {
    return rejectedStartOffset;
  }

  /**
   * Returns whether a response can only add records and advance the high watermark, as almost all
   * do. The owner may then append the records itself and call {@link #followHighWatermark}, instead
   * of calling {@link ReplicaCore#onLeaderResponse}.
   */
  public boolean onlyAppends(LeaderResponse response) {
    long start = log.logStartOffset();
    long end = log.logEndOffset();
    return isCurrent(response)
        && response.error() == Errors.NONE
        && response.diverging() == null
        && end > Math.max(start, response.logStartOffset())
        && end >= response.compaction().compactedOffset()
        && !CompactedCopy.mustRebuild(
            log.view().compaction(), end, response.compaction(), state.leaderEpoch)
        && !awaitsConfirmation(response)
        && response.deletedOffset() <= log.view().deletedOffset()
        && response.logStartOffset() <= Math.max(start, rejectedStartOffset);
  }

  /** Advances the high watermark to the leader's, as far as this log reaches. */
  public void followHighWatermark(LeaderResponse response) {
    long committed =
        Math.min(Math.max(state.highWatermark(), response.highWatermark()), log.logEndOffset());
    if (committed != state.highWatermark()) {
      state.setHighWatermark(committed);
    }
  }

  /** See {@link ReplicaCore#onLeaderResponse}. */
  LogStep<FollowerAppendResult> onLeaderResponse(LeaderResponse response, long nowMs) {
    if (!isCurrent(response)) {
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

  private boolean isCurrent(LeaderResponse response) {
    return response.leaderEpoch() == state.leaderEpoch
        && response.fetchOffset() == log.logEndOffset()
        && response.lastFetchedEpoch() == log.view().latestLeaderEpoch();
  }

  private boolean awaitsConfirmation(LeaderResponse response) {
    ByteBuffer records = response.records().buffer();
    return state.awaitsConfirmation()
        || (records.remaining() >= BatchLayout.HEADER_BYTES
            && state.needsConfirmation(
                records.getInt(records.position() + BatchLayout.LEADER_EPOCH)));
  }

  /**
   * Returns whether a response is likely to wait for a sync, because it truncates the log, copies
   * the result of a compaction, or changes the manifest in fsync mode.
   */
  public boolean maySync(LeaderResponse response) {
    return response.error() == Errors.OFFSET_OUT_OF_RANGE
        || response.diverging() != null
        || log.logEndOffset() < response.compaction().compactedOffset()
        || (state.isFsync()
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
              log.view().compaction(), end, response.compaction(), state.leaderEpoch)) {
            return rebuild(response, end, nowMs);
          }
          LogStep<FollowerAppendResult> appended = append(response, false, nowMs);
          return restarts ? asChange(appended) : appended;
        });
  }

  private LogStep<FollowerAppendResult> rebuild(LeaderResponse response, long end, long nowMs) {
    if (predatesPossibleLoss() && !state.isPartialCopy()) {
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
        state::clampHighWatermark);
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
    long before = state.highWatermark();
    long target =
        Math.min(
            Divergence.endOfEpoch(log.view(), diverging.leaderEpoch()).endOffset(),
            diverging.endOffset());
    boolean isLeadersEmpty = diverging.leaderEpoch() < 0;
    if (isLeadersEmpty && response.logStartOffset() < diverging.endOffset()) {
      throw new IllegalStateException(
          "the leader of "
              + state.partition
              + " has records but no leader epochs, so its log cannot be compared with this one");
    }
    if (log.logStartOffset() == end && target < end) {
      // An empty log holds nothing that supports its offsets against the leader's.
      return restart(response, nowMs)
          .thenReturn(() -> new FollowerAppendResult.Truncated(end, log.logEndOffset(), before));
    }
    // Records below the leader's log start offset have been deleted, not lost.
    boolean losesCommitted = target < before && response.logStartOffset() < before;
    boolean isLossAccepted = state.lossAcceptedEpoch > log.view().latestLeaderEpoch();
    if (losesCommitted && !isLossAccepted && !state.config.allowsUncleanElection()) {
      return LogStep.of(
          new FollowerAppendResult.Disputed(
              state.leaderEpoch, target, before, response.highWatermark() > target));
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
          state.partition + " ends at " + end + " and cannot truncate to " + diverging);
    }
    return truncation
        .thenRun(state::clampHighWatermark)
        // The truncated records had superseded others, which compaction has removed.
        .then(() -> state.isPartialCopy() ? restart(response, nowMs) : done())
        .thenReturn(() -> new FollowerAppendResult.Truncated(end, log.logEndOffset(), before));
  }

  /**
   * Returns whether a leader that was elected after the log's last record may lack committed ones.
   */
  private boolean predatesPossibleLoss() {
    int epoch = log.view().latestLeaderEpoch();
    return state.lossAcceptedEpoch > epoch || state.unconfirmedEpoch > epoch;
  }

  /**
   * Returns whether a diverging log ends in an epoch that no earlier leader had. That epoch is
   * corrupt, or the metadata was restored from a backup, so the records may be committed. A mirror
   * has the epochs of its source.
   */
  private boolean endsInUnexpectedEpoch() {
    return log.view().latestLeaderEpoch() >= state.leaderEpoch && !state.isCopyOfSource();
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
        .then(() -> awaitsConfirmation(response) ? log.confirmEpoch(state.leaderEpoch) : done())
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
        state.highWatermark(),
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
                log.view().compaction(),
                end,
                fromNothing,
                response.compaction(),
                state.leaderEpoch))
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
    followHighWatermark(response);
    long deleted = Math.min(response.deletedOffset(), state.highWatermark());
    return (deleted > log.view().deletedOffset() ? log.advanceLogStartOffset(deleted) : done())
        .then(() ->
            justifiedStart > log.logStartOffset()
                ? log.expireBelow(Math.min(justifiedStart, state.highWatermark()))
                : done())
        .then(() -> followLeaderStart(response, nowMs));
  }

  private LogStep<Void> followLeaderStart(LeaderResponse response, long nowMs) {
    long leaderStart = Math.min(response.logStartOffset(), state.highWatermark());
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
    long offset = Math.min(rejectedStartOffset, state.highWatermark());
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
    boolean isCommitted =
        state.highWatermark() == log.logEndOffset() && state.lossAcceptedEpoch <= epoch;
    return !isCommitted && epoch != state.leaderEpoch && !mayDelete(response, nowMs);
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
