package io.milena.storage.recovery;

import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.segment.BatchVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * A corrupt range of a segment file, and the replacement header that lets a scan skip over it.
 *
 * <p>The checksum of a batch does not cover its base offset, length, leader epoch and magic, but
 * these can be derived from the neighboring batches. If only these fields are corrupt, {@link
 * #restore} recovers the original batch. Otherwise its records are lost, and {@link #span} makes
 * one header cover the whole corrupt range. The checksum of that batch stays invalid, so that every
 * reader rejects it.
 */
public final class CorruptBatch {

  private final ByteBuffer file;
  private final int position;
  private final int endPosition;
  private final long firstOffset;
  private final ByteBuffer header = ByteBuffer.allocate(BatchLayout.HEADER_BYTES);

  /**
   * Determines the extent of the corruption.
   *
   * @param file the mapped file, from its first byte to the end of the written data
   * @param position the start of the corrupt range
   * @param firstOffset the offset after the preceding batch
   */
  public CorruptBatch(ByteBuffer file, int position, long firstOffset) {
    this.file = file;
    this.position = position;
    this.endPosition = BatchBoundarySearch.endOfCorruption(file, position, firstOffset);
    this.firstOffset = firstOffset;
    header.put(0, file, position, Math.min(endPosition - position, BatchLayout.HEADER_BYTES));
    header.putInt(BatchLayout.LENGTH, sizeBytes() - BatchLayout.LOG_OVERHEAD);
    header.put(BatchLayout.MAGIC, BatchLayout.CURRENT_MAGIC);
  }

  /**
   * Returns the size of the batch with its new header, which may exceed the bytes that remained.
   */
  public int sizeBytes() {
    return Math.max(endPosition - position, BatchLayout.HEADER_BYTES);
  }

  /** Returns the valid batch after the corrupt range, or null at the end of the file. */
  @Nullable BatchHeader next() {
    return endPosition < file.limit() ? BatchHeader.read(file, endPosition) : null;
  }

  /**
   * Repairs the header fields that the checksum does not cover.
   *
   * @param nextOffset the base offset of the following batch, or -1 if it is unknown
   * @param mayEndLog whether a batch without a successor can be assumed to follow no gap
   * @return whether the batch is valid after the repair
   */
  boolean restore(long nextOffset, BatchVerifier.Expected expected, boolean mayEndLog) {
    int lastDelta = BatchLayout.lastOffsetDelta(header, 0);
    long base = BatchLayout.baseOffset(header, 0);
    boolean fits =
        expected.allows(base, firstOffset) && (nextOffset < 0 || base + lastDelta < nextOffset);
    if (!fits && (nextOffset < 0 ? mayEndLog : firstOffset + lastDelta + 1 == nextOffset)) {
      header.putLong(BatchLayout.BASE_OFFSET, firstOffset);
      fits = true;
    }
    return fits && lastDelta >= 0 && hasValidChecksum();
  }

  /** Returns whether the records are intact, which rules out a torn write. */
  boolean hasValidChecksum() {
    if (endPosition - position < BatchLayout.HEADER_BYTES) {
      return false;
    }
    CRC32C crc = new CRC32C();
    crc.update(
        header.slice(BatchLayout.ATTRIBUTES, BatchLayout.HEADER_BYTES - BatchLayout.ATTRIBUTES));
    int records = position + BatchLayout.HEADER_BYTES;
    crc.update(file.slice(records, endPosition - records));
    return (int) crc.getValue() == BatchLayout.storedCrc(header, 0);
  }

  /**
   * Returns the offset after the batch according to its header, if that is consistent with the
   * record count. Otherwise returns the batch's first offset.
   */
  public long claimedNextOffset() {
    int lastDelta = BatchLayout.lastOffsetDelta(header, 0);
    boolean agrees =
        BatchLayout.baseOffset(header, 0) == firstOffset
            && lastDelta >= 0
            && BatchLayout.recordCount(header, 0) == lastDelta + 1;
    return agrees || (lastDelta >= 0 && hasValidChecksum())
        ? firstOffset + lastDelta + 1
        : firstOffset;
  }

  /**
   * Makes the header cover all offsets up to the next batch, and clears the fields that may be
   * wrong.
   *
   * @param nextOffset the exclusive end of the batch's offsets
   * @param epochBefore the leader epoch that the batch most likely has, or -1
   * @param maxTimestampMs the largest timestamp of the preceding records
   * @param producers the producer state before the batch; the header's producer fields are only
   *     retained if they continue that producer's sequence
   */
  void span(long nextOffset, int epochBefore, long maxTimestampMs, ProducerStates producers) {
    BatchHeader next = next();
    int lastDelta = (int) (nextOffset - firstOffset - 1);
    int flags = BatchLayout.CONTROL_FLAG | BatchLayout.TRANSACTIONAL_FLAG;
    header.putShort(BatchLayout.ATTRIBUTES, (short) (BatchLayout.attributes(header, 0) & ~flags));
    boolean isBelieved =
        BatchLayout.lastOffsetDelta(header, 0) == lastDelta
            && BatchLayout.recordCount(header, 0) == lastDelta + 1
            && producers.check(header, 0, AppendOrigin.CLIENT) == null;
    if (!isBelieved) {
      header.putLong(BatchLayout.PRODUCER_ID, RecordBatch.NO_PRODUCER_ID);
      header.putShort(BatchLayout.PRODUCER_EPOCH, RecordBatch.NO_PRODUCER_EPOCH);
      header.putInt(BatchLayout.BASE_SEQUENCE, RecordBatch.NO_SEQUENCE);
    }
    header.putLong(BatchLayout.BASE_OFFSET, firstOffset);
    header.putInt(BatchLayout.LAST_OFFSET_DELTA, lastDelta);
    int epoch = header.getInt(BatchLayout.LEADER_EPOCH);
    if (epoch < epochBefore || epoch > (next == null ? epochBefore : next.leaderEpoch())) {
      header.putInt(BatchLayout.LEADER_EPOCH, Math.max(epochBefore, 0));
    }
    long maxKnownMs = next == null ? maxTimestampMs : Math.max(maxTimestampMs, next.maxTimestamp());
    if (BatchLayout.maxTimestamp(header, 0) > maxKnownMs) {
      header.putLong(BatchLayout.MAX_TIMESTAMP, RecordBatch.NO_TIMESTAMP);
    }
    if (hasValidChecksum()) {
      header.putInt(BatchLayout.CRC, ~BatchLayout.storedCrc(header, 0));
    }
  }

  /** Writes the new header over the old one, if they differ. */
  BatchHeader writeTo(FileChannel channel) throws IOException {
    boolean isThere =
        endPosition - position >= BatchLayout.HEADER_BYTES
            && header.equals(file.slice(position, BatchLayout.HEADER_BYTES));
    if (!isThere) {
      for (ByteBuffer left = header.duplicate(); left.hasRemaining(); ) {
        channel.write(left, position + left.position());
      }
    }
    return BatchHeader.read(header, 0);
  }

  /**
   * Returns the bytes that the producer state needs: the header, or an entire valid control batch.
   */
  ByteBuffer producerBytes() {
    if ((BatchLayout.attributes(header, 0) & BatchLayout.CONTROL_FLAG) == 0) {
      return header;
    }
    ByteBuffer marker = ByteBuffer.allocate(sizeBytes());
    marker.put(0, file, position, sizeBytes());
    return marker.put(0, header, 0, BatchLayout.HEADER_BYTES);
  }
}
