package io.milena.link;

/** How far the copy of one partition lags, in either direction. This class is thread-safe. */
public final class CopyProgress {

  private long completeAtMs;
  private long copiedOffset = -1;
  private long lagOffsets = -1;
  private String problem = "";

  // An earlier end of the original, which a copy that never catches up still reaches.
  private long targetOffset = Long.MAX_VALUE;
  private long targetMs;

  /** Starts with an estimate of {@link #completeAtMs}. */
  public CopyProgress(long completeAtMs) {
    this.completeAtMs = completeAtMs;
  }

  /**
   * Records a successful transfer.
   *
   * @param originalEnd the end offset of the original, read at or after {@code startMs}; -1 if
   *     unknown
   * @param timestampMs the timestamp of the last batch that was copied, or -1
   */
  public synchronized void onCopied(
      long copyEnd, long originalEnd, long startMs, long timestampMs) {
    copiedOffset = copyEnd;
    problem = "";
    if (timestampMs <= startMs) {
      completeAtMs = Math.max(completeAtMs, timestampMs);
    }
    if (originalEnd < 0) {
      return;
    }
    lagOffsets = Math.max(0, originalEnd - copyEnd);
    if (lagOffsets == 0 || copyEnd >= targetOffset) {
      completeAtMs = Math.max(completeAtMs, lagOffsets == 0 ? startMs : targetMs);
      targetOffset = Long.MAX_VALUE;
    }
    if (targetOffset == Long.MAX_VALUE) {
      targetOffset = originalEnd;
      targetMs = startMs;
    }
  }

  /** Updates the lag before a transfer, which may fail. */
  public synchronized void onOriginalEnd(long originalEnd) {
    if (copiedOffset >= 0) {
      lagOffsets = Math.max(0, originalEnd - copiedOffset);
    }
  }

  /** Records why the copy makes no progress. */
  public synchronized void onProblem(String description) {
    problem = description;
  }

  /** Returns the wall-clock time up to which all records of the original have been copied. */
  public synchronized long completeAtMs() {
    return completeAtMs;
  }

  /** Returns the end offset of the copy after the last transfer, or -1 if there was none. */
  public synchronized long copiedOffset() {
    return copiedOffset;
  }

  /** Returns how many offsets were missing after the last transfer, or -1 if there was none. */
  public synchronized long lagOffsets() {
    return lagOffsets;
  }

  /** Returns why the last transfer failed, or an empty string. */
  public synchronized String problem() {
    return problem;
  }
}
