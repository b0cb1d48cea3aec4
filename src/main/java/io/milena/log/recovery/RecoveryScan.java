package io.milena.log.recovery;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.milena.files.AtomicFileWriter;
import io.milena.log.batch.BatchHeader;
import io.milena.log.batch.LogConfig;
import io.milena.log.producer.ProducerReplay;
import io.milena.log.producer.ProducerStates;
import io.milena.log.segment.BatchScanner;
import io.milena.log.segment.LeaderEpochHistory;
import io.milena.log.segment.LogFiles;
import io.milena.log.segment.Segment;
import io.milena.log.segment.SegmentReader;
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
import org.jspecify.annotations.Nullable;

/**
 * Reads the segments of a log from end to end and checks every batch, after a crash or where damage
 * was met.
 *
 * <p>What is not sound at the end of the log, and was never flushed, is the torn end that a crash
 * leaves: it is cut off. Anything else was written whole and is damage: it costs its own batch, see
 * {@link DamagedBatch}, and the log goes on behind it.
 */
public final class RecoveryScan {

  private final NavigableMap<Long, Segment> segments;
  private final OpenState state;
  private final int indexIntervalBytes;
  private final ProducerStates producers;
  private final RecoveryReport.Builder report;
  private LeaderEpochHistory epochs;

  /**
   * @param segments of the log; those that are cut off are taken out
   * @param producers as they were where the scan begins
   */
  public RecoveryScan(
      NavigableMap<Long, Segment> segments,
      OpenState state,
      LogConfig config,
      ProducerStates producers,
      LeaderEpochHistory epochs,
      RecoveryReport.Builder report) {
    this.segments = segments;
    this.state = state;
    this.indexIntervalBytes = config.indexIntervalBytes();
    this.producers = producers;
    this.epochs = epochs;
    this.report = report;
  }

  /**
   * Scans the segments from a base offset on.
   *
   * @param checkedEnd end of what has been checked of the first, or its base offset
   * @return the leader epochs, with those that only batches name
   */
  public LeaderEpochHistory run(long from, long checkedEnd) throws IOException {
    boolean cut = false;
    long nextOffset = -1;
    for (Segment segment : new ArrayList<>(segments.tailMap(from, true).values())) {
      int sizeBytes = (int) Files.size(segment.file());
      if (cut || segment.baseOffset() < nextOffset) {
        if (!cut && sizeBytes > 0) {
          quarantine(segment);
        }
        report.deletedSegments++;
        report.cutBytes += sizeBytes;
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
      cut = segment.sizeBytes() < sizeBytes;
      if (cut) {
        report.cutBytes += sizeBytes - segment.sizeBytes();
        segment.trimFile();
      }
      segment.seal();
    }
    return epochs;
  }

  /** Quarantines a segment that overlaps its predecessor, because it may hold other records. */
  private void quarantine(Segment segment) throws IOException {
    Path log = requireNonNull(segment.file().getParent());
    TopicPartition partition =
        requireNonNullElse(
            LogFiles.partitionOf(log.getFileName().toString()), new TopicPartition("unknown", 0));
    Path aside = log.resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
    Files.move(segment.file(), Files.createDirectory(aside).resolve(segment.file().getFileName()));
    AtomicFileWriter.syncDirectory(aside);
    AtomicFileWriter.syncDirectory(aside.getParent());
    report.faults.add(
        segment.file().getFileName() + " overlaps the previous segment and was moved to " + aside);
  }

  /** Forgets what is to be checked of a segment; returns the offset where that begins. */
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
   * Takes in what is sound or can be mended behind what a segment accounts for; returns the offset
   * behind it.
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
        note(segment, batch, scanner.producerBytes());
      } else {
        batch = mend(segment, nextOffset, sizeBytes, String.valueOf(fault));
        if (batch == null) {
          return nextOffset;
        }
        scanner = BatchScanner.verifying(channel, segment.sizeBytes(), sizeBytes);
      }
      nextOffset = batch.nextOffset();
    }
    return nextOffset;
  }

  /** What is wrong with the offsets of a batch that is sound otherwise, or null. */
  private @Nullable String misplaced(
      Segment segment, BatchHeader batch, long nextOffset, int sizeBytes) throws IOException {
    boolean fits =
        batch.baseOffset() >= nextOffset
            && batch.lastOffset() - segment.baseOffset() <= Integer.MAX_VALUE;
    if (fits && batch.baseOffset() > nextOffset) {
      // Compaction leaves such gaps; but then what follows lies behind it.
      long end = (long) segment.sizeBytes() + batch.sizeBytes();
      BatchHeader next = BatchScanner.headers(segment.channel(), end, sizeBytes).next();
      long following = next == null ? offsetOfNext(segment) : next.baseOffset();
      fits = following < 0 || following >= batch.nextOffset();
    }
    return fits ? null : "base offset " + batch.baseOffset() + " does not belong here";
  }

  private void note(Segment segment, BatchHeader batch, ByteBuffer producerBytes)
      throws IOException {
    segment.noteBatch(batch, indexIntervalBytes);
    report.foundSyncRequired |= batch.requiresSync();
    ProducerReplay.note(producers, segment, producerBytes, 0);
    epochs = epochs.agreeingWith(batch.leaderEpoch(), batch.baseOffset());
    if (batch.leaderEpoch() > epochs.latestEpoch()) {
      epochs = epochs.with(batch.leaderEpoch(), batch.baseOffset());
    }
  }

  /**
   * Deals with what is wrong behind the sound part of a segment.
   *
   * @return the batch that stands there now, or null where the log ends
   */
  private @Nullable BatchHeader mend(Segment segment, long firstOffset, int sizeBytes, String fault)
      throws IOException {
    int position = segment.sizeBytes();
    FileChannel channel = segment.channel();
    try (Arena arena = Arena.ofConfined()) {
      DamagedBatch damaged =
          new DamagedBatch(
              channel.map(FileChannel.MapMode.READ_ONLY, 0, sizeBytes, arena).asByteBuffer(),
              position,
              firstOffset);
      BatchHeader next = damaged.next();
      long nextOffset = next == null ? offsetOfNext(segment) : next.baseOffset();
      boolean whole = damaged.restore(nextOffset);
      if (!whole) {
        boolean wasOnDisk = state.cleanShutdown() || firstOffset < state.recoveryPoint();
        if (!wasOnDisk && next == null && !isSoundBehind(segment)) {
          report.faults.add(segment.file().getFileName() + ": " + fault);
          return null;
        }
        if (nextOffset < 0) {
          nextOffset = Math.max(damaged.claimedNextOffset(), state.recoveryPoint());
        }
        nextOffset =
            Math.clamp(nextOffset, firstOffset + 1, segment.baseOffset() + Integer.MAX_VALUE);
        damaged.span(
            nextOffset, epochs.epochAt(firstOffset), segment.maxTimestampSoFar(), producers);
      }
      BatchHeader mended = damaged.writeTo(channel);
      note(segment, mended, damaged.producerBytes());
      if (whole) {
        report.faults.add(segment.file().getFileName() + ": " + fault + ", which was put right");
      } else {
        report.damages.add(
            new RecoveryReport.Damage(
                segment.file(), position, mended.sizeBytes(), firstOffset, nextOffset, fault));
      }
      return mended;
    }
  }

  /** Base offset of the segment after one, or -1. */
  private long offsetOfNext(Segment segment) {
    Long next = segments.higherKey(segment.baseOffset());
    return next == null ? -1 : next;
  }

  private boolean isSoundBehind(Segment segment) throws IOException {
    List<Segment> behind = List.copyOf(segments.tailMap(segment.baseOffset(), false).values());
    for (Segment each : behind) {
      if (BatchScanner.verifying(each.channel(), 0, each.sizeBytes()).next() != null) {
        return true;
      }
    }
    return false;
  }
}
