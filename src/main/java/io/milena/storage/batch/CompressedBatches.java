package io.milena.storage.batch;

import io.milena.common.budget.HeapPart;
import io.milena.common.budget.RecordLimits;
import io.milena.common.budget.WorkingMemory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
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
  public static final long DECOMPRESSED_BYTES_MAX = 256L << 20;

  /** Bounds the work of {@link #passesQuickCheck} by the bytes that a client has sent. */
  private static final int QUICK_RATIO_MAX = 32;

  /** The approximate heap size of a decompressor that has no blocks. */
  static final int STREAM_BUFFER_BYTES = 128 << 10;

  /** The memory for the blocks of the batches that are being decompressed. */
  static final WorkingMemory DECOMPRESSORS = WorkingMemory.of(HeapPart.DECOMPRESSION);

  /** The position in an LZ4 frame of the byte that has the maximum block size. */
  private static final int LZ4_BLOCK_DESCRIPTOR = 5;

  private static final int MALFORMED = -1;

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
    try (var _ = DECOMPRESSORS.reserve(blockBytes(buffer, position, sizeBytes))) {
      return walk(buffer, position, sizeBytes, DECOMPRESSED_BYTES_MAX, faults);
    }
  }

  /**
   * Like {@link #check}, for a thread that must neither wait for memory nor work for long.
   *
   * @return false if the batch is malformed, has large blocks, or has an extreme compression ratio
   */
  static boolean passesQuickCheck(
      ByteBuffer buffer, int position, int sizeBytes, RecordFaults faults) {
    long maxBytes = Math.min((long) sizeBytes * QUICK_RATIO_MAX, DECOMPRESSED_BYTES_MAX);
    return checkSnappyFrames(buffer, position, sizeBytes) == null
        && blockBytes(buffer, position, sizeBytes) <= STREAM_BUFFER_BYTES
        && walk(buffer, position, sizeBytes, maxBytes, faults) == null;
  }

  private static AppendOutcome.@Nullable Rejected walk(
      ByteBuffer buffer, int position, int sizeBytes, long maxBytes, RecordFaults faults) {
    try (InputStream decompressed = decompress(buffer, position, sizeBytes)) {
      String malformed =
          RecordWalk.check(
              buffer, position, decompressed, maxBytes, SCRATCH.get().decompressed(), faults);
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
   * Rewrites a validated batch with a different compression.
   *
   * @param logAppendTimeMs the timestamp for all records, or -1 to retain their timestamps
   * @param out the destination, which grows by at most {@code maxBytes}
   * @return a rejection, or null if the batch was written
   */
  static AppendOutcome.@Nullable Rejected rewrite(
      ByteBuffer buffer,
      int position,
      int sizeBytes,
      Compression target,
      long logAppendTimeMs,
      int maxBytes,
      ByteBufferOutputStream out) {
    try {
      out.write(
          BatchWriter.rewrite(
              batch(buffer, position, sizeBytes),
              _ -> true,
              target,
              logAppendTimeMs,
              OptionalLong.empty(),
              maxBytes));
      return null;
    } catch (RecordTooLargeException _) {
      return tooLarge(
          "the batch exceeds max.message.bytes of "
              + maxBytes
              + " after conversion to the topic's compression type");
    } catch (RuntimeException e) {
      return unreadable(buffer, position, sizeBytes, e);
    }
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
   * without validation.
   */
  static AppendOutcome.@Nullable Rejected checkSnappyFrames(
      ByteBuffer buffer, int position, int sizeBytes) {
    int type = BatchLayout.attributes(buffer, position) & BatchLayout.COMPRESSION_MASK;
    long blockBytes =
        type == CompressionType.SNAPPY.id ? largestSnappyBlock(buffer, position, sizeBytes) : 0;
    if (blockBytes > RecordLimits.BLOCK_BYTES_MAX) {
      return tooLarge(
          "a snappy block decompresses to %d bytes, but this node's heap allows %d: send smaller batches"
              .formatted(blockBytes, RecordLimits.BLOCK_BYTES_MAX));
    }
    return blockBytes == MALFORMED ? malformedSnappy() : null;
  }

  /** Returns the size of the largest block that the decompressor of a batch allocates, if any. */
  static long blockBytes(ByteBuffer buffer, int position, int sizeBytes) {
    int type = BatchLayout.attributes(buffer, position) & BatchLayout.COMPRESSION_MASK;
    int descriptor = BatchLayout.HEADER_BYTES + LZ4_BLOCK_DESCRIPTOR;
    if (type == CompressionType.LZ4.id && sizeBytes > descriptor) {
      return 256L << (2 * ((buffer.get(position + descriptor) >> 4) & 7));
    }
    return type == CompressionType.SNAPPY.id
        ? Math.max(0, largestSnappyBlock(buffer, position, sizeBytes))
        : 0;
  }

  /**
   * Returns the largest declared size of a chunk, or {@link #MALFORMED}. The layout is an 8-byte
   * magic and two int32 versions, followed by chunks. A chunk is an int32 length and that many
   * bytes, which start with the decompressed length as an unsigned varint.
   */
  private static long largestSnappyBlock(ByteBuffer buffer, int position, int sizeBytes) {
    long largest = 0;
    int at = position + BatchLayout.HEADER_BYTES;
    int end = position + sizeBytes;
    if (!hasSnappyMagic(buffer, at, end)) {
      return snappyBlockBytes(buffer, at, end);
    }
    while (at < end) {
      if (hasSnappyMagic(buffer, at, end)) {
        at += SNAPPY_HEADER_BYTES;
        continue;
      }
      if (end - at < Integer.BYTES) {
        return MALFORMED;
      }
      int length = buffer.getInt(at);
      at += Integer.BYTES;
      if (length <= 0 || length > end - at) {
        return MALFORMED;
      }
      long blockBytes = snappyBlockBytes(buffer, at, at + length);
      if (blockBytes == MALFORMED) {
        return MALFORMED;
      }
      largest = Math.max(largest, blockBytes);
      at += length;
    }
    return largest;
  }

  private static long snappyBlockBytes(ByteBuffer buffer, int at, int end) {
    long decompressed = 0;
    int next = at;
    for (int shift = 0; shift < 35; shift += 7) {
      if (next >= end) {
        return MALFORMED;
      }
      byte read = buffer.get(next++);
      decompressed |= (long) (read & 0x7F) << shift;
      if (read >= 0) {
        return decompressed;
      }
    }
    return MALFORMED;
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
