package io.milena.storage.segment;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.SegmentIndex.Kind;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Describes the first bytes of a segment, and the index entries for them. The manifest of a log
 * stores a summary of each segment.
 *
 * @param nextOffset the offset after the last batch, or the base offset if there is none
 * @param headerChecksum the sum of {@link #checksumOf} over the batches, or {@link #UNKNOWN}. It
 *     protects the base offsets where compaction has left gaps.
 * @param firstBatchCrc the {@link SegmentIdentity}, or {@link #UNKNOWN}
 * @param maxTimestampMs the largest timestamp, or a negative value if there is none
 * @param damage the ranges that recovery has found to be invalid, in their order
 */
public record SegmentSummary(
    long baseOffset,
    long nextOffset,
    int sizeBytes,
    long headerChecksum,
    long firstBatchCrc,
    long maxTimestampMs,
    Entries offsets,
    Entries times,
    Entries aborted,
    List<DamagedRange> damage) {

  /** A checksum that is not known, for example because recovery has found a corrupt range. */
  public static final long UNKNOWN = Long.MIN_VALUE;

  private static final long ODD_MULTIPLIER = 0x9e3779b97f4a7c15L;

  /**
   * A range of a segment that does not have the batches that were written there. Readers fail at
   * its offsets and can continue after it. Both ends are exclusive.
   *
   * @param firstOffset the offset after the preceding batch
   */
  public record DamagedRange(int position, int endPosition, long firstOffset, long nextOffset) {}

  /** The number of entries in an index, and their checksum. */
  public record Entries(int count, int checksum) {

    /** An index without entries. */
    public static final Entries NONE = new Entries(0, 0);
  }

  /** Returns a summary that only states that a segment exists. */
  public static SegmentSummary empty(long baseOffset) {
    return new SegmentSummary(
        baseOffset,
        baseOffset,
        0,
        0,
        UNKNOWN,
        Long.MIN_VALUE,
        Entries.NONE,
        Entries.NONE,
        Entries.NONE,
        List.of());
  }

  /** Returns the summary of the offset index or of the time index. */
  Entries index(Kind kind) {
    return kind == Kind.OFFSET ? offsets : times;
  }

  /** Encodes the summary for the manifest. */
  public void write(BytesWriter out) {
    LongStream.of(baseOffset, nextOffset, sizeBytes, headerChecksum, firstBatchCrc, maxTimestampMs)
        .forEach(out::number);
    for (Entries index : List.of(offsets, times, aborted)) {
      out.number(index.count());
      out.number(index.checksum());
    }
    out.list(
        damage,
        range ->
            LongStream.of(range.position, range.endPosition, range.firstOffset, range.nextOffset)
                .forEach(out::number));
  }

  /** Decodes the result of {@link #write}. */
  public static SegmentSummary read(BytesReader in) {
    return new SegmentSummary(
        in.number(),
        in.number(),
        in.int32(),
        in.number(),
        in.number(),
        in.number(),
        new Entries(in.int32(), in.int32()),
        new Entries(in.int32(), in.int32()),
        new Entries(in.int32(), in.int32()),
        List.copyOf(
            in.list(() -> new DamagedRange(in.int32(), in.int32(), in.number(), in.number()))));
  }

  /** Returns whether a damaged range now starts with a valid batch, so that it must be scanned. */
  public boolean hasRepairedRange(Supplier<FileChannel> log, BatchVerifier.Expected expected)
      throws IOException {
    for (DamagedRange range : damage) {
      BatchScanner batches =
          BatchScanner.sharingBuffer(log.get(), range.position, range.endPosition);
      if (new BatchVerifier(batches, expected, range.firstOffset).next() != null) {
        return true;
      }
    }
    return false;
  }

  /** Summarizes a segment that compaction has just written as {@code .cleaned} files. */
  public static SegmentSummary ofCleaned(Path directory, long baseOffset) throws IOException {
    Path log = cleaned(directory, baseOffset, LogFiles.LOG);
    try (FileChannel channel = FileChannel.open(log, StandardOpenOption.READ)) {
      long nextOffset = baseOffset;
      long checksum = 0;
      SegmentIdentity identity = SegmentIdentity.EMPTY;
      long maxTimestampMs = Long.MIN_VALUE;
      BatchScanner scanner = BatchScanner.allHeaders(channel, 0, channel.size());
      for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
        identity = identity.with(batch, scanner.position());
        nextOffset = batch.nextOffset();
        checksum += checksumOf(batch);
        maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestamp());
      }
      if (scanner.fault() != null) {
        throw new IOException(log + ": " + scanner.fault());
      }
      return new SegmentSummary(
          baseOffset,
          nextOffset,
          (int) scanner.validEnd(),
          checksum,
          identity.crc(),
          maxTimestampMs,
          SegmentIndex.summaryOf(
              Kind.OFFSET, cleaned(directory, baseOffset, LogFiles.OFFSET_INDEX)),
          SegmentIndex.summaryOf(Kind.TIME, cleaned(directory, baseOffset, LogFiles.TIME_INDEX)),
          TransactionIndex.summaryOf(
              cleaned(directory, baseOffset, LogFiles.TRANSACTION_INDEX), Integer.MAX_VALUE),
          List.of());
    }
  }

  /** Returns whether a log file starts with the summarized batches. It reads all their headers. */
  public boolean matches(FileChannel log) throws IOException {
    return headerChecksum == UNKNOWN || checksumOf(log, 0, sizeBytes) == headerChecksum;
  }

  /**
   * Returns the index files in a log's directory that do not have the summarized entries.
   *
   * @param mayHaveGrown whether an index may have further entries
   */
  public List<Path> wrongIndexes(Path directory, boolean mayHaveGrown) throws IOException {
    List<Path> wrong = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      Path file = LogFiles.file(directory, baseOffset, kind.extension);
      if (!SegmentIndex.matches(kind, file, index(kind), mayHaveGrown)) {
        wrong.add(file);
      }
    }
    Path file = LogFiles.file(directory, baseOffset, LogFiles.TRANSACTION_INDEX);
    int count = mayHaveGrown ? aborted.count() : Integer.MAX_VALUE;
    if (!TransactionIndex.summaryOf(file, count).equals(aborted)) {
      wrong.add(file);
    }
    return wrong;
  }

  private static Path cleaned(Path directory, long baseOffset, String kind) {
    return LogFiles.file(directory, baseOffset, kind + LogFiles.CLEANED);
  }

  /** Returns the term of a batch in the header checksum. A truncation subtracts it again. */
  public static long checksumOf(BatchHeader batch) {
    return mix(mix(mix(0, batch.baseOffset()), batch.lastOffsetDelta()), batch.crc());
  }

  /** Returns the header checksum of a range of a file, or {@link #UNKNOWN} if it is malformed. */
  static long checksumOf(FileChannel channel, int from, int to) throws IOException {
    long checksum = 0;
    BatchScanner scanner = BatchScanner.allHeaders(channel, from, to);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      checksum += checksumOf(batch);
    }
    return scanner.fault() == null ? checksum : UNKNOWN;
  }

  /** Adds a value to a hash. Each step is reversible, so one changed value changes the result. */
  static long mix(long hash, long value) {
    long product = (hash + value + 1) * ODD_MULTIPLIER;
    return product ^ (product >>> Integer.SIZE);
  }
}
