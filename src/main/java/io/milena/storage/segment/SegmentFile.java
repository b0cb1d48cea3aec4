package io.milena.storage.segment;

import java.io.IOException;
import java.util.OptionalLong;

/**
 * The part of a segment file that is visible to readers.
 *
 * @param baseOffset the base offset, which names the file
 * @param endOffset the exclusive end of the readable offsets
 * @param sizeBytes the size of the readable batches, which exclude records removed by DeleteRecords
 *     and records that consumers may not see yet
 * @param content provides those batches
 * @param firstTimestampMs the largest timestamp of the first batch
 * @param newestTimestampMs the largest timestamp of all batches
 * @param tag a version tag that changes whenever the bytes change, through compaction, appends or
 *     truncation, and is stable across restarts
 * @param sealed whether the segment no longer receives appends
 * @param changedMs when a sealed file last changed, in epoch milliseconds. It is empty if the time
 *     does not identify the bytes because they are still growing or start within the file, or if
 *     the file system does not provide it.
 */
public record SegmentFile(
    long baseOffset,
    long endOffset,
    int sizeBytes,
    Content content,
    long firstTimestampMs,
    long newestTimestampMs,
    String tag,
    boolean sealed,
    OptionalLong changedMs) {

  /** Verifies bytes on demand, so that a caller pays only for those that it uses. */
  @FunctionalInterface
  public interface Content {

    /**
     * Returns a range of bytes, after verifying its batches. This method blocks on disk I/O.
     *
     * @param offset the start of the range, in bytes from the first readable batch
     * @throws CorruptSegmentException if one of these batches is corrupt
     */
    FileRegion verified(int offset, int length) throws IOException;
  }

  /** Returns all readable batches, after verifying them as {@link Content#verified} does. */
  public FileRegion bytes() throws IOException {
    return content.verified(0, sizeBytes);
  }
}
