package io.milena.storage.segment;

import io.milena.storage.batch.BatchHeader;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Performs lookups in one segment as of a view. This lightweight value is created for each lookup.
 *
 * @param sizeBytes the size of the segment in the view
 */
public record SegmentReader(
    Segment segment, int sizeBytes, SegmentIndex offsets, SegmentIndex times) {

  /**
   * A batch and its position in the segment file.
   *
   * @param positionBytes the position of the batch's first byte
   */
  public record Located(int positionBytes, BatchHeader header) {}

  /**
   * Returns the first batch that ends at or after an offset, or null if there is none.
   *
   * @throws IOException if the file cannot be read or does not contain valid batches
   */
  public @Nullable Located find(long offset) throws IOException {
    PositionHints.Hint hint = segment.hints().floor(offset, sizeBytes);
    int from = hint == null ? 0 : hint.position();
    int entry = offsets.floorByOffset(offset - segment.baseOffset());
    if (entry >= 0 && offsets.position(entry) > from && isWhereIndexed(entry)) {
      from = offsets.position(entry);
    }
    BatchScanner scanner = BatchScanner.headers(segment.channel(), from, sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.lastOffset() >= offset) {
        if (batch.baseOffset() >= offset) {
          segment.hints().add(offset, (int) scanner.position());
        }
        return new Located((int) scanner.position(), batch);
      }
    }
    failOn(scanner);
    return null;
  }

  /** Verifies an index entry, so that a corrupt index slows reads down but never skips records. */
  private boolean isWhereIndexed(int entry) throws IOException {
    if (offsets.position(entry) >= sizeBytes) {
      return false;
    }
    BatchHeader batch =
        BatchScanner.headers(segment.channel(), offsets.position(entry), sizeBytes).next();
    return batch != null
        && batch.baseOffset() >= segment.baseOffset()
        && batch.baseOffset() <= segment.baseOffset() + offsets.relativeOffset(entry);
  }

  /**
   * Returns the offset after the last batch that can be read, or the base offset if there is none.
   */
  public long nextOffset() throws IOException {
    int entry = offsets.count() - 1;
    while (entry >= 0 && !isWhereIndexed(entry)) {
      entry--;
    }
    long nextOffset = segment.baseOffset();
    BatchScanner scanner =
        BatchScanner.headers(segment.channel(), entry < 0 ? 0 : offsets.position(entry), sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      nextOffset = batch.nextOffset();
    }
    return nextOffset;
  }

  /**
   * Returns whether an index lists a batch in a range of offsets after the last batch of the file.
   * The file has then lost its end, because compaction rewrites the indexes with the file. Both
   * fields of an entry must point beyond the file, so that a corrupt field is not taken for a loss.
   *
   * @param fromOffset the start of the range, which no batch in the file reaches
   * @param endOffset the base offset of the next segment
   */
  public boolean hasLostTail(long fromOffset, long endOffset) throws IOException {
    if (isLastEntryWithin(offsets, fromOffset, endOffset)
        && offsets.position(offsets.count() - 1) >= sizeBytes) {
      return true;
    }
    if (!isLastEntryWithin(times, fromOffset, endOffset)) {
      return false;
    }
    BatchScanner scanner = BatchScanner.headers(segment.channel(), 0, sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.maxTimestamp() >= times.timestamp(times.count() - 1)) {
        return false;
      }
    }
    return true;
  }

  private boolean isLastEntryWithin(SegmentIndex index, long fromOffset, long endOffset) {
    if (index.count() == 0) {
      return false;
    }
    long offset = segment.baseOffset() + index.relativeOffset(index.count() - 1);
    return offset >= fromOffset && offset < endOffset;
  }

  /**
   * Returns whether the last entry of the time index, if there is one, has the timestamp of the
   * batch to which it points.
   */
  public boolean isLastTimeEntryValid() throws IOException {
    int entry = times.count() - 1;
    if (entry < 0) {
      return true;
    }
    try {
      Located batch = find(segment.baseOffset() + times.relativeOffset(entry));
      return batch != null && batch.header().maxTimestamp() == times.timestamp(entry);
    } catch (CorruptSegmentException e) {
      return false;
    }
  }

  /**
   * Returns the position of the first batch that ends at or after an offset, or the segment's size.
   */
  public int positionOf(long offset) throws IOException {
    PositionHints.Hint hint = segment.hints().floor(offset, sizeBytes);
    if (hint != null && hint.offset() == offset) {
      return hint.position();
    }
    Located batch = find(offset);
    return batch == null ? sizeBytes : batch.positionBytes();
  }

  /**
   * Returns the first record in an offset range whose timestamp is at least the given one, or null.
   */
  public LogView.@Nullable TimestampedOffset firstAtOrAfter(
      long timestampMs, long startOffset, long upperBoundOffset) throws IOException {
    int entry = times.lastBelowTimestamp(timestampMs);
    // No record up to an index entry has a larger timestamp than the entry.
    long from =
        entry < 0
            ? startOffset
            : Math.max(startOffset, segment.baseOffset() + times.relativeOffset(entry));
    Located first = find(from);
    if (first == null) {
      return null;
    }
    BatchScanner scanner =
        BatchScanner.headers(segment.channel(), first.positionBytes(), sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.baseOffset() >= upperBoundOffset) {
        return null;
      }
      if (batch.maxTimestamp() >= timestampMs) {
        for (Record record : records((int) scanner.position(), batch.sizeBytes())) {
          if (record.timestamp() >= timestampMs
              && record.offset() >= startOffset
              && record.offset() < upperBoundOffset) {
            return new LogView.TimestampedOffset(
                record.offset(), record.timestamp(), batch.leaderEpoch());
          }
        }
      }
    }
    failOn(scanner);
    return null;
  }

  /** Returns the first batch with the largest timestamp in an offset range, or null. */
  public @Nullable Located maxTimestampBatch(long startOffset, long upperBoundOffset)
      throws IOException {
    Located best = null;
    int entry =
        Math.min(
            times.floorByOffset(upperBoundOffset - 1 - segment.baseOffset()), times.count() - 1);
    long from = startOffset;
    if (entry >= 0 && segment.baseOffset() + times.relativeOffset(entry) >= startOffset) {
      best = find(segment.baseOffset() + times.relativeOffset(entry));
      if (best != null && best.header().recordCount() == 0) {
        // Compaction has emptied the indexed batch, so any earlier batch may be the newest.
        best = null;
      } else {
        from = segment.baseOffset() + times.relativeOffset(entry) + 1;
      }
    }
    Located first = find(from);
    if (first == null) {
      return best;
    }
    BatchScanner scanner =
        BatchScanner.headers(segment.channel(), first.positionBytes(), sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.lastOffset() >= upperBoundOffset) {
        return best;
      }
      if (batch.recordCount() > 0
          && (best == null || batch.maxTimestamp() > best.header().maxTimestamp())) {
        best = new Located((int) scanner.position(), batch);
      }
    }
    failOn(scanner);
    return best;
  }

  /**
   * Returns how much of a range the file still has, which is less if it was truncated externally.
   * Sending more would fail in the middle of a response, and close the connection.
   *
   * @param first the batch at which the range starts
   * @throws CorruptSegmentException if the file ends within the first batch
   */
  public int presentBytes(Located first, int bytes) throws IOException {
    long present = segment.channel().size() - first.positionBytes();
    if (present < first.header().sizeBytes()) {
      throw new CorruptSegmentException(
          segment, "the file ends within the batch at offset " + first.header().baseOffset());
    }
    return (int) Math.min(bytes, present);
  }

  /**
   * Verifies a range and returns the size of its valid prefix.
   *
   * @param first the batch at which the range starts
   * @throws CorruptSegmentException if the first batch is corrupt
   */
  public int verifiedBytes(Located first, int bytes, CheckBudget budget) throws IOException {
    int from = first.positionBytes();
    int verified = segment.verifiedRanges().check(this, first, from + bytes, budget) - from;
    if (verified == 0) {
      throw new CorruptSegmentException(
          segment,
          "the checksum of the batch at offset " + first.header().baseOffset() + " is wrong");
    }
    return verified;
  }

  /** Reads the records of one batch from the file. */
  public Iterable<Record> records(int positionBytes, int batchSizeBytes) throws IOException {
    return MemoryRecords.readableRecords(
            readFully(segment.channel(), positionBytes, batchSizeBytes))
        .records();
  }

  public static ByteBuffer readFully(FileChannel channel, long position, int bytes)
      throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(bytes);
    while (buffer.hasRemaining()) {
      if (channel.read(buffer, position + buffer.position()) < 0) {
        throw new EOFException("the file ends before byte " + (position + bytes));
      }
    }
    return buffer.flip();
  }

  private void failOn(BatchScanner scanner) throws IOException {
    if (scanner.fault() != null) {
      throw new CorruptSegmentException(segment, scanner.fault());
    }
  }
}
