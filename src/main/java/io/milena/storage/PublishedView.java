package io.milena.storage;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.batch.Fillers;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.PositionHints;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentFile;
import io.milena.storage.segment.SegmentIndex;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentRegion;
import io.milena.storage.segment.SegmentSummary;
import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * The view that {@link PartitionLog} publishes. It consists of the segments and of how much of the
 * active segment is written and indexed. The segment array is in offset order with the active
 * segment last. It is never empty or modified, and views share it until the segments change.
 */
final class PublishedView implements LogView {

  private static final String SUSPECT = "may not be the ones that were written";

  private final Segment[] segments;
  private final long sealedBytes;
  private final long logStartOffset;
  private final long deletedOffset;
  private final long justifiedStartOffset;
  private final long logEndOffset;
  private final int activeSizeBytes;
  private final SegmentIndex activeOffsets;
  private final SegmentIndex activeTimes;
  private final LeaderEpochHistory epochs;
  private final int confirmedEpoch;
  private final CompactionState compaction;
  private final long firstLostOffset;
  private final List<LostRange> losses;

  /** Whether a segment has been truncated since this view was published. */
  private final AtomicBoolean isOutdated;

  PublishedView(
      Segment[] segments,
      long sealedBytes,
      long logStartOffset,
      long deletedOffset,
      long justifiedStartOffset,
      long logEndOffset,
      int activeSizeBytes,
      SegmentIndex activeOffsets,
      SegmentIndex activeTimes,
      LeaderEpochHistory epochs,
      int confirmedEpoch,
      CompactionState compaction,
      long firstLostOffset,
      List<LostRange> losses,
      AtomicBoolean isOutdated) {
    this.losses = losses;
    this.isOutdated = isOutdated;
    this.firstLostOffset = firstLostOffset;
    this.confirmedEpoch = confirmedEpoch;
    this.segments = segments;
    this.sealedBytes = sealedBytes;
    this.logStartOffset = logStartOffset;
    this.deletedOffset = deletedOffset;
    this.justifiedStartOffset = justifiedStartOffset;
    this.logEndOffset = logEndOffset;
    this.activeSizeBytes = activeSizeBytes;
    this.activeOffsets = activeOffsets;
    this.activeTimes = activeTimes;
    this.epochs = epochs;
    this.compaction = compaction;
  }

  @Override
  public CompactionState compaction() {
    return compaction;
  }

  @Override
  public long logStartOffset() {
    return logStartOffset;
  }

  @Override
  public long deletedOffset() {
    return deletedOffset;
  }

  @Override
  public long justifiedStartOffset() {
    return justifiedStartOffset;
  }

  @Override
  public long logEndOffset() {
    return logEndOffset;
  }

  /** Returns the segments. The caller must not modify the array. */
  Segment[] segments() {
    return segments;
  }

  int activeSizeBytes() {
    return activeSizeBytes;
  }

  @Override
  public FileRegion read(
      long startOffset, int maxBytes, long upperBoundOffset, boolean wholeFirstBatch)
      throws IOException {
    return read(startOffset, maxBytes, upperBoundOffset, wholeFirstBatch, null, false);
  }

  @Override
  public WholeBatches readForFollower(long startOffset, int maxBytes, boolean verifiesAll)
      throws IOException {
    SegmentRegion region = read(startOffset, maxBytes, Long.MAX_VALUE, true, null, verifiesAll);
    FileChannel channel = region.channel();
    if (channel == null) {
      return new WholeBatches(region, startOffset);
    }
    int from = (int) region.positionBytes();
    int to = from + region.sizeInBytes();
    if (floor(startOffset) == segments.length - 1 && to == activeSizeBytes) {
      return new WholeBatches(region, logEndOffset); // A follower that keeps up needs no scan.
    }
    long nextOffset = startOffset;
    int sizeBytes = 0;
    BatchScanner scanner = BatchScanner.headers(channel, from, to);
    for (BatchHeader batch = scanner.next();
        batch != null && batch.nextOffset() > nextOffset;
        batch = scanner.next()) {
      nextOffset = batch.nextOffset();
      sizeBytes += batch.sizeBytes();
    }
    if (sizeBytes == 0) {
      throw new CorruptSegmentException(
          segments[floor(startOffset)], "the batch at offset " + startOffset + " is incomplete");
    }
    return new WholeBatches(
        new SegmentRegion(channel, from, sizeBytes, region.firstBatchBaseOffset()), nextOffset);
  }

  @Override
  public FileRegion readVerified(
      long startOffset,
      int maxBytes,
      long upperBoundOffset,
      boolean wholeFirstBatch,
      CheckBudget budget)
      throws IOException {
    return read(startOffset, maxBytes, upperBoundOffset, wholeFirstBatch, budget, false);
  }

  @Override
  public FileRegion readAgain(long startOffset, long upperBoundOffset) throws IOException {
    SegmentRegion region =
        read(startOffset, Integer.MAX_VALUE, upperBoundOffset, true, null, false);
    SegmentRegion valid =
        region.isEmpty() ? region : reader(floor(startOffset)).verifiedPrefix(region);
    return valid.isEmpty() ? LogView.super.readAgain(startOffset, upperBoundOffset) : valid;
  }

  private SegmentRegion read(
      long startOffset,
      int maxBytes,
      long upperBoundOffset,
      boolean wholeFirstBatch,
      @Nullable CheckBudget budget,
      boolean verifiesAll)
      throws IOException {
    if (startOffset < logStartOffset || startOffset > logEndOffset) {
      throw new OffsetOutOfRangeException(
          "offset "
              + startOffset
              + " is outside of the log, which has offsets from "
              + logStartOffset
              + " to "
              + logEndOffset);
    }
    long bound = Math.min(upperBoundOffset, logEndOffset);
    if (startOffset >= bound) {
      return SegmentRegion.empty(startOffset);
    }
    for (int i = floor(startOffset); i < segments.length; i++) {
      if (segments[i].baseOffset() >= bound) {
        break;
      }
      SegmentReader reader = reader(i);
      SegmentReader.Located first = reader.find(startOffset);
      boolean isFresh =
          budget != null && first != null && budget.trusts(segments[i], first.positionBytes());
      if (!isFresh && (i < segments.length - 1 || verifiesAll || budget != null)) {
        reader.requireOriginalFile();
      }
      if (first == null) {
        checkGap(i);
        continue;
      }
      if (!losses.isEmpty()) {
        bound = Math.min(bound, boundAfter(segments[i], first.header()));
      }
      int limit = bound >= endOffset(i) ? reader.sizeBytes() : reader.positionOf(bound);
      int available = limit - first.positionBytes();
      if (available <= 0) {
        reader.requireValid(first, first.positionBytes() + 1); // Its offsets may be the reason.
        break;
      }
      int wanted = wholeFirstBatch ? Math.max(maxBytes, first.header().sizeBytes()) : maxBytes;
      if (budget != null && wanted < first.header().sizeBytes()) {
        break; // The Java consumer fails if a partition has bytes, but no complete batch.
      }
      int size = Math.min(available, wanted);
      if (size == available) {
        // The next read will most likely continue from here.
        reader.hints().add(Math.min(bound, endOffset(i)), limit);
      }
      // A reader that keeps up with the log gets one batch, and is spared this system call.
      if (i < segments.length - 1 || size > first.header().sizeBytes()) {
        size = reader.presentBytes(first, size);
      }
      if (budget == null) {
        size = reader.replicaBytes(first, size, verifiesAll);
      } else if (!isFresh && size >= first.header().sizeBytes()) {
        size = reader.clientBytes(first, size, budget);
      }
      return size <= 0
          ? SegmentRegion.empty(startOffset)
          : new SegmentRegion(
              reader.segment().channel(), first.positionBytes(), size, first.header().baseOffset());
    }
    return SegmentRegion.empty(startOffset);
  }

  /**
   * Returns the offset at which a read must end because of a loss. It ends before an undecided
   * transaction too, so that {@code read_committed} consumers get all earlier records.
   *
   * @throws CorruptSegmentException if the first batch of the read is suspect
   */
  private long boundAfter(Segment segment, BatchHeader first) throws CorruptSegmentException {
    long bound = Long.MAX_VALUE;
    for (LostRange loss : losses) {
      if (loss.kind() == LostRange.Kind.SUSPECT && loss.contains(first.lastOffset())) {
        throw new CorruptSegmentException(segment, loss, SUSPECT);
      }
      if (loss.firstOffset() > first.lastOffset()) {
        bound = Math.min(bound, loss.firstOffset());
      }
      if (loss.undecidedOffset() > first.lastOffset()) {
        bound = Math.min(bound, loss.undecidedOffset());
      }
    }
    return bound;
  }

  /**
   * Checks that a read may skip the offsets from the last batch of a segment to its end.
   *
   * @throws CorruptSegmentException if the records are lost, and were not removed by compaction
   */
  private void checkGap(int i) throws IOException {
    if (i < segments.length - 1 && !mayEndWithGap(i)) {
      throw new CorruptSegmentException(
          segments[i], "the offsets after it up to " + (endOffset(i) - 1) + " are missing");
    }
  }

  @Override
  public List<LostRange> losses() {
    return losses;
  }

  @Override
  public @Nullable MemoryRecords gapAt(long offset, boolean onlyIfPermanent) {
    if (offset < compaction.compactedOffset()
        || (onlyIfPermanent && !segments[floor(offset)].precedesPermanentGap())) {
      return null;
    }
    for (LostRange loss : losses) {
      if (loss.kind() == LostRange.Kind.MISSING && loss.contains(offset)) {
        return Fillers.gap(
            offset, Math.min(loss.nextOffset(), epochs.nextStartAfter(offset)), epochAt(offset));
      }
    }
    return null;
  }

  /** Returns whether compaction, and no loss, explains a gap at the end of a segment. */
  boolean mayEndWithGap(int i) {
    return endOffset(i) <= Math.min(compaction.compactedOffset(), firstLostOffset);
  }

  /** Fails if a segment is suspect, or records are lost after it, within a range of offsets. */
  void requireNoGapAfter(int i, long from, long bound) throws IOException {
    for (LostRange loss : losses) {
      if (loss.kind() == LostRange.Kind.SUSPECT
          && floor(loss.firstOffset()) == i
          && Math.max(loss.firstOffset(), from) < Math.min(loss.nextOffset(), bound)) {
        throw new CorruptSegmentException(segments[i], loss, SUSPECT);
      }
    }
    SegmentSummary summary = segments[i].summary();
    if (summary != null && Math.max(summary.nextOffset(), from) < Math.min(endOffset(i), bound)) {
      checkGap(i);
    }
  }

  /**
   * Verifies all batch headers and the inherited batches of the sealed segments that start below an
   * offset.
   *
   * @return false if the throttle has stopped the verification
   * @throws CorruptSegmentException if a batch is corrupt
   */
  boolean verifySealed(long endOffset, CompactionThrottle pace) throws IOException {
    for (int i = 0; i < segments.length - 1 && segments[i].baseOffset() < endOffset; i++) {
      SegmentReader reader = reader(i);
      SegmentReader.Located first = reader.find(segments[i].baseOffset());
      if (first != null) {
        reader.requireValid(first, reader.sizeBytes());
      }
      segments[i].verifyHeaders();
      if (segments[i].isInherited() && !pace.proceed(reader.sizeBytes())) {
        return false;
      }
    }
    return true;
  }

  @Override
  public long availableBytes(long startOffset, long upperBoundOffset) {
    long from = Math.max(startOffset, logStartOffset);
    long bound = Math.min(upperBoundOffset, logEndOffset);
    if (from >= bound) {
      return 0;
    }
    int first = floor(from);
    int last = floor(bound - 1);
    long bytes = 0;
    for (int i = first; i <= last; i++) {
      bytes += sizeBytes(i);
    }
    bytes -= estimateFloor(first, from);
    if (bound < endOffset(last)) {
      bytes -= sizeBytes(last) - estimateCeiling(last, bound);
    }
    return Math.max(1, bytes);
  }

  /** Returns a position at or before an offset without I/O, from the hints and the index. */
  private int estimateFloor(int i, long offset) {
    int position = offsetIndex(i).estimateFloor(offset - segments[i].baseOffset());
    PositionHints.Hint hint = segments[i].hints().floor(offset, sizeBytes(i));
    return Math.min(Math.max(position, hint == null ? 0 : hint.position()), sizeBytes(i));
  }

  /** Estimates the end of a range. It errs upward, because too low an estimate delays readers. */
  private int estimateCeiling(int i, long offset) {
    PositionHints.Hint hint = segments[i].hints().floor(offset, sizeBytes(i));
    if (hint != null && hint.offset() == offset) {
      return hint.position();
    }
    int position = offsetIndex(i).estimateCeiling(offset - segments[i].baseOffset());
    return Math.min(Math.max(position, hint == null ? 0 : hint.position()), sizeBytes(i));
  }

  private SegmentIndex offsetIndex(int i) {
    return i == segments.length - 1
        ? activeOffsets
        : segments[i].currentIndex(SegmentIndex.Kind.OFFSET);
  }

  @Override
  public Optional<TimestampedOffset> offsetForTimestamp(long timestampMs, long upperBoundOffset)
      throws IOException {
    long bound = Math.min(upperBoundOffset, logEndOffset);
    for (int i = floor(logStartOffset);
        i < segments.length && segments[i].baseOffset() < bound;
        i++) {
      if (segments[i].timestampBound() >= timestampMs) {
        TimestampedOffset found = reader(i).firstAtOrAfter(timestampMs, logStartOffset, bound);
        if (found != null) {
          return Optional.of(found);
        }
      }
      requireNoGapAfter(i, logStartOffset, bound);
    }
    return Optional.empty();
  }

  @Override
  public Optional<TimestampedOffset> maxTimestamp(long upperBoundOffset) throws IOException {
    long bound = Math.min(upperBoundOffset, logEndOffset);
    long from = logStartOffset;
    Optional<TimestampedOffset> inFirst = Optional.empty();
    if (from > segments[floor(from)].baseOffset()) {
      SegmentReader first = reader(floor(from));
      SegmentReader.Located boundary = first.find(from);
      if (boundary != null && boundary.header().baseOffset() < from) {
        // The log starts inside this batch, so its header also covers deleted records.
        if (boundary.header().lastOffset() < bound) {
          inFirst = newestRecord(first, boundary);
        }
        from = boundary.header().nextOffset();
      }
    }
    Optional<TimestampedOffset> inOthers = maxTimestamp(from, bound);
    return inOthers.isEmpty()
            || (inFirst.isPresent() && inFirst.get().timestampMs() >= inOthers.get().timestampMs())
        ? inFirst
        : inOthers;
  }

  /** The best timestamp that a segment has or may have. The earlier segment wins a tie. */
  private record Newest(long timestampMs, int segment) {
    static final Comparator<Newest> BEST_FIRST =
        Comparator.comparingLong(Newest::timestampMs).reversed().thenComparingInt(Newest::segment);
  }

  /** Reads the most promising segments first, so that usually only one is read. */
  private Optional<TimestampedOffset> maxTimestamp(long from, long bound) throws IOException {
    List<Newest> candidates = new ArrayList<>();
    for (int i = floor(from); i < segments.length && segments[i].baseOffset() < bound; i++) {
      requireNoGapAfter(i, from, bound);
      candidates.add(new Newest(Math.max(-1, segments[i].timestampBound()), i));
    }
    candidates.sort(Newest.BEST_FIRST);
    Newest best = null;
    SegmentReader.Located bestBatch = null;
    for (Newest candidate : candidates) {
      if (best != null && Newest.BEST_FIRST.compare(best, candidate) < 0) {
        break;
      }
      SegmentReader.Located batch = reader(candidate.segment()).maxTimestampBatch(from, bound);
      if (batch != null) {
        Newest found = new Newest(batch.header().maxTimestamp(), candidate.segment());
        if (best == null || Newest.BEST_FIRST.compare(found, best) < 0) {
          best = found;
          bestBatch = batch;
        }
      }
    }
    return best == null || bestBatch == null
        ? Optional.empty()
        : newestRecord(reader(best.segment()), bestBatch);
  }

  private Optional<TimestampedOffset> newestRecord(
      SegmentReader reader, SegmentReader.Located batch) throws IOException {
    reader.requireValid(batch, batch.positionBytes() + 1);
    TimestampedOffset newest = null;
    try (BatchReader records = reader.records(batch.positionBytes(), batch.header().sizeBytes())) {
      while (records.advanceTo(logStartOffset)) {
        if (newest == null || records.timestampMs() > newest.timestampMs()) {
          newest =
              new TimestampedOffset(
                  records.offset(), records.timestampMs(), batch.header().leaderEpoch());
        }
      }
    }
    return Optional.ofNullable(newest);
  }

  @Override
  public List<SegmentFile> segmentFiles(long upperBoundOffset) throws IOException {
    return new SegmentFiles(this).list(Math.min(upperBoundOffset, logEndOffset));
  }

  @Override
  public Optional<SegmentFile> segmentFile(long baseOffset, long upperBoundOffset)
      throws IOException {
    int i = floor(baseOffset);
    return segments[i].baseOffset() == baseOffset && endOffset(i) > logStartOffset
        ? new SegmentFiles(this).file(i, Math.min(upperBoundOffset, logEndOffset))
        : Optional.empty();
  }

  @Override
  public List<SegmentFile> batches(long startOffset, long endOffset) throws IOException {
    return new SegmentFiles(this)
        .batches(Math.max(startOffset, logStartOffset), Math.min(endOffset, logEndOffset));
  }

  @Override
  public int latestLeaderEpoch() {
    return epochs.latestEpoch();
  }

  @Override
  public int confirmedEpoch() {
    return confirmedEpoch;
  }

  @Override
  public int epochAt(long offset) {
    return epochs.epochAt(offset);
  }

  @Override
  public EpochEnd endOffsetForEpoch(int leaderEpoch) {
    return epochs.endOf(leaderEpoch, logEndOffset);
  }

  @Override
  public long sizeBytes() {
    return sealedBytes + activeSizeBytes;
  }

  @Override
  public long offsetBoundOf(FileRegion records) throws IOException {
    int i = floor(records.firstBatchBaseOffset());
    return records instanceof SegmentRegion region && segments[i].channel().equals(region.channel())
        ? reader(i).offsetBoundAt((int) region.positionBytes() + region.sizeInBytes())
        : logEndOffset;
  }

  @Override
  public List<AbortedTransaction> abortedTransactions(long startOffset, long upperBoundOffset)
      throws IOException {
    for (LostRange loss : losses) {
      if (loss.undecidedOffset() < upperBoundOffset && startOffset < loss.firstOffset()) {
        requireDecided(loss, Math.max(startOffset, logStartOffset));
      }
    }
    List<TransactionIndex.Entry> entries = abortedEntries(startOffset, upperBoundOffset);
    List<AbortedTransaction> found = new ArrayList<>(entries.size());
    for (TransactionIndex.Entry entry : entries) {
      found.add(new AbortedTransaction(entry.producerId(), entry.firstOffset()));
    }
    return found;
  }

  /** A read that starts with an earlier batch ends before the transaction. */
  private void requireDecided(LostRange loss, long startOffset) throws IOException {
    long first = read(startOffset, 1, Long.MAX_VALUE, true).firstBatchBaseOffset();
    if (loss.leavesUndecided(Math.max(first, startOffset))) {
      throw new CorruptSegmentException(
          segments[floor(loss.firstOffset())],
          loss,
          "may have had the outcome of the transaction at offset " + loss.undecidedOffset());
    }
  }

  /** Returns the index entries of {@link #abortedTransactions}. */
  List<TransactionIndex.Entry> abortedEntries(long startOffset, long upperBoundOffset)
      throws IOException {
    List<TransactionIndex.Entry> found = new ArrayList<>();
    for (int i = floor(startOffset); i < segments.length; i++) {
      @Nullable TransactionIndex index = segments[i].transactions();
      try {
        if (index != null && index.collect(startOffset, upperBoundOffset, found)) {
          break;
        }
      } catch (TransactionIndex.CorruptIndexException corrupt) {
        throw new CorruptSegmentException(segments[i], corrupt);
      }
    }
    found.sort(Comparator.comparingLong(TransactionIndex.Entry::firstOffset));
    return found;
  }

  /**
   * Returns the index of the last segment that starts at or before an offset, or 0 if none does.
   */
  int floor(long offset) {
    int last = segments.length - 1;
    if (segments[last].baseOffset() <= offset) {
      return last;
    }
    int low = 0;
    int high = last - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (segments[middle].baseOffset() <= offset) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return Math.max(0, high);
  }

  SegmentReader reader(int i) throws IOException {
    Segment segment = segments[i];
    BatchVerifier.Expected expected =
        new BatchVerifier.Expected(epochs, compaction.compactedOffset(), endOffset(i));
    return i == segments.length - 1
        ? new SegmentReader(
            segment, activeSizeBytes, activeOffsets, activeTimes, hints(i), expected)
        : new SegmentReader(
            segment,
            segment.sizeBytes(),
            segment.verifiedIndex(SegmentIndex.Kind.OFFSET),
            null,
            hints(i),
            expected);
  }

  /**
   * Returns the hints of a segment. An outdated view gets private ones, because its offsets may
   * have other positions by now.
   */
  private PositionHints hints(int i) {
    // The order matters: a truncation marks the views first, and then replaces the hints.
    PositionHints shared = segments[i].hints();
    return isOutdated.get() ? new PositionHints() : shared;
  }

  private int sizeBytes(int i) {
    return i == segments.length - 1 ? activeSizeBytes : segments[i].sizeBytes();
  }

  /** Returns the exclusive end offset of a segment. */
  long endOffset(int i) {
    return i == segments.length - 1 ? logEndOffset : segments[i + 1].baseOffset();
  }

  @Override
  public String toString() {
    return "log from " + logStartOffset + " to " + logEndOffset + " in " + segments.length;
  }
}
