package io.milena.log.check;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.check.LogCondition.Finding;
import io.milena.storage.check.LogCondition.Kind;
import io.milena.storage.recovery.CorruptBatch;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentIndex;
import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one segment of a log that is not open: the checksum of every batch, and the consistency
 * of the indexes with the batches.
 */
final class SegmentCheck {

  private final Path directory;
  private final long baseOffset;
  private final Path file;
  private final List<Finding> findings = new ArrayList<>();

  long sizeBytes;
  long batches;
  long records;

  /** The size of the valid prefix of the file. */
  long validBytes;

  /** The exclusive end offset of the valid prefix. */
  long endOffset;

  /**
   * The exclusive end offset including batches after the corruption, or else {@link #endOffset}.
   */
  long knownEndOffset;

  /** Whether valid batches follow the corruption, which rules out a torn write from a crash. */
  boolean hasLaterBatches;

  /** A description of the problem after {@link #validBytes}, or null. */
  @Nullable String fault;

  LeaderEpochHistory epochs = LeaderEpochHistory.EMPTY;

  SegmentCheck(Path directory, long baseOffset) {
    this.directory = directory;
    this.baseOffset = baseOffset;
    this.file = LogFiles.file(directory, baseOffset, LogFiles.LOG);
    this.endOffset = baseOffset;
  }

  long baseOffset() {
    return baseOffset;
  }

  /** Returns the problems found in the indexes. */
  List<Finding> findings() {
    return findings;
  }

  void run() throws IOException {
    IndexCursor offsets = new IndexCursor(SegmentIndex.Kind.OFFSET, LogFiles.OFFSET_INDEX);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      sizeBytes = channel.size();
      BatchScanner scanner = BatchScanner.verifying(channel, 0, sizeBytes);
      for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
        if (batch.baseOffset() < baseOffset
            || batch.lastOffset() - baseOffset > Integer.MAX_VALUE) {
          fault = "base offset " + batch.baseOffset() + " is out of order";
          break;
        }
        batches++;
        records += batch.recordCount();
        epochs = epochs.with(batch.leaderEpoch(), batch.baseOffset());
        offsets.onBatch(scanner.position(), batch);
        validBytes = scanner.validEnd();
        endOffset = batch.nextOffset();
      }
      if (fault == null) {
        fault = scanner.fault();
      }
      knownEndOffset = endOffset;
      if (fault != null) {
        scanAfterCorruption(channel);
      }
    }
    offsets.finish();
    checkTimeIndex();
    checkTransactionIndex();
  }

  /**
   * Counts the valid batches after a corrupt one. Because its checksum is wrong, the corrupt
   * batch's own offsets are only trusted if they are consistent with its record count.
   */
  private void scanAfterCorruption(FileChannel channel) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      ByteBuffer mapped =
          channel.map(FileChannel.MapMode.READ_ONLY, 0, sizeBytes, arena).asByteBuffer();
      for (long at = validBytes; at < sizeBytes; ) {
        CorruptBatch corrupt = new CorruptBatch(mapped, (int) at, knownEndOffset);
        knownEndOffset = corrupt.claimedNextOffset();
        at += corrupt.sizeBytes();
        BatchScanner behind = BatchScanner.verifying(channel, at, sizeBytes);
        for (BatchHeader batch = behind.next(); batch != null; batch = behind.next()) {
          hasLaterBatches = true;
          batches++;
          records += batch.recordCount();
          knownEndOffset = Math.max(knownEndOffset, batch.nextOffset());
        }
        at = behind.validEnd();
      }
    }
  }

  private void checkTimeIndex() throws IOException {
    SegmentIndex times = read(SegmentIndex.Kind.TIME, LogFiles.TIME_INDEX);
    if (times != null && times.count() > 0 && fault == null) {
      long last = baseOffset + times.relativeOffset(times.count() - 1);
      if (last >= endOffset) {
        wrongIndex(LogFiles.TIME_INDEX, "it points at offset " + last + ", past the segment's end");
      }
    }
  }

  private void checkTransactionIndex() throws IOException {
    Path index = LogFiles.file(directory, baseOffset, LogFiles.TRANSACTION_INDEX);
    if (!Files.exists(index)) {
      return;
    }
    long last = baseOffset - 1;
    for (TransactionIndex.Entry entry : TransactionIndex.read(index)) {
      if (entry.lastOffset() <= last || entry.firstOffset() > entry.lastOffset()) {
        findings.add(
            new Finding(
                Kind.NOTE,
                index.getFileName().toString(),
                "entries after the transaction that ends at offset "
                    + last
                    + " are invalid; the next startup rebuilds them"));
        return;
      }
      last = entry.lastOffset();
    }
  }

  /** Reads and validates an index. Adds a finding and returns null if it is missing or corrupt. */
  private @Nullable SegmentIndex read(SegmentIndex.Kind kind, String suffix) throws IOException {
    Path index = LogFiles.file(directory, baseOffset, suffix);
    try {
      if (Files.size(index) % kind.entryBytes != 0) {
        wrongIndex(suffix, "its last entry is incomplete");
        return null;
      }
    } catch (NoSuchFileException e) {
      if (sizeBytes > 0) { // An empty segment has nothing to index.
        findings.add(
            new Finding(
                Kind.NOTE,
                index.getFileName().toString(),
                "missing: the next startup rebuilds it"));
      }
      return null;
    }
    SegmentIndex entries = SegmentIndex.read(kind, index);
    String wrong = entries.fault();
    if (wrong != null) {
      wrongIndex(suffix, wrong);
      return null;
    }
    return entries;
  }

  private void wrongIndex(String suffix, String description) {
    findings.add(
        new Finding(
            Kind.SIDE_FILE,
            LogFiles.file(directory, baseOffset, suffix).getFileName().toString(),
            description + ": the index is corrupt"));
  }

  /** Iterates over the offset index in step with the batches. */
  private final class IndexCursor {
    private final @Nullable SegmentIndex entries;
    private final String suffix;
    private int next;
    private boolean wrong;

    IndexCursor(SegmentIndex.Kind kind, String suffix) throws IOException {
      this.suffix = suffix;
      this.entries = read(kind, suffix);
    }

    void onBatch(long position, BatchHeader batch) {
      if (entries == null || wrong || next == entries.count()) {
        return;
      }
      long entryPosition = entries.position(next);
      if (entryPosition > position) {
        return;
      }
      long offset = baseOffset + entries.relativeOffset(next);
      if (entryPosition < position || offset < batch.baseOffset() || offset > batch.lastOffset()) {
        wrong = true;
        wrongIndex(
            suffix,
            "entry " + next + " incorrectly maps offset " + offset + " to byte " + entryPosition);
      }
      next++;
    }

    void finish() {
      if (entries != null && !wrong && fault == null && next < entries.count()) {
        wrongIndex(suffix, "entry " + next + " points past the end of the log file");
      }
    }
  }
}
