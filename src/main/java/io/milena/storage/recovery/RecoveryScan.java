package io.milena.storage.recovery;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.producer.ProducerReplay;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentIdentity;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import org.apache.kafka.common.TopicPartition;

/**
 * Validates every batch in a log's segments, after a crash or after corruption was detected.
 *
 * <p>Invalid or missing data at the end of the log that was never flushed is a torn write, and is
 * truncated. Any other invalid data was once written completely and is therefore corruption. Only
 * the affected batch is lost (see {@link CorruptBatch}), and the log continues after it.
 */
public final class RecoveryScan {

  /**
   * The facts about a log that are known before it is scanned.
   *
   * @param logStartOffset the offset below which nothing is lost
   * @param compactedOffset the offset up to which compaction may have left gaps
   * @param hasNoInnerGaps whether a release that rejects other gaps within a segment wrote the log
   * @param nowMs the wall-clock time at which producers are checked for expiration
   */
  public record Known(
      OpenState state,
      long logStartOffset,
      ManifestCheck manifest,
      long compactedOffset,
      boolean hasNoInnerGaps,
      long nowMs) {}

  private final NavigableMap<Long, Segment> segments;
  private final Known known;
  private final OpenState state;
  private final int indexIntervalBytes;
  private final long producerExpirationMs;
  private final ProducerStates producers;
  private final ProducerSnapshots snapshots;
  private final EpochScan epochs;
  private final RecoveryReport.Builder report;

  /**
   * Creates a scan.
   *
   * @param segments the log's segments; the scan removes those that it deletes
   * @param producers the producer state at the start of the scan
   */
  public RecoveryScan(
      NavigableMap<Long, Segment> segments,
      Known known,
      LogConfig config,
      ProducerStates producers,
      ProducerSnapshots snapshots,
      EpochScan epochs,
      RecoveryReport.Builder report) {
    this.segments = segments;
    this.known = known;
    this.state = known.state();
    this.indexIntervalBytes = config.indexIntervalBytes();
    this.producerExpirationMs = config.producerExpirationMs();
    this.producers = producers;
    this.snapshots = snapshots;
    this.epochs = epochs;
    this.report = report;
  }

  /**
   * Scans the segments from a base offset on.
   *
   * @param isResumed whether the first of them is scanned only after its current size
   */
  public void run(long from, boolean isResumed) throws IOException {
    boolean truncate = false;
    long nextOffset = -1;
    for (Segment segment : new ArrayList<>(segments.tailMap(from, true).values())) {
      int sizeBytes = (int) Files.size(segment.file());
      if (truncate || segment.baseOffset() < nextOffset) {
        if (!truncate && sizeBytes > 0) {
          quarantine(segment);
        }
        if (!truncate && (sizeBytes > 0 || offsetOfNext(segment) >= 0)) {
          // A power failure may have undone a truncation of the previous segment.
          onLoss(segment.baseOffset(), "the records from " + name(segment) + " on may be outdated");
        }
        report.deletedSegments++;
        report.truncatedBytes += sizeBytes;
        segments.remove(segment.baseOffset());
        segment.dispose();
        continue;
      }
      if (nextOffset >= 0) {
        // Only now is it certain that the previous segment does not become the active one.
        releaseIndexes(segments.lowerEntry(segment.baseOffset()).getValue());
        trimProducerState();
        takeSnapshot();
      }
      if (!isResumed || segment.baseOffset() != from) {
        segment.rewind();
      }
      scanAndCompare(segment, sizeBytes);
      nextOffset = segment.nextOffset();
      truncate = segment.sizeBytes() < sizeBytes;
      if (truncate) {
        report.truncatedBytes += sizeBytes - segment.sizeBytes();
        segment.trimFile();
      } else if (isFollowedByNewGap(segment)) {
        // The file system can persist the creation of a file before the data of an older one, which
        // then ends at a batch boundary and contains no invalid byte.
        String fault = name(segment) + " ends early, at offset " + nextOffset;
        truncate = !wasFlushed(segment) && !hasValidLaterSegment(segment);
        if (truncate) {
          report.faults.add(fault);
        } else {
          onLoss(nextOffset, fault);
        }
      }
      if (segments.higherKey(segment.baseOffset()) != null && !truncate) {
        segment.seal();
      }
    }
  }

  /** Writes the rebuilt indexes of a sealed segment, because those of a log may exceed the heap. */
  private static void releaseIndexes(Segment segment) throws IOException {
    try {
      segment.writeIndexes(true);
    } catch (IOException e) {
      if (!LogFailedException.isShortage(e)) {
        throw e;
      }
    }
  }

  /**
   * Discards what loading a snapshot here would omit too, so that the state does not grow with the
   * log: expired producers without an open transaction, and flushed transactions that have ended.
   */
  private void trimProducerState() {
    producers.removeExpired(known.nowMs(), producerExpirationMs);
    producers.onHighWatermark(Math.min(producers.endOffset(), state.recoveryPoint()));
  }

  /** Replaces the snapshot of a roll, so that a truncation need not replay the whole log. */
  private void takeSnapshot() throws IOException {
    try {
      snapshots.take(producers, false);
    } catch (IOException e) {
      if (!LogFailedException.isShortage(e)) {
        throw e;
      }
    }
  }

  /** Scans the rest of a segment, and reports a loss if it differs from the manifest. */
  private void scanAndCompare(Segment segment, int sizeBytes) throws IOException {
    long base = segment.baseOffset();
    int from = segment.sizeBytes();
    if (from < sizeBytes) {
      report.scannedSegments++;
      report.scannedBytes += sizeBytes - from;
    }
    int rangesBefore = report.corruptRanges.size();
    int wrongEpochsBefore = epochs.wrongEpochs();
    SegmentSummary listed = known.manifest().summary(base);
    if (listed != null) {
      if (SegmentIdentity.isReplaced(segment.channel(), listed.firstBatchCrc())) {
        onLoss(base, name(segment) + " has been replaced with another segment");
      }
      scan(segment, Math.min(listed.sizeBytes(), sizeBytes), sizeBytes);
      boolean hasRanges = report.corruptRanges.size() > rangesBefore;
      String fault = name(segment) + " does not have the batches that the manifest lists";
      // A shorter file that has all the listed offsets was not truncated.
      boolean isTruncated =
          sizeBytes < listed.sizeBytes()
              && (hasRanges || segment.nextOffset() < listed.nextOffset());
      if (isTruncated && base >= known.compactedOffset()) {
        if (!hasRanges) {
          onLoss(segment.nextOffset(), fault);
        }
      } else if (!known.manifest().allowsSize(base, sizeBytes)
          || !(hasRanges || segment.hasBatchesOf(listed))) {
        onLoss(base, fault);
      }
    }
    scan(segment, sizeBytes, sizeBytes);
    boolean isValid =
        report.corruptRanges.size() == rangesBefore
            && epochs.wrongEpochs() == wrongEpochsBefore
            && !epochs.endsInFutureEpoch();
    if (!isValid) {
      segment.forgetHeaderChecksum();
    }
    segment.onScanned(from, isValid, indexIntervalBytes);
  }

  private void onLoss(long offset, String fault) {
    report.onLoss(Math.max(offset, known.logStartOffset()), fault);
  }

  /** Returns whether records are missing after a segment, unless the manifest has the same gap. */
  private boolean isFollowedByNewGap(Segment segment) {
    long next = offsetOfNext(segment);
    return next > Math.max(segment.nextOffset(), known.logStartOffset())
        && !known.manifest().allowsGapBefore(next, known.compactedOffset())
        && !known.manifest().areNeighbors(segment.baseOffset(), next);
  }

  /** Returns whether the bytes after the scanned part of a segment must have been on disk. */
  private boolean wasFlushed(Segment segment) {
    SegmentSummary listed = known.manifest().summary(segment.baseOffset());
    return state.cleanShutdown()
        || segment.nextOffset() < state.recoveryPoint()
        || (listed != null
            && (segment.sizeBytes() < listed.sizeBytes()
                || !known.manifest().mayHaveGrown(segment.baseOffset())));
  }

  private static String name(Segment segment) {
    return String.valueOf(segment.file().getFileName());
  }

  /** Quarantines a segment that overlaps its predecessor, because it may hold other records. */
  private void quarantine(Segment segment) throws IOException {
    Path log = requireNonNull(segment.file().getParent());
    TopicPartition partition =
        requireNonNullElse(
            LogFiles.partitionOf(log.getFileName().toString()), new TopicPartition("unknown", 0));
    Path movedAside = log.resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
    Files.move(
        segment.file(), Files.createDirectory(movedAside).resolve(segment.file().getFileName()));
    AtomicFileWriter.syncDirectory(movedAside);
    AtomicFileWriter.syncDirectory(movedAside.getParent());
    report.faults.add(
        segment.file().getFileName()
            + " overlaps the previous segment and was moved to "
            + movedAside);
  }

  /**
   * Accepts valid and repairable batches until the segment has reached a position, or until a torn
   * write.
   */
  private void scan(Segment segment, int toPosition, int sizeBytes) throws IOException {
    BatchVerifier.Expected expected =
        new BatchVerifier.Expected(
            LeaderEpochHistory.EMPTY, // EpochScan compares the epochs.
            known.compactedOffset(),
            segment.baseOffset() + Integer.MAX_VALUE + 1L);
    while (segment.sizeBytes() < toPosition) {
      BatchScanner scanner =
          BatchScanner.verifying(segment.channel(), segment.sizeBytes(), sizeBytes);
      BatchVerifier verifier = new BatchVerifier(scanner, expected, segment.nextOffset());
      BatchHeader batch = verifier.next();
      while (batch != null && !overlapsNext(segment, batch, sizeBytes)) {
        applyBatch(segment, batch, scanner.producerBytes(), false);
        if (segment.sizeBytes() >= toPosition) {
          return;
        }
        batch = verifier.next();
      }
      BatchHeader rejected = verifier.rejected();
      String fault =
          batch == null
              ? String.valueOf(verifier.fault())
              : "base offset " + batch.baseOffset() + " is out of order";
      if (rejected != null && followsGap(segment, rejected, expected, sizeBytes)) {
        onLoss(segment.nextOffset(), name(segment) + ": " + fault);
        report.innerGapEnd = rejected.baseOffset();
        applyBatch(segment, rejected, scanner.producerBytes(), false);
      } else if (!repair(segment, expected, sizeBytes, fault)) {
        return;
      }
    }
  }

  /** Compaction leaves gaps before batches, but then the following batch has higher offsets. */
  private boolean overlapsNext(Segment segment, BatchHeader batch, int sizeBytes)
      throws IOException {
    if (batch.baseOffset() == segment.nextOffset()) {
      return false;
    }
    long following = offsetAfter(segment, segment.sizeBytes() + batch.sizeBytes(), sizeBytes);
    return following >= 0 && following < batch.nextOffset();
  }

  /** Returns whether a batch has an unexpected offset because the preceding records are missing. */
  private boolean followsGap(
      Segment segment, BatchHeader batch, BatchVerifier.Expected expected, int sizeBytes)
      throws IOException {
    long following = offsetAfter(segment, segment.sizeBytes() + batch.sizeBytes(), sizeBytes);
    return batch.baseOffset() > segment.nextOffset()
        && batch.nextOffset() <= expected.endOffset()
        && (following < 0 ? report.innerGapEnd > 0 : following >= batch.nextOffset());
  }

  /** Returns the offset that follows a position according to other evidence, or -1. */
  private long offsetAfter(Segment segment, int position, int sizeBytes) throws IOException {
    BatchHeader next = BatchScanner.headers(segment.channel(), position, sizeBytes).next();
    return next == null ? offsetAtEnd(segment, position) : next.baseOffset();
  }

  private long offsetAtEnd(Segment segment, int position) {
    SegmentSummary listed = known.manifest().summary(segment.baseOffset());
    return listed != null && position <= listed.sizeBytes()
        ? listed.nextOffset()
        : offsetOfNext(segment);
  }

  private void applyBatch(
      Segment segment, BatchHeader batch, ByteBuffer producerBytes, boolean isPlaceholder)
      throws IOException {
    segment.indexBatch(batch, indexIntervalBytes);
    report.foundSyncRequired |= batch.requiresSync();
    ProducerReplay.applyBatch(producers, segment, producerBytes, 0);
    SegmentSummary listed = known.manifest().summary(segment.baseOffset());
    boolean wasCorrupt =
        listed != null
            && listed.headerChecksum() == SegmentSummary.UNKNOWN
            && segment.sizeBytes() <= listed.sizeBytes();
    epochs.onBatch(batch, isPlaceholder || wasCorrupt);
  }

  /**
   * Repairs the invalid data after the valid part of a segment, or covers it with a placeholder.
   *
   * @return false if the data is a torn write, so that the log must be truncated here
   */
  private boolean repair(
      Segment segment, BatchVerifier.Expected expected, int sizeBytes, String fault)
      throws IOException {
    int position = segment.sizeBytes();
    long firstOffset = segment.nextOffset();
    FileChannel channel = segment.channel();
    try (Arena arena = Arena.ofConfined()) {
      CorruptBatch corrupt =
          new CorruptBatch(
              channel.map(FileChannel.MapMode.READ_ONLY, 0, sizeBytes, arena).asByteBuffer(),
              position,
              firstOffset);
      BatchHeader next = corrupt.next();
      long nextOffset = next == null ? offsetAtEnd(segment, sizeBytes) : next.baseOffset();
      boolean mayEndLog = known.hasNoInnerGaps() && firstOffset >= known.compactedOffset();
      boolean whole = corrupt.restore(nextOffset, expected, mayEndLog);
      if (!whole) {
        if (!wasFlushed(segment)
            && next == null
            && !corrupt.hasValidChecksum()
            && !hasValidLaterSegment(segment)) {
          report.faults.add(name(segment) + ": " + fault);
          return false;
        }
        if (nextOffset < 0) {
          nextOffset = Math.max(corrupt.claimedNextOffset(), state.recoveryPoint());
        }
        nextOffset =
            Math.max(
                firstOffset + 1, Math.min(nextOffset, segment.baseOffset() + Integer.MAX_VALUE));
        corrupt.span(
            nextOffset, epochs.likelyEpochAt(firstOffset), segment.maxTimestampSoFar(), producers);
      }
      BatchHeader mended = corrupt.writeTo(channel);
      applyBatch(segment, mended, corrupt.producerBytes(), !whole);
      if (whole) {
        report.faults.add(name(segment) + ": " + fault + ", which was repaired");
      } else {
        report.corruptRanges.add(
            new RecoveryReport.CorruptRange(
                segment.file(), position, mended.sizeBytes(), firstOffset, nextOffset, fault));
      }
      return true;
    }
  }

  /** Returns the base offset of the following segment, or -1 if there is none. */
  private long offsetOfNext(Segment segment) {
    Long next = segments.higherKey(segment.baseOffset());
    return next == null ? -1 : next;
  }

  private boolean hasValidLaterSegment(Segment segment) throws IOException {
    List<Segment> behind = List.copyOf(segments.tailMap(segment.baseOffset(), false).values());
    for (Segment each : behind) {
      if (BatchScanner.verifying(each.channel(), 0, each.sizeBytes()).next() != null) {
        return true;
      }
    }
    return false;
  }
}
