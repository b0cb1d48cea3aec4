package io.milena.share.actor;

import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.jspecify.annotations.Nullable;

/**
 * Finds valid batches at ascending offsets in one view of a log. It reads little more than their
 * headers.
 */
final class BatchFinder {

  /** The size of one read, which covers the headers of many small batches. */
  private static final int WINDOW_BYTES = 4096;

  /** The size of a region whose checksums are verified at once. */
  private static final int VERIFIED_BYTES = 256 * 1024;

  private final LogView log;
  private final long endOffset;
  private final boolean isScan;
  private @Nullable StoredBatch current;
  private ByteBuffer window = ByteBuffer.allocate(0);
  private int windowPosition;

  /**
   * @param endOffset the exclusive end of the readable log
   * @param isScan whether to verify ahead, as opposed to returning to single batches
   */
  BatchFinder(LogView log, long endOffset, boolean isScan) {
    this.log = log;
    this.endOffset = endOffset;
    this.isScan = isScan;
  }

  /** Returns the first batch that ends at or after an offset, or null if there is none. */
  @Nullable StoredBatch find(long offset) throws IOException {
    if (offset >= endOffset) {
      return null;
    }
    StoredBatch batch = current;
    if (batch != null && batch.lastOffset() < offset) {
      batch = read(batch.region(), batch.position() + batch.sizeBytes());
    }
    if (batch == null || batch.lastOffset() < offset) {
      long from = Math.max(offset, log.logStartOffset());
      window = ByteBuffer.allocate(0);
      windowPosition = 0;
      FileRegion region =
          isScan
              ? log.readVerified(from, VERIFIED_BYTES, endOffset, true, new CheckBudget())
              : log.readAgain(from, endOffset);
      batch = read(region, 0);
    }
    current = batch;
    return batch;
  }

  /** Returns the batch at a position, or null if the region does not contain all of it. */
  private @Nullable StoredBatch read(FileRegion region, int position) throws IOException {
    int leftBytes = region.sizeInBytes() - position;
    if (leftBytes < BatchLayout.HEADER_BYTES) {
      return null;
    }
    if (position - windowPosition + BatchLayout.HEADER_BYTES > window.limit()) {
      // After a large batch, the window would probably contain only this header.
      boolean isLarge = current != null && current.sizeBytes() >= WINDOW_BYTES / 2;
      int readBytes = isLarge ? BatchLayout.HEADER_BYTES : Math.min(leftBytes, WINDOW_BYTES);
      window = RegionReader.read(region.slice(position, readBytes)).buffer();
      windowPosition = position;
    }
    StoredBatch batch =
        new StoredBatch(
            region, position, window.slice(position - windowPosition, BatchLayout.HEADER_BYTES));
    if (batch.sizeBytes() < BatchLayout.HEADER_BYTES) {
      throw new CorruptRecordException(
          "The batch at offset %d has an invalid size.".formatted(batch.baseOffset()));
    }
    return batch.sizeBytes() <= leftBytes ? batch : null;
  }
}
