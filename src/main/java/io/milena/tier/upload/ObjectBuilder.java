package io.milena.tier.upload;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import io.milena.tier.format.Extent;
import io.milena.tier.store.Content;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Collects consecutive batches of a log in one object. Every batch is verified, so that corrupt
 * data never becomes the only copy. This class is not thread-safe.
 */
final class ObjectBuilder {
  private static final int READ_BYTES = 512 * 1024;

  private final long spanMs;
  private final LogView log;
  private final UploadSettings settings;
  private final long nowMs;
  private final Consumer<BatchHeader> onBatch;
  private final Content content = new Content();
  private final List<Extent> chunks = new ArrayList<>();

  /** The offset from which the log is read next. */
  private long offset;

  // The chunk that is being filled.
  private final CRC32C checksum = new CRC32C();
  private long baseOffset;
  private long endOffset;
  private int sizeBytes;
  private long firstTimestampMs = -1;
  private long maxTimestampMs = -1;

  /**
   * Creates a builder whose chunks span at most {@code spanMs}, because each expires as a whole.
   */
  ObjectBuilder(
      long spanMs,
      LogView log,
      long startOffset,
      UploadSettings settings,
      long nowMs,
      Consumer<BatchHeader> onBatch) {
    this.spanMs = spanMs;
    this.log = log;
    this.offset = startOffset;
    this.baseOffset = startOffset;
    this.settings = settings;
    this.nowMs = nowMs;
    this.onBatch = onBatch;
  }

  /** Thrown if the local log cannot be uploaded until it has been repaired. */
  static final class CorruptLogException extends IOException {
    final long offset;

    CorruptLogException(long offset, String fault) {
      super(
          "the local log is corrupt at offset %d (%s); if no replica can repair it, accept the loss with 'bin/milena scrub --accept-loss'"
              .formatted(offset, fault));
      this.offset = offset;
    }
  }

  /**
   * Adds batches until the object is full or a batch boundary is reached, and returns the offset
   * after them.
   */
  long addUpTo(long boundOffset) throws IOException {
    try {
      while (offset < boundOffset && content.sizeBytes() < settings.objectBytes()) {
        if (sizeBytes >= settings.chunkBytes()) {
          endChunk();
        }
        FileRegion region =
            log.readForFollower(offset, Math.min(READ_BYTES, settings.chunkBytes()), true).region();
        int added =
            add(
                RegionReader.read(region).buffer(),
                boundOffset,
                length -> () -> RegionReader.read(region.slice(0, length)).buffer());
        offset = added == 0 ? boundOffset : endOffset;
      }
      return offset;
    } catch (CorruptSegmentException corrupt) {
      throw new CorruptLogException(offset, String.valueOf(corrupt.getMessage()));
    }
  }

  /** Adds a batch that continues the log, but is not in it. */
  void add(MemoryRecords batch) throws IOException {
    var _ = add(batch.buffer(), Long.MAX_VALUE, _ -> batch::buffer);
  }

  private int add(ByteBuffer bytes, long boundOffset, IntFunction<Content.Part> part)
      throws IOException {
    int length = 0;
    while (length < bytes.limit() && BatchLayout.baseOffset(bytes, length) < boundOffset) {
      BatchHeader batch = BatchHeader.read(bytes, length);
      if (BatchLayout.computedCrc(bytes, length, batch.sizeBytes()) != batch.crc()) {
        throw new CorruptLogException(Math.max(offset, batch.baseOffset()), "a checksum is wrong");
      }
      if (firstTimestampMs >= 0 && batch.maxTimestamp() - firstTimestampMs > spanMs) {
        if (length > 0) {
          break;
        }
        endChunk();
      }
      firstTimestampMs = firstTimestampMs < 0 ? batch.maxTimestamp() : firstTimestampMs;
      onBatch.accept(batch);
      endOffset = batch.nextOffset();
      maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestamp());
      length += batch.sizeBytes();
    }
    if (length > 0) {
      content.add(bytes.slice(0, length), part.apply(length));
      checksum.update(bytes.slice(0, length));
      sizeBytes += length;
    }
    return length;
  }

  private void endChunk() throws IOException {
    byte[] trailer;
    try {
      trailer = Extent.trailer(log.abortedTransactions(baseOffset, endOffset));
    } catch (CorruptSegmentException corrupt) {
      throw new CorruptLogException(baseOffset, String.valueOf(corrupt.getMessage()));
    }
    checksum.update(trailer);
    chunks.add(
        new Extent(
            ObjectId.SELF,
            baseOffset,
            endOffset,
            sizeBytes,
            firstTimestampMs < 0 ? nowMs : firstTimestampMs,
            maxTimestampMs < 0 ? nowMs : maxTimestampMs,
            content.sizeBytes() - sizeBytes,
            sizeBytes + trailer.length,
            (int) checksum.getValue()));
    content.add(trailer);
    firstTimestampMs = -1;
    checksum.reset();
    baseOffset = endOffset;
    sizeBytes = 0;
    maxTimestampMs = -1;
  }

  /** Ends the last chunk, and returns all chunks as parts of {@link ObjectId#SELF}. */
  List<Extent> finish() throws IOException {
    if (sizeBytes > 0) {
      endChunk();
    }
    return chunks;
  }

  Content content() {
    return content;
  }
}
