package io.milena.storage.batch;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * Validates and recompresses compressed batches as a stream, so that a small batch with a huge
 * decompressed size costs only bounded memory and time.
 */
public final class CompressedBatches {

  /**
   * The maximum decompressed size of one batch. A batch of the default {@code max.message.bytes}
   * can decompress to more than ten times this, but only if it repeats a single byte. Validating
   * this much data occupies the appending thread for 0.1 to 1 s.
   */
  static final long DECOMPRESSED_BYTES_MAX = 256L << 20;

  /** The maximum decompressed size of a record that must be held in memory to be rewritten. */
  public static final int RECORD_BYTES_MAX = 64 << 20;

  private static final int SCRATCH_BYTES = 32 << 10;

  /** The decompression buffers of each appending thread. There are only a few such threads. */
  private static final ThreadLocal<Scratch> SCRATCH = ThreadLocal.withInitial(Scratch::new);

  private static final List<Compression> BY_TYPE =
      Stream.of(CompressionType.values())
          .<Compression>map(type -> Compression.of(type).build())
          .toList();

  private static final byte[] SNAPPY_MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
  private static final int SNAPPY_HEADER_BYTES = 16;

  private CompressedBatches() {}

  /**
   * Reusable decompression buffers.
   *
   * @param decompressed holds one chunk of decompressed data
   * @param buffers supplies the compression library, and caches one buffer of each requested size
   */
  private record Scratch(ByteBuffer decompressed, BufferSupplier buffers) {
    Scratch() {
      this(ByteBuffer.allocate(SCRATCH_BYTES), BufferSupplier.create());
    }
  }

  /**
   * Decompresses a batch and validates its records, as Kafka's LogValidator does. The records must
   * be complete and well formed, match the header's count, have consecutive offsets, and not be
   * followed by other bytes. Each record is passed to {@code faults}.
   *
   * @return a rejection if the records do not match the header, otherwise null
   */
  static AppendOutcome.@Nullable Rejected check(
      ByteBuffer buffer, int position, int sizeBytes, RecordFaults faults) {
    AppendOutcome.Rejected bomb = checkSnappyFrames(buffer, position, sizeBytes);
    if (bomb != null) {
      return bomb;
    }
    Scratch scratch = SCRATCH.get();
    try (InputStream decompressed = decompress(buffer, position, sizeBytes)) {
      String malformed =
          RecordWalk.check(
              buffer,
              position,
              decompressed,
              DECOMPRESSED_BYTES_MAX,
              scratch.decompressed(),
              faults);
      return malformed == null
          ? null
          : new AppendOutcome.Rejected(
              Errors.INVALID_RECORD, name(buffer, position, sizeBytes) + ": " + malformed);
    } catch (RecordWalk.TooLongException e) {
      return decompressedTooLarge(buffer, position, sizeBytes);
    } catch (IOException | RuntimeException e) {
      return unreadable(buffer, position, sizeBytes, e);
    }
  }

  /**
   * Returns a stream of a batch's decompressed records. Its snappy frames must have been checked,
   * and the calling thread must close the stream.
   */
  static InputStream decompress(ByteBuffer buffer, int position, int sizeBytes) {
    return BY_TYPE
        .get(BatchLayout.attributes(buffer, position) & BatchLayout.COMPRESSION_MASK)
        .wrapForInput(
            buffer.slice(position + BatchLayout.HEADER_BYTES, sizeBytes - BatchLayout.HEADER_BYTES),
            RecordBatch.CURRENT_MAGIC_VALUE,
            SCRATCH.get().buffers());
  }

  /**
   * Rewrites a batch with a different compression.
   *
   * @param logAppendTimeMs the timestamp for all records, or -1 to retain their timestamps
   * @param faults receives every record for validation
   * @param out the destination, which grows by at most about {@code maxBytes} plus one record
   * @return a rejection, or null if the batch was written
   */
  static AppendOutcome.@Nullable Rejected rewrite(
      ByteBuffer buffer,
      int position,
      int sizeBytes,
      Compression target,
      long logAppendTimeMs,
      int maxBytes,
      RecordFaults faults,
      ByteBufferOutputStream out) {
    AppendOutcome.Rejected bomb = checkSnappyFrames(buffer, position, sizeBytes);
    if (bomb != null) {
      return bomb;
    }
    DefaultRecordBatch batch = batch(buffer, position, sizeBytes);
    try (BufferSupplier buffers = BufferSupplier.create();
        CloseableIterator<Record> records = batch.streamingIterator(buffers, RECORD_BYTES_MAX);
        MemoryRecordsBuilder builder =
            new MemoryRecordsBuilder(
                out,
                RecordBatch.CURRENT_MAGIC_VALUE,
                target,
                logAppendTimeMs == RecordBatch.NO_TIMESTAMP
                    ? TimestampType.CREATE_TIME
                    : TimestampType.LOG_APPEND_TIME,
                0L,
                logAppendTimeMs,
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence(),
                batch.isTransactional(),
                false,
                batch.partitionLeaderEpoch(),
                Integer.MAX_VALUE)) {
      return copy(batch, records, faults, builder, maxBytes);
    } catch (RuntimeException e) {
      return unreadable(buffer, position, sizeBytes, e);
    }
  }

  private static AppendOutcome.@Nullable Rejected copy(
      DefaultRecordBatch batch,
      Iterator<Record> records,
      RecordFaults faults,
      MemoryRecordsBuilder target,
      int maxBytes) {
    long decompressedBytes = 0;
    int index = 0;
    int startPosition = target.bufferStream().position();
    while (records.hasNext()) {
      Record record = records.next();
      if (record.offset() != batch.baseOffset() + index) {
        return new AppendOutcome.Rejected(
            Errors.INVALID_RECORD,
            "record " + index + " of the batch has offset " + record.offset());
      }
      decompressedBytes += record.sizeInBytes();
      if (decompressedBytes > DECOMPRESSED_BYTES_MAX) {
        return tooLarge("the batch decompresses to more than " + DECOMPRESSED_BYTES_MAX + " bytes");
      }
      if (batch.isCompressed()) {
        int sizeBytes = record.sizeInBytes();
        int lengthBytes = ByteUtils.sizeOfVarint(sizeBytes - ByteUtils.sizeOfVarint(sizeBytes));
        faults.checkDecompressed(index, sizeBytes - lengthBytes);
      }
      faults.check(index, record.timestamp(), record.hasKey());
      index++;
      target.append(record);
      if (target.bufferStream().position() - startPosition > maxBytes) {
        return tooLarge(
            "the batch exceeds max.message.bytes of "
                + maxBytes
                + " after conversion to the topic's compression type");
      }
    }
    if (index != batch.countOrNull()) {
      return new AppendOutcome.Rejected(
          Errors.INVALID_RECORD,
          "the batch declares " + batch.countOrNull() + " records, but has " + index);
    }
    return null;
  }

  private static DefaultRecordBatch batch(ByteBuffer buffer, int position, int sizeBytes) {
    return (DefaultRecordBatch)
        MemoryRecords.readableRecords(buffer.slice(position, sizeBytes))
            .batches()
            .iterator()
            .next();
  }

  /**
   * Checks the declared size of every chunk, because the snappy library allocates that much memory
   * without validation. The layout is an 8-byte magic and two int32 versions, followed by chunks. A
   * chunk is an int32 length and that many bytes, which start with the decompressed length as an
   * unsigned varint.
   */
  static AppendOutcome.@Nullable Rejected checkSnappyFrames(
      ByteBuffer buffer, int position, int sizeBytes) {
    int type = BatchLayout.attributes(buffer, position) & BatchLayout.COMPRESSION_MASK;
    if (type != CompressionType.SNAPPY.id) {
      return null;
    }
    int at = position + BatchLayout.HEADER_BYTES;
    int end = position + sizeBytes;
    if (!hasSnappyMagic(buffer, at, end)) {
      return checkSnappyBlock(buffer, at, end);
    }
    while (at < end) {
      if (hasSnappyMagic(buffer, at, end)) {
        at += SNAPPY_HEADER_BYTES;
        continue;
      }
      if (end - at < Integer.BYTES) {
        return malformedSnappy();
      }
      int length = buffer.getInt(at);
      at += Integer.BYTES;
      if (length <= 0 || length > end - at) {
        return malformedSnappy();
      }
      AppendOutcome.Rejected bomb = checkSnappyBlock(buffer, at, at + length);
      if (bomb != null) {
        return bomb;
      }
      at += length;
    }
    return null;
  }

  private static AppendOutcome.@Nullable Rejected checkSnappyBlock(
      ByteBuffer buffer, int at, int end) {
    long decompressed = 0;
    int next = at;
    for (int shift = 0; shift < 35; shift += 7) {
      if (next >= end) {
        return malformedSnappy();
      }
      byte read = buffer.get(next++);
      decompressed |= (long) (read & 0x7F) << shift;
      if (read >= 0) {
        return decompressed > RECORD_BYTES_MAX
            ? tooLarge("a snappy block decompresses to " + decompressed + " bytes")
            : null;
      }
    }
    return malformedSnappy();
  }

  private static boolean hasSnappyMagic(ByteBuffer buffer, int at, int end) {
    if (end - at < SNAPPY_HEADER_BYTES) {
      return false;
    }
    for (int i = 0; i < SNAPPY_MAGIC.length; i++) {
      if (buffer.get(at + i) != SNAPPY_MAGIC[i]) {
        return false;
      }
    }
    return true;
  }

  private static AppendOutcome.Rejected malformedSnappy() {
    return new AppendOutcome.Rejected(
        Errors.INVALID_RECORD, "the batch contains malformed snappy frames");
  }

  private static AppendOutcome.Rejected tooLarge(String message) {
    return new AppendOutcome.Rejected(Errors.MESSAGE_TOO_LARGE, message);
  }

  private static AppendOutcome.Rejected decompressedTooLarge(
      ByteBuffer buffer, int position, int sizeBytes) {
    return tooLarge(
        name(buffer, position, sizeBytes)
            + " decompresses to more than "
            + DECOMPRESSED_BYTES_MAX
            + " bytes");
  }

  private static AppendOutcome.Rejected unreadable(
      ByteBuffer buffer, int position, int sizeBytes, Exception e) {
    Throwable cause = e;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return new AppendOutcome.Rejected(
        Errors.INVALID_RECORD,
        name(buffer, position, sizeBytes)
            + " cannot be decompressed: "
            + (cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage()));
  }

  /** Describes a batch in terms that its producer can recognize. */
  private static String name(ByteBuffer buffer, int position, int sizeBytes) {
    int type = BatchLayout.attributes(buffer, position) & BatchLayout.COMPRESSION_MASK;
    long producerId = BatchLayout.producerId(buffer, position);
    return "the "
        + CompressionType.forId(type).name
        + " batch of "
        + BatchLayout.recordCount(buffer, position)
        + " records and "
        + sizeBytes
        + " bytes"
        + (producerId < 0
            ? ""
            : " (producer "
                + producerId
                + ", sequence "
                + BatchLayout.baseSequence(buffer, position)
                + ")");
  }
}
