package io.milena.storage;

import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogView;
import java.util.OptionalLong;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The log operations that replication needs, implemented by {@link PartitionLog} and by a model in
 * simulations. Only the log's owner thread may call these methods.
 */
public interface ReplicatedLog {

  /** Returns the latest view. */
  LogView view();

  /** Returns the first offset that can be read. */
  long logStartOffset();

  /** Returns the next offset to assign. */
  long logEndOffset();

  /** Returns the offset below which all records are flushed. */
  long recoveryPoint();

  /**
   * Returns the offset from which records must not be acknowledged yet, because a batch that
   * {@linkplain io.milena.storage.batch.BatchHeader#requiresSync requires a sync} has not been
   * flushed. Without such a batch, this is the log end offset.
   */
  default long firstOffsetAwaitingSync() {
    return logEndOffset();
  }

  /** Returns the first offset of the earliest open or not yet replicated transaction (the LSO). */
  OptionalLong firstUnstableOffset();

  /** Marks the transactions that ended below the high watermark as stable. */
  void onHighWatermark(long highWatermark);

  /** See {@link PartitionLog#appendAsFollower}. */
  LogStep<AppendOutcome> appendAsFollower(MemoryRecords records, long nowMs);

  /** See {@link PartitionLog#confirmEpoch}. */
  LogStep<Void> confirmEpoch(int leaderEpoch);

  /** See {@link PartitionLog#quarantineFrom}. */
  void quarantineFrom(long offset);

  /** See {@link PartitionLog#truncateTo}. */
  LogStep<Long> truncateTo(long offset);

  /** See {@link PartitionLog#truncateFullyAndStartAt}. */
  LogStep<Void> truncateFullyAndStartAt(long offset);

  /**
   * Like {@link #truncateTo}, but also removes the part of the first segment before the log start
   * offset if no record remains. That part may be corrupt too.
   */
  default LogStep<Void> truncateOrRestartAt(long offset) {
    return offset <= logStartOffset()
        ? truncateFullyAndStartAt(offset)
        : truncateTo(offset).then(LogStep::done);
  }

  /** See {@link PartitionLog#advanceLogStartOffset}. */
  LogStep<Void> advanceLogStartOffset(long offset);

  /** Like {@link #advanceLogStartOffset}, but does not oblige other replicas to do the same. */
  LogStep<Void> expireBelow(long offset);

  /**
   * Returns whether this replica's retention settings allow the deletion of its records below an
   * offset, which may be inside a segment or beyond the log end.
   */
  boolean isExpiredBelow(long offset, long nowMs);

  /** See {@link PartitionLog#updateCompaction}. */
  LogStep<Void> updateCompaction(CompactionState state);
}
