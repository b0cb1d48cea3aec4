package io.milena.storage.compaction;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Atomically replaces segments with their compacted version. After a crash at any step, {@link
 * #recover} leaves either all the old segments or the new one.
 *
 * <ol>
 *   <li>The new segment is written and synced as {@code .cleaned} files. Recovery deletes these.
 *   <li>{@link #commit} renames them to {@code .swap} files, the log file last. The swap is
 *       committed once the {@code .log.swap} file exists. Before that, recovery deletes all the new
 *       files.
 *   <li>The caller renames the old segments to {@code .deleted} or deletes them.
 *   <li>{@link #finish} gives the {@code .swap} files their final names, the log file last. After a
 *       crash, {@link #recover} repeats steps 3 and 4.
 * </ol>
 *
 * <p>Steps 2 to 4 run on the log's owner thread. The protocol and file names are the same as
 * Kafka's.
 */
public final class SegmentSwap {

  /**
   * The file types in renaming order. The log file is last, because its rename is the commit point.
   */
  private static final List<String> KINDS =
      List.of(LogFiles.OFFSET_INDEX, LogFiles.TIME_INDEX, LogFiles.TRANSACTION_INDEX, LogFiles.LOG);

  /** Removes the log file of a replaced segment from its directory, by deleting or moving it. */
  @FunctionalInterface
  public interface Removal {
    /** Removes the file. An exception aborts the recovery, which can be repeated. */
    void remove(Path logFile) throws IOException;
  }

  private SegmentSwap() {}

  /** Returns whether a file name indicates an interrupted swap that requires {@link #recover}. */
  public static boolean isUnfinished(String fileName) {
    return LogFiles.offsetOf(fileName) >= 0
        && (fileName.endsWith(LogFiles.CLEANED) || fileName.endsWith(LogFiles.SWAP));
  }

  /** Commits the {@code .cleaned} segment with the given base offset. */
  public static void commit(Path directory, long baseOffset) throws IOException {
    commit(directory, baseOffset, () -> {});
  }

  /**
   * Commits a segment, with a test hook.
   *
   * @param beforeEachStep lets a test simulate a crash before any step
   */
  public static void commit(Path directory, long baseOffset, Runnable beforeEachStep)
      throws IOException {
    for (String kind : KINDS) {
      if (kind.equals(LogFiles.LOG)) {
        // The renamed indexes must be durable before the rename that commits the swap.
        AtomicFileWriter.syncDirectory(directory);
      }
      beforeEachStep.run();
      move(directory, baseOffset, kind + LogFiles.CLEANED, kind + LogFiles.SWAP);
    }
    AtomicFileWriter.syncDirectory(directory);
  }

  /** Renames the committed segment to its final names. The old segments must have been removed. */
  public static void finish(Path directory, long baseOffset) throws IOException {
    finish(directory, baseOffset, () -> {});
  }

  /**
   * Finishes a swap, with a test hook.
   *
   * @param beforeEachStep lets a test simulate a crash before any step
   */
  public static void finish(Path directory, long baseOffset, Runnable beforeEachStep)
      throws IOException {
    for (String kind : KINDS) {
      if (kind.equals(LogFiles.LOG)) {
        AtomicFileWriter.syncDirectory(directory);
      }
      beforeEachStep.run();
      move(directory, baseOffset, kind + LogFiles.SWAP, kind);
    }
    beforeEachStep.run();
    Path transactions = LogFiles.file(directory, baseOffset, LogFiles.TRANSACTION_INDEX);
    if (Files.exists(transactions) && Files.size(transactions) == 0) {
      Files.delete(transactions);
    }
    AtomicFileWriter.syncDirectory(directory);
  }

  /** Deletes the {@code .cleaned} files that an unfinished compaction left for a segment. */
  static void deleteCleaned(Path directory, long baseOffset) throws IOException {
    for (String kind : KINDS) {
      Files.deleteIfExists(LogFiles.file(directory, baseOffset, kind + LogFiles.CLEANED));
    }
  }

  /**
   * Completes committed swaps and deletes all other files left by compaction. Must be called before
   * the log is opened.
   *
   * @param endOffsets the end of the range that a new segment replaces according to the manifest,
   *     by its base offset
   * @return the base offsets of the segments that this call swapped in
   */
  public static List<Long> recover(Path directory, Map<Long, Long> endOffsets, Removal removal)
      throws IOException {
    List<Long> committed = new ArrayList<>();
    for (Path file : list(directory)) {
      String name = file.getFileName().toString();
      long baseOffset = LogFiles.offsetOf(name);
      if (baseOffset < 0) {
        continue;
      }
      if (name.endsWith(LogFiles.CLEANED)) {
        Files.delete(file);
      } else if (name.endsWith(LogFiles.LOG + LogFiles.SWAP)) {
        committed.add(baseOffset);
      }
    }
    committed.sort(null);
    for (long baseOffset : committed) {
      Path swap = LogFiles.file(directory, baseOffset, LogFiles.LOG + LogFiles.SWAP);
      Long end = endOffsets.get(baseOffset);
      removeReplaced(
          directory, baseOffset, end == null ? endOffset(swap, baseOffset) : end, removal);
      finish(directory, baseOffset);
    }
    for (Path file : list(directory)) {
      String name = file.getFileName().toString();
      if (name.endsWith(LogFiles.SWAP) && LogFiles.offsetOf(name) >= 0) {
        Files.delete(file);
      }
    }
    AtomicFileWriter.syncDirectory(directory);
    return committed;
  }

  /**
   * Removes the old segments that the new one covers. A trailing old segment whose records were all
   * compacted away remains if the log has no manifest. Its records are superseded but valid, and
   * the next compaction removes them again.
   */
  private static void removeReplaced(
      Path directory, long baseOffset, long endOffset, Removal removal) throws IOException {
    for (Path file : list(directory)) {
      String name = file.getFileName().toString();
      long offset = LogFiles.offsetOf(name);
      boolean ofSegment = KINDS.stream().anyMatch(name::endsWith);
      // The new indexes may have their final names already; finish() replaces the rest.
      boolean replaced =
          (offset > baseOffset && offset < endOffset)
              || (offset == baseOffset && name.endsWith(LogFiles.LOG));
      if (replaced && name.endsWith(LogFiles.LOG)) {
        removal.remove(file);
      } else if (replaced && ofSegment) {
        Files.delete(file);
      }
    }
  }

  /** Returns the offset after the last well-formed batch of a log file. */
  private static long endOffset(Path logFile, long baseOffset) throws IOException {
    long endOffset = baseOffset;
    try (FileChannel channel = FileChannel.open(logFile, StandardOpenOption.READ)) {
      BatchScanner scanner = BatchScanner.verifying(channel, 0, channel.size());
      for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
        endOffset = batch.nextOffset();
      }
    }
    return endOffset;
  }

  private static void move(Path directory, long baseOffset, String from, String to)
      throws IOException {
    Path source = LogFiles.file(directory, baseOffset, from);
    if (Files.exists(source)) {
      Files.move(
          source,
          LogFiles.file(directory, baseOffset, to),
          StandardCopyOption.ATOMIC_MOVE,
          StandardCopyOption.REPLACE_EXISTING);
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
      stream.forEach(files::add);
    }
    return files;
  }
}
