package io.milena.storage.scrub;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import java.nio.ByteBuffer;
import java.util.function.LongToIntFunction;

/**
 * Decides which batches of another replica may overwrite a corrupt range. A batch qualifies only if
 * it is the one that was stored there, so a repair changes no file position, index entry or
 * producer state. The rules use no I/O.
 *
 * <p>Two replicas that have a batch with the same offset and leader epoch have the same batch
 * (KIP-101), unless compaction has rewritten it on one of them. Replicas compact independently, and
 * mixing their results could restore a deleted key. Where either may have compacted, a batch must
 * therefore also match the checksum of the corrupt batch.
 *
 * <p>A range that recovery has found can include a torn write, whose offsets it could not count.
 * Its last offset is therefore restored only together with its last byte. No truncation would
 * remove the remaining bytes, and the next recovery would find the following batch corrupt too.
 */
final class RepairRules {

  /** The way in which a corrupt range was found. */
  enum Origin {
    /** A reader has found it, and the log's state still includes its batches. */
    READ,

    /** Recovery has found it, and scans the log again after the repair. */
    RECOVERY_OFFLINE,

    /**
     * Recovery has found it, and the log is in service with a producer state that lacks its
     * batches. Restoring only the bytes of a transactional batch could then expose aborted records.
     */
    RECOVERY_IN_SERVICE
  }

  private RepairRules() {}

  /**
   * Returns how many of the offered bytes may be written at the start of a corrupt range.
   *
   * @param stored the start of the corrupt range: as many bytes as are offered, or all of them
   * @param epochAt returns the leader epoch of an offset in the local log, or -1 if it is unknown
   * @return the size of a whole number of batches, which may be 0
   */
  static int replaceableBytes(
      Corruption corruption,
      ByteBuffer stored,
      VerifiedBatches offer,
      LongToIntFunction epochAt,
      Origin origin) {
    ByteBuffer offered = offer.bytes().slice().limit(stored.limit());
    boolean isUnchanged =
        corruption.isOffsetCertain() && offer.compactedOffset() <= corruption.firstOffset();
    int position = 0;
    long offset = corruption.firstOffset();
    while (isValidBatch(offered, position)) {
      BatchHeader batch = BatchHeader.read(offered, position);
      int epoch = epochAt.applyAsInt(batch.lastOffset());
      // The range ends at the next base offset, which no checksum covers, so it may be too low.
      boolean exceedsRange = batch.nextOffset() > corruption.nextOffset();
      boolean leavesBytesWithoutOffsets =
          batch.nextOffset() >= corruption.nextOffset()
              && position + batch.sizeBytes() < corruption.sizeBytes();
      if (batch.baseOffset() != offset
          || (origin != Origin.READ && leavesBytesWithoutOffsets)
          || (exceedsRange && !isUnchanged)
          || (origin == Origin.RECOVERY_IN_SERVICE
              && (exceedsRange || batch.transactional() || batch.control()))
          || (epoch >= 0 && epoch != batch.leaderEpoch())) {
        break;
      }
      if (exceedsRange || !isUnchanged || epoch < 0) {
        return position == 0 && hasSameChecksum(stored, batch) ? batch.sizeBytes() : position;
      }
      position += batch.sizeBytes();
      offset = batch.nextOffset();
    }
    return position;
  }

  /** Verifies a batch again, because it may have been corrupted on its way here. */
  static boolean isValidBatch(ByteBuffer bytes, int position) {
    if (bytes.limit() - position < BatchLayout.HEADER_BYTES) {
      return false;
    }
    int size = BatchLayout.sizeBytes(bytes, position);
    return size >= BatchLayout.HEADER_BYTES
        && size <= bytes.limit() - position
        && BatchLayout.magic(bytes, position) == BatchLayout.CURRENT_MAGIC
        && BatchLayout.computedCrc(bytes, position, size) == BatchLayout.storedCrc(bytes, position);
  }

  /** Either the checksum field of the corrupt batch is intact, or the bytes that it covers are. */
  private static boolean hasSameChecksum(ByteBuffer stored, BatchHeader batch) {
    return BatchLayout.storedCrc(stored, 0) == batch.crc()
        || BatchLayout.computedCrc(stored, 0, batch.sizeBytes()) == batch.crc();
  }
}
