package io.milena.share.api;

import io.milena.share.DeliveryHeaders;
import io.milena.share.FailureCause;
import io.milena.share.ShareDeadLetter;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.BatchWriter;
import io.milena.storage.batch.CompressedBatches;
import io.milena.storage.batch.LogRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Builds one batch of dead letters. It is compressed like the batch of its first failed record, so
 * that a record that fitted into its topic also fits into a dead-letter topic with the same limit.
 */
final class DeadLetterBatch {

  private final boolean copiesRecord;
  private final int bytesMax;
  private final boolean mayCompress;
  private final long nowMs;
  private final List<SimpleRecord> letters = new ArrayList<>();
  private CompressionType compression = CompressionType.NONE;
  private long sizeBytes;

  /** The whole batch, if its only letter was copied from the log as a stream. */
  private @Nullable MemoryRecords streamed;

  /**
   * @param copiesRecord whether the letters have the keys and values of their records
   * @param bytesMax {@code max.message.bytes} of the dead-letter topic
   * @param mayCompress whether that topic accepts any compressed batch within that size
   */
  DeadLetterBatch(boolean copiesRecord, int bytesMax, boolean mayCompress, long nowMs) {
    this.mayCompress = mayCompress;
    this.copiesRecord = copiesRecord;
    this.bytesMax = bytesMax;
    this.nowMs = nowMs;
  }

  static Header header(String name, Object value) {
    return new RecordHeader(ShareDeadLetter.HEADER_PREFIX + name, Utils.utf8(value.toString()));
  }

  /**
   * Adds the letter of a record, or returns false if it must wait for the next batch.
   *
   * @param context the headers that describe the failure. They replace those of an earlier failure.
   */
  boolean add(LogRecord original, List<Header> context) {
    if (!original.hasKeyAndHeaders()) {
      return addWithoutContent(context, "The key or the headers of the record are too large.");
    }
    if (isTooLarge(List.of(original.headers())) && isTooLarge(context)) {
      // Groups that consume each other's dead letters would otherwise pass it on forever.
      return addWithoutContent(context, "The record is the dead letter of an oversized record.");
    }
    Header[] headers =
        Stream.concat(
                DeliveryHeaders.withoutEarlierFailure(original.headers()).stream(),
                context.stream())
            .toArray(Header[]::new);
    if (letters.isEmpty() && mayCompress) {
      compression = original.batch().compressionType();
    }
    if (original.isComplete() || !copiesRecord) {
      SimpleRecord letter =
          new SimpleRecord(
              nowMs,
              copiesRecord ? original.key() : null,
              copiesRecord ? original.value() : null,
              headers);
      if (sizeOf(letter) <= bytesMax) {
        return append(letter);
      }
    }
    if (count() > 0) {
      return false;
    }
    return (copiesRecord && stream(original, headers))
        || addWithoutContent(
            context, "The record exceeds max.message.bytes of the dead-letter topic.");
  }

  /** Like {@link #add}, for a letter that has a reason instead of the record's content. */
  boolean addWithoutContent(List<Header> context, String reason) {
    Header[] headers =
        Stream.concat(context.stream(), Stream.of(header("omitted", reason)))
            .toArray(Header[]::new);
    return append(new SimpleRecord(nowMs, (ByteBuffer) null, null, headers));
  }

  private static boolean isTooLarge(List<Header> headers) {
    return headers.stream().anyMatch(each -> ShareDeadLetter.isCause(each, FailureCause.TOO_LARGE));
  }

  private boolean stream(LogRecord original, Header[] headers) {
    // A letter that the topic rejects would hold up all later ones.
    long decompressedBytes =
        (long) BatchLayout.HEADER_BYTES
            + DefaultRecord.sizeInBytes(0, 0, original.keySize(), original.valueSize(), headers);
    if (decompressedBytes > (mayCompress ? CompressedBatches.DECOMPRESSED_BYTES_MAX : bytesMax)
        || (!mayCompress && original.batch().isCompressed())) {
      return false;
    }
    try {
      streamed = BatchWriter.copyOf(original, nowMs, headers, bytesMax);
      return true;
    } catch (RecordTooLargeException _) {
      return false;
    }
  }

  private boolean append(SimpleRecord letter) {
    sizeBytes += sizeOf(letter);
    return streamed == null && (letters.isEmpty() || sizeBytes <= bytesMax) && letters.add(letter);
  }

  /** Returns the size of a batch with only this record, which exceeds its share of any batch. */
  private static int sizeOf(SimpleRecord record) {
    return DefaultRecordBatch.sizeInBytes(List.of(record));
  }

  int count() {
    return streamed == null ? letters.size() : 1;
  }

  MemoryRecords build() {
    if (streamed != null) {
      return streamed;
    }
    SimpleRecord[] records = letters.toArray(SimpleRecord[]::new);
    MemoryRecords compressed =
        MemoryRecords.withRecords(Compression.of(compression).build(), records);
    // Compression enlarges random data.
    return compressed.sizeInBytes() <= bytesMax
        ? compressed
        : MemoryRecords.withRecords(Compression.NONE, records);
  }
}
