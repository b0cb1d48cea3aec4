package io.milena.storage.batch;

import static org.apache.kafka.common.protocol.Errors.CORRUPT_MESSAGE;
import static org.apache.kafka.common.protocol.Errors.INVALID_RECORD;
import static org.apache.kafka.common.protocol.Errors.MESSAGE_TOO_LARGE;

import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Validates and adjusts batches before a leader appends them. This corresponds to Kafka's
 * LogValidator and its related checks. This class is immutable and thread-safe.
 *
 * <p>The bytes are only modified if necessary. Fields that the broker controls, such as
 * LogAppendTime, are written into the header in place. Batches are only rebuilt if {@code
 * compression.type} differs from the producer's. Each batch gets one CRC check and one pass over
 * its records, in place or during streaming decompression, without creating record objects. Unlike
 * Kafka, this class rejects a batch that decompresses to more than 256 MiB.
 *
 * <p>Any thread can {@link #prevalidate} a client's batch. The log's owner then only completes its
 * header, so the validation for one partition can use several cores.
 */
public final class BatchValidator {

  private static final int COMPRESSION_TYPES = 5;

  /** The attribute bits that a producer may set. The log controls the others. */
  private static final int PRODUCERS_ATTRIBUTES =
      BatchLayout.COMPRESSION_MASK | BatchLayout.TRANSACTIONAL_FLAG | BatchLayout.CONTROL_FLAG;

  private final LogConfig config;
  private final boolean logAppendTime;

  /** The topic's compression, or null to retain the producer's. */
  private final @Nullable Compression compression;

  public BatchValidator(LogConfig config) {
    this.config = config;
    this.logAppendTime = config.timestampType() == TimestampType.LOG_APPEND_TIME;
    this.compression = compression(config);
  }

  private static @Nullable Compression compression(LogConfig config) {
    return switch (config.compressionType()) {
      case "producer" -> null;
      case "uncompressed" -> Compression.NONE;
      case "gzip" -> Compression.gzip().level(config.compressionGzipLevel()).build();
      case "snappy" -> Compression.snappy().build();
      case "lz4" -> Compression.lz4().level(config.compressionLz4Level()).build();
      case "zstd" -> Compression.zstd().level(config.compressionZstdLevel()).build();
      default ->
          throw new IllegalArgumentException(
              "compression.type " + config.compressionType() + " is not known");
    };
  }

  /**
   * Validates a client's batch without modifying it. This never blocks, and takes time in
   * proportion to the size of the batch as it was sent, so an event loop may call it.
   *
   * @param nowMs the wall-clock time, for the timestamp limits
   * @return the evidence for {@link AppendOrigin#withPrevalidation}, or null if {@link #validate}
   *     must decide, because the batch is invalid, needs another compression, or is expensive to
   *     decompress
   */
  public @Nullable Prevalidation prevalidate(MemoryRecords records, long nowMs) {
    ByteBuffer buffer = records.buffer();
    int start = buffer.position();
    int sizeBytes = buffer.remaining();
    if (checkShape(buffer, start, buffer.limit(), AppendOrigin.CLIENT) != null
        || mustRewrite(buffer, start)
        || checkHeader(buffer, start, sizeBytes, AppendOrigin.CLIENT) != null) {
      return null;
    }
    RecordFaults faults = RecordFaults.of(config, !logAppendTime, nowMs);
    boolean isWellFormed =
        isCompressed(buffer, start)
            ? CompressedBatches.passesQuickCheck(buffer, start, sizeBytes, faults)
            : RecordWalk.check(buffer, start, sizeBytes, faults) == null;
    return isWellFormed && faults.rejection() == null
        ? new Prevalidation(records, config, faults.maxTimestampMs())
        : null;
  }

  /**
   * Validates batches and prepares them for appending. Malformed input never causes an exception.
   *
   * @param records the batches between the buffer's position and limit, which may be modified
   * @param nowMs the wall-clock time, for LogAppendTime and the timestamp limits
   * @return the valid batches, or a rejection with CORRUPT_MESSAGE (checksum or lengths),
   *     INVALID_RECORD, INVALID_TIMESTAMP, INVALID_TXN_STATE or MESSAGE_TOO_LARGE
   */
  public BatchValidation validate(MemoryRecords records, AppendOrigin origin, long nowMs) {
    Prevalidation earlier = origin.prevalidation();
    return earlier != null && earlier.appliesTo(records, config)
        ? completeHeader(records, origin, earlier, nowMs)
        : validateFully(records, origin, nowMs);
  }

  /** LogAppendTime is assigned only now, so that it follows the order of the offsets. */
  private BatchValidation completeHeader(
      MemoryRecords records, AppendOrigin origin, Prevalidation earlier, long nowMs) {
    ByteBuffer buffer = records.buffer();
    int count = BatchLayout.recordCount(buffer, buffer.position());
    long maxTimestampMs = logAppendTime ? nowMs : earlier.maxTimestampMs();
    normalizeHeader(buffer, buffer.position(), buffer.remaining(), origin, maxTimestampMs);
    return new BatchValidation.Valid(
        records,
        1,
        count,
        maxTimestampMs,
        maxTimestampMs == RecordBatch.NO_TIMESTAMP ? -1 : count - 1,
        logAppendTime ? nowMs : RecordBatch.NO_TIMESTAMP);
  }

  private BatchValidation validateFully(MemoryRecords records, AppendOrigin origin, long nowMs) {
    ByteBuffer buffer = records.buffer();
    int start = buffer.position();
    int end = endOfBatches(buffer, start, buffer.limit());
    AppendOutcome.Rejected shape = checkShape(buffer, start, end, origin);
    if (shape != null) {
      return new BatchValidation.Invalid(shape);
    }
    ByteBufferOutputStream rewritten = null;
    int batchCount = 0;
    int offsetCount = 0;
    long maxTimestampMs = RecordBatch.NO_TIMESTAMP;
    int maxTimestampOffsetDelta = -1;
    for (int position = start; position < end; ) {
      int sizeBytes = BatchLayout.sizeBytes(buffer, position);
      AppendOutcome.Rejected header = checkHeader(buffer, position, sizeBytes, origin);
      if (header != null) {
        return new BatchValidation.Invalid(header);
      }
      int count = BatchLayout.recordCount(buffer, position);
      // A coordinator uses this node's clock, which may have jumped since it wrote the batch.
      RecordFaults faults = RecordFaults.of(config, !logAppendTime && origin.isClient(), nowMs);
      AppendOutcome.Rejected content;
      if (mustRewrite(buffer, position)) {
        if (rewritten == null) {
          rewritten = new ByteBufferOutputStream(Math.max(end - start, BatchLayout.HEADER_BYTES));
          copy(buffer, start, position, rewritten);
        }
        int from = rewritten.position();
        content = rewrite(buffer, position, sizeBytes, nowMs, faults, rewritten);
        if (content == null && rewritten.position() - from > config.maxMessageBytes()) {
          content = tooLarge(rewritten.position() - from);
        }
      } else {
        content = checkRecords(buffer, position, sizeBytes, faults);
        if (content == null) {
          normalizeHeader(buffer, position, sizeBytes, origin, batchMaxTimestamp(nowMs, faults));
          if (rewritten != null) {
            copy(buffer, position, position + sizeBytes, rewritten);
          }
        }
      }
      if (content == null) {
        content = faults.rejection();
      }
      if (content != null) {
        return new BatchValidation.Invalid(content);
      }
      offsetCount += count;
      batchCount++;
      long batchMaxMs = batchMaxTimestamp(nowMs, faults);
      if (batchMaxMs > maxTimestampMs) {
        maxTimestampMs = batchMaxMs;
        maxTimestampOffsetDelta = offsetCount - 1;
      }
      position += sizeBytes;
    }
    return new BatchValidation.Valid(
        rewritten == null
            ? wholeBatches(records, end)
            : MemoryRecords.readableRecords(rewritten.buffer().flip()),
        batchCount,
        offsetCount,
        maxTimestampMs,
        maxTimestampOffsetDelta,
        logAppendTime ? nowMs : RecordBatch.NO_TIMESTAMP);
  }

  private static MemoryRecords wholeBatches(MemoryRecords records, int end) {
    ByteBuffer buffer = records.buffer();
    return end == buffer.limit()
        ? records
        : MemoryRecords.readableRecords(buffer.limit(end).slice());
  }

  /**
   * Returns the end of the complete batches, or the limit if there is none. As in Kafka, a trailing
   * partial batch is ignored.
   */
  private static int endOfBatches(ByteBuffer buffer, int start, int limit) {
    int position = start;
    while (limit - position >= BatchLayout.LOG_OVERHEAD) {
      int sizeBytes = BatchLayout.sizeBytes(buffer, position);
      if (sizeBytes < BatchLayout.HEADER_BYTES) {
        return limit;
      }
      if (sizeBytes > limit - position) {
        break;
      }
      position += sizeBytes;
    }
    return position == start ? limit : position;
  }

  /**
   * Checks that the batches are complete and in the current format, and that a client sent only
   * one.
   */
  private static AppendOutcome.@Nullable Rejected checkShape(
      ByteBuffer buffer, int start, int end, AppendOrigin origin) {
    if (start == end) {
      return new AppendOutcome.Rejected(INVALID_RECORD, "there is no record batch");
    }
    int batches = 0;
    for (int position = start; position < end; batches++) {
      int left = end - position;
      if (left <= BatchLayout.MAGIC) {
        return new AppendOutcome.Rejected(
            CORRUPT_MESSAGE, left + " bytes are too few for a record batch");
      }
      byte magic = BatchLayout.magic(buffer, position);
      if (magic >= 0 && magic < BatchLayout.CURRENT_MAGIC) {
        return new AppendOutcome.Rejected(
            INVALID_RECORD,
            "message format "
                + magic
                + " is no longer supported: use record batches of format "
                + BatchLayout.CURRENT_MAGIC);
      }
      if (magic != BatchLayout.CURRENT_MAGIC) {
        return new AppendOutcome.Rejected(
            CORRUPT_MESSAGE, "message format " + magic + " does not exist");
      }
      int length = buffer.getInt(position + BatchLayout.LENGTH);
      if (length < BatchLayout.HEADER_BYTES - BatchLayout.LOG_OVERHEAD
          || length > left - BatchLayout.LOG_OVERHEAD) {
        return new AppendOutcome.Rejected(
            CORRUPT_MESSAGE,
            "the record batch declares a size of "
                + (length + (long) BatchLayout.LOG_OVERHEAD)
                + " bytes, but the number of bytes available is "
                + left);
      }
      position += length + BatchLayout.LOG_OVERHEAD;
    }
    if (batches > 1 && origin.isClient()) {
      return new AppendOutcome.Rejected(
          INVALID_RECORD,
          "a produce request must have exactly one record batch for a partition, not " + batches);
    }
    return null;
  }

  private AppendOutcome.@Nullable Rejected checkHeader(
      ByteBuffer buffer, int position, int sizeBytes, AppendOrigin origin) {
    if (sizeBytes > config.maxMessageBytes()) {
      return tooLarge(sizeBytes);
    }
    int storedCrc = BatchLayout.storedCrc(buffer, position);
    int computedCrc = BatchLayout.computedCrc(buffer, position, sizeBytes);
    if (storedCrc != computedCrc) {
      return new AppendOutcome.Rejected(
          CORRUPT_MESSAGE,
          "the record batch has stored checksum "
              + Integer.toUnsignedString(storedCrc)
              + ", but its computed checksum is "
              + Integer.toUnsignedString(computedCrc));
    }
    int count = BatchLayout.recordCount(buffer, position);
    int lastOffsetDelta = BatchLayout.lastOffsetDelta(buffer, position);
    if (count <= 0 || lastOffsetDelta != count - 1) {
      return invalid(
          "the record batch header is inconsistent: it declares "
              + count
              + " records and last offset delta "
              + lastOffsetDelta);
    }
    int attributes = BatchLayout.attributes(buffer, position);
    int compressionType = attributes & BatchLayout.COMPRESSION_MASK;
    if (compressionType >= COMPRESSION_TYPES) {
      return invalid("compression type " + compressionType + " does not exist");
    }
    boolean control = (attributes & BatchLayout.CONTROL_FLAG) != 0;
    if (control && compressionType != 0) {
      return invalid("a control batch must not be compressed");
    }
    return origin.isClient() ? checkProducer(buffer, position, attributes, control) : null;
  }

  private static AppendOutcome.@Nullable Rejected checkProducer(
      ByteBuffer buffer, int position, int attributes, boolean control) {
    if (control) {
      return invalid("clients may not write control records");
    }
    long baseOffset = BatchLayout.baseOffset(buffer, position);
    if (baseOffset != 0) {
      return invalid("the base offset of a produced batch must be 0, not " + baseOffset);
    }
    long producerId = BatchLayout.producerId(buffer, position);
    boolean transactional = (attributes & BatchLayout.TRANSACTIONAL_FLAG) != 0;
    if (producerId < 0) {
      return transactional ? invalid("a transactional batch needs a producer id") : null;
    }
    int baseSequence = BatchLayout.baseSequence(buffer, position);
    return baseSequence < 0
        ? invalid("a batch of producer " + producerId + " has invalid sequence " + baseSequence)
        : null;
  }

  private boolean mustRewrite(ByteBuffer buffer, int position) {
    if (compression == null) {
      return false;
    }
    int attributes = BatchLayout.attributes(buffer, position);
    return (attributes & BatchLayout.CONTROL_FLAG) == 0
        && (attributes & BatchLayout.COMPRESSION_MASK) != compression.type().id;
  }

  private AppendOutcome.@Nullable Rejected rewrite(
      ByteBuffer buffer,
      int position,
      int sizeBytes,
      long nowMs,
      RecordFaults faults,
      ByteBufferOutputStream out) {
    AppendOutcome.Rejected malformed = checkRecords(buffer, position, sizeBytes, faults);
    if (malformed != null) {
      return malformed;
    }
    return CompressedBatches.rewrite(
        buffer,
        position,
        sizeBytes,
        java.util.Objects.requireNonNull(compression),
        logAppendTime ? nowMs : RecordBatch.NO_TIMESTAMP,
        config.maxMessageBytes(),
        out);
  }

  private AppendOutcome.@Nullable Rejected checkRecords(
      ByteBuffer buffer, int position, int sizeBytes, RecordFaults faults) {
    if (isCompressed(buffer, position)) {
      return CompressedBatches.check(buffer, position, sizeBytes, faults);
    }
    String malformed = RecordWalk.check(buffer, position, sizeBytes, faults);
    return malformed == null ? null : invalid(malformed);
  }

  /**
   * Corrects the header fields that the broker controls: the timestamp type and the maximum
   * timestamp. Also clears the delete horizon flag, which a copy of a compacted batch may carry and
   * which would expire its tombstones too early in this log.
   */
  private void normalizeHeader(
      ByteBuffer buffer, int position, int sizeBytes, AppendOrigin origin, long maxTimestampMs) {
    int allowed = PRODUCERS_ATTRIBUTES | (origin.isClient() ? 0 : BatchLayout.SYNC_REQUIRED_FLAG);
    int came = BatchLayout.attributes(buffer, position);
    int attributes = (came & allowed) | (logAppendTime ? BatchLayout.LOG_APPEND_TIME_FLAG : 0);
    if (attributes != came || maxTimestampMs != BatchLayout.maxTimestamp(buffer, position)) {
      buffer.putShort(position + BatchLayout.ATTRIBUTES, (short) attributes);
      buffer.putLong(position + BatchLayout.MAX_TIMESTAMP, maxTimestampMs);
      BatchLayout.rewriteCrc(buffer, position, sizeBytes);
    }
  }

  private long batchMaxTimestamp(long nowMs, RecordFaults faults) {
    if (logAppendTime) {
      return nowMs;
    }
    return faults.maxTimestampMs();
  }

  private static boolean isCompressed(ByteBuffer buffer, int position) {
    return (BatchLayout.attributes(buffer, position) & BatchLayout.COMPRESSION_MASK)
        != CompressionType.NONE.id;
  }

  private static void copy(ByteBuffer buffer, int from, int to, ByteBufferOutputStream target) {
    if (to > from) {
      target.write(buffer.slice(from, to - from));
    }
  }

  private AppendOutcome.Rejected tooLarge(int sizeBytes) {
    return new AppendOutcome.Rejected(
        MESSAGE_TOO_LARGE,
        "the record batch has "
            + sizeBytes
            + " bytes, which exceeds max.message.bytes of "
            + config.maxMessageBytes());
  }

  private static AppendOutcome.Rejected invalid(String message) {
    return new AppendOutcome.Rejected(Errors.INVALID_RECORD, message);
  }
}
