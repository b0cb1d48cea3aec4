package io.milena.storage.scrub;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The original header of a batch whose base offset or leader epoch is corrupt, restored without
 * another replica. The header checksum of the segment determines one wrong base offset. It also
 * proves that the batches are the original ones, so that the epoch history applies to them.
 *
 * @param position the position of the batch in the segment file
 */
record RestoredHeader(int position, ByteBuffer bytes) {

  /**
   * Returns the header that explains a corruption, or null if the segment's summary proves none. A
   * wrong base offset can precede the corruption, because compaction permits gaps.
   */
  static @Nullable RestoredHeader find(SegmentReader reader, Corruption corruption)
      throws IOException {
    Segment segment = reader.segment();
    SegmentSummary summary = segment.summary();
    if (summary == null || summary.headerChecksum() == SegmentSummary.UNKNOWN) {
      return null;
    }
    long difference = summary.headerChecksum();
    Headers headers = new Headers(segment, summary.sizeBytes());
    for (BatchHeader batch = headers.next(); batch != null; batch = headers.next()) {
      difference -= SegmentSummary.checksumOf(batch);
    }
    if (headers.end != summary.sizeBytes()) {
      return null;
    }
    headers = new Headers(segment, summary.sizeBytes());
    long previousEnd = summary.baseOffset();
    for (BatchHeader batch = headers.next(); batch != null; ) {
      int position = headers.end - batch.sizeBytes();
      BatchHeader next = headers.next();
      long limit =
          next == null
              ? summary.nextOffset()
              : Math.clamp(next.baseOffset(), 0, summary.nextOffset());
      // The result fits between its neighbors only for the corrupt batch.
      long baseOffset =
          SegmentSummary.baseOffsetFor(batch, SegmentSummary.checksumOf(batch) + difference);
      if (difference == 0
          ? position == corruption.position()
          : baseOffset >= previousEnd && baseOffset < limit - batch.lastOffsetDelta()) {
        return restore(reader, position, batch, baseOffset);
      }
      previousEnd = Math.max(previousEnd, batch.nextOffset());
      batch = next;
    }
    return null;
  }

  private static @Nullable RestoredHeader restore(
      SegmentReader reader, int position, BatchHeader batch, long baseOffset) throws IOException {
    int epoch = reader.expected().epochs().batchEpochAt(baseOffset + batch.lastOffsetDelta());
    boolean hasWrongEpoch = epoch >= 0 && epoch != batch.leaderEpoch();
    if (baseOffset == batch.baseOffset() && !hasWrongEpoch) {
      return null;
    }
    ByteBuffer bytes = SegmentVerifier.storedBytes(reader.segment(), position, batch.sizeBytes());
    if (BatchLayout.computedCrc(bytes, 0, batch.sizeBytes()) != batch.crc()) {
      return null;
    }
    bytes.putLong(BatchLayout.BASE_OFFSET, baseOffset);
    bytes.putInt(BatchLayout.LEADER_EPOCH, hasWrongEpoch ? epoch : batch.leaderEpoch());
    return new RestoredHeader(position, bytes.limit(BatchLayout.HEADER_BYTES));
  }

  /** Reads batch headers. Unlike a {@link BatchScanner}, it continues after a wrong base offset. */
  private static final class Headers {

    private static final int WINDOW_BYTES = 128 * 1024;

    private final Segment segment;
    private final int sizeBytes;
    private ByteBuffer window = ByteBuffer.allocate(0);
    private int windowPosition;

    /** The position after the batch that {@link #next} returned last. */
    private int end;

    Headers(Segment segment, int sizeBytes) {
      this.segment = segment;
      this.sizeBytes = sizeBytes;
    }

    /** Returns null at the end, or at a batch whose size is invalid. */
    @Nullable BatchHeader next() throws IOException {
      int left = sizeBytes - end;
      if (left < BatchLayout.HEADER_BYTES) {
        return null;
      }
      if (end - windowPosition > window.limit() - BatchLayout.HEADER_BYTES) {
        window = SegmentVerifier.storedBytes(segment, end, Math.min(left, WINDOW_BYTES));
        windowPosition = end;
      }
      BatchHeader batch = BatchHeader.read(window, end - windowPosition);
      if (batch.sizeBytes() < BatchLayout.HEADER_BYTES || batch.sizeBytes() > left) {
        return null;
      }
      end += batch.sizeBytes();
      return batch;
    }
  }
}
