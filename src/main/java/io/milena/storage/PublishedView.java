package io.milena.storage;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogView;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.jspecify.annotations.Nullable;

/**
 * The view that {@link PartitionLog} publishes. It consists of the segments and of how much of the
 * active segment is written and indexed. The segment array is in offset order with the active
 * segment last. It is never empty or modified, and views share it until the segments change.
 */
final class PublishedView implements LogView {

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
  private final CompactionState compaction;
  private final long firstLostOffset;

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
      CompactionState compaction,
      long firstLostOffset,
      AtomicBoolean isOutdated) {
    this.isOutdated = isOutdated;
    this.firstLostOffset = firstLostOffset;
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
        checkGap(i, budget != null);
        continue;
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
   * Checks that a read may skip the offsets from the last batch of a segment to its end.
   *
   * @param isForClient whether the read must fail even if the records can never be restored.
   *     Followers and coordinators continue in that case, because they cannot seek past the gap.
   * @throws CorruptSegmentException if the records are lost, and were not removed by compaction
   */
  private void checkGap(int i, boolean isForClient) throws IOException {
    boolean isLost = i < segments.length - 1 && !mayEndWithGap(i);
    if (isLost && (isForClient || !segments[i].precedesPermanentGap())) {
      throw new CorruptSegmentException(
          segments[i], "the offsets after it up to " + (endOffset(i) - 1) + " are missing");
    }
  }

  /** Returns whether compaction, and no loss, explains a gap at the end of a segment. */
  boolean mayEndWithGap(int i) {
    return endOffset(i) <= Math.min(compaction.compactedOffset(), firstLostOffset);
  }

  /** Fails if records are lost between a segment and the next one, within a range of offsets. */
  void requireNoGapAfter(int i, long from, long bound) throws IOException {
    SegmentSummary summary = segments[i].summary();
    if (summary != null && Math.max(summary.nextOffset(), from) < Math.min(endOffset(i), bound)) {
      checkGap(i, true);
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
    bytes -= estimate(first, from);
    // Without an index the bound's position is unknown, and too low an estimate delays readers.
    if (bound < endOffset(last) && offsetsInHeap(last) != null) {
      bytes -= sizeBytes(last) - estimate(last, bound);
    }
    return Math.max(1, bytes);
  }

  /**
   * Estimates the file position of an offset without I/O, from the nearest lower hint or index
   * entry.
   */
  private int estimate(int i, long offset) {
    Segment segment = segments[i];
    SegmentIndex offsets = offsetsInHeap(i);
    int entry = offsets == null ? -1 : offsets.floorByOffset(offset - segment.baseOffset());
    int position =
        offsets == null || entry < 0 ? 0 : Math.clamp(offsets.position(entry), 0, sizeBytes(i));
    PositionHints.Hint hint = segment.hints().floor(offset, sizeBytes(i));
    return hint == null ? position : Math.max(position, hint.position());
  }

  private @Nullable SegmentIndex offsetsInHeap(int i) {
    return i == segments.length - 1 ? activeOffsets : segments[i].offsetIndexIfInHeap();
  }

  @Override
  public Optional<TimestampedOffset> offsetForTimestamp(long timestampMs, long upperBoundOffset)
      throws IOException {
    long bound = Math.min(upperBoundOffset, logEndOffset);
    for (int i = floor(logStartOffset); i < segments.length; i++) {
      SegmentReader reader = reader(i);
      if (segments[i].baseOffset() >= bound) {
        break;
      }
      if (i == segments.length - 1 || newestIndexed(reader) >= timestampMs) {
        TimestampedOffset found = reader.firstAtOrAfter(timestampMs, logStartOffset, bound);
        if (found != null) {
          return Optional.of(found);
        }
      }
      requireNoGapAfter(i, logStartOffset, bound);
    }
    return Optional.empty();
  }

  /** Returns an upper bound of the timestamps. There is none if the index is missing or corrupt. */
  private static long newestIndexed(SegmentReader sealed) {
    SegmentIndex times = sealed.times();
    return times.count() == 0 ? Long.MAX_VALUE : times.timestamp(times.count() - 1);
  }

  @Override
  public Optional<TimestampedOffset> maxTimestamp(long upperBoundOffset) throws IOException {
    long bound = Math.min(upperBoundOffset, logEndOffset);
    long from = logStartOffset;
    Optional<TimestampedOffset> inFirst = Optional.empty();
    SegmentReader first = reader(floor(from));
    SegmentReader.Located boundary = first.find(from);
    if (boundary != null && boundary.header().baseOffset() < from) {
      // The log starts inside this batch, so its header also covers deleted records.
      if (boundary.header().lastOffset() < bound) {
        inFirst = newestRecord(first, boundary);
      }
      from = boundary.header().nextOffset();
    }
    Optional<TimestampedOffset> inOthers = maxTimestamp(from, bound);
    return inOthers.isEmpty()
            || (inFirst.isPresent() && inFirst.get().timestampMs() >= inOthers.get().timestampMs())
        ? inFirst
        : inOthers;
  }

  private Optional<TimestampedOffset> maxTimestamp(long from, long bound) throws IOException {
    SegmentReader.Located best = null;
    SegmentReader holder = null;
    for (int i = floor(from); i < segments.length && segments[i].baseOffset() < bound; i++) {
      requireNoGapAfter(i, from, bound);
      SegmentReader reader = reader(i);
      if (best != null
          && i < segments.length - 1
          && newestIndexed(reader) <= best.header().maxTimestamp()) {
        continue;
      }
      SegmentReader.Located batch = reader.maxTimestampBatch(from, bound);
      if (batch != null
          && (best == null || batch.header().maxTimestamp() > best.header().maxTimestamp())) {
        best = batch;
        holder = reader;
      }
    }
    return best == null || holder == null ? Optional.empty() : newestRecord(holder, best);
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
    List<AbortedTransaction> found = new ArrayList<>();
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
    found.sort(java.util.Comparator.comparingLong(AbortedTransaction::firstOffset));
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
            segment.offsetIndex(),
            segment.timeIndex(),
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
