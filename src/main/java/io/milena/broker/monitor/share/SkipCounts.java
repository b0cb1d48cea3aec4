package io.milena.broker.monitor.share;

/**
 * The records that a share-partition has completed without a consumer accepting them, since its
 * state was initialized or reset. The counts are stored with the state.
 *
 * @param deadLettered records whose dead letters have been written
 * @param filtered records that did not match the filter, or were redriven for another group
 * @param lost offsets that retention, compaction or DeleteRecords removed before they were
 *     processed
 * @param discarded records that failed while the group's dead-letter topic was set to be empty
 */
public record SkipCounts(long deadLettered, long filtered, long lost, long discarded) {

  public static final SkipCounts NONE = new SkipCounts(0, 0, 0, 0);

  /** Returns the sums of both counts. */
  public SkipCounts plus(SkipCounts other) {
    return new SkipCounts(
        deadLettered + other.deadLettered,
        filtered + other.filtered,
        lost + other.lost,
        discarded + other.discarded);
  }

  /** Returns the higher of each count. */
  public SkipCounts max(SkipCounts other) {
    return new SkipCounts(
        Math.max(deadLettered, other.deadLettered),
        Math.max(filtered, other.filtered),
        Math.max(lost, other.lost),
        Math.max(discarded, other.discarded));
  }
}
