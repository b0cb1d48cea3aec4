package io.milena.storage.scrub;

import io.milena.storage.SegmentSnapshot;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive batches that a replica has verified on behalf of another replica.
 *
 * @param compactedOffset compaction may have changed the replica's batches below this offset
 * @param logEndOffset the replica's log end offset
 * @param nextOffset the exclusive end of the verified offsets
 * @param corrupt whether the replica is corrupt at {@code nextOffset}
 * @param bytes the verified batches; empty if they were not requested
 * @param checksum the CRC-32C of {@code bytes}, because that of a batch omits its offset and leader
 *     epoch; null if the source has not computed it
 */
public record VerifiedBatches(
    long compactedOffset,
    long logEndOffset,
    long nextOffset,
    boolean corrupt,
    ByteBuffer bytes,
    @Nullable Integer checksum) {

  /** The most that is returned at once, apart from a larger first batch. */
  private static final int RETURNED_BYTES_MAX = 1 << 20;

  /** A larger batch is not returned, because it would not fit into an inter-node response. */
  private static final int BATCH_BYTES_MAX = 8 << 20;

  /** The most that is verified at once if no bytes are returned. */
  private static final int VERIFIED_BYTES_MAX = 32 << 20;

  /** Creates an instance with the checksum of its bytes. */
  public VerifiedBatches(
      long compactedOffset, long logEndOffset, long nextOffset, boolean corrupt, ByteBuffer bytes) {
    this(compactedOffset, logEndOffset, nextOffset, corrupt, bytes, checksumOf(bytes));
  }

  private static int checksumOf(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate());
    return (int) crc.getValue();
  }

  /** Returns whether the bytes have changed on their way from the source. */
  boolean isAltered() {
    return checksum != null && checksum != checksumOf(bytes);
  }

  /**
   * Verifies batches of one segment, starting with the batch that contains an offset.
   *
   * @param withBytes whether to return the batches
   */
  public static VerifiedBatches read(SegmentSnapshot log, long offset, boolean withBytes)
      throws IOException {
    LogView view = log.view();
    long from = withBytes ? offset : Math.max(offset, view.logStartOffset());
    int index = log.indexOf(from);
    try (SegmentVerifier verifier = SegmentVerifier.cached(log, index)) {
      verifier.seek(from);
      BatchHeader batch = firstBatch(verifier, from);
      int start = verifier.position() - (batch == null ? 0 : batch.sizeBytes());
      int bytes = 0;
      long nextOffset = from;
      while (batch != null && fits(bytes, batch, withBytes)) {
        bytes += batch.sizeBytes();
        nextOffset = batch.nextOffset();
        batch = verifier.next();
      }
      boolean isCorrupt = verifier.corruption() != null;
      return new VerifiedBatches(
          view.compaction().compactedOffset(),
          view.logEndOffset(),
          batch == null && !isCorrupt ? log.endOffset(index) : nextOffset,
          isCorrupt,
          SegmentReader.readFully(log.segment(index).channel(), start, withBytes ? bytes : 0));
    }
  }

  /** Returns the response of a source that has no records. */
  public static VerifiedBatches none() {
    return new VerifiedBatches(0, 0, 0, false, ByteBuffer.allocate(0));
  }

  /** Returns whether the replica has no valid copy of an offset, if it was read from there. */
  public boolean lacks(long offset) {
    return logEndOffset <= offset || (corrupt && nextOffset <= offset);
  }

  /** Returns the first valid batch that ends at or after an offset, unless that one is corrupt. */
  private static @Nullable BatchHeader firstBatch(SegmentVerifier verifier, long offset)
      throws IOException {
    while (true) {
      BatchHeader batch = verifier.next();
      Corruption corruption = verifier.corruption();
      if (corruption != null && corruption.nextOffset() <= offset) {
        verifier.skip(corruption);
      } else if (batch == null || batch.lastOffset() >= offset) {
        return batch;
      }
    }
  }

  private static boolean fits(int bytes, BatchHeader batch, boolean withBytes) {
    if (bytes == 0) {
      return !withBytes || batch.sizeBytes() <= BATCH_BYTES_MAX;
    }
    return batch.sizeBytes() <= (withBytes ? RETURNED_BYTES_MAX : VERIFIED_BYTES_MAX) - bytes;
  }
}
