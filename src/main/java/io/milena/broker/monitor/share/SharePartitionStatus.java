package io.milena.broker.monitor.share;

import java.util.List;

/**
 * The jobs of one share group in one partition, as reported by the partition's leader.
 *
 * @param startOffset the offset of the oldest incomplete record
 * @param isExact whether all unread records are known to be ready. Otherwise, some of them may turn
 *     out to be delayed, blocked or filtered.
 * @param totals the totals since the leader last loaded the share-partition for a consumer
 * @param deadLetterProblem why dead letters cannot be written, or an empty string
 * @param heldOffsets the first {@value #HELD_OFFSETS_MAX} failed records that block their keys
 */
public record SharePartitionStatus(
    long startOffset,
    RecordCounts counts,
    boolean isExact,
    SkipCounts skipped,
    DeliveryTotals totals,
    PauseReason pauseReason,
    String deadLetterProblem,
    List<Long> heldOffsets) {

  public static final int HELD_OFFSETS_MAX = 100;

  /** Returns the status of a share-partition without incomplete records and without consumers. */
  public static SharePartitionStatus drained(long endOffset, SkipCounts skipped) {
    return new SharePartitionStatus(
        endOffset,
        RecordCounts.NONE,
        true,
        skipped,
        DeliveryTotals.NONE,
        PauseReason.NONE,
        "",
        List.of());
  }

  /** Returns the number of unread records that may turn out to be delayed, blocked or filtered. */
  public long unexamined() {
    return isExact ? 0 : counts.unread();
  }

  /** Returns this status with other counts. */
  public SharePartitionStatus with(
      RecordCounts newCounts, boolean areExact, List<Long> newHeldOffsets) {
    return new SharePartitionStatus(
        startOffset,
        newCounts,
        areExact,
        skipped,
        totals,
        pauseReason,
        deadLetterProblem,
        newHeldOffsets);
  }

  /** Returns this status with another reason why dead letters cannot be written. */
  public SharePartitionStatus withDeadLetterProblem(String problem) {
    return new SharePartitionStatus(
        startOffset, counts, isExact, skipped, totals, pauseReason, problem, heldOffsets);
  }
}
