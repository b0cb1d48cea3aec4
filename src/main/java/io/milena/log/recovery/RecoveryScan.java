package io.milena.log.recovery;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.producer.ProducerReplay;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.recovery.CorruptBatch;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentReader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Validates every batch in a log's segments, after a crash or after corruption was detected.
 *
 * <p>Invalid or missing data at the end of the log that was never flushed is a torn write, and is
 * truncated. Any other invalid data was once written completely and is therefore corruption. Only
 * the affected batch is lost (see {@link CorruptBatch}), and the log continues after it.
 */
public final class RecoveryScan {

  private final NavigableMap<Long, Segment> segments;
  private final OpenState state;
  private final int indexIntervalBytes;
  private final long compactedOffset;
  private final ProducerStates producers;
  private final RecoveryReport.Builder report;
  private LeaderEpochHistory epochs;

  /**
   * Creates a scan.
   *
   * @param segments the log's segments; the scan removes those that it deletes
   * @param compactedOffset the offset up to which compaction may have left gaps
   * @param producers the producer state at the start of the scan
   */
  public RecoveryScan(
      NavigableMap<Long, Segment> segments,
      OpenState state,
      LogConfig config,
      long compactedOffset,
      ProducerStates producers,
      LeaderEpochHistory epochs,
      RecoveryReport.Builder report) {
    this.segments = segments;
    this.state = state;
    this.indexIntervalBytes = config.indexIntervalBytes();
    this.compactedOffset = compactedOffset;
    this.producers = producers;
    this.epochs = epochs;
    this.report = report;
  }

  /**
   * Scans the segments from a base offset on.
   *
   * @param checkedEnd the end of the already validated part of the first segment, or its base
   *     offset
   * @return the leader epoch history, including the epochs that were only found in batches
   */
  public LeaderEpochHistory run(long from, long checkedEnd) throws IOException {
    boolean truncate = false;
    long nextOffset = -1;
    for (Segment segment : new ArrayList<>(segments.tailMap(from, true).values())) {
      int sizeBytes = (int) Files.size(segment.file());
      if (truncate || segment.baseOffset() < nextOffset) {
        if (!truncate && sizeBytes > 0) {
          quarantine(segment);
        }
        report.deletedSegments++;
        report.truncatedBytes += sizeBytes;
        segments.remove(segment.baseOffset());
        segment.dispose();
        continue;
      }
      nextOffset = rewind(segment, checkedEnd);
      if (segment.sizeBytes() < sizeBytes) {
        report.scannedSegments++;
        report.scannedBytes += sizeBytes - segment.sizeBytes();
      }
      nextOffset = scan(segment, nextOffset, sizeBytes);
      truncate = segment.sizeBytes() < sizeBytes;
      if (truncate) {
        report.truncatedBytes += sizeBytes - segment.sizeBytes();
        segment.trimFile();
      } else if (hasLostUnflushedEnd(segment, nextOffset)) {
        truncate = !hasValidLaterSegment(segment);
        report.faults.add(segment.file().getFileName() + " ends early, at offset " + nextOffset);
        if (!truncate && report.firstMissingOffset.isEmpty()) {
          report.firstMissingOffset = OptionalLong.of(nextOffset);
        }
      }
      segment.seal();
      segment.flushTransactions(); // The scan has rewritten entries below the recovery point.
    }
    return epochs;
  }

  /**
   * Returns whether a segment ends before the next one begins, because the machine crashed before
   * the segment was flushed. The file system can persist the creation of a file before the data of
   * an older one, which then ends at a batch boundary and contains no invalid byte.
   *
   * @param nextOffset the offset after the segment's last batch
   */
  private boolean hasLostUnflushedEnd(Segment segment, long nextOffset) {
    long explainedUpTo = Math.max(compactedOffset, state.logStartOffset());
    return nextOffset >= state.recoveryPoint()
        && offsetOfNext(segment) > Math.max(nextOffset, explainedUpTo);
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
   * Resets a segment's state for the part to validate, and returns the first offset of that part.
   */
  private static long rewind(Segment segment, long checkedEnd) throws IOException {
    if (checkedEnd <= segment.baseOffset()) {
      segment.rewind();
      return segment.baseOffset();
    }
    SegmentReader reader =
        new SegmentReader(segment, segment.sizeBytes(), segment.offsetIndex(), segment.timeIndex());
    segment.rewindTo(reader.positionOf(checkedEnd), checkedEnd);
    return checkedEnd;
  }

  /**
   * Scans the rest of a segment, accepting valid and repairable batches. Returns the offset after
   * the last accepted batch.
   */
  private long scan(Segment segment, long firstOffset, int sizeBytes) throws IOException {
    if (segment.sizeBytes() >= sizeBytes) {
      return firstOffset;
    }
    FileChannel channel = segment.channel();
    BatchScanner scanner = BatchScanner.verifying(channel, segment.sizeBytes(), sizeBytes);
    long nextOffset = firstOffset;
    while (segment.sizeBytes() < sizeBytes) {
      BatchHeader batch = scanner.next();
      String fault =
          batch == null ? scanner.fault() : misplaced(segment, batch, nextOffset, sizeBytes);
      if (batch != null && fault == null) {
        applyBatch(segment, batch, scanner.producerBytes());
      } else {
        batch = repair(segment, nextOffset, sizeBytes, String.valueOf(fault));
        if (batch == null) {
          return nextOffset;
        }
        scanner = BatchScanner.verifying(channel, segment.sizeBytes(), sizeBytes);
      }
      nextOffset = batch.nextOffset();
    }
    return nextOffset;
  }

  /**
   * Returns a description of the problem if an otherwise valid batch has wrong offsets, or null.
   */
  private @Nullable String misplaced(
      Segment segment, BatchHeader batch, long nextOffset, int sizeBytes) throws IOException {
    boolean fits =
        batch.baseOffset() >= nextOffset
            && batch.lastOffset() - segment.baseOffset() <= Integer.MAX_VALUE;
    if (fits && batch.baseOffset() > nextOffset) {
      // Compaction leaves gaps like this, but then the following batch must have higher offsets.
      long end = (long) segment.sizeBytes() + batch.sizeBytes();
      BatchHeader next = BatchScanner.headers(segment.channel(), end, sizeBytes).next();
      long following = next == null ? offsetOfNext(segment) : next.baseOffset();
      fits = following < 0 || following >= batch.nextOffset();
    }
    return fits ? null : "base offset " + batch.baseOffset() + " is out of order";
  }

  private void applyBatch(Segment segment, BatchHeader batch, ByteBuffer producerBytes)
      throws IOException {
    segment.indexBatch(batch, indexIntervalBytes);
    report.foundSyncRequired |= batch.requiresSync();
    ProducerReplay.applyBatch(producers, segment, producerBytes, 0);
    epochs = epochs.agreeingWith(batch.leaderEpoch(), batch.baseOffset());
    if (batch.leaderEpoch() > epochs.latestEpoch()) {
      epochs = epochs.with(batch.leaderEpoch(), batch.baseOffset());
    }
  }

  /**
   * Handles the invalid data after the valid part of a segment.
   *
   * @return the repaired or placeholder batch, or null if the log must be truncated here
   */
  private @Nullable BatchHeader repair(
      Segment segment, long firstOffset, int sizeBytes, String fault) throws IOException {
    int position = segment.sizeBytes();
    FileChannel channel = segment.channel();
    try (Arena arena = Arena.ofConfined()) {
      CorruptBatch corrupt =
          new CorruptBatch(
              channel.map(FileChannel.MapMode.READ_ONLY, 0, sizeBytes, arena).asByteBuffer(),
              position,
              firstOffset);
      BatchHeader next = corrupt.next();
      long nextOffset = next == null ? offsetOfNext(segment) : next.baseOffset();
      boolean whole = corrupt.restore(nextOffset);
      if (!whole) {
        boolean wasOnDisk = state.cleanShutdown() || firstOffset < state.recoveryPoint();
        if (!wasOnDisk && next == null && !hasValidLaterSegment(segment)) {
          report.faults.add(segment.file().getFileName() + ": " + fault);
          return null;
        }
        if (nextOffset < 0) {
          nextOffset = Math.max(corrupt.claimedNextOffset(), state.recoveryPoint());
        }
        nextOffset =
            Math.clamp(nextOffset, firstOffset + 1, segment.baseOffset() + Integer.MAX_VALUE);
        corrupt.span(
            nextOffset, epochs.epochAt(firstOffset), segment.maxTimestampSoFar(), producers);
      }
      BatchHeader mended = corrupt.writeTo(channel);
      applyBatch(segment, mended, corrupt.producerBytes());
      if (whole) {
        report.faults.add(segment.file().getFileName() + ": " + fault + ", which was repaired");
      } else {
        report.corruptRanges.add(
            new RecoveryReport.CorruptRange(
                segment.file(), position, mended.sizeBytes(), firstOffset, nextOffset, fault));
      }
      return mended;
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
