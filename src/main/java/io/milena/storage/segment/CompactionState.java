package io.milena.storage.segment;

/**
 * Describes which records a log may lack because of compaction, either its own or that of the
 * leader from which it was copied. The state is stored with the log before the records disappear.
 * Replication uses it to decide whether a follower can continue its copy or must be rebuilt.
 *
 * <p>To <em>purge</em> is to remove a tombstone or a transaction marker after {@code
 * delete.retention.ms}. Unlike the removal of a superseded record, a purge leaves nothing in the
 * log that would correct a replica that missed the purged record. All offsets are exclusive.
 *
 * @param cleanOffset below this offset, this replica's own cleaner has left one record per key; the
 *     next compaction starts here
 * @param compactedOffset records may be missing because records or markers below this offset
 *     superseded or aborted them
 * @param purgedOffset tombstones and markers below this offset may be missing; at most {@code
 *     compactedOffset}
 * @param purgeCount changes with every purge, including one that does not move {@code purgedOffset}
 * @param sourceEpoch the leader epoch in which this log copied compacted records, or {@link
 *     #NO_SOURCE}
 * @param sourcePurgeCount that leader's {@code purgeCount} when this log started its copy from
 *     nothing, or {@link #NO_SOURCE} if it did not
 */
public record CompactionState(
    long cleanOffset,
    long compactedOffset,
    long purgedOffset,
    int purgeCount,
    int sourceEpoch,
    int sourcePurgeCount) {

  /** The value of a source epoch or source purge count that is absent. */
  public static final int NO_SOURCE = -1;

  /** The state of a log that has never lost a record to compaction. */
  public static final CompactionState NONE = of(0, 0, 0);

  /** Returns a state that has only the fields that a leader sends to its followers. */
  public static CompactionState of(long compactedOffset, long purgedOffset, int purgeCount) {
    return new CompactionState(0, compactedOffset, purgedOffset, purgeCount, NO_SOURCE, NO_SOURCE);
  }

  /**
   * Returns whether a log with the given end is a partial copy: it may lack both a record and the
   * record that superseded it, so it does not represent any state that the partition ever had.
   */
  public boolean isPartial(long logEndOffset) {
    return logEndOffset < compactedOffset;
  }

  /**
   * Returns the state that must be stored before a compacted segment replaces its originals.
   *
   * @param toOffset the end of the records and markers that the result depends on
   * @param purgedToOffset the offset after the last record purged from the segment, or 0 if none
   */
  public CompactionState compacted(long toOffset, long purgedToOffset) {
    return new CompactionState(
        cleanOffset,
        Math.max(compactedOffset, toOffset),
        Math.max(purgedOffset, purgedToOffset),
        purgedToOffset > 0 ? (purgeCount + 1) & Integer.MAX_VALUE : purgeCount,
        NO_SOURCE,
        NO_SOURCE);
  }

  /** Returns the state after a compaction has replaced every segment below the given offset. */
  public CompactionState cleanedTo(long offset) {
    return new CompactionState(
        offset, compactedOffset, purgedOffset, purgeCount, sourceEpoch, sourcePurgeCount);
  }

  /** Returns a state that also explains the gaps that end at or below an offset. */
  public CompactionState withGapsUpTo(long offset) {
    return new CompactionState(
        cleanOffset,
        Math.max(compactedOffset, offset),
        purgedOffset,
        purgeCount,
        sourceEpoch,
        sourcePurgeCount);
  }
}
