package io.milena.storage;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.journal.Journal;
import io.milena.storage.journal.JournalWriter;
import io.milena.storage.journal.LogSyncs;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestEvent.DamageRecorded;
import io.milena.storage.manifest.ManifestEvent.DeletionRecorded;
import io.milena.storage.manifest.ManifestEvent.SegmentFlushed;
import io.milena.storage.manifest.ManifestEvent.SegmentIdentified;
import io.milena.storage.manifest.ManifestEvent.StartAdvanced;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.manifest.ManifestWrite.Postponed;
import io.milena.storage.producer.ProducerReplay;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.ForceFailedException;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentIndex;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of a log, which {@link LogAppender}, {@link LogFlusher}, {@link
 * LogTruncation} and {@link SegmentReplacement} modify on behalf of {@link PartitionLog}. It is
 * confined to the log's owner thread, except that any thread may read the volatile fields.
 */
final class LogState {

  final TopicPartition partition;
  final ProducerSnapshots snapshots;
  final SegmentList segments;
  final Clock clock;

  Path directory;
  LogConfig config;
  DiskReserve reserve = DiskReserve.NONE;

  /** Replaced only when this log takes over from another; see {@link PartitionLog#switchTo}. */
  ProducerStates producers;

  long logStartOffset;
  long logEndOffset;

  /**
   * The log end offset when the producer state was last loaded from a snapshot. That state does not
   * record which transactions below this offset have a marker that is not committed yet.
   */
  long reloadedOffset;

  /** Counts file creations, deletions and replacements, including those of a previous process. */
  int directoryChanges = 1;

  /** The value of {@link #directoryChanges} that the last directory sync covered. */
  int directoryChangesForced;

  /** The number of truncations. */
  volatile int truncations;

  /** Shared by the views since the last truncation. The next truncation sets and replaces it. */
  AtomicBoolean areViewsOutdated = new AtomicBoolean();

  /** All records below this offset are flushed. */
  volatile long recoveryPoint;

  /**
   * The range of offsets that holds the newest batches that require a sync; the end is exclusive.
   */
  private long syncRequiredFrom;

  private long syncRequiredTo;

  /** See {@link PartitionLog#holdLosses}. */
  List<LostRange> losses = List.of();

  volatile PublishedView view;

  /** Every sync of a segment runs here. */
  final LogSyncs syncs = new LogSyncs();

  /** The journal of the log's directory, or null if the log syncs only its own files. */
  @Nullable Journal journal;

  /** See {@link LogJournaling}. */
  @Nullable JournalWriter journalWriter;

  final ManifestFile manifest;

  /**
   * Whether the manifest may lack the summary of a segment, so that the next flush must list it.
   */
  boolean hasNewSummary = true;

  LogState(Path directory, TopicPartition partition, LogConfig config, LogLoader loaded) {
    this.directory = directory;
    this.partition = partition;
    this.config = config;
    this.clock = loaded.clock;
    this.producers = loaded.producers;
    this.snapshots = loaded.snapshots;
    this.segments = new SegmentList(loaded.segments.values().toArray(Segment[]::new));
    this.logStartOffset = loaded.logStartOffset;
    this.logEndOffset = segments.active().nextOffset();
    this.reloadedOffset = logEndOffset;
    this.manifest = loaded.manifestFile;
    this.view = newView();
  }

  /**
   * Advances the log end offset past the batches that now end the active segment. The append must
   * no longer be able to fail.
   */
  void onAppended(ByteBuffer batches, long nextOffset) {
    LogJournaling.onAppended(this, batches, nextOffset);
    logEndOffset = nextOffset;
  }

  /** Records that the given range of offsets holds a batch that requires a sync. */
  void requireSync(long from, long to) {
    syncRequiredFrom = recoveryPoint >= syncRequiredTo ? from : Math.min(syncRequiredFrom, from);
    syncRequiredTo = to;
  }

  /** See {@link ReplicatedLog#firstOffsetAwaitingSync}. */
  long firstOffsetAwaitingSync() {
    return recoveryPoint >= syncRequiredTo
        ? logEndOffset
        : Math.min(logEndOffset, Math.max(syncRequiredFrom, recoveryPoint));
  }

  /** Returns the segment that has an offset, and all later ones. */
  List<Segment> segmentsFrom(long offset) {
    return List.of(segments.array()).subList(view.floor(offset), segments.count());
  }

  /** Returns a position in the segment of an offset from which on the file has that offset. */
  int positionBefore(long offset) throws IOException {
    try {
      return view.reader(view.floor(offset)).boundaryBefore(offset).position();
    } catch (CorruptSegmentException corrupt) {
      return 0;
    }
  }

  LeaderEpochHistory epochs() {
    return manifest.state().epochs();
  }

  CompactionState compaction() {
    return manifest.state().compaction();
  }

  /**
   * Publishes the current state to readers as a new view.
   *
   * @throws IllegalStateException if a bug has made the state inconsistent. The replica is then
   *     restarted from its files.
   */
  void publish() {
    List<LeaderEpochHistory.Entry> epochs = epochs().entries();
    if (segments.get(0).baseOffset() > logStartOffset
        || logStartOffset > logEndOffset
        || segments.active().nextOffset() > logEndOffset
        || recoveryPoint > logEndOffset
        || (!epochs.isEmpty() && epochs.getLast().startOffset() > logEndOffset)) {
      throw new IllegalStateException(
          "the log of %s is inconsistent: offsets %d to %d, recovery point %d, segments %s, epochs %s"
              .formatted(
                  partition,
                  logStartOffset,
                  logEndOffset,
                  recoveryPoint,
                  segments.baseOffsets(),
                  epochs));
    }
    if (!losses.isEmpty()) {
      losses = LogLosses.remaining(this);
    }
    view = newView();
  }

  private PublishedView newView() {
    Segment active = segments.active();
    return new PublishedView(
        segments.array(),
        segments.sealedBytes(),
        logStartOffset,
        manifest.state().deletedOffset(),
        Math.min(manifest.state().justifiedStartOffset(), logStartOffset),
        logEndOffset,
        active.sizeBytes(),
        active.currentIndex(SegmentIndex.Kind.OFFSET),
        active.currentIndex(SegmentIndex.Kind.TIME),
        epochs(),
        manifest.state().confirmedEpoch(),
        compaction(),
        manifest.state().damage().firstLostOffset(),
        losses,
        areViewsOutdated);
  }

  /** Counts a truncation, which must precede its changes to the files. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only the owner thread writes the field.
  void countTruncation() {
    truncations++;
  }

  /**
   * Runs an operation, and reports its I/O errors as {@link LogFailedException}.
   *
   * @param description the operation, such as "truncating to offset 12"
   */
  <T> LogStep<T> operation(String description, LogStep.Part<LogStep<T>> body) {
    return LogStep.catching(
        IOException.class,
        body,
        e -> {
          throw LogFailedException.of(directory, description, e);
        });
  }

  /** Runs an optional part of an operation. The result is false if a shortage has prevented it. */
  static LogStep<Boolean> unlessShortage(LogStep.Part<LogStep<Void>> part) {
    return LogStep.catching(
        IOException.class,
        () -> part.run().thenReturn(() -> true),
        e -> {
          if (!LogFailedException.isShortage(e)) {
            throw e;
          }
          return LogStep.of(false);
        });
  }

  /** Records an event without a sync, also on a full disk. Does not publish a new view. */
  LogStep<Void> record(ManifestEvent event) throws IOException {
    return manifest.persist(ManifestWrite.postponable(event));
  }

  /** Like {@link #record}, with a sync. */
  LogStep<Void> commit(ManifestEvent event) throws IOException {
    return manifest.persist(ManifestWrite.postponable(event).synced());
  }

  /** Returns the identity of the active segment, or null if a manifest has it already. */
  @Nullable SegmentIdentified newIdentity(LogManifest recorded) throws IOException {
    Segment active = segments.active();
    long crc = active.identity().crc();
    SegmentIdentified known = recorded.identified();
    return crc != SegmentSummary.UNKNOWN
            && (known == null
                || known.baseOffset() != active.baseOffset()
                || known.firstBatchCrc() != crc)
        ? new SegmentIdentified(active.baseOffset(), crc)
        : null;
  }

  /** Makes recovery scan the log from an offset on when it is next opened. */
  LogStep<Void> requireScan(long offset) throws IOException {
    DamageRecorded damage = manifest.state().damage();
    return offset < damage.scanOffset()
        ? commit(new DamageRecorded(damage.firstLostOffset(), offset))
        : LogStep.done();
  }

  /** Flushes the segments that have a new summary, and durably lists all segments. */
  LogStep<Void> listSegments() throws IOException {
    flushSummaries();
    return manifest.persist(
        ManifestWrite.required(unlistedSegments(manifest.state(), Long.MAX_VALUE)).synced());
  }

  /** Flushes the segments that have a new summary, and the directory. */
  void flushSummaries() throws IOException {
    syncs.run(() -> {
      forceDirectory();
      for (Segment segment : segments.array()) {
        if (segment.hasUnflushedSummary()) {
          segment.flush();
        }
      }
    });
  }

  /** Flushes the active segment, even if it has no unflushed record. */
  void flushActive() throws IOException {
    syncs.run(segments.active()::flush);
  }

  /**
   * Returns the events that list what has been flushed, up to the first segment that is incomplete.
   *
   * @param lastBaseOffset the last segment whose creation is durable
   */
  List<SegmentFlushed> unlistedSegments(LogManifest recorded, long lastBaseOffset) {
    List<SegmentFlushed> events = new ArrayList<>();
    for (int i = view.floor(logStartOffset);
        i < segments.count() && segments.get(i).baseOffset() <= lastBaseOffset;
        i++) {
      Segment segment = segments.get(i);
      long base = segment.baseOffset();
      SegmentSummary flushed = segment.flushedSummary();
      if (flushed != null || recorded.summary(base) == null) {
        SegmentSummary summary = flushed == null ? SegmentSummary.empty(base) : flushed;
        events.add(
            new SegmentFlushed(
                summary, snapshots.checksumAt(base), snapshots.checksumAt(summary.nextOffset())));
      }
      if (flushed == null || !flushed.equals(segment.summary())) {
        break;
      }
    }
    events.removeIf(recorded::lists);
    return events;
  }

  /**
   * Advances the log start offset, and publishes a new view.
   *
   * @param isBinding whether all replicas must delete the records
   */
  LogStep<Void> moveLogStart(
      long offset, boolean isBinding, Postponed postponed, boolean isSynced) {
    ManifestEvent event = isBinding ? new DeletionRecorded(offset) : new StartAdvanced(offset);
    return LogStep.withFinally(
        () -> manifest.persist(new ManifestWrite(List.of(event), postponed, isSynced)),
        () -> {
          // The event has also taken effect if only its sync has failed.
          if (manifest.state().startOffset() > logStartOffset) {
            logStartOffset = manifest.state().startOffset();
            producers.onLogStartOffset(logStartOffset);
          }
          publish();
        });
  }

  /** Syncs the directory. Safe on any thread. */
  void forceDirectory() throws IOException {
    try {
      AtomicFileWriter.syncDirectory(directory);
    } catch (IOException e) {
      throw ForceFailedException.of(directory, e);
    }
  }

  /**
   * Rolls the producer state back to the log end offset after a truncation. The state is rebuilt
   * from a snapshot and the batches after it only if it cannot be rolled back in memory. A rebuild
   * may read a gigabyte while clients wait, whereas a leader change truncates only a few batches.
   */
  void truncateProducers() throws IOException {
    snapshots.deleteAfter(logEndOffset);
    if (producers.truncateTo(logEndOffset)) {
      return;
    }
    reloadedOffset = logEndOffset;
    // Skip expiration: expired producers are either absent from the snapshots or will expire again.
    snapshots.reload(producers, logStartOffset, logEndOffset, 0, Long.MAX_VALUE);
    long nowMs = clock.wallClockMs();
    ProducerReplay.replay(
        List.of(segments.array()),
        producers,
        timestampMs ->
            producers.removeExpiredIfGrown(timestampMs, nowMs, config.producerExpirationMs()));
  }

  /**
   * Summarizes the log after a scan, so that later startups need not scan it again once it is
   * flushed. If the disk is full, the next startup repeats the scan.
   */
  void markValidated() throws IOException {
    if (segments.active().sizeBytes() > 0) {
      segments.active().summarize();
      LogFailedException.unlessShortage(() -> segments.active().writeIndexes(false));
    }
    LogFailedException.unlessShortage(() -> takeSnapshot(false));
  }

  /** Writes a producer state snapshot at the log end offset. */
  void takeSnapshot(boolean force) throws IOException {
    if (logEndOffset > logStartOffset) {
      snapshots.take(producers, force);
    }
  }

  /** Removes segments from the log. Their files are deleted after {@code file.delete.delay.ms}. */
  void removeSegments(int from, int to, long nowMs) throws IOException {
    if (from >= to) {
      return;
    }
    for (Segment segment : segments.remove(from, to)) {
      snapshots.delete(segment.baseOffset());
      expire(segment, nowMs);
    }
  }

  /**
   * Marks the files of a removed segment for deletion.
   *
   * @param nowMs the wall-clock time at which the deletion delay starts, or 0 for no delay
   */
  void expire(Segment segment, long nowMs) throws IOException {
    segments.expire(
        segment, nowMs == 0 ? 0 : Durations.deadlineMs(nowMs, config.fileDeleteDelayMs()));
  }
}
