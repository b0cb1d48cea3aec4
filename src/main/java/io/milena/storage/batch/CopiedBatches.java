package io.milena.storage.batch;

import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Validates the batches that a log copies unmodified from another, without decompressing them. */
public final class CopiedBatches {

  private CopiedBatches() {}

  /**
   * Checks that a batch is intact, and continues a log.
   *
   * @param at the position of the complete batch in {@code bytes}
   * @param expectedOffset the exclusive end of the preceding batches
   * @param latestEpoch the leader epoch of the preceding batch, or -1
   * @param compactedOffset the exclusive end of the offsets that may have gaps
   * @return a rejection with CORRUPT_MESSAGE or OFFSET_OUT_OF_RANGE, or null if the batch is valid
   */
  public static AppendOutcome.@Nullable Rejected check(
      TopicPartition partition,
      ByteBuffer bytes,
      int at,
      BatchHeader batch,
      long expectedOffset,
      int latestEpoch,
      long compactedOffset) {
    if (batch.sizeBytes() < BatchLayout.HEADER_BYTES
        || batch.magic() != BatchLayout.CURRENT_MAGIC
        || batch.lastOffsetDelta() < 0
        || BatchLayout.computedCrc(bytes, at, batch.sizeBytes()) != batch.crc()) {
      return new AppendOutcome.Rejected(
          Errors.CORRUPT_MESSAGE,
          "the batch received for " + partition + " at offset " + expectedOffset + " is corrupt");
    }
    if (batch.baseOffset() < expectedOffset) {
      return new AppendOutcome.Rejected(
          Errors.OFFSET_OUT_OF_RANGE,
          "the batch received for "
              + partition
              + " starts at offset "
              + batch.baseOffset()
              + ", but the log ends at "
              + expectedOffset);
    }
    if (batch.baseOffset() > Math.max(expectedOffset, compactedOffset)) {
      // The checksum does not cover the base offset.
      return new AppendOutcome.Rejected(
          Errors.CORRUPT_MESSAGE,
          "the batch received for %s starts at offset %d instead of %d, and compaction does not explain the gap"
              .formatted(partition, batch.baseOffset(), expectedOffset));
    }
    if (batch.leaderEpoch() < latestEpoch) {
      return new AppendOutcome.Rejected(
          Errors.CORRUPT_MESSAGE,
          "the batch received for %s at offset %d has leader epoch %d, but follows epoch %d"
              .formatted(partition, batch.baseOffset(), batch.leaderEpoch(), latestEpoch));
    }
    return null;
  }
}
