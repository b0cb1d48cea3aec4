package io.milena.storage.check;

import io.milena.common.files.AtomicFileWriter;
import io.milena.log.LogLoader;
import io.milena.log.PartitionMetadataFile;
import io.milena.log.check.SegmentCheck;
import io.milena.storage.CheckpointFile;
import io.milena.storage.CompactionStateFile;
import io.milena.storage.LogDirectory;
import io.milena.storage.check.LogCondition.Finding;
import io.milena.storage.check.LogCondition.Kind;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.producer.ProducerSnapshots.CorruptSnapshotException;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;

/**
 * Verifies all files of a log that is not open, and reports problems without modifying anything. It
 * uses the checkpoints in the parent directory if they exist, so it also works on a copy of a
 * single log.
 */
public final class LogCheck {

  private final Path directory;
  private final List<Finding> findings = new ArrayList<>();
  private final List<SegmentCheck> segments = new ArrayList<>();

  private boolean cleanShutdown;
  private long recoveryPoint;
  private boolean compacted;

  private LogCheck(Path directory) {
    this.directory = directory;
  }

  /**
   * Checks one log.
   *
   * @param directory the log's directory, named {@code <topic>-<partition>}
   * @throws LogFailedException if the log cannot be read
   */
  public static LogCondition check(Path directory) {
    try {
      return new LogCheck(directory.toAbsolutePath().normalize()).run();
    } catch (IOException e) {
      throw LogFailedException.of(directory, "checking it", e);
    }
  }

  /** Returns the logs in a log directory, sorted by name. */
  public static List<Path> logsIn(Path directory) {
    List<Path> logs = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, Files::isDirectory)) {
      entries.forEach(entry -> {
        if (isLog(entry)) {
          logs.add(entry);
        }
      });
    } catch (IOException e) {
      throw LogFailedException.of(directory, "listing its logs", e);
    }
    logs.sort(null);
    return logs;
  }

  /** Returns whether a directory has the name of a partition's log. */
  public static boolean isLog(Path directory) {
    Path name = directory.getFileName();
    return name != null && LogFiles.partitionOf(name.toString()) != null;
  }

  private LogCondition run() throws IOException {
    readCheckpoints();
    SortedSet<Long> baseOffsets = list();
    LeaderEpochHistory epochs = LeaderEpochHistory.EMPTY;
    long endOffset = baseOffsets.isEmpty() ? 0 : baseOffsets.first();
    long knownEndOffset = Math.max(endOffset, recoveryPoint);
    boolean isCorrupt = false;
    for (long baseOffset : baseOffsets) {
      SegmentCheck segment = new SegmentCheck(directory, baseOffset);
      segment.run();
      segments.add(segment);
      if (!isCorrupt) {
        checkGap(endOffset, baseOffset);
        for (LeaderEpochHistory.Entry entry : segment.epochs.entries()) {
          epochs = epochs.with(entry.epoch(), entry.startOffset());
        }
        endOffset = Math.max(endOffset, segment.endOffset);
      }
      knownEndOffset = Math.max(knownEndOffset, segment.knownEndOffset);
      findings.addAll(segment.findings());
      if (segment.fault != null) {
        isCorrupt |= onFault(segment, baseOffset == baseOffsets.last());
      }
    }
    if (!isCorrupt && endOffset < recoveryPoint) {
      lost(endOffset, recoveryPoint, "they were flushed, but the log ends before them");
    }
    checkEpochs(epochs);
    checkSnapshots();
    checkTopicId();
    return new LogCondition(
        directory,
        baseOffsets.isEmpty() ? 0 : baseOffsets.first(),
        endOffset,
        Math.max(endOffset, knownEndOffset),
        segments.size(),
        segments.stream().mapToLong(segment -> segment.sizeBytes).sum(),
        segments.stream().mapToLong(segment -> segment.batches).sum(),
        segments.stream().mapToLong(segment -> segment.records).sum(),
        epochs,
        findings);
  }

  /** Reads this log's entries from the checkpoints in the parent directory, if they exist. */
  private void readCheckpoints() throws IOException {
    compacted = Files.exists(directory.resolve(CompactionStateFile.NAME));
    Path above = directory.getParent();
    Path name = directory.getFileName();
    TopicPartition partition = name == null ? null : LogFiles.partitionOf(name.toString());
    if (above == null || partition == null) {
      return;
    }
    cleanShutdown = Files.exists(above.resolve(LogDirectory.CLEAN_SHUTDOWN));
    recoveryPoint =
        CheckpointFile.readOffsets(above.resolve(LogDirectory.RECOVERY_POINTS))
            .getOrDefault(partition, 0L);
    // Kafka and earlier builds list their compacted logs in this file instead.
    compacted |=
        CheckpointFile.readOffsets(above.resolve("cleaner-offset-checkpoint"))
            .containsKey(partition);
  }

  private SortedSet<Long> list() throws IOException {
    TreeSet<Long> baseOffsets = new TreeSet<>();
    List<String> others = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        long offset = LogFiles.offsetOf(name);
        if (offset >= 0 && name.endsWith(LogFiles.LOG)) {
          baseOffsets.add(offset);
        } else {
          others.add(name);
        }
      }
    }
    others.sort(null);
    for (String name : others) {
      long offset = LogFiles.offsetOf(name);
      boolean index =
          name.endsWith(LogFiles.OFFSET_INDEX)
              || name.endsWith(LogFiles.TIME_INDEX)
              || name.endsWith(LogFiles.TRANSACTION_INDEX);
      if (offset >= 0 && index && !baseOffsets.contains(offset)) {
        note(name, "an index without its log file, which is missing or was deleted");
      } else if (name.endsWith(LogFiles.DELETED)
          || name.endsWith(LogFiles.CLEANED)
          || name.endsWith(LogFiles.SWAP)
          || name.endsWith(AtomicFileWriter.TEMPORARY_SUFFIX)) {
        note(name, "leftover file: the next startup completes or removes it");
      }
    }
    return baseOffsets;
  }

  private void checkGap(long endOffset, long nextBase) {
    if (segments.size() > 1 && nextBase > endOffset) {
      if (compacted) {
        note(
            "",
            "no segment has offsets "
                + endOffset
                + " to "
                + (nextBase - 1)
                + ": removed by compaction");
      } else {
        lost(endOffset, nextBase, "no segment contains them; compaction can also cause such gaps");
      }
    }
  }

  /**
   * Reports an invalid batch. Returns true for corruption, and false for an unflushed torn write.
   */
  private boolean onFault(SegmentCheck segment, boolean last) {
    String name = LogFiles.prefix(segment.baseOffset()) + LogFiles.LOG;
    long behind = segment.sizeBytes - segment.validBytes;
    if (last && !cleanShutdown && !segment.hasLaterBatches && segment.endOffset >= recoveryPoint) {
      note(
          name,
          segment.fault
              + "; this data was never flushed: the next startup automatically truncates these "
              + behind
              + " bytes");
      return false;
    }
    findings.add(
        new Finding(
            Kind.CORRUPT,
            name,
            segment.fault
                + "; the valid records end at offset "
                + segment.endOffset
                + ", followed by "
                + behind
                + " more bytes"));
    return true;
  }

  private void checkEpochs(LeaderEpochHistory fromBatches) {
    LeaderEpochHistory saved;
    try {
      saved = CheckpointFile.readEpochs(directory.resolve(LogLoader.EPOCHS_FILE));
    } catch (IOException e) {
      findings.add(
          new Finding(Kind.SIDE_FILE, LogLoader.EPOCHS_FILE, String.valueOf(e.getMessage())));
      return;
    }
    for (LeaderEpochHistory.Entry entry : fromBatches.entries()) {
      // The file may lack epochs that started after the last flush, and retention moves start
      // offsets.
      int known = saved.epochAt(entry.startOffset());
      if (known != entry.epoch()
          && (known > entry.epoch() || entry.startOffset() < recoveryPoint)) {
        findings.add(
            new Finding(
                Kind.SIDE_FILE,
                LogLoader.EPOCHS_FILE,
                "it has leader epoch "
                    + known
                    + " at offset "
                    + entry.startOffset()
                    + ", but the batch has epoch "
                    + entry.epoch()));
        return;
      }
    }
  }

  private void checkSnapshots() throws IOException {
    for (long offset : ProducerSnapshots.open(directory).offsets()) {
      String name = LogFiles.prefix(offset) + LogFiles.PRODUCER_SNAPSHOT;
      try {
        ProducerSnapshots.decode(Files.readAllBytes(directory.resolve(name)));
      } catch (CorruptSnapshotException e) {
        findings.add(
            new Finding(Kind.SIDE_FILE, name, "corrupt producer snapshot: " + e.getMessage()));
      }
    }
  }

  private void checkTopicId() {
    try {
      if (PartitionMetadataFile.read(directory).isEmpty()) {
        note(PartitionMetadataFile.NAME, "missing: the topic is identified by name only");
      }
    } catch (IOException e) {
      findings.add(
          new Finding(
              Kind.LOST,
              PartitionMetadataFile.NAME,
              e.getMessage() + "; 'bin/milena topics describe' shows a topic's id"));
    }
  }

  private void lost(long from, long to, String reason) {
    findings.add(
        new Finding(
            Kind.LOST, "", "offsets " + from + " to " + (to - 1) + " are missing: " + reason));
  }

  private void note(String file, String description) {
    findings.add(new Finding(Kind.NOTE, file, description));
  }
}
