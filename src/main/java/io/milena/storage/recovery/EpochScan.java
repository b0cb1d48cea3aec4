package io.milena.storage.recovery;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.LeaderEpochHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the leader epoch history from batches, whose checksums do not cover the epoch. Each
 * epoch is compared with the manifest and the recent epochs, or else with the neighboring batches.
 * The file {@code leader-epoch-checkpoint} has no checksum, so it can only confirm the epoch of a
 * batch.
 *
 * <p>The last batch alone is not sufficient evidence of an epoch that the metadata has not reached.
 * All later batches would inherit that epoch, and replicas could no longer detect a divergence.
 */
public final class EpochScan {

  private final LeaderEpochHistory recorded;
  private final LeaderEpochHistory recentEpochs;
  private final LeaderEpochHistory checkpoint;
  private final int maxEpoch;

  // The epochs are recorded below the first offset, and from the second one on.
  private final long manifestEnd;
  private final long recentStart;

  // The history according to the records, and according to the batches.
  private LeaderEpochHistory corrected;
  private LeaderEpochHistory stored;

  private int wrongEpochs;

  /** The offset after the last batch. */
  private long nextOffset;

  /** The number of batches that contradict a recorded epoch, and have not been reported. */
  private int contradictions;

  /** Whether another file confirms the epoch of such a batch. */
  private boolean isContradictionConfirmed;

  private long firstContradiction = LogManifest.NO_LOSS;
  private long firstOutOfOrder = LogManifest.NO_LOSS;

  // The epochs of the last two batches, or -1.
  private int previous;
  private int beforePrevious = -1;

  /** The base offset of the last batch if only its neighbors can verify its epoch, or else -1. */
  private long unconfirmedOffset = -1;

  /** Whether a batch predates the recorded epoch, as in an outdated copy of its segment. */
  private boolean hasOlderEpoch;

  /**
   * Creates a scan.
   *
   * @param recent the content of {@link LogManifest#RECENT_EPOCHS}, or null if it may be outdated
   * @param checkpoint the content of {@code leader-epoch-checkpoint}, or null if it is malformed
   * @param fromOffset the offset at which the scan starts
   * @param maxEpoch the highest epoch that is known to exist, or {@link OpenState#ANY_EPOCH}
   */
  public EpochScan(
      @Nullable LogManifest manifest,
      @Nullable LogManifest recent,
      @Nullable LeaderEpochHistory checkpoint,
      long fromOffset,
      int maxEpoch) {
    this.maxEpoch = maxEpoch;
    manifestEnd = manifest == null ? 0 : manifest.endOffset();
    LeaderEpochHistory history = manifest == null ? LeaderEpochHistory.EMPTY : manifest.epochs();
    if (recent != null) {
      List<LeaderEpochHistory.Entry> regressions = new ArrayList<>(history.regressions());
      if (!regressions.isEmpty()) {
        regressions.add(new LeaderEpochHistory.Entry(-1, manifestEnd));
      }
      regressions.addAll(recent.epochs().truncatedFromStart(manifestEnd).regressions());
      for (LeaderEpochHistory.Entry entry : recent.epochs().entries()) {
        if (entry.epoch() > history.latestEpoch()) {
          history = history.with(entry.epoch(), Math.max(entry.startOffset(), manifestEnd));
        }
      }
      history = new LeaderEpochHistory(history.entries(), regressions);
    }
    recorded = history;
    recentEpochs = recent == null ? LeaderEpochHistory.EMPTY : recent.epochs();
    this.checkpoint = checkpoint == null ? LeaderEpochHistory.EMPTY : checkpoint;
    recentStart = recent == null ? Long.MAX_VALUE : recent.firstEpochOffset();
    corrected = history.truncatedToEnd(fromOffset);
    stored = corrected;
    nextOffset = fromOffset;
    previous = corrected.batchEpochAt(fromOffset);
  }

  /** Returns the epoch that a batch at an offset most likely has, or -1 if there is no evidence. */
  int likelyEpochAt(long offset) {
    int epoch = recordedAt(offset);
    return epoch >= 0 ? epoch : previous;
  }

  private int recordedAt(long offset) {
    return offset < manifestEnd || offset >= recentStart ? recorded.batchEpochAt(offset) : -1;
  }

  /**
   * Adds the next batch.
   *
   * @param isReported whether a corruption of the batch would have been reported already
   */
  public void onBatch(BatchHeader batch, boolean isReported) {
    long offset = batch.baseOffset();
    int expected = recordedAt(batch.lastOffset());
    int epoch = isReported && expected >= 0 ? expected : batch.leaderEpoch();
    int likely = expected >= 0 ? expected : epoch;
    if (unconfirmedOffset >= 0 && isPreviousCorrupt(likely)) {
      correctPrevious(beforePrevious >= 0 ? beforePrevious : likely);
    }
    if (expected >= 0 && expected != batch.leaderEpoch()) {
      wrongEpochs++;
    }
    if (expected >= 0 && expected != epoch) {
      contradictions++;
      isContradictionConfirmed |= isConfirmed(epoch, batch.lastOffset(), expected);
      hasOlderEpoch |= epoch < expected;
      firstContradiction = Math.min(firstContradiction, offset);
    } else if (!isReported && epoch < 0 && previous >= 0) {
      onOutOfOrder(offset);
      likely = previous;
    }
    if (expected >= 0 && (isReported || (offset > nextOffset && expected == epoch))) {
      long unreadEnd = isReported ? batch.nextOffset() : offset;
      corrected = withRecordedEpochs(corrected, unreadEnd);
      stored = withRecordedEpochs(stored, unreadEnd);
    }
    if (expected >= 0 && recorded.epochAt(batch.lastOffset()) > corrected.latestEpoch()) {
      corrected = corrected.with(recorded.epochAt(batch.lastOffset()), offset);
    }
    corrected = corrected.withBatch(likely, offset);
    stored = stored.withBatch(epoch, offset);
    nextOffset = batch.nextOffset();
    beforePrevious = previous;
    previous = likely;
    unconfirmedOffset = expected < 0 && !isReported ? offset : -1;
  }

  /**
   * Returns whether a second file has the epoch of a batch. The checkpoint may lag, so it counts
   * only if it has reached a later epoch than the expected one.
   */
  private boolean isConfirmed(int epoch, long offset, int expected) {
    return epoch >= 0
        && (recentEpochs.batchEpochAt(offset) == epoch
            || (checkpoint.epochAt(offset) == epoch && checkpoint.latestEpoch() > expected));
  }

  /** Ends the scan at the base offset of the last segment, which may be empty and follow a gap. */
  public void onEnd(long lastBaseOffset) {
    if (endsInFutureEpoch()) {
      int saved = checkpoint.epochAt(unconfirmedOffset);
      correctPrevious(Math.max(0, Math.max(beforePrevious, Math.min(saved, maxEpoch))));
    }
    if (lastBaseOffset > nextOffset) {
      corrected = withRecordedEpochs(corrected, lastBaseOffset);
    }
  }

  /**
   * Adds the epochs of the offsets of a placeholder or a gap. Without them, a follower that still
   * has those records would seem to diverge, and truncate them.
   */
  private LeaderEpochHistory withRecordedEpochs(LeaderEpochHistory history, long endOffset) {
    LeaderEpochHistory extended = history;
    for (LeaderEpochHistory.Entry entry : recorded.entries()) {
      if (entry.epoch() > extended.latestEpoch() && entry.startOffset() < endOffset) {
        extended = extended.with(entry.epoch(), Math.max(entry.startOffset(), nextOffset));
      }
    }
    return extended;
  }

  /**
   * Returns whether the previous batch alone breaks the order of the epochs, in a way that suggests
   * corruption. A decrease alone is no evidence: see {@link LeaderEpochHistory#regressions}.
   */
  private boolean isPreviousCorrupt(int next) {
    boolean isTooHigh = previous > next && checkpoint.epochAt(unconfirmedOffset) != previous;
    return beforePrevious <= next
        && (isTooHigh || previous < beforePrevious)
        && (beforePrevious == next
            || Integer.bitCount(previous ^ beforePrevious) == 1
            || Integer.bitCount(previous ^ next) == 1);
  }

  /** Returns whether the last batch so far is the only evidence that its epoch was reached. */
  boolean endsInFutureEpoch() {
    return unconfirmedOffset >= 0
        && previous > Math.max(maxEpoch, beforePrevious)
        && checkpoint.epochAt(unconfirmedOffset) != previous;
  }

  private void correctPrevious(int epoch) {
    onOutOfOrder(unconfirmedOffset);
    previous = epoch;
    corrected = corrected.truncatedToEnd(unconfirmedOffset).withBatch(epoch, unconfirmedOffset);
  }

  private void onOutOfOrder(long offset) {
    wrongEpochs++;
    firstOutOfOrder = Math.min(firstOutOfOrder, offset);
  }

  /** Returns how many batches so far have had an unexpected epoch. */
  int wrongEpochs() {
    return wrongEpochs;
  }

  /**
   * Returns the history. A file is an outdated copy if several batches contradict it, or if one
   * batch and another file do.
   */
  public LeaderEpochHistory history() {
    return contradictions > 1 || isContradictionConfirmed ? stored : corrected;
  }

  /** Returns the base offset of the first batch whose leader epoch may be corrupt. */
  public OptionalLong firstSuspect() {
    boolean isSuspect = contradictions == 1 || hasOlderEpoch || firstContradiction < manifestEnd;
    long first = isSuspect ? Math.min(firstContradiction, firstOutOfOrder) : firstOutOfOrder;
    return first == LogManifest.NO_LOSS ? OptionalLong.empty() : OptionalLong.of(first);
  }
}
