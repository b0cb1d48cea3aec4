package io.milena.storage.batch;

import java.nio.ByteBuffer;

/**
 * The header of a record batch, read without accessing its records. {@link BatchLayout} describes
 * the fields.
 *
 * @param sizeBytes the size of the whole batch, including the header
 */
public record BatchHeader(
    long baseOffset,
    int sizeBytes,
    int leaderEpoch,
    byte magic,
    int crc,
    short attributes,
    int lastOffsetDelta,
    long baseTimestamp,
    long maxTimestamp,
    long producerId,
    short producerEpoch,
    int baseSequence,
    int recordCount) {

  /** Reads the header at an index of the buffer, which must have at least 61 bytes from there. */
  public static BatchHeader read(ByteBuffer buffer, int index) {
    return new BatchHeader(
        BatchLayout.baseOffset(buffer, index),
        BatchLayout.sizeBytes(buffer, index),
        buffer.getInt(index + BatchLayout.LEADER_EPOCH),
        BatchLayout.magic(buffer, index),
        BatchLayout.storedCrc(buffer, index),
        (short) BatchLayout.attributes(buffer, index),
        BatchLayout.lastOffsetDelta(buffer, index),
        BatchLayout.baseTimestamp(buffer, index),
        BatchLayout.maxTimestamp(buffer, index),
        BatchLayout.producerId(buffer, index),
        BatchLayout.producerEpoch(buffer, index),
        BatchLayout.baseSequence(buffer, index),
        BatchLayout.recordCount(buffer, index));
  }

  /**
   * Returns the offset of the last record. Compaction preserves it even if it removes that record.
   */
  public long lastOffset() {
    return baseOffset + lastOffsetDelta;
  }

  public long nextOffset() {
    return lastOffset() + 1;
  }

  public boolean transactional() {
    return (attributes & BatchLayout.TRANSACTIONAL_FLAG) != 0;
  }

  public boolean control() {
    return (attributes & BatchLayout.CONTROL_FLAG) != 0;
  }

  /** Returns whether a replica must flush this batch before it acknowledges it. */
  public boolean requiresSync() {
    return (attributes & BatchLayout.SYNC_REQUIRED_FLAG) != 0;
  }

  boolean hasProducerId() {
    return producerId >= 0;
  }
}
