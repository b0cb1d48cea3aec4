package io.milena.storage;

import static java.util.Objects.requireNonNull;

import io.milena.common.Clock;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PageCache;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestEvent.Compacted;
import io.milena.storage.manifest.ManifestEvent.DamageRecorded;
import io.milena.storage.manifest.ManifestEvent.EpochStarted;
import io.milena.storage.manifest.ManifestEvent.SegmentIdentified;
import io.milena.storage.manifest.ManifestEvent.SwapStarted;
import io.milena.storage.manifest.ManifestEvent.Truncated;
import io.milena.storage.manifest.ManifestEvent.TruncationStarted;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.manifest.ManifestWrite.Postponed;
import io.milena.storage.manifest.ReplayedManifest;
import io.milena.storage.producer.ProducerReplay;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.recovery.LogListing;
import io.milena.storage.recovery.LogScan;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.recovery.RecoveryTable;
import io.milena.storage.recovery.RecoveryTable.Action;
import io.milena.storage.recovery.RecoveryTable.ManifestStatus;
import io.milena.storage.recovery.RecoveryTable.Verdict;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.RebuiltIndexes;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentSummary;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a log: it acts on the findings of a {@link LogScan}, and rebuilds the indexes and the
 * producer state where their files do not match the manifest. It never changes a batch.
 *
 * <p>Listed segments are used without being read. The scan starts at the first segment that differs
 * from the manifest, or that may not have been flushed. After a clean shutdown, only the end of the
 * active segment is read.
 */
final class LogLoader implements LogScan.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(LogLoader.class);

  private final Path directory;
  private final TopicPartition partition;
  private final LogConfig config;
  private final OpenState state;
  private final long nowMs;
  private final long expiryMs;
  private final ManifestStatus status;

  /** The stored manifest, or a copy of it with the {@link #events} once there are any. */
  private LogManifest manifest;

  /** The changes of the manifest, which are stored together when the files agree with them. */
  private final List<ManifestEvent> events = new ArrayList<>();

  /** The names in the directory, which avoid lookups of files that do not exist. */
  private final Set<String> names;

  final RecoveryReport.Builder report = new RecoveryReport.Builder();
  final TreeMap<Long, Segment> segments = new TreeMap<>();
  final ProducerStates producers = new ProducerStates(0);
  final ProducerSnapshots snapshots;
  final ManifestFile manifestFile;
  final Clock clock;
  long logStartOffset;

  /** The part of the first scanned segment that was skipped, or null if nothing was scanned. */
  private @Nullable SegmentSummary scanStart;

  private @Nullable Segment scanned;

  LogLoader(
      Path directory,
      TopicPartition partition,
      ReplayedManifest replayed,
      LogConfig config,
      OpenState state,
      Clock clock)
      throws IOException {
    this.directory = directory;
    this.partition = partition;
    this.config = config;
    this.state = state;
    this.clock = clock;
    this.nowMs = clock.wallClockMs();
    this.expiryMs = clock.expiryTimeMs();
    this.names = LogFiles.names(directory);
    ManifestFile.Content stored = replayed.stored();
    Uuid topicId = replayed.state().topicId();
    int index = partition.partition();
    this.status =
        RecoveryTable.isValid(stored, topicId, index, state)
            ? ManifestStatus.VALID
            : RecoveryTable.classify(
                stored, topicId, index, LogListing.isUsed(directory, names), state);
    if (status == ManifestStatus.FOREIGN) {
      quarantineDirectory(stored);
    }
    long synced = Math.max(0, state.manifestNumber());
    if (status == ManifestStatus.VALID
        && !state.cleanShutdown()
        && requireNonNull(stored).number() > synced) {
      PageCache.markDirty(directory.resolve(ManifestFile.NAME), 0);
    }
    LogManifest empty =
        stored == null ? replayed.state() : new LogManifest(topicId, partition.partition());
    this.manifestFile =
        switch (status) {
          case VALID -> new ManifestFile(directory, requireNonNull(stored), synced);
          case NEW, FOREIGN -> ManifestFile.create(directory, empty, synced + 1);
          // The old file remains until the new one, which records the loss, replaces it.
          case LOST ->
              new ManifestFile(directory, new ManifestFile.Content(empty, synced, 0, true), synced);
        };
    manifestFile.writeWith(replayed.writer());
    this.manifest = manifestFile.state();
    this.snapshots = ProducerSnapshots.of(directory, names);
  }

  private void quarantineDirectory(ManifestFile.@Nullable Content stored) throws IOException {
    Path target =
        directory.resolveSibling(LogFiles.uniqueName(partition, LogFiles.STRAY_DIRECTORY));
    Files.move(directory, target);
    Files.createDirectory(directory);
    names.clear();
    LOG.error(
        "{} starts with an empty log, because its directory {}. The records are quarantined in {};"
            + " see docs/operations/deletion.md",
        partition,
        stored == null
            ? "has no valid manifest, as after a machine crash before the first flush"
            : "belongs to partition %d of topic %s"
                .formatted(stored.manifest().partition(), stored.manifest().topicId()),
        target);
    if (stored != null || !state.mayHaveLostUnflushed()) {
      report.onLoss(0, "its records were quarantined");
    }
  }

  /** Returns the open log. A log also opens on a full disk, unless it is new. */
  LogState load() throws IOException {
    NavigableMap<Long, Path> files = completeInterruptedOperations();
    LogScan scan = new LogScan(manifest, status == ManifestStatus.LOST, files, state);
    logStartOffset = Math.max(manifest.startOffset(), files.isEmpty() ? 0 : files.firstKey());
    for (long base : files.keySet()) {
      Segment segment = Segment.existing(directory, base);
      if (has(base, LogFiles.TRANSACTION_INDEX)) {
        segment.openTransactions();
      }
      segments.put(base, segment);
    }
    if (!segments.isEmpty()) {
      snapshots.retainListed(manifest.snapshots(), segments.firstKey());
      SegmentSummary start = inheritSegments();
      if (start != null) {
        scanStart = start;
        scan.run(start, this);
        endSegment();
      }
    }
    for (LogScan.Finding finding : scan.findings()) {
      resolve(finding);
    }
    openActive();
    compareWithJournal();
    report.corruptRanges.removeIf(range -> range.nextOffset() <= logStartOffset);
    LogState log = new LogState(directory, partition, config, this);
    log.recoveryPoint =
        state.cleanShutdown() && manifest.listedEndOffset() >= log.logEndOffset
            ? log.logEndOffset
            : Math.clamp(state.recoveryPoint(), logStartOffset, log.logEndOffset);
    if (report.foundSyncRequired) {
      // After a crash of the process, such a batch may still be in the page cache only.
      log.requireSync(log.recoveryPoint, log.logEndOffset);
    }
    if (!state.cleanShutdown()) {
      markUnflushedAsDirty(log);
    }
    record(scan, log);
    log.publish();
    return log;
  }

  /** The manifest must record such a loss, because the journal is deleted soon. */
  private void compareWithJournal() {
    long end = segments.lastEntry().getValue().nextOffset();
    if (end < state.replayed().flushedOffset()) {
      report.onLoss(
          end,
          "the journal shows that the log had records up to offset "
              + state.replayed().flushedOffset());
    } else if (state.mayLackJournaledEnd(manifest)) {
      report.onLoss(end, "the journal is corrupt or missing, and may have had later records");
    }
  }

  /**
   * Makes the next flush write every batch that is not known to be flushed. A sync of the previous
   * owner may have failed, and a failing disk is no place for a note about that.
   */
  private void markUnflushedAsDirty(LogState log) throws IOException {
    long from = Math.max(state.recoveryPoint(), segments.firstKey());
    if (from < log.logEndOffset) {
      int position = log.positionBefore(from);
      for (Segment segment : log.segmentsFrom(from)) {
        PageCache.markDirty(segment.file(), position);
        position = 0;
      }
    }
  }

  /** Gives the segments their final names, and deletes the files that belong to none of them. */
  private NavigableMap<Long, Path> completeInterruptedOperations() throws IOException {
    SwapStarted swap = manifest.swap();
    if (swap != null || manifest.isRestarting()) {
      manifest = manifest.copy(); // The listing reads it again after it has decided an event.
    }
    NavigableMap<Long, Path> files = LogListing.segments(directory, names, manifest, this::decide);
    if (swap != null
        || names.stream().filter(name -> name.endsWith(LogFiles.LOG)).count() > files.size()) {
      manifestFile.sync(); // A power failure must not remove the reason for these deletions.
    }
    for (Map.Entry<Long, Path> file : files.entrySet()) {
      if (LogListing.isLeftover(file.getValue().toString())) {
        Path target = LogFiles.file(directory, file.getKey(), LogFiles.LOG);
        file.setValue(Files.move(file.getValue(), target, StandardCopyOption.ATOMIC_MOVE));
      }
    }
    for (String name : List.copyOf(names)) {
      long base = LogFiles.offsetOf(name);
      Verdict verdict = RecoveryTable.classify(name, files.keySet(), manifest, swap);
      Action action = verdict == null ? null : actionOnFiles(verdict);
      if (action == Action.QUARANTINE) {
        report.faults.add(
            name + " was quarantined in " + LogQuarantine.move(directory.resolve(name), partition));
      } else if (action == Action.DELETE) {
        Files.deleteIfExists(directory.resolve(name));
        names.remove(name);
      } else if (base >= 0
          && name.endsWith(LogFiles.PRODUCER_SNAPSHOT)
          && Files.size(directory.resolve(name)) == 0) {
        snapshots.delete(base); // A machine crash leaves an unflushed snapshot empty.
      }
    }
    if (swap != null) {
      AtomicFileWriter.syncDirectory(directory);
    }
    return files;
  }

  private void decide(ManifestEvent event) {
    if (manifest == manifestFile.state()) {
      manifest = manifest.copy();
    }
    manifest.apply(event);
    events.add(event);
  }

  private boolean has(long baseOffset, String kind) {
    return names.contains(LogFiles.prefix(baseOffset) + kind);
  }

  /**
   * Accepts the summaries of the segments, and restores the producer state, up to the first byte
   * that must be scanned.
   *
   * @return the part of its segment before that byte, or null if nothing must be scanned
   */
  private @Nullable SegmentSummary inheritSegments() throws IOException {
    long untrustedFrom = manifest.damage().scanOffset();
    if (!state.cleanShutdown() && state.recoveryPoint() < manifest.listedEndOffset()) {
      untrustedFrom = Math.min(untrustedFrom, state.recoveryPoint());
    }
    if (segments.lastKey() == 0
        && segments.firstEntry().getValue().sizeBytes() == 0
        && !has(0, LogFiles.TRANSACTION_INDEX)
        && manifest.listedEndOffset() == 0) {
      return null; // The log was never written to. A node may have thousands of these.
    }
    for (Segment segment : segments.values()) {
      long base = segment.baseOffset();
      int fileBytes = segment.sizeBytes();
      Long next = segments.higherKey(base);
      SegmentSummary summary = manifest.summary(base);
      if (summary == null
          || !manifest.allowsSize(base, fileBytes)
          || untrustedFrom < (next == null ? LogManifest.NONE : next)
          || summary.hasRepairedRange(segment::channel, expected(summary))) {
        return loadProducers(base);
      }
      boolean hasTransactions = segment.inherit(summary, config.indexIntervalBytes());
      if (next == null || manifest.summary(next) == null) {
        if (!resume(segment, summary)) {
          return loadProducers(base);
        }
        return next == null && fileBytes == summary.sizeBytes() ? null : summary;
      }
      if (!hasTransactions) {
        report.rebuiltIndexes++;
        report.faults.add(
            "the transaction index of " + segment.file().getFileName() + " was wrong");
        return loadProducers(base);
      }
      if (lacksIndex(segment) && !rebuildIndexes(segment)) {
        return loadProducers(base);
      }
    }
    throw new IllegalStateException("the last segment was not reached");
  }

  private BatchVerifier.Expected expected(SegmentSummary summary) {
    return new BatchVerifier.Expected(
        manifest.epochs(), manifest.compaction().compactedOffset(), summary.nextOffset());
  }

  private boolean lacksIndex(Segment segment) {
    long base = segment.baseOffset();
    return segment.sizeBytes() > 0
        && !(has(base, LogFiles.OFFSET_INDEX) && has(base, LogFiles.TIME_INDEX));
  }

  /** Returns false if the batches are corrupt, or if the disk is full. */
  private boolean rebuildIndexes(Segment segment) throws IOException {
    report.rebuiltIndexes++;
    report.scannedBytes += segment.sizeBytes();
    try {
      return LogFailedException.unlessShortage(() -> {
        try (RebuiltIndexes rebuilt = RebuiltIndexes.of(segment, config.indexIntervalBytes())) {
          segment.replaceIndexes(rebuilt);
        }
      });
    } catch (CorruptSegmentException e) {
      return false;
    }
  }

  /** Restores the indexes and the producer state at the end of a segment's summary, if possible. */
  private boolean resume(Segment segment, SegmentSummary summary) throws IOException {
    if (lacksIndex(segment)) {
      report.rebuiltIndexes++;
      return false;
    }
    if (summary.sizeBytes() == 0 || !segment.resume(expected(summary))) {
      return false;
    }
    snapshots.reload(
        producers, logStartOffset, summary.nextOffset(), expiryMs, config.producerExpirationMs());
    return producers.endOffset() >= summary.nextOffset();
  }

  /**
   * Restores the producer state up to a segment.
   *
   * @return an empty summary of that segment, or of an earlier one that has a corrupt batch
   */
  private SegmentSummary loadProducers(long baseOffset) throws IOException {
    snapshots.reload(
        producers, logStartOffset, baseOffset, expiryMs, config.producerExpirationMs());
    try {
      ProducerReplay.replay(
          segments.headMap(baseOffset).values(), producers, this::expireProducers);
      return SegmentSummary.empty(baseOffset);
    } catch (CorruptSegmentException e) {
      return loadProducers(e.baseOffset());
    }
  }

  @Override
  public void onSegment(long baseOffset) throws IOException {
    Segment previous = scanned;
    if (previous != null) {
      endSegment();
      previous.seal();
      // Neither the indexes nor the producer state may grow on the heap with the size of the log.
      LogFailedException.unlessShortage(() -> previous.writeIndexes(true));
      // Until the clock is confirmed, the records show how much time has passed.
      producers.removeExpired(
          Math.max(expiryMs, Math.min(nowMs, previous.largestTimestamp())),
          config.producerExpirationMs());
      producers.onHighWatermark(Math.min(producers.endOffset(), state.recoveryPoint()));
      LogFailedException.unlessShortage(() -> snapshots.take(producers, false));
    }
    Segment segment = requireNonNull(segments.get(baseOffset));
    scanned = segment;
    if (skippedBytes(segment) == 0) {
      segment.rewind();
    }
    long bytes = Files.size(segment.file()) - segment.sizeBytes();
    report.scannedSegments += bytes > 0 ? 1 : 0;
    report.scannedBytes += bytes;
  }

  private int skippedBytes(Segment segment) {
    SegmentSummary start = requireNonNull(scanStart);
    return start.baseOffset() == segment.baseOffset() ? start.sizeBytes() : 0;
  }

  private void endSegment() {
    Segment segment = requireNonNull(scanned);
    segment.onScanned(skippedBytes(segment), config.indexIntervalBytes());
  }

  @Override
  public void onBatch(BatchHeader batch, ByteBuffer producerBytes) throws IOException {
    Segment segment = requireNonNull(scanned);
    segment.indexBatch(batch, config.indexIntervalBytes());
    report.foundSyncRequired |= batch.requiresSync();
    ProducerReplay.applyBatch(producers, segment, producerBytes, 0);
    expireProducers(batch.maxTimestamp());
  }

  private void expireProducers(long timestampMs) {
    producers.removeExpiredIfGrown(timestampMs, nowMs, config.producerExpirationMs());
  }

  @Override
  public void onDamage(DamagedRange range, String fault) {
    Segment segment = requireNonNull(scanned);
    segment.addDamage(range);
    producers.skipTo(range.nextOffset());
    report.corruptRanges.add(
        new RecoveryReport.CorruptRange(
            segment.file(),
            range.position(),
            range.endPosition() - range.position(),
            range.firstOffset(),
            range.nextOffset(),
            fault));
  }

  /** A loss is only recorded here. The replica then decides whether it can be repaired. */
  private static Action actionOnFiles(Verdict verdict) {
    return RecoveryTable.action(verdict, false);
  }

  private void resolve(LogScan.Finding finding) throws IOException {
    long base = finding.baseOffset();
    switch (actionOnFiles(finding.verdict())) {
      case ACCEPT_LOSS -> {
        if (finding.verdict() != Verdict.CORRUPT) { // The segment has that range already.
          report.onLoss(finding.offset(), finding.description());
        }
      }
      case QUARANTINE -> {
        quarantine(finding, segments.subMap(base, base + 1), 0);
        delete(segments.subMap(base, true, base, true));
      }
      case TRUNCATE -> {
        report.faults.add(finding.description());
        truncateAfter(base);
      }
      case TRUNCATE_WITH_COPY -> {
        quarantine(finding, segments.tailMap(base), requireNonNull(segments.get(base)).sizeBytes());
        truncateAfter(base);
      }
      case DELETE, REPAIR, RESTART, STAY_OFFLINE ->
          throw new IllegalStateException("a scan cannot find " + finding);
    }
  }

  /** Removes everything after the last valid batch of a segment. */
  private void truncateAfter(long baseOffset) throws IOException {
    Segment last = requireNonNull(segments.get(baseOffset));
    delete(segments.tailMap(baseOffset, false));
    report.truncatedBytes += Files.size(last.file()) - last.sizeBytes();
    last.trimFile();
  }

  private void quarantine(LogScan.Finding finding, Map<Long, Segment> removed, int fromPosition)
      throws IOException {
    List<Segment> saved = List.copyOf(removed.values());
    boolean isEmpty = saved.size() == 1 && Files.size(saved.getFirst().file()) == 0;
    String fault = finding.description();
    if (isEmpty) {
      report.faults.add(fault);
    } else {
      Path target = LogQuarantine.save(directory, partition, saved, fromPosition);
      report.faults.add(fault + "; the records were quarantined in " + target);
    }
  }

  private void delete(NavigableMap<Long, Segment> deleted) throws IOException {
    for (Segment segment : deleted.descendingMap().values()) {
      report.deletedSegments++;
      report.truncatedBytes += Files.size(segment.file());
      segment.dispose();
    }
    deleted.clear();
  }

  private void openActive() throws IOException {
    if (!segments.isEmpty()) {
      Segment active = segments.lastEntry().getValue();
      active.unseal(config.indexIntervalBytes());
      if (active.nextOffset() >= logStartOffset) {
        return;
      }
      delete(segments); // The manifest records the deletion of all remaining records.
    }
    segments.put(logStartOffset, Segment.create(directory, logStartOffset, nowMs));
    snapshots.deleteAfter(-1);
    producers.reset(logStartOffset);
  }

  /** Makes the manifest describe the log as it is now. An ordinary restart needs no sync. */
  private void record(LogScan scan, LogState log) throws IOException {
    DamageRecorded damage =
        new DamageRecorded(
            report.firstMissingOffset.orElse(LogManifest.NONE),
            report.corruptRanges.isEmpty()
                ? LogManifest.NONE
                : report.corruptRanges.getFirst().firstOffset());
    if (scanStart != null) {
      log.markValidated();
    }
    if (!scan.epochs().equals(manifest.epochs())) {
      scan.epochs()
          .entries()
          .forEach(each -> decide(new EpochStarted(each.epoch(), each.startOffset())));
    }
    if (status == ManifestStatus.LOST) {
      report.isManifestRebuilt = true;
      long compacted = Math.max(scan.lastGapEnd(), config.compact() ? segments.lastKey() : 0);
      decide(new Compacted(CompactionState.of(compacted, compacted, 0)));
    }
    boolean isDamaged = report.firstMissingOffset.isPresent() || !report.corruptRanges.isEmpty();
    if (isDamaged || !damage.equals(manifest.damage()) || report.deletedSegments > 0) {
      // The new list and the damage that it no longer shows must be written together.
      decide(damage);
      decide(TruncationStarted.EVERYTHING);
      LogFailedException.unlessShortage(log::flushSummaries);
      log.unlistedSegments(manifest, Long.MAX_VALUE).forEach(this::decide);
    } else if (scanStart != null
        && scanStart.baseOffset() < requireNonNull(segments.floorKey(log.recoveryPoint))
        && LogFailedException.unlessShortage(log::flushSummaries)) {
      // No flush is due for these segments.
      log.unlistedSegments(manifest, Long.MAX_VALUE).forEach(this::decide);
    }
    boolean isSynced = !events.isEmpty();
    // The log may now continue with other batches than the journal has. Its next flush syncs this.
    LogJournaling.leaving(log).forEach(this::decide);
    boolean mayHaveLostIdentity =
        manifest.identified() != null
            && (state.mayHaveLostUnflushed() || report.truncatedBytes > 0);
    if (mayHaveLostIdentity
        || !manifest.epochs().truncatedToEnd(log.logEndOffset).equals(manifest.epochs())) {
      decide(new Truncated(log.logEndOffset));
    }
    SegmentIdentified identity = log.newIdentity(manifest);
    if (identity != null) {
      decide(identity);
    }
    ManifestWrite write = new ManifestWrite(events, Postponed.ON_ANY_SHORTAGE, isSynced);
    log.operation("opening it", () -> LogState.unlessShortage(() -> manifestFile.persist(write)))
        .run();
    // A killed process may have left a truncation in the page cache only.
    if (report.truncatedBytes > 0 || (!state.cleanShutdown() && manifestFile.number() > 1)) {
      log.countTruncation(); // The log flushes the truncation when it is closed.
    }
    LogFailedException.unlessShortage(manifestFile::maintain);
  }
}
