package io.milena.storage.check;

import io.milena.storage.Checkpoint;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.check.LogCondition.Finding;
import io.milena.storage.check.LogCondition.Kind;
import io.milena.storage.journal.Journal;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.producer.ProducerSnapshots.CorruptSnapshotException;
import io.milena.storage.recovery.LogListing;
import io.milena.storage.recovery.LogScan;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryTable;
import io.milena.storage.recovery.RecoveryTable.ManifestStatus;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentSummary;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link LogScan} of recovery over a whole log that is not open, verifies its indexes and
 * producer snapshots, and modifies nothing. It uses the checkpoint in the parent directory if there
 * is one, so it also works on a copy of a single log.
 */
public final class LogCheck implements LogScan.Listener {

  private final Path directory;
  private final Set<String> names;
  private final OpenState state;
  private final Checkpoint.Entry checkpointed;
  private final boolean hasManifest;
  private final boolean awaitsReplay;
  private final boolean lacksJournal;
  private final LogManifest manifest;
  private final List<Finding> findings = new ArrayList<>();
  private long batches;
  private long records;

  /** The end of the scanned offsets, or -1 before the first segment. */
  private long nextOffset = -1;

  private long firstCorruptOffset = Long.MAX_VALUE;

  private LogCheck(Path directory) throws IOException {
    this.directory = directory;
    this.names = new TreeSet<>(LogFiles.names(directory));
    ManifestFile.Content stored = ManifestFile.read(directory);
    LogManifest empty = new LogManifest(Uuid.ZERO_UUID, 0);
    LogManifest found = stored == null ? empty : stored.manifest();
    Checkpoint checkpoint = Checkpoint.read(directory.resolve("..").normalize());
    this.checkpointed = checkpoint.logs().getOrDefault(keyOf(found), Checkpoint.Entry.NONE);
    OpenState known = checkpoint.openState(keyOf(found), directory);
    this.awaitsReplay = known.mayHaveLostUnflushed() && Journal.mayHaveRecordsOf(directory, found);
    this.lacksJournal =
        known.mayHaveLostUnflushed()
            && found.journalId() != LogManifest.NO_JOURNAL_ID
            && !awaitsReplay;
    // The recovery point includes the records that only the journal has.
    this.state = awaitsReplay ? new OpenState(0, known.manifestNumber(), false) : known;
    ManifestStatus status =
        RecoveryTable.classify(
            stored, found.topicId(), found.partition(), LogListing.isUsed(directory, names), state);
    this.hasManifest = status == ManifestStatus.VALID || status == ManifestStatus.NEW;
    this.manifest = status == ManifestStatus.VALID ? found : empty;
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

  /** Returns whether the journal may have records that the segments of a log lack. */
  public static boolean awaitsReplay(Path directory) throws IOException {
    return new LogCheck(directory.toAbsolutePath().normalize()).awaitsReplay;
  }

  private static Checkpoint.Key keyOf(LogManifest manifest) {
    return new Checkpoint.Key(manifest.topicId(), manifest.partition());
  }

  /**
   * Finds the logs that had records according to the checkpoint of a log directory, and whose
   * directory or manifest has been deleted or replaced since.
   *
   * @return one sentence for each such log
   * @throws LogFailedException if the directory cannot be read
   */
  public static List<String> missingLogsIn(Path directory) {
    try {
      Map<Checkpoint.Key, Checkpoint.Entry> missing =
          new HashMap<>(Checkpoint.read(directory).logs());
      for (Path log : logsIn(directory)) {
        ManifestFile.Content stored = ManifestFile.read(log);
        if (stored != null) {
          missing.remove(keyOf(stored.manifest()));
        }
      }
      missing.values().removeIf(entry -> entry.recoveryPoint() == 0 && entry.highWatermark() == 0);
      return missing.keySet().stream()
          .map(key ->
              "%s had a log of partition %d of the topic with ID %s, but its directory or manifest is missing"
                  .formatted(directory, key.partition(), key.topicId()))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw LogFailedException.of(directory, "comparing its logs with its checkpoint", e);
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

  /** Returns the manifest of a log that has records, or null if recovery would not use it. */
  static @Nullable LogManifest validManifest(Path directory) throws IOException {
    LogCheck check = new LogCheck(directory);
    return check.hasManifest ? check.manifest : null;
  }

  private LogCondition run() throws IOException {
    boolean isSwapping = manifest.swap() != null;
    NavigableMap<Long, Path> files =
        LogListing.segments(directory, names, manifest, manifest::apply);
    long startOffset = files.isEmpty() ? manifest.startOffset() : files.firstKey();
    LogScan scan = new LogScan(manifest, !hasManifest, files, state);
    scan.run(SegmentSummary.empty(startOffset), this);
    long endOffset = Math.max(startOffset, nextOffset);
    long knownEnd = Math.max(state.recoveryPoint(), manifest.listedEndOffset());
    if (!state.mayHaveLostUnflushed()) {
      knownEnd = Math.max(knownEnd, checkpointed.highWatermark());
    }
    if (Math.max(endOffset, manifest.startOffset()) < knownEnd) {
      lost(endOffset, knownEnd, "they were flushed or committed, but the log ends before them");
    }
    scan.findings().forEach(this::add);
    if (awaitsReplay) {
      note("", "the journal may have later records: the next startup or 'log repair' adds them");
    } else if (lacksJournal) {
      note(
          "",
          "the directory 'journal' beside this log is missing, and may have had later records: put"
              + " it back before the next startup");
    }
    long sizeBytes = 0;
    for (Map.Entry<Long, Path> file : files.entrySet()) {
      sizeBytes += Files.size(file.getValue());
      if (!isSwapping) {
        checkIndexes(file.getKey());
      }
    }
    checkSnapshots();
    names.stream()
        .filter(LogListing::isLeftover)
        .forEach(name -> note(name, "leftover file: the next startup completes or removes it"));
    return new LogCondition(
        directory,
        startOffset,
        Math.min(endOffset, firstCorruptOffset),
        Math.max(endOffset, knownEnd),
        files.size(),
        sizeBytes,
        batches,
        records,
        findings);
  }

  @Override
  public void onSegment(long baseOffset) {
    // Unlike recovery, the check also reports a loss that has been accepted.
    long explainedEnd = Math.max(manifest.startOffset(), manifest.compaction().compactedOffset());
    if (hasManifest && nextOffset >= 0 && baseOffset > Math.max(nextOffset, explainedEnd)) {
      lost(nextOffset, baseOffset, "no segment contains them");
    }
    nextOffset = baseOffset;
  }

  @Override
  public void onBatch(BatchHeader batch, ByteBuffer producerBytes) {
    batches++;
    records += batch.recordCount();
    nextOffset = batch.nextOffset();
  }

  @Override
  public void onDamage(DamagedRange range, String fault) {
    nextOffset = range.nextOffset();
  }

  private void add(LogScan.Finding found) {
    String file = LogFiles.prefix(found.baseOffset()) + LogFiles.LOG;
    String description = found.description().replace(file + ": ", "");
    switch (found.verdict()) {
      case TORN ->
          note(
              file,
              description
                  + (awaitsReplay
                      ? "; the next startup restores this data from the journal, or truncates it if"
                          + " it was never flushed"
                      : "; this data was never flushed: the next startup automatically truncates"
                          + " it"));
      case UNRECORDED, OVERLAPPING ->
          note(file, description + "; the next startup quarantines these records");
      case MISSING ->
          findings.add(
              new Finding(
                  Kind.LOST, "", "from offset " + found.offset() + " on: " + found.description()));
      case CORRUPT, REPLACED -> {
        firstCorruptOffset = Math.min(firstCorruptOffset, found.offset());
        findings.add(
            new Finding(
                Kind.CORRUPT,
                file,
                description + "; the valid records end at offset " + found.offset()));
      }
      default -> throw new IllegalStateException("a scan cannot find " + found);
    }
  }

  private void checkIndexes(long baseOffset) throws IOException {
    SegmentSummary summary = manifest.summary(baseOffset);
    if (summary != null) {
      for (Path index : summary.wrongIndexes(directory, manifest.mayHaveGrown(baseOffset))) {
        String file = String.valueOf(index.getFileName());
        findings.add(
            names.contains(file)
                ? new Finding(Kind.SIDE_FILE, file, "the index does not match its checksum")
                : new Finding(Kind.NOTE, file, "missing: the next startup rebuilds it"));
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

  private void lost(long from, long to, String reason) {
    findings.add(
        new Finding(
            Kind.LOST, "", "offsets " + from + " to " + (to - 1) + " are missing: " + reason));
  }

  private void note(String file, String description) {
    findings.add(new Finding(Kind.NOTE, file, description));
  }
}
