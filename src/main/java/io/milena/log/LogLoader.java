package io.milena.log;

import io.milena.common.files.AtomicFileWriter;
import io.milena.log.recovery.RecoveryScan;
import io.milena.storage.CheckpointFile;
import io.milena.storage.CompactionStateFile;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.compaction.SegmentSwap;
import io.milena.storage.producer.ProducerReplay;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentIndex;
import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Loads a log from its files. It completes or rolls back operations that a crash interrupted,
 * validates unflushed data, and rebuilds the state that {@link PartitionLog} keeps in memory.
 *
 * <p>After a clean shutdown, only the end of the active segment is read. Otherwise, {@link
 * RecoveryScan} validates everything that may have been written after the recovery point.
 */
public final class LogLoader {

  public static final String EPOCHS_FILE = "leader-epoch-checkpoint";

  private final Path directory;

  /**
   * The file names in the directory before loading, which avoid lookups of files that do not exist.
   */
  private final Set<String> names;

  private final LogConfig config;
  private final OpenState state;
  private final long nowMs;
  private final long producerExpirationMs;

  /** The offsets of the {@link LogFiles#RESCAN} files. */
  private final TreeSet<Long> rescans = new TreeSet<>();

  final RecoveryReport.Builder report = new RecoveryReport.Builder();
  final TreeMap<Long, Segment> segments = new TreeMap<>();
  final ProducerStates producers;
  final ProducerSnapshots snapshots;
  LeaderEpochHistory epochs;
  final LeaderEpochHistory savedEpochs;
  final CompactionState compaction;
  long logStartOffset;
  long logEndOffset;

  LogLoader(
      Path directory, LogConfig config, OpenState state, long nowMs, long producerExpirationMs)
      throws IOException {
    this.directory = directory;
    this.config = config;
    this.state = state;
    this.nowMs = nowMs;
    this.producerExpirationMs = producerExpirationMs;
    this.logStartOffset = state.logStartOffset();
    this.producers = new ProducerStates(logStartOffset);
    Set<String> before = isUntouched() ? Set.of() : LogFiles.names(directory);
    removeLeftovers(before);
    if (before.stream().anyMatch(SegmentSwap::isUnfinished)) {
      SegmentSwap.recover(directory);
      this.names = LogFiles.names(directory);
    } else {
      this.names = before;
    }
    this.snapshots = ProducerSnapshots.of(directory, names);
    this.savedEpochs = names.contains(EPOCHS_FILE) ? readEpochs() : LeaderEpochHistory.EMPTY;
    this.epochs = savedEpochs;
    this.compaction = CompactionStateFile.read(directory);
  }

  /**
   * Returns whether the checkpoints and the first segment show that the log was never written to.
   * On a node with thousands of logs this is the common case, and it needs no directory listing.
   */
  private boolean isUntouched() throws IOException {
    if (!state.cleanShutdown() || state.recoveryPoint() != 0 || state.logStartOffset() != 0) {
      return false;
    }
    try {
      Segment only = Segment.existing(directory, 0);
      if (only.sizeBytes() == 0) {
        segments.put(0L, only);
      }
      return only.sizeBytes() == 0;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  private LeaderEpochHistory readEpochs() throws IOException {
    try {
      return CheckpointFile.readEpochs(directory.resolve(EPOCHS_FILE));
    } catch (CheckpointFile.MalformedException e) {
      if (!state.cleanShutdown()) {
        return LeaderEpochHistory.EMPTY; // The machine may have crashed before it was on disk.
      }
      throw LogFailedException.corrupt(
          directory,
          e.getMessage()
              + "; stop the node and run 'bin/milena log repair' to rebuild it from the records");
    }
  }

  /** Deletes files that were marked for deletion, and incomplete files left by a crash. */
  private void removeLeftovers(Set<String> files) throws IOException {
    for (String name : List.copyOf(files)) {
      if (name.endsWith(LogFiles.DELETED)
          || name.endsWith(AtomicFileWriter.TEMPORARY_SUFFIX)
          || isEmptySnapshot(name)) {
        Files.delete(directory.resolve(name));
        files.remove(name);
      }
    }
  }

  /** A machine crash leaves a producer snapshot empty if it has not been flushed. */
  private boolean isEmptySnapshot(String name) throws IOException {
    return name.endsWith(LogFiles.PRODUCER_SNAPSHOT) && Files.size(directory.resolve(name)) == 0;
  }

  void load() throws IOException {
    Set<String> corruptIndexes = listSegments();
    OptionalLong marked = FirstSegmentMarker.read(names);
    if (marked.isPresent() && !segments.isEmpty()) {
      // The checkpoint is ahead of the marker after DeleteRecords, and after release 0.1.0, which
      // ignores the marker, has deleted segments.
      long expected = Math.max(marked.getAsLong(), state.logStartOffset());
      if (segments.firstKey() > expected) {
        report.firstMissingOffset = OptionalLong.of(expected);
      }
    }
    // A lost leader epoch checkpoint is rebuilt from the batches. Without it, a leader could not
    // show its followers that their records match its own.
    boolean mayHaveRecords =
        !state.cleanShutdown() || state.recoveryPoint() > state.logStartOffset();
    boolean whole = mayHaveRecords && savedEpochs.entries().isEmpty();
    long scanFrom = whole && !segments.isEmpty() ? segments.firstKey() : firstOffsetToScan();
    if (!rescans.isEmpty() && !segments.isEmpty()) {
      Long floor = segments.floorKey(rescans.first());
      scanFrom = Math.min(scanFrom, floor == null ? segments.firstKey() : floor);
      whole = true;
    }
    while (true) {
      try {
        load(corruptIndexes, scanFrom, whole);
        for (long offset : rescans) {
          Files.deleteIfExists(LogFiles.file(directory, offset, LogFiles.RESCAN));
        }
        updateMarker(marked);
        long missing = report.firstMissingOffset.orElse(-1);
        if (missing >= segments.firstKey()) {
          // The gap must be found again if the node restarts before the repair.
          LogFiles.requireRescan(directory, missing);
        }
        return;
      } catch (CorruptSegmentException e) {
        if (whole && e.baseOffset() >= scanFrom) {
          throw e;
        }
        // Corruption was found outside the scanned range. Validate everything from that segment on.
        scanFrom = Math.min(scanFrom, e.baseOffset());
        whole = true;
        LogFiles.requireRescan(directory, scanFrom);
        rescans.add(scanFrom);
      }
    }
  }

  /**
   * Makes the {@link FirstSegmentMarker} match the loaded log. If segments are lost, the marker is
   * left unchanged, so that the loss is found again if the node restarts before the repair.
   */
  private void updateMarker(OptionalLong marked) throws IOException {
    long first = segments.firstKey();
    try {
      if (marked.isEmpty() && segments.size() > 1) {
        FirstSegmentMarker.create(directory, first);
      } else if (marked.orElse(first) < first && report.firstMissingOffset.isEmpty()) {
        FirstSegmentMarker.advance(directory, first);
      }
    } catch (IOException e) {
      if (!LogFailedException.isShortage(e)) { // A log must open on a full disk.
        throw e;
      }
    }
  }

  /**
   * Loads the log, validating the segments from {@code scanFrom} on.
   *
   * @param scanFrom the base offset of the first segment to validate
   * @param whole whether to validate that segment from its beginning
   */
  private void load(Set<String> corruptIndexes, long scanFrom, boolean whole) throws IOException {
    for (Segment segment : new ArrayList<>(segments.values())) {
      if (segment.baseOffset() < scanFrom && corruptIndexes.contains(segment.file().toString())) {
        rebuildIndexes(segment);
      }
    }
    if (!segments.isEmpty()) {
      logStartOffset = Math.max(logStartOffset, segments.firstKey());
    }
    Segment first = segments.get(scanFrom);
    boolean isIndexed =
        first != null
            && first.sizeBytes() > 0
            && !corruptIndexes.contains(first.file().toString())
            && first.hasValidIndexes();
    long checkedEnd = whole || !isIndexed ? scanFrom : checkedEnd(scanFrom);
    if (checkedEnd == scanFrom) {
      loadProducers(scanFrom);
    }
    epochs =
        new RecoveryScan(
                segments,
                state,
                config,
                compaction.compactedOffset(),
                producers,
                savedEpochs,
                report)
            .run(scanFrom, checkedEnd);
    openActive();
    epochs = epochs.truncatedToEnd(logEndOffset).truncatedFromStart(logStartOffset);
  }

  /**
   * Returns the offset up to which a segment needs no validation, and restores the producer state
   * at that offset. This is the offset of the latest producer snapshot below the recovery point. A
   * snapshot within a segment is only taken when the log is closed or has just been validated, and
   * the indexes up to that offset are written with it. Truncating below a snapshot deletes it.
   */
  private long checkedEnd(long baseOffset) throws IOException {
    snapshots.reload(producers, logStartOffset, state.recoveryPoint(), nowMs, producerExpirationMs);
    OptionalLong snapshot = snapshots.latestOffset();
    return snapshot.isPresent() ? Math.max(baseOffset, snapshot.getAsLong()) : baseOffset;
  }

  /**
   * Lists the segments, and returns the log files whose indexes are missing or have an invalid
   * size.
   */
  private Set<String> listSegments() throws IOException {
    Set<String> indexes = new HashSet<>();
    for (String name : names) {
      long offset = LogFiles.offsetOf(name);
      if (offset < 0) {
        continue;
      }
      if (name.endsWith(LogFiles.LOG)) {
        segments.put(offset, Segment.existing(directory, offset));
      } else if (name.endsWith(LogFiles.OFFSET_INDEX)
          || name.endsWith(LogFiles.TIME_INDEX)
          || name.endsWith(LogFiles.TRANSACTION_INDEX)) {
        indexes.add(name);
      } else if (name.endsWith(LogFiles.RESCAN)) {
        rescans.add(offset);
      }
    }
    for (String index : indexes) {
      if (!segments.containsKey(LogFiles.offsetOf(index))) {
        Files.deleteIfExists(directory.resolve(index));
      }
    }
    Set<String> corrupt = new HashSet<>();
    for (Segment segment : segments.values()) {
      if (indexes.isEmpty() && segment.sizeBytes() == 0) {
        continue; // The log was never written to. There may be thousands of these.
      }
      String prefix = LogFiles.prefix(segment.baseOffset());
      if (indexes.contains(prefix + LogFiles.TRANSACTION_INDEX)) {
        segment.openTransactions();
        TransactionIndex transactions = segment.transactions();
        if (transactions != null && transactions.wasCorrupt()) {
          rescans.add(segment.baseOffset());
          report.rebuiltIndexes++;
          report.faults.add(
              "the transaction index of " + prefix + LogFiles.LOG + " was empty or corrupt");
        }
      }
      if (segment.sizeBytes() > 0
          && (!hasValidSize(indexes, prefix + LogFiles.OFFSET_INDEX, SegmentIndex.Kind.OFFSET)
              || !hasValidSize(indexes, prefix + LogFiles.TIME_INDEX, SegmentIndex.Kind.TIME))) {
        corrupt.add(segment.file().toString());
      }
    }
    return corrupt;
  }

  private boolean hasValidSize(Set<String> present, String name, SegmentIndex.Kind kind)
      throws IOException {
    return present.contains(name) && Files.size(directory.resolve(name)) % kind.entryBytes == 0;
  }

  /**
   * Returns the base offset of the first segment to validate, or {@code Long.MAX_VALUE} if none.
   */
  private long firstOffsetToScan() {
    if (state.cleanShutdown() || segments.isEmpty()) {
      return Long.MAX_VALUE;
    }
    Long floor = segments.floorKey(state.recoveryPoint());
    return floor == null ? segments.firstKey() : floor;
  }

  /** Restores the producer state up to the first segment to scan, or up to the end of the log. */
  private void loadProducers(long upTo) throws IOException {
    long bound = segments.isEmpty() ? -1 : upTo;
    snapshots.reload(producers, logStartOffset, bound, nowMs, producerExpirationMs);
    ProducerReplay.replay(segments.headMap(upTo, false).values(), producers);
  }

  private void rebuildIndexes(Segment segment) throws IOException {
    int size = segment.sizeBytes();
    report.rebuiltIndexes++;
    report.scannedBytes += size;
    segment.resetSize();
    BatchScanner scanner = BatchScanner.headers(segment.channel(), 0, size);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      segment.indexBatch(batch, config.indexIntervalBytes());
    }
    if (scanner.fault() != null) {
      throw new CorruptSegmentException(segment, scanner.fault());
    }
    segment.seal();
    segment.writeIndexes(true);
  }

  private void openActive() throws IOException {
    if (!segments.isEmpty()) {
      Segment active = segments.lastEntry().getValue();
      if (active.sizeBytes() == 0) {
        active.unseal(
            SegmentIndex.empty(SegmentIndex.Kind.OFFSET),
            SegmentIndex.empty(SegmentIndex.Kind.TIME));
      } else {
        active.unseal(active.offsetIndex().onHeap(), active.timeIndex().onHeap());
      }
      logEndOffset = active.restoreCounters();
      if (logEndOffset >= logStartOffset) {
        return;
      }
      // The log start offset is beyond the end of the recovered records.
      for (Segment segment : segments.values()) {
        report.deletedSegments++;
        segment.dispose();
      }
      segments.clear();
    }
    segments.put(logStartOffset, Segment.create(directory, logStartOffset, nowMs));
    logEndOffset = logStartOffset;
    producers.reset(logStartOffset);
  }
}
