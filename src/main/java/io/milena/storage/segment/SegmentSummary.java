package io.milena.storage.segment;

import io.milena.storage.batch.BatchHeader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes the first bytes of a segment, and the index entries for them. The manifest of a log
 * stores a summary of each segment.
 *
 * @param nextOffset the offset after the last batch, or the base offset if there is none
 * @param headerChecksum the sum of {@link #checksumOf} over the batches, or {@link #UNKNOWN}. It
 *     protects the base offsets where compaction has left gaps.
 * @param firstBatchCrc the {@link SegmentIdentity}, or {@link #UNKNOWN}
 * @param maxTimestampMs the largest timestamp, or a negative value if there is none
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
    Entries aborted) {

  /** A checksum that is not known, for example because recovery has found a corrupt range. */
  public static final long UNKNOWN = Long.MIN_VALUE;

  private static final long ODD_MULTIPLIER = 0x9e3779b97f4a7c15L;

  /** The multiplicative inverse of {@link #ODD_MULTIPLIER} modulo 2^64. */
  private static final long INVERSE_MULTIPLIER = 0xf1de83e19937733dL;

  /** The number of entries in an index, and their checksum. */
  public record Entries(int count, int checksum) {

    /** An index without entries. */
    public static final Entries NONE = new Entries(0, 0);
  }

  /** Returns a summary that only states that a segment exists. */
  public static SegmentSummary empty(long baseOffset) {
    return identifying(baseOffset, UNKNOWN);
  }

  /** Returns a summary that only states the {@link SegmentIdentity}. */
  public static SegmentSummary identifying(long baseOffset, long firstBatchCrc) {
    return new SegmentSummary(
        baseOffset,
        baseOffset,
        0,
        0,
        firstBatchCrc,
        Long.MIN_VALUE,
        Entries.NONE,
        Entries.NONE,
        Entries.NONE);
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
      Path offsets = cleaned(directory, baseOffset, LogFiles.OFFSET_INDEX);
      Path times = cleaned(directory, baseOffset, LogFiles.TIME_INDEX);
      Path aborted = cleaned(directory, baseOffset, LogFiles.TRANSACTION_INDEX);
      return new SegmentSummary(
          baseOffset,
          nextOffset,
          (int) scanner.validEnd(),
          checksum,
          identity.crc(),
          maxTimestampMs,
          SegmentIndex.read(SegmentIndex.Kind.OFFSET, offsets).summary(),
          SegmentIndex.read(SegmentIndex.Kind.TIME, times).summary(),
          TransactionIndex.summaryOf(TransactionIndex.read(aborted)));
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
    for (SegmentIndex.Kind kind : SegmentIndex.Kind.values()) {
      boolean isOffsets = kind == SegmentIndex.Kind.OFFSET;
      Path file =
          LogFiles.file(
              directory, baseOffset, isOffsets ? LogFiles.OFFSET_INDEX : LogFiles.TIME_INDEX);
      SegmentIndex index =
          Files.exists(file) ? SegmentIndex.read(kind, file) : SegmentIndex.empty(kind);
      Entries listed = isOffsets ? offsets : times;
      if (mayHaveGrown ? index.prefix(listed) == null : !index.summary().equals(listed)) {
        wrong.add(file);
      }
    }
    Path file = LogFiles.file(directory, baseOffset, LogFiles.TRANSACTION_INDEX);
    List<TransactionIndex.Entry> entries =
        Files.exists(file) ? TransactionIndex.read(file) : List.of();
    int count = mayHaveGrown ? Math.min(entries.size(), aborted.count()) : entries.size();
    if (!TransactionIndex.summaryOf(entries.subList(0, count)).equals(aborted)) {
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

  /** Returns the base offset with which a batch would have a given {@link #checksumOf term}. */
  public static long baseOffsetFor(BatchHeader batch, long term) {
    return unmix(unmix(unmix(term, batch.crc()), batch.lastOffsetDelta()), 0);
  }

  /** Returns one argument of {@link #mix}, given the result and the other argument. */
  private static long unmix(long hash, long value) {
    return (hash ^ (hash >>> Integer.SIZE)) * INVERSE_MULTIPLIER - value - 1;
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
