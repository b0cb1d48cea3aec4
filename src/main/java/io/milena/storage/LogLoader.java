package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.compaction.SegmentSwap;
import io.milena.storage.producer.ProducerReplay;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.recovery.EpochScan;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.recovery.ManifestCheck;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.recovery.RecoveryScan;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentIdentity;
import io.milena.storage.segment.SegmentIndex;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Loads a log from its files. It completes or rolls back operations that a crash interrupted, and
 * rebuilds the state that {@link PartitionLog} keeps in memory.
 *
 * <p>Only what the {@link LogManifest} confirms is used without being read. {@link RecoveryScan}
 * validates everything from the first segment on that differs from the manifest or that may not
 * have been flushed. After a clean shutdown, only the end of the active segment is read.
 */
public final class LogLoader {

  public static final String EPOCHS_FILE = "leader-epoch-checkpoint";

  /** The start of the name of a file of release 0.2.0, which the manifest has replaced. */
  private static final String FIRST_SEGMENT_MARKER = "first-segment-";

  private static final long NO_SCAN = Long.MAX_VALUE;

  private final Path directory;

  /**
   * The file names in the directory before loading, which avoid lookups of files that do not exist.
   */
  private final Set<String> names;

  private final LogConfig config;
  private final OpenState state;
  private final long nowMs;
  private final ManifestCheck listed;
  private final @Nullable LogManifest recent;

  /** The content of {@code compaction-state}, or null if it is malformed. */
  private final @Nullable CompactionState savedCompaction;

  /** The offsets of the {@link LogFiles#RESCAN} files. */
  private final TreeSet<Long> rescans = new TreeSet<>();

  final RecoveryReport.Builder report = new RecoveryReport.Builder();
  final TreeMap<Long, Segment> segments = new TreeMap<>();
  final ProducerStates producers;
  final ProducerSnapshots snapshots;
  final @Nullable LogManifest manifest;

  /** The content of {@link #EPOCHS_FILE}, or null if it is malformed. */
  final @Nullable LeaderEpochHistory savedEpochs;

  LeaderEpochHistory epochs = LeaderEpochHistory.EMPTY;
  CompactionState compaction = CompactionState.NONE;
  boolean hasOutdatedCompactionFile;
  long logStartOffset;
  long logEndOffset;

  /** The base offset of the first segment that was scanned, or {@code Long.MAX_VALUE}. */
  long scanFrom = NO_SCAN;

  LogLoader(Path directory, LogConfig config, OpenState state, long nowMs) throws IOException {
    this.directory = directory;
    this.config = config;
    this.state = state;
    this.nowMs = nowMs;
    this.logStartOffset = state.logStartOffset();
    this.producers = new ProducerStates(logStartOffset);
    Set<String> before = isUntouched() ? Set.of() : LogFiles.names(directory);
    removeLeftovers(before);
    this.savedCompaction =
        before.contains(CompactionStateFile.NAME)
            ? CompactionStateFile.read(directory)
            : CompactionState.NONE;
    LogManifest stored = read(before, LogManifest.NAME);
    boolean isOutdated = // loadCompaction reports this as a loss.
        ManifestCheck.predatesCompaction(stored, savedCompaction, directory, logStartOffset);
    this.manifest = isOutdated ? null : stored;
    this.recent = read(before, LogManifest.RECENT_EPOCHS);
    this.listed = new ManifestCheck(manifest);
    if (before.stream().anyMatch(SegmentSwap::isUnfinished)) {
      listed.recoverSwaps(directory, before, Files::delete);
      this.names = LogFiles.names(directory);
    } else {
      this.names = before;
    }
    this.snapshots = ProducerSnapshots.of(directory, names);
    this.savedEpochs = names.contains(EPOCHS_FILE) ? readEpochs() : LeaderEpochHistory.EMPTY;
  }

  /**
   * Returns whether the checkpoints and the first segment show that the log was never written to.
   * On a node with thousands of logs this is the common case, and it needs no directory listing.
   */
  private boolean isUntouched() throws IOException {
    if (!state.cleanShutdown() || state.recoveryPoint() != 0 || state.logStartOffset() != 0) {
      return false;
    }
    if (Files.exists(directory.resolve(LogManifest.NAME))) {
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

  private @Nullable LogManifest read(Set<String> files, String name) throws IOException {
    return files.contains(name) ? LogManifest.read(directory.resolve(name)) : null;
  }

  private @Nullable LeaderEpochHistory readEpochs() throws IOException {
    try {
      return CheckpointFile.readEpochs(directory.resolve(EPOCHS_FILE));
    } catch (CheckpointFile.MalformedException | CharacterCodingException e) {
      return null;
    }
  }

  /** Deletes files that were marked for deletion, and incomplete files left by a crash. */
  private void removeLeftovers(Set<String> files) throws IOException {
    for (String name : List.copyOf(files)) {
      if (isLeftover(name) || isEmptySnapshot(name) || name.startsWith(FIRST_SEGMENT_MARKER)) {
        Files.delete(directory.resolve(name));
        files.remove(name);
      }
    }
  }

  /** Returns whether a file was marked for deletion, or is incomplete because of a crash. */
  public static boolean isLeftover(String name) {
    return name.endsWith(LogFiles.DELETED)
        || (name.endsWith(AtomicFileWriter.TEMPORARY_SUFFIX)
            && !name.equals(LogManifest.NAME)
            && !name.equals(LogManifest.RECENT_EPOCHS));
  }

  /** A machine crash leaves a producer snapshot empty if it has not been flushed. */
  private boolean isEmptySnapshot(String name) throws IOException {
    return name.endsWith(LogFiles.PRODUCER_SNAPSHOT) && Files.size(directory.resolve(name)) == 0;
  }

  /**
   * Returns whether {@link LogManifest#RECENT_EPOCHS} must be written: the file may be outdated, or
   * a power failure has removed it, and the manifest does not describe the last batch.
   */
  boolean needsRecentEpochs() {
    long describedEnd = Math.max(logStartOffset, manifest == null ? 0 : manifest.endOffset());
    return names.contains(LogManifest.RECENT_EPOCHS) || logEndOffset > describedEnd;
  }

  /** Returns the file that names the log's topic and partition, or null if there is none. */
  @Nullable LogManifest identity() {
    return manifest != null ? manifest : recent;
  }

  void load() throws IOException {
    if (names.isEmpty()) {
      openActive(); // The log was never written to. There may be thousands of these.
      return;
    }
    listSegments();
    LogManifest identity = identity();
    if (identity != null) {
      PartitionMetadataFile.restore(directory, identity.topicId(), report);
    }
    listed.reportLosses(segments.navigableKeySet(), state.logStartOffset(), report);
    if (manifest == null || manifest.segments().isEmpty()) {
      checkFirstSegment();
    }
    if (manifest != null && report.firstMissingOffset.isEmpty()) {
      logStartOffset = Math.max(logStartOffset, manifest.logStartOffset());
      dispose(segments.headMap(listed.startOffset())); // A crash has interrupted retention.
    }
    loadCompaction();
    if (!segments.isEmpty()) {
      logStartOffset = Math.max(logStartOffset, segments.firstKey());
      snapshots.retainListed(
          manifest == null ? Map.of() : manifest.snapshots(), segments.firstKey());
      checkRecentSegment();
      loadSegments();
    }
    openActive();
    epochs = epochs.truncatedToEnd(logEndOffset).truncatedFromStart(logStartOffset);
    report.corruptRanges.removeIf(range -> range.nextOffset() <= logStartOffset);
    updateRescans();
  }

  /**
   * Reports a missing first segment of a log whose manifest lists no segments. Retention and a full
   * truncation write the manifest, so such a log begins where its first append did. A replica that
   * began later would be taken for complete, and would delete that range everywhere once it leads.
   */
  private void checkFirstSegment() {
    if (state.mayHaveLostUnflushed()) {
      // The recent epochs may be lost or outdated. Below the recovery point, release 0.2.0 or
      // retention on a full disk may have deleted segments without a manifest.
      long start = Math.max(logStartOffset, state.recoveryPoint());
      if (!segments.isEmpty() && segments.firstKey() > start) {
        report.onLoss(start, "the first segment is missing");
      }
    } else if (recent != null) {
      long start = Math.max(logStartOffset, recent.firstEpochOffset());
      if (segments.isEmpty() || segments.firstKey() > start) {
        report.onLoss(start, "the first segment is missing");
      }
    }
  }

  /** Reports a loss if the segment that was active at a crash has been replaced since. */
  private void checkRecentSegment() throws IOException {
    if (recent == null || state.mayHaveLostUnflushed()) {
      return;
    }
    for (SegmentSummary active : recent.segments()) {
      Segment segment = segments.get(active.baseOffset());
      if (segment != null
          && active.baseOffset() >= compaction.compactedOffset()
          && SegmentIdentity.isReplaced(segment.channel(), active.firstBatchCrc())) {
        report.onLoss(
            Math.max(active.baseOffset(), logStartOffset),
            segment.file().getFileName() + " has been replaced with another segment");
      }
    }
  }

  /** Lists the segments, and deletes the indexes that belong to none. */
  private void listSegments() throws IOException {
    for (String name : names) {
      long offset = LogFiles.offsetOf(name);
      if (offset >= 0 && name.endsWith(LogFiles.LOG)) {
        segments.put(offset, Segment.existing(directory, offset));
      } else if (offset >= 0 && name.endsWith(LogFiles.RESCAN)) {
        rescans.add(offset);
      }
    }
    for (String name : names) {
      long offset = LogFiles.offsetOf(name);
      Segment segment = segments.get(offset);
      if (segment != null && name.endsWith(LogFiles.TRANSACTION_INDEX)) {
        segment.openTransactions();
      } else if (segment == null && offset >= 0 && LogFiles.isIndex(name)) {
        Files.deleteIfExists(directory.resolve(name));
      }
    }
  }

  /**
   * Loads the compaction state from the manifest, or else from {@code compaction-state}. That copy
   * never explains more gaps than the manifest, unless one of the two is corrupt or outdated.
   */
  private void loadCompaction() throws IOException {
    CompactionState copy = savedCompaction;
    long start = Math.max(logStartOffset, segments.isEmpty() ? 0 : segments.firstKey());
    boolean isUnknown;
    if (manifest != null) {
      compaction = manifest.compaction();
      isUnknown =
          copy != null && copy.compactedOffset() > Math.max(start, compaction.compactedOffset());
    } else {
      compaction = copy == null ? CompactionState.NONE : copy;
      isUnknown =
          copy == null || (copy.compactedOffset() > start && names.contains(LogManifest.NAME));
    }
    hasOutdatedCompactionFile = !compaction.equals(copy);
    if (isUnknown) {
      report.onLoss(
          start,
          "it is unknown which records compaction has removed, because the manifest or "
              + CompactionStateFile.NAME
              + " is corrupt");
    }
  }

  private void loadSegments() throws IOException {
    Segment resumed = inheritSegments();
    if (resumed != null && !resume(resumed)) {
      resumed = null;
    }
    long from = resumed == null ? scanFrom : resumed.baseOffset();
    if (resumed == null) {
      from = loadProducers(from);
    }
    boolean isComplete =
        resumed != null
            && from == segments.lastKey()
            && resumed.sizeBytes() == Files.size(resumed.file());
    EpochScan scan =
        new EpochScan(
            manifest,
            state.mayHaveLostUnflushed() ? null : recent,
            savedEpochs,
            resumed == null ? from : resumed.nextOffset(),
            // Restored metadata can be older than the log, as even an outdated file can show.
            Math.max(state.maxLeaderEpoch(), recent == null ? -1 : recent.epochs().latestEpoch()));
    scanFrom = isComplete ? NO_SCAN : from;
    if (!isComplete) {
      boolean hasNoInnerGaps = manifest != null || recent != null;
      RecoveryScan.Known known =
          new RecoveryScan.Known(
              state, logStartOffset, listed, compaction.compactedOffset(), hasNoInnerGaps, nowMs);
      new RecoveryScan(segments, known, config, producers, snapshots, scan, report)
          .run(from, resumed != null);
    }
    scan.onEnd(segments.lastKey());
    epochs = scan.history();
    scan.firstSuspect()
        .ifPresent(offset ->
            report.onLoss(
                Math.max(offset, logStartOffset),
                "the leader epoch of the batch at offset " + offset + " is wrong"));
  }

  /**
   * Accepts the summaries of the segments up to the first one that must be scanned, whose base
   * offset becomes {@link #scanFrom}.
   *
   * @return that segment if its summary was accepted too, so that only its end may need a scan
   */
  private @Nullable Segment inheritSegments() throws IOException {
    long untrustedFrom =
        Math.min(rescans.isEmpty() ? NO_SCAN : rescans.first(), firstDisputedOffset());
    if (manifest != null
        && !state.cleanShutdown()
        && state.recoveryPoint() < manifest.endOffset()) {
      untrustedFrom = Math.min(untrustedFrom, state.recoveryPoint());
    }
    for (Segment segment : segments.values()) {
      long base = segment.baseOffset();
      scanFrom = base;
      Long next = segments.higherKey(base);
      SegmentSummary summary = listed.summary(base);
      if (summary == null
          || !listed.allowsSize(base, segment.sizeBytes())
          || untrustedFrom < (next == null ? NO_SCAN : next)) {
        return null;
      }
      boolean hasTransactions = segment.inherit(summary, config.indexIntervalBytes());
      if (next == null || listed.mayHaveGrown(base) || listed.summary(next) == null) {
        return segment;
      }
      if (!hasTransactions) {
        report.rebuiltIndexes++;
        report.faults.add(
            "the transaction index of " + segment.file().getFileName() + " was wrong");
        return null;
      }
      if (lacksIndex(segment) && !rebuildIndexes(segment)) {
        return null;
      }
    }
    throw new IllegalStateException("the last segment was not reached");
  }

  /**
   * Returns the first listed offset at which {@link #EPOCHS_FILE} starts an epoch that is newer
   * than the manifest, or {@link #NO_SCAN}. The manifest may predate a truncation to that offset,
   * even if the segment has grown to the same size again.
   */
  private long firstDisputedOffset() {
    if (manifest != null && savedEpochs != null) {
      for (LeaderEpochHistory.Entry entry : savedEpochs.entries()) {
        if (entry.epoch() > manifest.epochs().latestEpoch()
            && entry.startOffset() < manifest.endOffset()) {
          return entry.startOffset();
        }
      }
    }
    return NO_SCAN;
  }

  private boolean lacksIndex(Segment segment) {
    String prefix = LogFiles.prefix(segment.baseOffset());
    return segment.sizeBytes() > 0
        && !(names.contains(prefix + LogFiles.OFFSET_INDEX)
            && names.contains(prefix + LogFiles.TIME_INDEX));
  }

  /** Returns false if the batches are corrupt, or if the disk is full. */
  private boolean rebuildIndexes(Segment segment) throws IOException {
    report.rebuiltIndexes++;
    report.scannedBytes += segment.sizeBytes();
    try {
      segment.replaceIndexes(segment.reindexed(config.indexIntervalBytes()));
      return true;
    } catch (IOException e) {
      if (e instanceof CorruptSegmentException || LogFailedException.isShortage(e)) {
        return false;
      }
      throw e;
    }
  }

  /** Restores the indexes and the producer state at the end of a segment's summary, if possible. */
  private boolean resume(Segment segment) throws IOException {
    long end = segment.nextOffset();
    BatchVerifier.Expected expected =
        new BatchVerifier.Expected(
            manifest == null ? LeaderEpochHistory.EMPTY : manifest.epochs(),
            compaction.compactedOffset(),
            end);
    if (lacksIndex(segment)) {
      report.rebuiltIndexes++;
      return false;
    }
    if (segment.sizeBytes() == 0 || !segment.resume(expected)) {
      return false;
    }
    snapshots.reload(producers, logStartOffset, end, nowMs, config.producerExpirationMs());
    return producers.endOffset() >= end;
  }

  /**
   * Restores the producer state up to a segment.
   *
   * @return the base offset at which the scan must start, which is lower if a batch is corrupt
   */
  private long loadProducers(long upTo) throws IOException {
    snapshots.reload(producers, logStartOffset, upTo, nowMs, config.producerExpirationMs());
    try {
      ProducerReplay.replay(segments.headMap(upTo, false).values(), producers, true);
      return upTo;
    } catch (CorruptSegmentException e) {
      return loadProducers(e.baseOffset());
    }
  }

  private void openActive() throws IOException {
    if (!segments.isEmpty()) {
      Segment active = segments.lastEntry().getValue();
      if (active.sizeBytes() == 0) {
        active.unseal(
            SegmentIndex.empty(SegmentIndex.Kind.OFFSET),
            SegmentIndex.empty(SegmentIndex.Kind.TIME));
      } else {
        active.unseal(active.offsetIndex(), active.timeIndex());
      }
      logEndOffset = active.nextOffset();
      if (logEndOffset >= logStartOffset) {
        return;
      }
      dispose(segments); // The log start offset is beyond the end of the recovered records.
    }
    segments.put(logStartOffset, Segment.create(directory, logStartOffset, nowMs));
    logEndOffset = logStartOffset;
    snapshots.deleteAfter(-1);
    producers.reset(logStartOffset);
  }

  private void dispose(Map<Long, Segment> deleted) throws IOException {
    for (Segment segment : deleted.values()) {
      report.deletedSegments++;
      segment.dispose();
    }
    deleted.clear();
  }

  /**
   * Makes the next startup find the corrupt ranges and the gaps within segments again, because the
   * loss may be accepted only then. Deletes the other requests.
   */
  private void updateRescans() throws IOException {
    long first =
        report.corruptRanges.isEmpty() ? NO_SCAN : report.corruptRanges.getFirst().firstOffset();
    if (report.innerGapEnd > 0) {
      first = Math.min(first, report.firstMissingOffset.orElseThrow());
    }
    if (first != NO_SCAN && !rescans.remove(first)) {
      LogFiles.requireRescan(directory, first);
    }
    for (long offset : rescans) {
      Files.deleteIfExists(LogFiles.file(directory, offset, LogFiles.RESCAN));
    }
  }
}
