package io.milena.storage.segment;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Identifies a segment file by the checksum of one batch, because no batch names its partition.
 * Transaction markers at the start of the file are skipped, because all partitions of a transaction
 * receive the same marker.
 *
 * @param crc the CRC field of that batch, or {@link SegmentSummary#UNKNOWN}
 * @param isFinal false if the next batch of the segment replaces this identity
 */
public record SegmentIdentity(long crc, boolean isFinal) {

  /** The identity of a segment without batches. */
  static final SegmentIdentity EMPTY = new SegmentIdentity(SegmentSummary.UNKNOWN, false);

  /** The identity of a segment whose start may be corrupt. */
  static final SegmentIdentity UNKNOWN = new SegmentIdentity(SegmentSummary.UNKNOWN, true);

  /** Limits the markers that are skipped, so that one small read verifies the identity. */
  private static final int SKIPPED_BYTES_MAX = 2048;

  /** Returns the identity after a batch has been added at a position. */
  SegmentIdentity with(BatchHeader batch, long position) {
    return isFinal ? this : new SegmentIdentity(batch.crc(), isLastCandidate(batch, position));
  }

  private static boolean isLastCandidate(BatchHeader batch, long position) {
    return !batch.control() || position >= SKIPPED_BYTES_MAX;
  }

  /** Returns the identity after a truncation, which may have removed the corruption that hid it. */
  SegmentIdentity truncated(FileChannel log, int sizeBytes) throws IOException {
    SegmentIdentity remaining = EMPTY;
    BatchScanner scanner = BatchScanner.sharingBuffer(log, 0, sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      remaining = remaining.with(batch, scanner.position());
      if (remaining.isFinal) {
        return equals(UNKNOWN) ? remaining : this;
      }
    }
    return scanner.fault() == null ? remaining : UNKNOWN;
  }

  /**
   * Returns whether a log file starts with valid batches other than the expected one. Corruption
   * cannot cause that, so the file has been replaced, for example with that of another partition.
   */
  public static boolean isReplaced(FileChannel log, long crc) throws IOException {
    ByteBuffer field = ByteBuffer.allocate(Integer.BYTES);
    if (crc == SegmentSummary.UNKNOWN
        || log.read(field, BatchLayout.CRC) < Integer.BYTES
        || field.getInt(0) == crc) {
      return false;
    }
    long sizeBytes = log.size();
    return lacks(BatchScanner.headers(log, 0, sizeBytes), crc)
        && lacks(BatchScanner.sharingBuffer(log, 0, sizeBytes), crc);
  }

  private static boolean lacks(BatchScanner scanner, long crc) throws IOException {
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.crc() == crc || isLastCandidate(batch, scanner.position())) {
        return batch.crc() != crc;
      }
    }
    return scanner.fault() == null;
  }
}
