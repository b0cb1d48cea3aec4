package io.milena.storage.batch;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The layout of a record batch in format v2, with methods that access its fields in place.
 *
 * <pre>
 *  0 base offset            int64
 *  8 length                 int32    of the bytes after this field
 * 12 partition leader epoch int32
 * 16 magic                  int8
 * 17 CRC-32C                uint32   of everything from the attributes to the end
 * 21 attributes             int16    0-2 compression, 3 LogAppendTime, 4 transactional,
 *                                    5 control, 6 base timestamp is a delete horizon (KIP-534),
 *                                    14 sync required (Milena only)
 * 23 last offset delta      int32
 * 27 base timestamp         int64
 * 35 max timestamp          int64
 * 43 producer id            int64
 * 51 producer epoch         int16
 * 53 base sequence          int32
 * 57 record count           int32
 * 61 records
 * </pre>
 *
 * <p>The checksum does not cover the first five fields. All methods take a big-endian buffer and
 * the absolute position of the batch, and do not change the buffer's position or limit. See KIP-98
 * and Kafka's {@code DefaultRecordBatch}.
 */
public final class BatchLayout {

  public static final int BASE_OFFSET = 0;
  public static final int LENGTH = 8;
  public static final int LEADER_EPOCH = 12;
  public static final int MAGIC = 16;
  public static final int CRC = 17;
  public static final int ATTRIBUTES = 21;
  public static final int LAST_OFFSET_DELTA = 23;
  static final int BASE_TIMESTAMP = 27;
  public static final int MAX_TIMESTAMP = 35;
  public static final int PRODUCER_ID = 43;
  public static final int PRODUCER_EPOCH = 51;
  public static final int BASE_SEQUENCE = 53;
  static final int RECORD_COUNT = 57;

  /** The size of the header, which precedes the first record. */
  public static final int HEADER_BYTES = 61;

  /** The size of the base offset and length fields, which the length does not include. */
  public static final int LOG_OVERHEAD = 12;

  public static final byte CURRENT_MAGIC = 2;

  public static final int COMPRESSION_MASK = 0x07;
  public static final int LOG_APPEND_TIME_FLAG = 0x08;
  public static final int TRANSACTIONAL_FLAG = 0x10;
  public static final int CONTROL_FLAG = 0x20;

  /**
   * Marks a batch that every replica must flush before it acknowledges the batch, regardless of the
   * topic's {@code durability}. The mark is stored in the batch so that it also binds followers,
   * later leaders and replicas that are added later. Kafka does not use this bit, and clients
   * ignore it. Only the node itself may set it.
   */
  static final int SYNC_REQUIRED_FLAG = 0x4000;

  private BatchLayout() {}

  /** Sets {@link #SYNC_REQUIRED_FLAG} in place on every batch, and returns the same records. */
  public static MemoryRecords requireSync(MemoryRecords records) {
    ByteBuffer buffer = records.buffer();
    for (int at = buffer.position(); at < buffer.limit(); at += sizeBytes(buffer, at)) {
      buffer.putShort(at + ATTRIBUTES, (short) (attributes(buffer, at) | SYNC_REQUIRED_FLAG));
      rewriteCrc(buffer, at, sizeBytes(buffer, at));
    }
    return records;
  }

  public static long baseOffset(ByteBuffer buffer, int position) {
    return buffer.getLong(position + BASE_OFFSET);
  }

  public static long lastOffset(ByteBuffer buffer, int position) {
    return baseOffset(buffer, position) + lastOffsetDelta(buffer, position);
  }

  /** Returns the size of the whole batch. The value is arbitrary if the length field is corrupt. */
  public static int sizeBytes(ByteBuffer buffer, int position) {
    return buffer.getInt(position + LENGTH) + LOG_OVERHEAD;
  }

  public static byte magic(ByteBuffer buffer, int position) {
    return buffer.get(position + MAGIC);
  }

  public static int attributes(ByteBuffer buffer, int position) {
    return buffer.getShort(position + ATTRIBUTES);
  }

  public static int lastOffsetDelta(ByteBuffer buffer, int position) {
    return buffer.getInt(position + LAST_OFFSET_DELTA);
  }

  static long baseTimestamp(ByteBuffer buffer, int position) {
    return buffer.getLong(position + BASE_TIMESTAMP);
  }

  public static long maxTimestamp(ByteBuffer buffer, int position) {
    return buffer.getLong(position + MAX_TIMESTAMP);
  }

  public static long producerId(ByteBuffer buffer, int position) {
    return buffer.getLong(position + PRODUCER_ID);
  }

  public static short producerEpoch(ByteBuffer buffer, int position) {
    return buffer.getShort(position + PRODUCER_EPOCH);
  }

  public static int baseSequence(ByteBuffer buffer, int position) {
    return buffer.getInt(position + BASE_SEQUENCE);
  }

  public static int recordCount(ByteBuffer buffer, int position) {
    return buffer.getInt(position + RECORD_COUNT);
  }

  /** Returns the checksum stored in the batch. */
  public static int storedCrc(ByteBuffer buffer, int position) {
    return buffer.getInt(position + CRC);
  }

  /** Computes the checksum of a batch of the given size. */
  public static int computedCrc(ByteBuffer buffer, int position, int sizeBytes) {
    CRC32C crc = new CRC32C();
    if (buffer.hasArray()) {
      crc.update(
          buffer.array(), buffer.arrayOffset() + position + ATTRIBUTES, sizeBytes - ATTRIBUTES);
    } else {
      crc.update(buffer.slice(position + ATTRIBUTES, sizeBytes - ATTRIBUTES));
    }
    return (int) crc.getValue();
  }

  /** Updates the stored checksum after a change to the bytes that it covers. */
  static void rewriteCrc(ByteBuffer buffer, int position, int sizeBytes) {
    buffer.putInt(position + CRC, computedCrc(buffer, position, sizeBytes));
  }
}
