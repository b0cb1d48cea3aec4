package io.milena.storage.segment;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.segment.SegmentIndex.Entry;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Performs lookups in one segment as of a view. This lightweight value is created for each lookup.
 *
 * @param sizeBytes the size of the segment in the view
 * @param activeTimes the time index if the segment is the active one of the view, and else null,
 *     because most lookups do not need that file
 * @param hints the cached positions, to which lookups add
 * @param expected what the batches are verified against
 */
public record SegmentReader(
    SharedSegment segment,
    int sizeBytes,
    SegmentIndex offsets,
    @Nullable SegmentIndex activeTimes,
    PositionHints hints,
    BatchVerifier.Expected expected) {

  /** The most that {@link #replicaBytes} verifies at once, apart from a larger first batch. */
  private static final int VERIFIED_BYTES_MAX = 8 << 20;

  /**
   * A batch and its position in the segment file.
   *
   * @param positionBytes the position of the batch's first byte
   */
  public record Located(int positionBytes, BatchHeader header) {}

  /**
   * Returns the first batch that ends at or after an offset, or null if there is none. The offsets
   * of the batches are verified on the way, but their checksums are not.
   *
   * @throws IOException if the file cannot be read or does not contain valid batches
   */
  public @Nullable Located find(long offset) throws IOException {
    int uncheckedBytes = uncheckedBytes();
    int inheritedBytes = inheritedBytes();

    PositionHints.Hint hint = hints.floor(offset, sizeBytes);
    int from = hint == null ? 0 : hint.position();
    if (from < uncheckedBytes && !segment.verifiedRanges().contains(from, from + 1)) {
      from = 0; // Nothing confirms the offset of the batch there.
    }
    if (hint == null || hint.offset() != offset || from != hint.position()) {
      from = indexedPosition(offset, from);
    }
    for (DamagedRange range : segment.damage()) {
      if (range.nextOffset() <= offset) {
        from = Math.max(from, range.endPosition());
      } else if (range.firstOffset() <= offset) {
        throw new CorruptSegmentException(
            segment,
            offset,
            "offsets %d to %d are corrupt".formatted(range.firstOffset(), range.nextOffset() - 1));
      }
    }
    long nextOffset = from == 0 ? baseOffset() : -1;
    BatchScanner scanner = BatchScanner.headers(segment.channel(), from, sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      boolean isChecked =
          scanner.position() < uncheckedBytes || scanner.position() >= inheritedBytes;
      // Without its predecessor, a batch is at least known to leave no gap after the offset.
      long after = nextOffset >= 0 ? nextOffset : Math.min(offset, batch.baseOffset());
      if (isChecked && !expected.allows(batch.baseOffset(), after)) {
        throw new CorruptSegmentException(
            segment, after, "the batch after offset " + (after - 1) + " has a wrong base offset");
      }
      if (batch.lastOffset() >= offset) {
        if (batch.baseOffset() >= offset) {
          hints.add(offset, (int) scanner.position());
        }
        return new Located((int) scanner.position(), batch);
      }
      nextOffset = batch.nextOffset();
    }
    if (scanner.fault() != null) {
      throw new CorruptSegmentException(segment, offset, scanner.fault());
    }
    return null;
  }

  /**
   * A position between two batches, and the offset at which the log ends if it is truncated there.
   */
  public record Boundary(int position, long offset) {}

  /** Returns the start of the first batch or damaged range that ends at or after an offset. */
  public Boundary boundaryBefore(long offset) throws IOException {
    for (DamagedRange range : segment.damage()) {
      if (range.firstOffset() <= offset && offset < range.nextOffset()) {
        return new Boundary(range.position(), range.firstOffset());
      }
    }
    Located first = find(offset);
    return first == null
        ? new Boundary(sizeBytes, offset)
        : new Boundary(first.positionBytes(), Math.min(offset, first.header().baseOffset()));
  }

  /** Returns the position of the last indexed batch, or the end of a later damaged range. */
  private int lastKnownPosition() throws IOException {
    return indexedPosition(Long.MAX_VALUE, segment.lastDamage().endPosition());
  }

  private long baseOffset() {
    return segment.baseOffset();
  }

  private int inheritedBytes() {
    SharedSegment.Inherited inherited = segment.inherited();
    return inherited == null ? 0 : Math.min(inherited.sizeBytes(), sizeBytes);
  }

  /** Returns the number of bytes at the start of the file whose batch offsets may be corrupt. */
  private int uncheckedBytes() throws IOException {
    SharedSegment.Inherited inherited = segment.inherited();
    if (inherited == null || inherited.areHeadersValid()) {
      return 0;
    }
    if (!hasOriginalHeaders()) {
      throw new CorruptSegmentException(segment, "its batch headers do not match their checksum");
    }
    return inherited.sizeBytes();
  }

  /**
   * Returns false if the segment is in the compacted part of the log, and its batch headers do not
   * match the manifest. The neighbors of a batch cannot confirm its base offset there. The first
   * call for an inherited segment reads all of its headers. It also returns false after {@link
   * SharedSegment#verifyHeaders} has failed.
   */
  public boolean hasOriginalHeaders() throws IOException {
    if (segment.hasWrongHeaders()) {
      return false;
    }
    SharedSegment.Inherited inherited = segment.inherited();
    if (inherited == null
        || baseOffset() >= expected.compactedOffset()
        || inherited.headerChecksum() == SegmentSummary.UNKNOWN
        || segment
            .verifiedRanges()
            .hasChecksum(segment.channel(), inherited.sizeBytes(), inherited.headerChecksum())) {
      return true;
    }
    // A concurrent truncation replaces the inherited range before it shortens the file.
    return !inherited.equals(segment.inherited()) && hasOriginalHeaders();
  }

  /** Returns a reader for the offset index. */
  public IndexReader offsetIndex() {
    return segment.reader(offsets);
  }

  /** Returns a reader for the time index. */
  public IndexReader timeIndex() throws IOException {
    return segment.reader(
        activeTimes != null ? activeTimes : segment.verifiedIndex(SegmentIndex.Kind.TIME));
  }

  private int indexedPosition(long offset, int from) throws IOException {
    return segment.indexedPosition(offsets, sizeBytes, offset, from);
  }

  /** Returns whether the batches from the last index entry on are valid. */
  boolean hasValidEnd() throws IOException {
    int from = lastKnownPosition();
    BatchHeader first = BatchScanner.headers(segment.channel(), from, sizeBytes).next();
    long offset = from == 0 || first == null ? baseOffset() : first.baseOffset();
    return verify(from, offset, sizeBytes, sizeBytes).validEnd() == sizeBytes;
  }

  /**
   * Returns the offset after the last batch that can be read, or the base offset if there is none.
   */
  public long nextOffset() throws IOException {
    long nextOffset = segment.lastDamage().nextOffset();
    BatchScanner scanner = BatchScanner.headers(segment.channel(), lastKnownPosition(), sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      nextOffset = batch.nextOffset();
    }
    return nextOffset;
  }

  /**
   * Returns the position of the first batch that ends at or after an offset, or the segment's size.
   */
  public int positionOf(long offset) throws IOException {
    PositionHints.Hint hint = hints.floor(offset, sizeBytes);
    if (hint != null && hint.offset() == offset) {
      return hint.position();
    }
    return boundaryBefore(offset).position();
  }

  /**
   * Returns the first record in an offset range whose timestamp is at least the given one, or null.
   */
  public LogView.@Nullable TimestampedOffset firstAtOrAfter(
      long timestampMs, long startOffset, long upperBoundOffset) throws IOException {
    IndexReader times = timeIndex();
    // No record up to an index entry has a larger timestamp than the entry.
    Located indexed =
        batchOf(times.get(times.last(entry -> entry.value() < timestampMs)), startOffset);
    Located first = indexed != null ? indexed : find(startOffset);
    if (first == null) {
      return null;
    }
    BatchScanner scanner =
        BatchScanner.headers(segment.channel(), first.positionBytes(), sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.baseOffset() >= upperBoundOffset) {
        break;
      }
      if (batch.maxTimestamp() >= timestampMs) {
        requireValid(first, (int) scanner.validEnd());
        try (BatchReader records = records((int) scanner.position(), batch.sizeBytes())) {
          while (records.advanceTo(startOffset) && records.offset() < upperBoundOffset) {
            if (records.timestampMs() >= timestampMs) {
              return new LogView.TimestampedOffset(
                  records.offset(), records.timestampMs(), batch.leaderEpoch());
            }
          }
        }
      }
    }
    failOn(scanner);
    requireValid(first, (int) scanner.validEnd());
    return null;
  }

  /** Returns the batch of a time index entry, if it confirms the entry and reaches an offset. */
  private @Nullable Located batchOf(@Nullable Entry time, long startOffset) throws IOException {
    if (time == null || baseOffset() + time.relativeOffset() < startOffset) {
      return null;
    }
    Located batch = find(baseOffset() + time.relativeOffset());
    return batch != null
            && batch.header().lastOffset() == baseOffset() + time.relativeOffset()
            && batch.header().maxTimestamp() == time.value()
        ? batch
        : null;
  }

  /** Returns the first batch with the largest timestamp in an offset range, or null. */
  public @Nullable Located maxTimestampBatch(long startOffset, long upperBoundOffset)
      throws IOException {
    IndexReader times = timeIndex();
    Located best =
        batchOf(times.get(times.floorByOffset(upperBoundOffset - 1 - baseOffset())), startOffset);
    if (best != null) {
      requireValid(best, best.positionBytes() + best.header().sizeBytes());
    }
    if (best != null && best.header().recordCount() == 0) {
      best =
          null; // Compaction has emptied the indexed batch, so any earlier one may be the newest.
    }
    long from = best == null ? startOffset : best.header().nextOffset();
    Located first = find(from);
    if (first == null) {
      return best;
    }
    BatchScanner scanner =
        BatchScanner.headers(segment.channel(), first.positionBytes(), sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.lastOffset() >= upperBoundOffset) {
        break;
      }
      if (batch.recordCount() > 0
          && (best == null || batch.maxTimestamp() > best.header().maxTimestamp())) {
        best = new Located((int) scanner.position(), batch);
      }
    }
    failOn(scanner);
    requireValid(first, (int) scanner.validEnd());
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
          segment,
          first.header().baseOffset(),
          "the file ends within the batch at offset " + first.header().baseOffset());
    }
    return (int) Math.min(bytes, present);
  }

  /**
   * Returns how much of a range may be sent to a client. A batch that does not fit is left to the
   * next read, so that it is verified only once. The first batch is verified on every call, because
   * the client may be fetching it again after finding it corrupt.
   *
   * @param first the batch at which the range starts, as {@link #find} has returned it
   * @throws CorruptSegmentException if the first batch is corrupt
   */
  public int clientBytes(Located first, int bytes, CheckBudget budget) throws IOException {
    int from = first.positionBytes();

    int second = from + first.header().sizeBytes();
    int to = Math.max(second, Math.min(from + bytes, sizeBytes));
    if (verifiedEnd(first, second, second) == from) {
      throw corrupt(first);
    }
    VerifiedRanges.Range known = segment.verifiedRanges().at(from);
    int end = known == null ? second : known.to();
    if (end < to && budget.leftBytes() > 0) {
      long offset = known == null ? first.header().nextOffset() : known.nextOffset();
      int validEnd =
          verify(end, offset, Math.min(to, (long) end + budget.leftBytes()), to).validEnd();
      budget.use(validEnd - end);
      end = validEnd;
    }
    return Math.min(end, to) - from;
  }

  /** Returns the leading batches of a region that are in this segment and known to be valid. */
  public SegmentRegion verifiedPrefix(SegmentRegion region) throws IOException {
    int from = Math.toIntExact(region.positionBytes());
    VerifiedRanges.Range known =
        segment.channel().equals(region.channel()) ? segment.verifiedRanges().at(from) : null;
    int bytes = known == null ? 0 : known.to() - from;
    return new SegmentRegion(
        region.channel(),
        region.positionBytes(),
        Math.min(bytes, region.sizeInBytes()),
        region.firstBatchBaseOffset());
  }

  /**
   * Returns how much of a range may be given to a reader that verifies checksums itself. If only
   * the checksum of the first batch is wrong, that batch is returned alone, so that the reader can
   * report it.
   *
   * @param verifiesAll whether to verify more than the inherited batches that are not verified yet
   * @throws CorruptSegmentException if the first batch has wrong offsets or a wrong leader epoch
   */
  public int replicaBytes(Located first, int bytes, boolean verifiesAll) throws IOException {
    int from = first.positionBytes();
    int limit = verifiesAll ? sizeBytes : inheritedBytes();
    int to = Math.min(from + Math.max(bytes, 1), limit);
    if (from >= limit || (!verifiesAll && segment.verifiedRanges().contains(from, to))) {
      return bytes;
    }
    int end = verifiedEnd(first, Math.min(to, (long) from + VERIFIED_BYTES_MAX), limit);
    if (end > from) {
      return end >= to ? bytes : end - from;
    }
    BatchScanner header = BatchScanner.headers(segment.channel(), from, limit);
    if (new BatchVerifier(header, expected, first.header().baseOffset()).next() == null) {
      throw corrupt(first);
    }
    return Math.min(bytes, first.header().sizeBytes());
  }

  /**
   * Verifies the inherited batches of a range, unless that has been done before.
   *
   * @param first the batch at which the range starts, as {@link #find} has returned it
   * @throws CorruptSegmentException if one of them is corrupt
   */
  public void requireValid(Located first, int endPosition) throws IOException {
    requireValid(first, endPosition, inheritedBytes());
  }

  private void requireValid(Located first, int endPosition, int limit) throws IOException {
    requireOriginalFile();
    int to = Math.min(endPosition, limit);
    if (first.positionBytes() < to
        && !segment.verifiedRanges().contains(first.positionBytes(), to)) {
      BatchVerifier verifier =
          verify(first.positionBytes(), first.header().baseOffset(), to, limit);
      if (verifier.validEnd() < to) {
        throw new CorruptSegmentException(
            segment,
            verifier.nextOffset(),
            "the batch at byte " + verifier.validEnd() + " is corrupt");
      }
    }
  }

  /**
   * Verifies all batches in a range of bytes that need not be aligned to batches. The verification
   * starts at the preceding index entry, or at the batch with {@code firstOffset}.
   */
  public void requireValidBytes(long firstOffset, int from, int to) throws IOException {
    if (from >= to || segment.verifiedRanges().contains(from, to)) {
      requireOriginalFile();
      return;
    }
    IndexReader index = offsetIndex();
    Entry entry = index.get(index.last(each -> each.position() <= from));
    long offset =
        entry == null || !segment.confirms(entry, sizeBytes)
            ? firstOffset
            : Math.max(firstOffset, baseOffset() + entry.relativeOffset());
    Located first = find(offset);
    if (first == null || first.positionBytes() > from) {
      throw new CorruptSegmentException(
          segment, offset, "the batch at offset " + offset + " is missing");
    }
    requireValid(first, to, sizeBytes);
  }

  /** Returns an exclusive upper bound of the offsets before a position. */
  public long offsetBoundAt(int position) throws IOException {
    IndexReader index = offsetIndex();
    Entry next = index.get(index.last(entry -> entry.position() <= position) + 1);
    return next != null && next.position() > position && segment.confirms(next, sizeBytes)
        ? baseOffset() + next.relativeOffset()
        : expected.endOffset();
  }

  /**
   * Verifies the identity of the file, which normally costs one small read.
   *
   * @throws CorruptSegmentException if the file has been overwritten with another segment
   */
  public void requireOriginalFile() throws IOException {
    if (segment.isReplaced()) {
      throw new CorruptSegmentException(segment, "it has been replaced with another segment");
    }
  }

  private int verifiedEnd(Located first, long enough, int limit) throws IOException {
    return verify(first.positionBytes(), first.header().baseOffset(), enough, limit).validEnd();
  }

  /** Verifies batches until one is invalid or ends at or after {@code enough}. */
  private BatchVerifier verify(int from, long offset, long enough, int limit) throws IOException {
    VerifiedRanges ranges = segment.verifiedRanges(); // A concurrent change replaces the instance.
    DamagedRange damage = segment.damageAfter(from);
    BatchScanner scanner =
        BatchScanner.sharingBuffer(
            segment.channel(), from, damage == null ? limit : Math.min(limit, damage.position()));
    BatchVerifier verifier = new BatchVerifier(scanner, expected, offset);
    BatchHeader batch;
    do {
      batch = verifier.next();
    } while (batch != null && verifier.validEnd() < enough);
    if (!ranges.contains(from, verifier.validEnd())) {
      ranges.add(new VerifiedRanges.Range(from, verifier.validEnd(), verifier.nextOffset()));
    }
    return verifier;
  }

  private CorruptSegmentException corrupt(Located batch) {
    return new CorruptSegmentException(
        segment,
        batch.header().baseOffset(),
        "the checksum or header of the batch at offset "
            + batch.header().baseOffset()
            + " is wrong");
  }

  /** Reads the records of one batch from the file. */
  public BatchReader records(int positionBytes, int batchSizeBytes) throws IOException {
    return BatchReader.open(
        MemoryRecords.readableRecords(readFully(segment.channel(), positionBytes, batchSizeBytes))
            .firstBatch());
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
