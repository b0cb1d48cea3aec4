package io.milena.storage.check;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.recovery.CorruptBatch;
import io.milena.storage.recovery.EpochScan;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.BatchVerifier;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.Nullable;

/** Runs a {@link BatchVerifier} over one segment of a log that is not open, and counts batches. */
final class SegmentCheck {

  final long baseOffset;
  long sizeBytes;
  long batches;
  long records;

  /** The size of the valid prefix of the file. */
  long validBytes;

  /** The exclusive end offset of the valid prefix. */
  long endOffset;

  /**
   * The exclusive end offset including batches after the corruption, or else {@link #endOffset}.
   */
  long knownEndOffset;

  /** Whether a batch at or after the corruption has a valid checksum, unlike in a torn write. */
  boolean hasLaterBatches;

  /** A description of the problem after {@link #validBytes}, or null. */
  @Nullable String fault;

  SegmentCheck(long baseOffset) {
    this.baseOffset = baseOffset;
    this.endOffset = baseOffset;
  }

  /**
   * Verifies the segment.
   *
   * @param epochs receives the valid batches, and verifies their leader epochs
   */
  void run(FileChannel channel, BatchVerifier.Expected expected, EpochScan epochs)
      throws IOException {
    sizeBytes = channel.size();
    BatchVerifier verifier =
        new BatchVerifier(BatchScanner.verifying(channel, 0, sizeBytes), expected, baseOffset);
    for (BatchHeader batch = verifier.next(); batch != null; batch = verifier.next()) {
      batches++;
      records += batch.recordCount();
      epochs.onBatch(batch, false);
      endOffset = batch.nextOffset();
    }
    validBytes = verifier.validEnd();
    fault = verifier.fault();
    hasLaterBatches = verifier.rejected() != null;
    knownEndOffset = endOffset;
    if (fault != null) {
      scanAfterCorruption(channel);
    }
  }

  /**
   * Counts the valid batches after a corrupt one. Because its checksum is wrong, the corrupt
   * batch's own offsets are only trusted if they are consistent with its record count.
   */
  private void scanAfterCorruption(FileChannel channel) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      ByteBuffer mapped =
          channel.map(FileChannel.MapMode.READ_ONLY, 0, sizeBytes, arena).asByteBuffer();
      for (long at = validBytes; at < sizeBytes; ) {
        CorruptBatch corrupt = new CorruptBatch(mapped, (int) at, knownEndOffset);
        knownEndOffset = corrupt.claimedNextOffset();
        at += corrupt.sizeBytes();
        BatchScanner behind = BatchScanner.verifying(channel, at, sizeBytes);
        for (BatchHeader batch = behind.next(); batch != null; batch = behind.next()) {
          hasLaterBatches = true;
          batches++;
          records += batch.recordCount();
          knownEndOffset = Math.max(knownEndOffset, batch.nextOffset());
        }
        at = behind.validEnd();
      }
    }
  }
}
