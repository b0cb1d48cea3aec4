package io.milena.storage.recovery;

import io.milena.storage.batch.BatchLayout;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Finds the end of a corrupt batch in a memory-mapped segment file.
 *
 * <p>The length field itself may be corrupt, and the records may contain complete batches of
 * another log. The search therefore tries the following, in order:
 *
 * <ol>
 *   <li>It trusts the length field if a valid batch or the end of the file follows.
 *   <li>It finds the end at which the batch's checksum matches, in case only the length is wrong.
 *   <li>It finds a run of valid batches that reaches the end of the file, or else the longest run.
 * </ol>
 */
final class BatchBoundarySearch {

  static final int SECTOR_BYTES = 512;

  private final ByteBuffer file;
  private final int from;
  private final long firstOffset;

  /**
   * Creates a search.
   *
   * @param file the file, from its first byte to the end of the written data
   * @param from the position at which no valid batch starts
   * @param firstOffset the first offset of the corrupt range; later batches have larger offsets
   */
  BatchBoundarySearch(ByteBuffer file, int from, long firstOffset) {
    this.file = file;
    this.from = from;
    this.firstOffset = firstOffset;
  }

  /**
   * Returns whether the bytes up to a position are one batch that was written completely, so that
   * it may have been acknowledged. A crash leaves a write short, or ends it with a sector of zeros.
   */
  boolean isWhole(int end) {
    int lastSector = Math.max(from, (end - 1) / SECTOR_BYTES * SECTOR_BYTES);
    return hasValidChecksum(end)
        || (end - from >= BatchLayout.HEADER_BYTES
            && BatchLayout.sizeBytes(file, from) == end - from
            && !file.slice(lastSector, end - lastSector)
                .equals(ByteBuffer.allocate(end - lastSector)));
  }

  /** Returns whether the bytes up to a position are one batch whose records are intact. */
  boolean hasValidChecksum(int end) {
    return end - from >= BatchLayout.HEADER_BYTES
        && BatchLayout.storedCrc(file, from) == BatchLayout.computedCrc(file, from, end - from);
  }

  /**
   * Returns how many offsets the bytes up to a position had at least. The header counts only if its
   * checksum or its record count confirms it.
   */
  long offsetCount(int end) {
    if (end - from < BatchLayout.HEADER_BYTES) {
      return 1;
    }
    long count = BatchLayout.lastOffsetDelta(file, from) + 1L;
    return count > 0 && (BatchLayout.recordCount(file, from) == count || hasValidChecksum(end))
        ? count
        : 1;
  }

  /** Returns the position of the next batch, or the end of the file. */
  int end() {
    int limit = file.limit();
    if (limit - from < BatchLayout.HEADER_BYTES) {
      return limit;
    }
    long claimed = (long) from + BatchLayout.sizeBytes(file, from);
    if (claimed >= from + BatchLayout.HEADER_BYTES
        && (claimed == limit || (claimed < limit && isValidBatch((int) claimed)))) {
      return (int) claimed;
    }
    CRC32C crc = new CRC32C();
    int checked = from + BatchLayout.ATTRIBUTES;
    int longest = limit;
    int longestBytes = 0;
    for (int at = from + 1; at <= limit; at++) {
      if (at < limit && !mayBeBatch(at)) {
        continue;
      }
      if (at >= from + BatchLayout.HEADER_BYTES) {
        crc.update(file.slice(checked, at - checked));
        checked = at;
        if ((int) crc.getValue() == BatchLayout.storedCrc(file, from)) {
          return at;
        }
      }
      int runEnd = endOfRun(at);
      if (runEnd == limit && at < limit) {
        return at;
      }
      if (runEnd - at > longestBytes) {
        longest = at;
        longestBytes = runEnd - at;
        at = runEnd - 1;
      }
    }
    return longest;
  }

  /** Returns the end of the run of consecutive valid batches that starts at a position. */
  private int endOfRun(int at) {
    int end = at;
    while (isValidBatch(end)) {
      end += BatchLayout.sizeBytes(file, end);
    }
    return end;
  }

  private boolean isValidBatch(int at) {
    return mayBeBatch(at)
        && BatchLayout.storedCrc(file, at)
            == BatchLayout.computedCrc(file, at, BatchLayout.sizeBytes(file, at));
  }

  private boolean mayBeBatch(int at) {
    if (file.limit() - at < BatchLayout.HEADER_BYTES
        || BatchLayout.magic(file, at) != BatchLayout.CURRENT_MAGIC) {
      return false;
    }
    int sizeBytes = BatchLayout.sizeBytes(file, at);
    long ahead = BatchLayout.baseOffset(file, at) - firstOffset;
    return sizeBytes >= BatchLayout.HEADER_BYTES
        && sizeBytes <= file.limit() - at
        && ahead > 0
        && ahead <= Integer.MAX_VALUE
        && BatchLayout.lastOffsetDelta(file, at) >= 0;
  }
}
