package io.milena.storage.check;

import io.milena.storage.CheckpointFile;
import io.milena.storage.CompactionStateFile;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogLoader;
import io.milena.storage.PartitionMetadataFile;
import io.milena.storage.check.LogCondition.Finding;
import io.milena.storage.check.LogCondition.Kind;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.producer.ProducerSnapshots.CorruptSnapshotException;
import io.milena.storage.recovery.EpochScan;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.recovery.ManifestCheck;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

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
  private long logStartOffset;
  private long compactedOffset;
  private @Nullable LogManifest manifest;

  /** The first offset that is corrupt, or {@code Long.MAX_VALUE}. */
  private long corruptOffset = Long.MAX_VALUE;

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
    readManifest();
    ManifestCheck listed = new ManifestCheck(manifest);
    NavigableMap<Long, Path> files = listed.segmentFiles(directory, list());
    NavigableSet<Long> baseOffsets = files.navigableKeySet();
    LeaderEpochHistory savedEpochs = readEpochs();
    EpochScan epochScan = new EpochScan(manifest, null, savedEpochs, 0, OpenState.ANY_EPOCH);
    long endOffset = baseOffsets.isEmpty() ? 0 : baseOffsets.first();
    long flushedEnd = Math.max(recoveryPoint, manifest == null ? 0 : manifest.endOffset());
    long knownEndOffset = Math.max(endOffset, flushedEnd);
    for (Map.Entry<Long, Path> file : files.entrySet()) {
      long baseOffset = file.getKey();
      if (corruptOffset == Long.MAX_VALUE) {
        checkGap(endOffset, baseOffset, listed);
      }
      SegmentCheck segment =
          checkSegment(
              file.getValue(), baseOffset, baseOffsets.higher(baseOffset), listed, epochScan);
      endOffset = Math.max(endOffset, segment.endOffset);
      knownEndOffset = Math.max(knownEndOffset, segment.knownEndOffset);
    }
    epochScan
        .firstSuspect()
        .ifPresent(offset ->
            corrupt(offset, "", "the batch at offset " + offset + " has a wrong leader epoch"));
    if (corruptOffset == Long.MAX_VALUE && endOffset < flushedEnd) {
      lost(endOffset, flushedEnd, "they were flushed, but the log ends before them");
    }
    checkLosses(baseOffsets, listed);
    endOffset = Math.min(endOffset, corruptOffset);
    LeaderEpochHistory epochs = epochScan.history().truncatedToEnd(endOffset);
    if (savedEpochs != null) {
      checkEpochs(savedEpochs, epochs.truncatedFromStart(logStartOffset).truncatedToEnd(endOffset));
    }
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

  private SegmentCheck checkSegment(
      Path batches,
      long baseOffset,
      @Nullable Long nextBase,
      ManifestCheck listed,
      EpochScan epochs)
      throws IOException {
    SegmentCheck segment = new SegmentCheck(baseOffset);
    segments.add(segment);
    String name = String.valueOf(batches.getFileName());
    long end = nextBase == null ? baseOffset + Integer.MAX_VALUE + 1L : nextBase;
    SegmentSummary summary = listed.summary(baseOffset);
    try (FileChannel channel = FileChannel.open(batches, StandardOpenOption.READ)) {
      segment.run(
          channel,
          new BatchVerifier.Expected(LeaderEpochHistory.EMPTY, compactedOffset, end),
          epochs);
      if (segment.fault != null) {
        boolean isListed = summary != null && segment.validBytes < summary.sizeBytes();
        onFault(segment, name, nextBase == null && !isListed);
      }
      // Outside the compacted part, a missing end is reported as a gap.
      if (summary != null
          && (baseOffset < compactedOffset
              || (segment.fault == null && segment.sizeBytes >= summary.sizeBytes()))
          && !(listed.allowsSize(baseOffset, segment.sizeBytes) && summary.matches(channel))) {
        corrupt(baseOffset, name, "it does not have the batches that the manifest lists");
      }
    }
    if (summary != null && !name.endsWith(LogFiles.SWAP)) {
      for (Path index : summary.wrongIndexes(directory, listed.mayHaveGrown(baseOffset))) {
        String file = String.valueOf(index.getFileName());
        findings.add(
            Files.exists(index)
                ? new Finding(Kind.SIDE_FILE, file, "the index does not match its checksum")
                : new Finding(Kind.NOTE, file, "missing: the next startup rebuilds it"));
      }
    }
    return segment;
  }

  /** Reads the manifest, and the compaction state from it or else from its own file. */
  private void readManifest() throws IOException {
    Path file = directory.resolve(LogManifest.NAME);
    manifest = LogManifest.read(file);
    if (manifest == null && Files.exists(file)) {
      note(LogManifest.NAME, "corrupt: the next startup verifies the whole log and rebuilds it");
    }
    CompactionState copy = CompactionStateFile.read(directory);
    if (ManifestCheck.predatesCompaction(manifest, copy, directory, logStartOffset)) {
      manifest = null;
      findings.add(
          new Finding(
              Kind.LOST,
              LogManifest.NAME,
              "it predates a compaction, so it is unknown whether records are missing"));
    }
    CompactionState state = manifest == null ? copy : manifest.compaction();
    if (state == null) {
      findings.add(new Finding(Kind.LOST, CompactionStateFile.NAME, "it cannot be parsed"));
    } else {
      compactedOffset = Math.max(compactedOffset, state.compactedOffset());
      if (!state.equals(copy)) {
        note(CompactionStateFile.NAME, "it differs from the manifest, from which it is rebuilt");
      }
    }
  }

  /** Reports the losses that only the manifest shows. */
  private void checkLosses(NavigableSet<Long> baseOffsets, ManifestCheck listed) {
    RecoveryReport.Builder report = new RecoveryReport.Builder();
    listed.reportLosses(baseOffsets, logStartOffset, report);
    if (!report.faults.isEmpty() && findings.stream().noneMatch(each -> each.kind() == Kind.LOST)) {
      long offset = report.firstMissingOffset.orElseThrow();
      findings.add(
          new Finding(
              Kind.LOST,
              "",
              "records are lost from offset " + offset + " on: " + report.faults.getLast()));
    }
  }

  /** Reads this log's entries from the checkpoints in the parent directory, if they exist. */
  private void readCheckpoints() throws IOException {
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
    logStartOffset =
        CheckpointFile.readOffsets(above.resolve(LogDirectory.LOG_START_OFFSETS))
            .getOrDefault(partition, 0L);
    // Kafka and earlier builds list their compacted logs in this file instead.
    compactedOffset =
        CheckpointFile.readOffsets(above.resolve("cleaner-offset-checkpoint"))
            .getOrDefault(partition, 0L);
  }

  private NavigableSet<Long> list() throws IOException {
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
      if (offset >= 0 && LogFiles.isIndex(name) && !baseOffsets.contains(offset)) {
        note(name, "an index without its log file, which is missing or was deleted");
      } else if (LogLoader.isLeftover(name)
          || name.endsWith(LogFiles.CLEANED)
          || name.endsWith(LogFiles.SWAP)) {
        note(name, "leftover file: the next startup completes or removes it");
      }
    }
    return baseOffsets;
  }

  private void checkGap(long endOffset, long nextBase, ManifestCheck listed) {
    if (!segments.isEmpty() && nextBase > endOffset) {
      if (listed.allowsGapBefore(nextBase, compactedOffset)) {
        note(
            "",
            "no segment has offsets "
                + endOffset
                + " to "
                + (nextBase - 1)
                + ": removed by compaction");
      } else {
        lost(endOffset, nextBase, "no segment contains them");
      }
    }
  }

  /**
   * Reports an invalid batch.
   *
   * @param mayBeTorn whether it is in the last segment, after the part that the manifest lists
   */
  private void onFault(SegmentCheck segment, String name, boolean mayBeTorn) {
    long behind = segment.sizeBytes - segment.validBytes;
    if (mayBeTorn
        && !cleanShutdown
        && !segment.hasLaterBatches
        && segment.endOffset >= recoveryPoint) {
      note(
          name,
          "%s; this data was never flushed: the next startup automatically truncates these %d bytes"
              .formatted(segment.fault, behind));
    } else {
      corrupt(
          segment.endOffset,
          name,
          "%s; the valid records end at offset %d, followed by %d more bytes"
              .formatted(segment.fault, segment.endOffset, behind));
    }
  }

  private void corrupt(long offset, String file, String description) {
    corruptOffset = Math.min(corruptOffset, offset);
    findings.add(new Finding(Kind.CORRUPT, file, description));
  }

  private @Nullable LeaderEpochHistory readEpochs() {
    try {
      return CheckpointFile.readEpochs(directory.resolve(LogLoader.EPOCHS_FILE));
    } catch (IOException e) {
      findings.add(
          new Finding(Kind.SIDE_FILE, LogLoader.EPOCHS_FILE, String.valueOf(e.getMessage())));
      return null;
    }
  }

  private void checkEpochs(LeaderEpochHistory saved, LeaderEpochHistory fromBatches) {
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

  private void checkTopicId() throws IOException {
    String name = PartitionMetadataFile.NAME;
    boolean exists = Files.exists(directory.resolve(name));
    if (manifest != null && !manifest.topicId().equals(Uuid.ZERO_UUID)) {
      if (!PartitionMetadataFile.readFile(directory).equals(Optional.of(manifest.topicId()))) {
        note(name, "it lacks the topic id of the manifest: the next startup restores it");
      }
    } else if (!exists) {
      note(name, "missing: the topic is identified by name only");
    } else if (PartitionMetadataFile.read(directory).isEmpty()) {
      findings.add(
          new Finding(
              Kind.LOST,
              name,
              "it has no topic id; 'bin/milena topics describe' shows a topic's id"));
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
