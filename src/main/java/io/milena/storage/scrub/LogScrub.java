package io.milena.storage.scrub;

import io.milena.common.files.OsError;
import io.milena.storage.LogCommand;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.RepairOutcome;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.function.BiConsumer;

/**
 * Verifies parts of an open log and repairs the corruption that it finds. The methods block on the
 * disk, on the log's owner and on other replicas. Several instances may work on a log at once.
 */
public final class LogScrub {

  /** The throttle is consulted once per this many bytes. */
  private static final int PACED_BYTES = 1 << 20;

  private final LogCommand.Owner owner;
  private final RepairSources sources;
  private final BiConsumer<Corruption, RepairOutcome> listener;

  /** Whether this is part of an {@link OfflineRepair}. */
  private final boolean isOffline;

  /**
   * Creates an instance.
   *
   * @param listener is notified of each corruption, and of the attempt to repair it
   */
  public LogScrub(
      LogCommand.Owner owner,
      RepairSources sources,
      BiConsumer<Corruption, RepairOutcome> listener) {
    this(owner, sources, listener, false);
  }

  LogScrub(
      LogCommand.Owner owner,
      RepairSources sources,
      BiConsumer<Corruption, RepairOutcome> listener,
      boolean isOffline) {
    this.owner = owner;
    this.sources = sources;
    this.listener = listener;
    this.isOffline = isOffline;
  }

  /**
   * Verifies and repairs the batches that a reader of an offset depends on: the batch with that
   * offset, and those that lead to it from the preceding index entry. If they are valid, the
   * transaction indexes are verified.
   *
   * @return the outcome for the last corruption among them
   */
  public RepairOutcome repairAt(long offset) throws IOException, InterruptedException {
    SegmentSnapshot log = owner.execute(new LogCommand.GetSegments());
    RepairOutcome outcome = RepairOutcome.VALID;
    if (offset < log.view().logStartOffset() && !isOffline) {
      return outcome; // The records have been deleted since they were found to be corrupt.
    }
    for (int index = log.indexOf(offset); ; index++) {
      SegmentRepair repair = new SegmentRepair(log, index, owner, sources, listener, isOffline);
      try (SegmentVerifier verifier = SegmentVerifier.cached(log, index)) {
        // Readers reject a whole segment whose header checksum is wrong.
        boolean isLocal = log.reader(index).hasOriginalHeaders();
        long lastOffset = isLocal ? offset : Long.MAX_VALUE;
        if (isLocal) {
          verifier.seek(offset);
        }
        BatchHeader batch;
        do {
          batch = repair.nextBatch(verifier, 0, lastOffset);
        } while (batch != null && batch.lastOffset() < lastOffset);
        if (!isLocal && repair.outcome() == RepairOutcome.UNREPAIRABLE) {
          repair.requireRescan(); // Recovery limits the loss to the corrupt batches.
        }
        outcome = repair.outcome() == RepairOutcome.VALID ? outcome : repair.outcome();
        // Compaction may have removed the offset, in which case readers continue in the next file.
        if (outcome != RepairOutcome.VALID) {
          return outcome;
        }
        if (batch != null || log.isActive(index)) {
          return repairTransactionIndexes(log, log.indexOf(offset));
        }
      } catch (IOException failure) {
        if (!OsError.EIO.hasCaused(failure)) {
          throw failure;
        }
        return repair.recopyUnreadable(offset, failure);
      }
    }
  }

  /** Checks all later segments too, because a marker can be far behind its transaction. */
  private RepairOutcome repairTransactionIndexes(SegmentSnapshot log, int firstIndex)
      throws IOException, InterruptedException {
    for (int index = firstIndex; ; index++) {
      try {
        log.segment(index).verifyTransactions();
      } catch (CorruptSegmentException _) {
        return new SegmentRepair(log, index, owner, sources, listener, isOffline)
            .rebuildTransactionIndex(TransactionIndexCheck.WRONG_CHECKSUM);
      }
      if (log.isActive(index)) {
        return RepairOutcome.VALID;
      }
    }
  }

  /**
   * Verifies and repairs the segment that contains an offset, including its indexes.
   *
   * @param pace receives the number of bytes read; if it returns false, the rest is left out
   * @return the base offset of the next segment, or empty if this was the active segment. If the
   *     log has changed so that a fault may be only apparent, the given offset is returned instead.
   * @throws UnreadableSegmentException if the segment's files cannot be read, and no other replica
   *     replaces them
   * @throws IOException if the log is no longer available
   */
  public OptionalLong verifySegment(long offset, CompactionThrottle pace)
      throws IOException, InterruptedException {
    SegmentSnapshot log = owner.execute(new LogCommand.GetSegments());
    long logStartOffset = log.view().logStartOffset();
    int index = log.indexOf(Math.max(offset, logStartOffset));
    OptionalLong next =
        log.isActive(index) ? OptionalLong.empty() : OptionalLong.of(log.endOffset(index));
    SegmentRepair repair = new SegmentRepair(log, index, owner, sources, listener, isOffline);
    try (SegmentVerifier verifier = SegmentVerifier.uncached(log, index)) {
      TransactionIndexCheck transactions =
          new TransactionIndexCheck(log.segment(index), log.view(), log.endOffset(index));
      IndexCheck indexes = new IndexCheck(log.reader(index));
      if (verifyBatches(verifier, repair, indexes, transactions, logStartOffset, pace)) {
        // The indexes of the active segment are incomplete. They are checked once it is sealed.
        String indexFault = log.isActive(index) ? null : indexes.fault();
        if (indexFault != null) {
          repair.rebuildIndexes(indexFault);
        }
        String transactionFault = transactions.fault();
        if (transactionFault != null) {
          repair.rebuildTransactionIndex(transactionFault);
        }
      } else if (repair.outcome() == RepairOutcome.POSTPONED && !repair.isCurrent()) {
        return OptionalLong.of(offset);
      }
    } catch (IOException failure) {
      if (OsError.EIO.hasCaused(failure)
          && !repair.recopyUnreadable(logStartOffset, failure).isUnresolved()) {
        return next;
      }
      if (repair.isCurrent()) {
        throw new UnreadableSegmentException(log.segment(index).file(), next, failure);
      }
      return OptionalLong.of(offset);
    }
    return next;
  }

  /** Returns whether every batch of the segment was valid, or has been repaired. */
  private static boolean verifyBatches(
      SegmentVerifier verifier,
      SegmentRepair repair,
      IndexCheck indexes,
      TransactionIndexCheck transactions,
      long logStartOffset,
      CompactionThrottle pace)
      throws IOException, InterruptedException {
    int pacedTo = 0;
    for (BatchHeader batch = repair.nextBatch(verifier, logStartOffset, Long.MAX_VALUE);
        batch != null;
        batch = repair.nextBatch(verifier, logStartOffset, Long.MAX_VALUE)) {
      int position = verifier.position() - batch.sizeBytes();
      indexes.onBatch(batch, position);
      transactions.onBatch(batch, position);
      if (verifier.position() - pacedTo >= PACED_BYTES) {
        if (!pace.proceed(verifier.position() - pacedTo)) {
          return false;
        }
        pacedTo = verifier.position();
      }
    }
    return pace.proceed(verifier.position() - pacedTo) && repair.isComplete();
  }
}
