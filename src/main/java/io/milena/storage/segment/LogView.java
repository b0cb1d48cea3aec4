package io.milena.storage.segment;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of a log, published by its single writer. Any thread may read from it
 * without locking. A deleted segment remains readable for {@code file.delete.delay.ms}. After that,
 * reading it through this view, or through a {@link FileRegion} obtained from it, throws an {@link
 * IOException}.
 */
public interface LogView {

  /** Returns the first offset that can be read. */
  long logStartOffset();

  /**
   * Returns the offset below which every replica must delete its records, because of DeleteRecords,
   * a committed upload, the source of a mirror, or their expiry on two replicas. The records from
   * there to the log start offset have expired or were lost, which each replica judges for itself.
   */
  default long deletedOffset() {
    return logStartOffset();
  }

  /**
   * Returns the offset below which this replica has its own evidence for the deletion of records: a
   * recorded deletion, or its retention. It is below the log start offset if the log was merely
   * copied from there.
   */
  default long justifiedStartOffset() {
    return deletedOffset();
  }

  /**
   * Returns the first offset on this node's disk. Reading earlier offsets of a tiered log throws a
   * {@link RemoteReadException} until they have been downloaded.
   */
  default long localStartOffset() {
    return logStartOffset();
  }

  /** Returns the exclusive end of the offsets in tiered storage, or -1 if it has none. */
  default long tieredEndOffset() {
    return -1;
  }

  /** Returns the next offset to assign, which is the exclusive end of the log. */
  long logEndOffset();

  /**
   * Returns a region of one segment file, starting at the batch that contains {@code startOffset}.
   *
   * @param startOffset between {@link #logStartOffset()} and {@link #logEndOffset()}, inclusive.
   *     The region is empty at the log end offset and at {@code upperBoundOffset}.
   * @param maxBytes the maximum size. As in Kafka, the region may end with a partial batch, which
   *     clients discard.
   * @param upperBoundOffset the exclusive upper bound; no batch at or after it is returned
   * @param wholeFirstBatch whether to return the first batch even if it exceeds {@code maxBytes}
   * @throws CorruptSegmentException if the offset is in a {@link LostRange}, or if the first batch
   *     has wrong offsets or a wrong leader epoch. The caller must verify the checksums, which do
   *     not cover these fields.
   */
  FileRegion read(long startOffset, int maxBytes, long upperBoundOffset, boolean wholeFirstBatch)
      throws IOException;

  /**
   * Batches without a partial one at their end.
   *
   * @param nextOffset the offset after the last batch, or the requested one if the region is empty
   */
  record WholeBatches(FileRegion region, long nextOffset) {}

  /**
   * Like {@link #read} with a whole first batch and no upper bound, but returns no partial batch.
   *
   * @param verifiesAll whether to verify every batch, even if this process has written or verified
   *     it before. A follower that catches up is served this way, because it cannot detect a wrong
   *     leader epoch, and would store it.
   * @throws CorruptSegmentException if the first batch has wrong offsets or a wrong leader epoch
   */
  default WholeBatches readForFollower(long startOffset, int maxBytes, boolean verifiesAll)
      throws IOException {
    return new WholeBatches(
        read(startOffset, Integer.MAX_VALUE, Long.MAX_VALUE, true), logEndOffset());
  }

  /**
   * Like {@link #read}, but verifies the checksums, and ends the region before a corrupt batch.
   * Clients are served this way because old data may have been corrupted on disk, and many clients
   * either ignore checksums or never refetch a batch whose checksum was wrong. The region is empty
   * unless it has the whole first batch (KIP-74).
   *
   * @param budget the verification budget of the request
   * @throws CorruptSegmentException if the first batch is corrupt, or the offset is in a lost
   *     segment
   */
  default FileRegion readVerified(
      long startOffset,
      int maxBytes,
      long upperBoundOffset,
      boolean wholeFirstBatch,
      CheckBudget budget)
      throws IOException {
    return read(startOffset, maxBytes, upperBoundOffset, wholeFirstBatch);
  }

  /**
   * Like {@link #readVerified}, for a reader that returns to batches which it has read before. The
   * region has the batches that are still known to be valid. If there are none, the first batch is
   * verified and returned alone.
   */
  default FileRegion readAgain(long startOffset, long upperBoundOffset) throws IOException {
    return readVerified(startOffset, 0, upperBoundOffset, true, new CheckBudget());
  }

  /**
   * Estimates the bytes from the batch that contains {@code startOffset} up to {@code
   * upperBoundOffset}, for comparison with a fetch's {@code min.bytes}. The estimate is never 0 if
   * data is available. This method does not access any file.
   */
  long availableBytes(long startOffset, long upperBoundOffset);

  /**
   * Returns the first record below {@code upperBoundOffset} whose timestamp is at least {@code
   * timestampMs}.
   */
  Optional<TimestampedOffset> offsetForTimestamp(long timestampMs, long upperBoundOffset)
      throws IOException;

  /**
   * Returns the record with the largest timestamp below the bound, or the first such record if
   * there are several (KIP-734).
   */
  Optional<TimestampedOffset> maxTimestamp(long upperBoundOffset) throws IOException;

  /** Returns the leader epoch of the latest batch, or -1 if the epoch history is empty. */
  int latestLeaderEpoch();

  /**
   * Returns the latest leader epoch that the replica has {@linkplain
   * io.milena.storage.PartitionLog#confirmEpoch confirmed}, or -1.
   */
  default int confirmedEpoch() {
    return -1;
  }

  /**
   * Returns the leader epoch in which the record at an offset was written, or -1 if it is unknown.
   */
  int epochAt(long offset);

  /**
   * Returns the largest known epoch at or below {@code leaderEpoch} and its end offset (KIP-101,
   * KIP-279). The end offset is the start of the next epoch, or the log end offset for the latest
   * epoch. Both values are -1 if the epoch is unknown.
   */
  EpochEnd endOffsetForEpoch(int leaderEpoch);

  /**
   * Returns the segment files that have readable records below an offset, in offset order. The list
   * is empty if the log is not open.
   */
  default List<SegmentFile> segmentFiles(long upperBoundOffset) throws IOException {
    return List.of();
  }

  /** Returns the element of {@link #segmentFiles} with the given base offset. */
  default Optional<SegmentFile> segmentFile(long baseOffset, long upperBoundOffset)
      throws IOException {
    return Optional.empty();
  }

  /**
   * Returns all complete batches that overlap an offset range, as parts of segment files in order.
   *
   * @param startOffset between {@link #logStartOffset()} and {@link #logEndOffset()}
   * @param endOffset the exclusive end, which must not exceed what a consumer may read
   * @throws CorruptSegmentException if batches are missing, or cannot be located
   */
  default List<SegmentFile> batches(long startOffset, long endOffset) throws IOException {
    return List.of();
  }

  /** Returns which records this view may lack because of compaction. */
  default CompactionState compaction() {
    return CompactionState.NONE;
  }

  /** Returns the losses that were known when the log was opened, and its later gaps, in order. */
  default List<LostRange> losses() {
    return List.of();
  }

  /**
   * Returns the batch with which a copy of this log reproduces missing records, up to the end of
   * their leader epoch; see {@link io.milena.storage.batch.Fillers#gap}.
   *
   * @param onlyIfPermanent whether every other replica must have confirmed that it lacks them
   * @return null unless the offset is missing outside the compacted part, in which a copy would
   *     take the gap for compaction
   */
  default @Nullable MemoryRecords gapAt(long offset, boolean onlyIfPermanent) {
    return null;
  }

  /** Returns an exclusive upper bound of the offsets in a region that was read from this view. */
  default long offsetBoundOf(FileRegion records) throws IOException {
    return logEndOffset();
  }

  /** Returns the total size of all segment files. */
  long sizeBytes();

  /**
   * Returns the aborted transactions that overlap a range, ordered by first offset, for {@code
   * read_committed} consumers. Below {@link #localStartOffset}, the result covers only as much of
   * the range as one {@link #read} returns.
   *
   * @throws CorruptSegmentException if a read from the start offset would return records of a
   *     transaction whose marker may be lost
   */
  List<AbortedTransaction> abortedTransactions(long startOffset, long upperBoundOffset)
      throws IOException;

  /**
   * The result of a lookup by timestamp.
   *
   * @param offset the record's offset
   * @param timestampMs the record's timestamp
   * @param leaderEpoch the leader epoch in which the record was written, or -1
   */
  record TimestampedOffset(long offset, long timestampMs, int leaderEpoch) {}

  /**
   * The end of a leader epoch.
   *
   * @param leaderEpoch the largest known epoch at or below the requested one, or -1
   * @param endOffset the exclusive end offset of that epoch, or -1
   */
  record EpochEnd(int leaderEpoch, long endOffset) {}

  /**
   * An aborted transaction.
   *
   * @param producerId the ID of the transaction's producer
   * @param firstOffset the transaction's first offset in this partition
   */
  record AbortedTransaction(long producerId, long firstOffset) {}
}
