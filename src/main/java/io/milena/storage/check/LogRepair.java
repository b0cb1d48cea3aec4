package io.milena.storage.check;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.CheckpointFile;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogLoader;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.check.LogCondition.Finding;
import io.milena.storage.check.LogCondition.Kind;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.recovery.ManifestCheck;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Repairs a log that is not open. It deletes corrupt auxiliary files, which the next startup
 * rebuilds from the records, and optionally truncates the log at the first corrupt batch. The
 * truncated records are quarantined, because an outdated manifest can make valid ones seem corrupt.
 */
public final class LogRepair {

  private final Path directory;
  private final List<String> done = new ArrayList<>();
  private @Nullable Path swapQuarantine;

  private LogRepair(Path directory) {
    this.directory = directory;
  }

  /**
   * Repairs the problems that a check has found.
   *
   * @param found the result of a {@link LogCheck} that has just run
   * @param truncate whether the log may be truncated, which removes all records from {@link
   *     LogCondition#endOffset()} on; otherwise corrupt records are left in place
   * @return one sentence for each action taken
   * @throws LogFailedException if a file cannot be modified
   */
  public static List<String> repair(LogCondition found, boolean truncate) {
    LogRepair repair = new LogRepair(found.directory());
    try {
      if (truncate && found.has(Kind.CORRUPT)) {
        repair.truncate(found);
      }
      repair.removeSideFiles(found);
      AtomicFileWriter.syncDirectory(found.directory());
      return List.copyOf(repair.done);
    } catch (IOException e) {
      throw LogFailedException.of(found.directory(), "repairing it", e);
    }
  }

  private void removeSideFiles(LogCondition found) throws IOException {
    for (Finding finding : found.findings()) {
      if (finding.kind() != Kind.SIDE_FILE) {
        continue;
      }
      if (finding.file().equals(LogLoader.EPOCHS_FILE)) {
        CheckpointFile.writeEpochs(directory.resolve(finding.file()), found.epochs());
        LogFiles.force(directory.resolve(finding.file()));
        done.add("rebuilt " + finding.file() + " from the records");
      } else if (Files.deleteIfExists(directory.resolve(finding.file()))) {
        done.add("removed " + finding.file() + ": the next startup rebuilds it from the records");
      }
    }
  }

  private void truncate(LogCondition found) throws IOException {
    long end = found.endOffset();
    Path manifest = directory.resolve(LogManifest.NAME);
    // The check has read the log as it is after the recovery of an interrupted compaction.
    new ManifestCheck(LogManifest.read(manifest))
        .recoverSwaps(directory, LogFiles.names(directory), this::quarantineReplaced);
    List<Long> baseOffsets = baseOffsets();
    List<Long> removed =
        baseOffsets.stream().filter(base -> base >= end && base > found.startOffset()).toList();
    List<Long> kept = baseOffsets.subList(0, baseOffsets.size() - removed.size());
    Path quarantine = createQuarantine();
    if (!kept.isEmpty()) {
      copySegment(kept.getLast(), quarantine); // This comes first, because it needs disk space.
    }
    // Without a manifest, the next startup rebuilds all indexes and reports no loss at the end.
    Files.deleteIfExists(manifest);
    AtomicFileWriter.syncDirectory(directory);
    for (long baseOffset : removed.reversed()) {
      moveSegment(baseOffset, quarantine);
    }
    if (!kept.isEmpty()) {
      truncateSegment(kept.getLast(), end);
    }
    done.add("quarantined the original segments in " + quarantine);
    lowerCheckpoint(LogDirectory.RECOVERY_POINTS, end);
    lowerCheckpoint(LogDirectory.HIGH_WATERMARKS, end);
  }

  /** Keeps a segment that a swap replaces, because the swap may be corrupt. */
  private void quarantineReplaced(Path logFile) throws IOException {
    if (swapQuarantine == null) {
      swapQuarantine = createQuarantine();
      done.add(
          "quarantined the segments that an interrupted compaction replaces in " + swapQuarantine);
    }
    moveDurably(logFile, swapQuarantine);
  }

  /**
   * Lowers a checkpoint in the parent directory so that it does not exceed the truncated log's end.
   */
  private void lowerCheckpoint(String name, long end) throws IOException {
    Path above = directory.getParent();
    TopicPartition partition = LogFiles.partitionOf(directory.getFileName().toString());
    if (above == null || partition == null) {
      return;
    }
    Path file = above.resolve(name);
    Map<TopicPartition, Long> offsets = CheckpointFile.readOffsets(file);
    if (offsets.getOrDefault(partition, 0L) > end) {
      offsets.put(partition, end);
      CheckpointFile.writeOffsets(file, offsets);
    }
  }

  private List<Long> baseOffsets() throws IOException {
    List<Long> baseOffsets = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + LogFiles.LOG)) {
      for (Path file : files) {
        long offset = LogFiles.offsetOf(file.getFileName().toString());
        if (offset >= 0) {
          baseOffsets.add(offset);
        }
      }
    }
    baseOffsets.sort(null);
    return baseOffsets;
  }

  private Path createQuarantine() throws IOException {
    String name = directory.getFileName().toString();
    // A copy of a log can have any name.
    TopicPartition partition =
        Objects.requireNonNullElse(LogFiles.partitionOf(name), new TopicPartition(name, 0));
    Path quarantine =
        directory
            .toAbsolutePath()
            .resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
    Files.createDirectory(quarantine);
    AtomicFileWriter.syncDirectory(quarantine.getParent());
    return quarantine;
  }

  private void copySegment(long baseOffset, Path quarantine) throws IOException {
    Path copy = LogFiles.file(quarantine, baseOffset, LogFiles.LOG);
    try (InputStream segment =
        Files.newInputStream(LogFiles.file(directory, baseOffset, LogFiles.LOG))) {
      Files.copy(segment, copy);
      LogFiles.force(copy);
      AtomicFileWriter.syncDirectory(quarantine);
    } catch (IOException failure) {
      LogFiles.deleteRecursively(quarantine); // The records are still in the log.
      throw failure;
    }
  }

  /** Moves the log file last, so that an interrupted repair finds the segment again. */
  private void moveSegment(long baseOffset, Path quarantine) throws IOException {
    deleteIndexes(baseOffset);
    Path moved = moveDurably(LogFiles.file(directory, baseOffset, LogFiles.LOG), quarantine);
    done.add("removed " + moved.getFileName() + " with " + Files.size(moved) + " bytes");
  }

  private static Path moveDurably(Path file, Path quarantine) throws IOException {
    Path moved = Files.move(file, quarantine.resolve(file.getFileName()));
    LogFiles.force(moved);
    AtomicFileWriter.syncDirectory(quarantine);
    return moved;
  }

  private void truncateSegment(long baseOffset, long end) throws IOException {
    Path file = LogFiles.file(directory, baseOffset, LogFiles.LOG);
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long sizeBytes = channel.size();
      BatchScanner scanner = BatchScanner.headers(channel, 0, sizeBytes);
      long validBytes = 0;
      for (long next = baseOffset; next < end; ) {
        BatchHeader batch = scanner.next();
        if (batch == null || batch.nextOffset() > end) {
          break;
        }
        next = batch.nextOffset();
        validBytes = scanner.validEnd();
      }
      if (validBytes < sizeBytes) {
        channel.truncate(validBytes);
        channel.force(true);
        deleteIndexes(baseOffset);
        done.add(
            "truncated %s from %d to %d bytes"
                .formatted(file.getFileName(), sizeBytes, validBytes));
      }
    }
  }

  private void deleteIndexes(long baseOffset) throws IOException {
    for (String kind :
        List.of(LogFiles.OFFSET_INDEX, LogFiles.TIME_INDEX, LogFiles.TRANSACTION_INDEX)) {
      Files.deleteIfExists(LogFiles.file(directory, baseOffset, kind));
    }
  }
}
