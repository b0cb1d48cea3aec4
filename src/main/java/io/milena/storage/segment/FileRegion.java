package io.milena.storage.segment;

import org.apache.kafka.common.record.internal.TransferableRecords;

/**
 * A region of a segment file that can be sent from the page cache to a socket with {@code
 * transferTo}. It consists of record batches, of which only the last may be partial. As a {@link
 * TransferableRecords}, it can be used directly in a Fetch response.
 */
public interface FileRegion extends TransferableRecords {

  /** Returns the base offset of the first batch, or the requested offset if the region is empty. */
  long firstBatchBaseOffset();

  /**
   * Returns a part of this region, which need not be aligned to batch boundaries.
   *
   * @param offset the start of the part, in bytes from the start of this region
   */
  default FileRegion slice(int offset, int length) {
    return new RegionSlice(this, offset, length);
  }

  /** Returns whether there is nothing to send. */
  boolean isEmpty();
}
