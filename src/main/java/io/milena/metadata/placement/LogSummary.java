package io.milena.metadata.placement;

import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LeaderEpochHistory.Entry;
import io.milena.storage.segment.LogView;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes the log of one replica, as an election compares it (see {@link LogComparison}). Two
 * logs that have a record of the same leader epoch at an offset are equal up to that offset.
 *
 * @param epochs the latest leader epochs of the log with their start offsets, oldest first
 * @param committed the end of the records that the replica knows to be committed. It is outside the
 *     log if the log has lost some of them.
 * @param confirmedEpoch see {@link LogView#confirmedEpoch}
 */
public record LogSummary(
    long logStartOffset,
    long logEndOffset,
    List<Entry> epochs,
    Position committed,
    Condition condition,
    int confirmedEpoch) {

  /** The leader epoch of a record that has been deleted, or that is older than {@link #epochs}. */
  public static final int UNKNOWN_EPOCH = -1;

  /** Logs diverge only in their last few epochs, and a summary must be small. */
  private static final int EPOCHS_MAX = 16;

  /**
   * The end of a sequence of records.
   *
   * @param offset the offset after the last record
   * @param epoch the leader epoch of that record, or {@link #UNKNOWN_EPOCH}
   */
  public record Position(long offset, int epoch) {
    public static final Position NONE = new Position(0, UNKNOWN_EPOCH);

    /** Returns the position before an offset of a log. */
    public static Position of(LogView log, long offset) {
      return new Position(
          offset, offset > log.logStartOffset() ? log.epochAt(offset - 1) : UNKNOWN_EPOCH);
    }
  }

  /** The known state of the records between the start and the end of a log, from best to worst. */
  public enum Condition {
    /** No corruption has been found. */
    VALID,
    /** Some records are corrupt or missing. Readers get an error there. */
    CORRUPT,
    /**
     * Records may be missing without an error for readers. If the log led, the followers would
     * discard those records too.
     */
    INCOMPLETE
  }

  public LogSummary {
    epochs = List.copyOf(epochs);
  }

  /** Creates the summary of a log that has confirmed no epoch. */
  public LogSummary(
      long logStartOffset,
      long logEndOffset,
      List<Entry> epochs,
      Position committed,
      Condition condition) {
    this(logStartOffset, logEndOffset, epochs, committed, condition, UNKNOWN_EPOCH);
  }

  /** Summarizes a log. A partial copy of a compacted log is {@link Condition#INCOMPLETE}. */
  public static LogSummary of(LogView log, Position committed, Condition condition) {
    List<Entry> epochs = new ArrayList<>();
    long start = log.logStartOffset();
    for (long end = log.logEndOffset(); end > start && epochs.size() < EPOCHS_MAX; ) {
      int epoch = log.epochAt(end - 1);
      long first = epoch <= 0 ? start : log.endOffsetForEpoch(epoch - 1).endOffset();
      end = Math.clamp(first, start, end - 1);
      epochs.addFirst(new Entry(epoch, end));
    }
    boolean isPartial = log.compaction().isPartial(log.logEndOffset());
    return new LogSummary(
        start,
        log.logEndOffset(),
        epochs,
        committed,
        isPartial ? Condition.INCOMPLETE : condition,
        log.confirmedEpoch());
  }

  /** Returns the summary of a log that no longer exists. */
  public static LogSummary ofLostLog() {
    return new LogSummary(0, 0, List.of(), Position.NONE, Condition.INCOMPLETE);
  }

  /** Returns the summary of the valid records before an offset that is within the log. */
  public LogSummary validUpTo(long offset) {
    return new LogSummary(
        logStartOffset,
        offset,
        new LeaderEpochHistory(epochs).truncatedToEnd(offset).entries(),
        committed,
        Condition.VALID,
        confirmedEpoch);
  }

  /** Returns the end of the log. */
  public Position end() {
    return new Position(logEndOffset, epochs.isEmpty() ? UNKNOWN_EPOCH : epochs.getLast().epoch());
  }

  /**
   * Returns the latest epoch whose leader is known to have had this whole log. Where another log
   * diverges from this one, its records were not committed before that epoch.
   */
  public int lastAgreedEpoch() {
    return Math.max(end().epoch(), confirmedEpoch);
  }

  /** Returns whether the log has the records up to a position, apart from deleted ones. */
  public boolean contains(Position position) {
    if (position.offset() > logEndOffset) {
      return false;
    }
    int epoch = new LeaderEpochHistory(epochs).epochAt(position.offset() - 1);
    return epoch == position.epoch() || epoch == UNKNOWN_EPOCH || position.epoch() == UNKNOWN_EPOCH;
  }
}
