package io.milena.storage;

import io.milena.common.Clock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.compaction.CompactionSource;
import io.milena.storage.journal.Journal;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestEvent.Compacted;
import io.milena.storage.manifest.ManifestEvent.DamageRecorded;
import io.milena.storage.manifest.ManifestEvent.EpochConfirmed;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.manifest.ReplayedManifest;
import io.milena.storage.producer.ActiveProducer;
import io.milena.storage.producer.OpenTransactions;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * The log of one partition replica, stored as a directory of segment files in Kafka's format.
 *
 * <p>This class is not thread-safe. It is confined to one thread at a time, called the owner
 * thread, except that any thread may call {@link #view()} and {@link PendingFlush#run()}. When an
 * append returns, the records are in the page cache and visible in every later view. They are
 * durable once a flush has completed past them.
 *
 * <p>A method that may change the manifest returns a {@link LogStep}, which the caller must
 * complete before it calls another method. The documented results and exceptions are those of the
 * whole operation.
 *
 * <p>Files that retention, truncation or compaction remove from the log remain readable for {@code
 * file.delete.delay.ms}, unless the disk is full. {@link #deleteExpiredFiles}, which retention also
 * calls, then closes and deletes them. After that, reading them through an older view throws an
 * {@link IOException}.
 *
 * <p>File system failures are thrown as {@link LogFailedException}. A failed append leaves the log
 * unchanged and can be retried.
 */
public final class PartitionLog implements ReplicatedLog {

  /** Replaced when the log moves to another directory. */
  private volatile LogState log;

  /** Created on the first append, because most logs on a node with thousands of them are idle. */
  private @Nullable LogAppender appender;

  /** See {@link #limitPurges}. */
  private long purgeLimit = Long.MAX_VALUE;

  /** Whether a {@link LogMove} is copying the log, which suspends compaction. */
  private volatile boolean moving;

  /**
   * The result of opening a log.
   *
   * @param log the log, ready for use
   * @param report the recovery work that was needed
   */
  public record Opened(PartitionLog log, RecoveryReport report) {}

  private PartitionLog(LogState log) {
    this.log = log;
  }

  /**
   * Opens a log that no actor owns, creating its directory and recovering it if necessary.
   *
   * @param directory the log's directory, named {@code <topic>-<partition>}
   * @param topicId the topic ID. A directory that belongs to another partition is quarantined.
   * @throws LogFailedException if the log cannot be opened
   */
  public static Opened open(
      Path directory,
      TopicPartition partition,
      Uuid topicId,
      LogConfig config,
      Clock clock,
      OpenState state) {
    try {
      return open(
          directory,
          partition,
          ReplayedManifest.read(
              directory, topicId, partition.partition(), ManifestFile.Writer.DIRECT),
          config,
          clock,
          state);
    } catch (IOException e) {
      throw LogFailedException.of(directory, "opening it", e);
    }
  }

  /** Like the other {@code open}, for an owner that has replayed the manifest. */
  public static Opened open(
      Path directory,
      TopicPartition partition,
      ReplayedManifest manifest,
      LogConfig config,
      Clock clock,
      OpenState state) {
    long startNanos = clock.monotonicNanos();
    try {
      if (manifest.stored() == null && !Files.isDirectory(directory)) {
        Files.createDirectories(directory);
      }
      LogLoader loader = new LogLoader(directory, partition, manifest, config, state, clock);
      PartitionLog opened = new PartitionLog(loader.load());
      return new Opened(
          opened,
          loader.report.build(
              partition, loader.segments.size(), clock.monotonicNanos() - startNanos));
    } catch (IOException e) {
      throw LogFailedException.of(directory, "opening it", e);
    }
  }

  /**
   * Durably stops reporting the losses that were reported when the log was opened. Reads still fail
   * at corrupt batches, and at gaps between segments outside the compacted part.
   *
   * @throws LogFailedException if the manifest cannot be written
   */
  public LogStep<Void> acceptLoss() {
    return log.operation(
        "accepting the loss of records",
        () ->
            log.commit(new DamageRecorded(LogManifest.NONE, LogManifest.NONE))
                .thenRun(log::publish));
  }

  /**
   * Finds the {@linkplain LogView#losses losses} of a log that has just been opened, so that no
   * read returns what depends on them. A log that has any is read from the preceding segments on.
   *
   * @throws LogFailedException if the log cannot be read
   */
  public List<LostRange> holdLosses() {
    try {
      log.losses = LogLosses.find(log);
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "finding its lost records", e);
    }
    log.publish();
    return log.losses;
  }

  /**
   * Durably puts an empty segment in the place of lost first segments. Their records then count as
   * missing, and not as deleted.
   *
   * @return whether such segments were lost, in which case the log must be opened again
   */
  public LogStep<Boolean> restoreLostStart() {
    return log.operation("recording its lost start", () -> LogLosses.restoreLostStart(log));
  }

  /** See {@link LogCommand.AcceptLosses}. */
  LogStep<Void> acceptLosses(List<LogCommand.AcceptLosses.Rewritten> segments) {
    return log.operation("accepting the loss of records", () -> LogLosses.accept(log, segments));
  }

  /** See {@link LogCommand.GetOpenTransactions}. */
  OpenTransactions openTransactions(long offset) throws IOException {
    return LogLosses.openTransactions(log, offset);
  }

  /** Publishes a view without the losses that a repair in place has ended. */
  void onOverwritten() {
    log.publish();
  }

  /**
   * Durably continues the log in a new segment, after records that it has lost. Reads fail in the
   * gap, as they do at any missing segment.
   *
   * @param offset the new log end offset, which must be above the current one
   * @throws LogFailedException if the segment cannot be created; the log must be opened again
   */
  public LogStep<Void> skipTo(long offset) {
    return appender().skipTo(offset);
  }

  /**
   * Rolls the active segment if it has a corrupt range, so that restoring its file from a backup
   * overwrites no later record. On a full disk, the log is unchanged.
   */
  public LogStep<Void> sealCorruptSegment() {
    Segment active = log.segments.active();
    return !active.damage().isEmpty() && active.baseOffset() < log.logEndOffset
        ? rollUnlessFull(active.createdMs())
        : LogStep.done();
  }

  /**
   * Makes recovery scan the log from an offset on when it is next opened. The operation fails with
   * an {@link IOException}.
   */
  LogStep<Void> requireScan(long offset) throws IOException {
    return log.requireScan(offset);
  }

  /**
   * Returns the producer ID of the first batch, or -1 if there is none.
   *
   * @param records records as a client sent them, which have not been validated and may be
   *     malformed
   */
  public static long producerId(MemoryRecords records) {
    ByteBuffer buffer = records.buffer();
    int position = buffer.position();
    return buffer.remaining() >= BatchLayout.HEADER_BYTES
            && BatchLayout.magic(buffer, position) == BatchLayout.CURRENT_MAGIC
        ? BatchLayout.producerId(buffer, position)
        : RecordBatch.NO_PRODUCER_ID;
  }

  // ---- accessors

  public TopicPartition partition() {
    return log.partition;
  }

  public Path directory() {
    return log.directory;
  }

  public LogConfig config() {
    return log.config;
  }

  /** Returns the latest view. This is a single volatile read and is safe on any thread. */
  @Override
  public LogView view() {
    return log.view;
  }

  @Override
  public long logStartOffset() {
    return log.logStartOffset;
  }

  @Override
  public long logEndOffset() {
    return log.logEndOffset;
  }

  /** Returns the manifest, which only the log's owner may use. A move replaces it. */
  public ManifestFile manifest() {
    return log.manifest;
  }

  /** Returns the number of the manifest's last durable entry. Any thread may call this. */
  public long manifestNumber() {
    return log.manifest.syncedNumber();
  }

  /**
   * Returns the offset below which all records are flushed, to their segments or to the journal.
   * Any thread may call this.
   */
  @Override
  public long recoveryPoint() {
    return log.recoveryPoint;
  }

  @Override
  public long firstOffsetAwaitingSync() {
    return log.firstOffsetAwaitingSync();
  }

  /** Returns the base offset of the active segment. All earlier offsets are in sealed segments. */
  public long activeBaseOffset() {
    return log.segments.active().baseOffset();
  }

  /** Returns the first offset of the earliest open or not yet replicated transaction (the LSO). */
  @Override
  public OptionalLong firstUnstableOffset() {
    return log.producers.firstUnstableOffset();
  }

  /** Marks the transactions that ended below the high watermark as stable. */
  @Override
  public void onHighWatermark(long highWatermark) {
    log.producers.onHighWatermark(highWatermark);
  }

  /** Returns the producers that have state in this log, ordered by producer ID. */
  public List<ActiveProducer> activeProducers() {
    return log.producers.active();
  }

  /** Returns the number of segments, including the active one. */
  public int segmentCount() {
    return log.segments.array().length;
  }

  /** Returns the number of leader epochs in which the retained records were written. */
  public int epochCount() {
    return log.epochs().entries().size();
  }

  /** Returns the heap that {@link #shrinkIndexes} can free. */
  public int indexHeapBytes() {
    return log.segments.active().indexHeapBytes();
  }

  /** Returns the estimated heap of the producer state. */
  public long producerHeapBytes() {
    return log.producers.heapBytes();
  }

  /** See {@link ProducerStates#expectTransaction}. */
  public long expectTransaction(long producerId, short epoch) {
    return log.producers.expectTransaction(producerId, epoch);
  }

  /** Removes the state of producers that have been idle for {@code producer.id.expiration.ms}. */
  public void removeExpiredProducers(long nowMs) {
    log.producers.removeExpired(nowMs, log.config.producerExpirationMs());
  }

  /**
   * Verifies that the files of all segments still exist, and that no sync has failed in the
   * background. Flushes check the files that they touch, and appends do so once per second.
   *
   * @throws LogFailedException if a file was deleted or replaced externally; the message names it
   */
  public void checkFiles() {
    try {
      log.syncs.check();
      for (Segment segment : log.segments.array()) {
        segment.checkFileExists();
      }
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "checking that its files exist", e);
    }
  }

  /**
   * Verifies that no segment file is shorter than the batches that were written to it.
   *
   * @throws LogFailedException if a file was truncated externally; the message names it
   */
  public void checkFileSizes() {
    try {
      for (Segment segment : log.segments.array()) {
        segment.checkFileSize();
      }
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "checking the sizes of its files", e);
    }
  }

  /**
   * Has all batches verified again when they are next read. Between two calls, a verified batch is
   * assumed to stay in the page cache.
   */
  public void expireVerifiedRanges() {
    for (Segment segment : log.segments.array()) {
      segment.expireVerifiedRanges();
    }
  }

  /**
   * Moves most of the index entries that are on the heap to their files. A log that is written
   * slowly then holds little more memory than an idle one.
   */
  public void shrinkIndexes() {
    try {
      if (log.segments.active().shrinkIndexes()) {
        log.publish();
      }
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "writing an index", e);
    }
  }

  /** Applies a new configuration to subsequent operations. */
  public void updateConfig(LogConfig newConfig) {
    log.config = newConfig;
    if (appender != null) {
      appender.onConfig();
    }
  }

  /** Makes appends leave the reserve of the log's disk free. Maintenance can still use it. */
  public void keepFree(DiskReserve reserve) {
    log.reserve = reserve;
  }

  /**
   * Lets the log use the journal of its directory, which has {@linkplain Journal#restore restored}
   * it.
   */
  public void useJournal(Journal journal) {
    log.journal = journal;
  }

  // ---- appending

  /** Returns the writer of the end of this log. */
  public LogAppender appender() {
    LogAppender present = appender;
    if (present == null) {
      present = new LogAppender(log, log.partition.hashCode());
      appender = present;
    }
    return present;
  }

  /**
   * Validates batches, assigns them the next offsets and the leader epoch, and appends them.
   *
   * @param records the batches; offsets, epoch and timestamps are written into this buffer
   * @param leaderEpoch the caller's leader epoch, which must not be below the latest epoch in the
   *     log
   * @param nowMs the wall-clock time
   * @throws LogFailedException if the write fails; the log is unchanged
   */
  public LogStep<AppendOutcome> appendAsLeader(
      MemoryRecords records, int leaderEpoch, AppendOrigin origin, long nowMs) {
    return appender().appendAsLeader(records, leaderEpoch, origin, nowMs);
  }

  /**
   * Appends batches from the leader unmodified. An incomplete last batch is ignored.
   *
   * @param records batches in offset order, with offsets and epochs assigned. They must start at
   *     the log end offset, or after a gap that the log's {@link CompactionState} explains.
   * @return a rejection with CORRUPT_MESSAGE for a corrupt batch or another gap, or with
   *     OFFSET_OUT_OF_RANGE for a batch that starts below the log end offset; the preceding batches
   *     have been appended
   * @throws LogFailedException if the write fails; the log is unchanged
   */
  @Override
  public LogStep<AppendOutcome> appendAsFollower(MemoryRecords records, long nowMs) {
    return appender().appendAsFollower(records, nowMs);
  }

  /** Rolls a new segment at the log end offset, unless the active segment is empty. */
  public LogStep<Void> roll(long nowMs) {
    return appender().roll(nowMs);
  }

  /**
   * Rolls the active segment if its first record is older than {@code max.compaction.lag.ms}, even
   * if the log is idle. On a full disk, the roll is postponed.
   */
  LogStep<Void> rollForCompaction(long nowMs) {
    Segment active = log.segments.active();
    if (log.config.maxCompactionLagMs() == Long.MAX_VALUE || active.sizeBytes() == 0) {
      return LogStep.done();
    }
    return log.operation(
        "reading the first timestamp of its active segment",
        () -> {
          long first = active.firstTimestamp();
          return first >= 0 && nowMs - first > log.config.maxCompactionLagMs()
              ? rollUnlessFull(nowMs)
              : LogStep.done();
        });
  }

  private LogStep<Void> rollUnlessFull(long nowMs) {
    return LogStep.catching(
        LogFailedException.class,
        () -> roll(nowMs),
        e -> {
          e.requireShortage();
          return LogStep.done();
        });
  }

  // ---- flushing

  /**
   * Prepares a flush of all records below an offset.
   *
   * @param upToOffset the exclusive upper bound, which is capped at the log end offset
   */
  public PendingFlush prepareFlush(long upToOffset) {
    return LogFlusher.prepare(log, upToOffset);
  }

  /**
   * Waits for the journal instead of a flush, if the journal has all unflushed records.
   *
   * @param onSynced receives a flush to complete, on any thread, once some of them are durable or
   *     the journal has failed
   * @return false if the caller must {@linkplain #prepareFlush flush} the log's own files
   */
  public boolean flushWithJournal(Consumer<PendingFlush> onSynced) {
    return LogFlusher.flushWithJournal(log, onSynced);
  }

  /** Advances the recovery point after a prepared flush has run. */
  public LogStep<Void> completeFlush(PendingFlush flush) {
    return flush.log == log
        ? log.operation("completing a flush", () -> LogFlusher.complete(log, flush))
        : LogStep.done();
  }

  /** Returns the number of flushes that the logs of this process have completed. */
  public static long completedFlushes() {
    return LogFlusher.COMPLETED.sum();
  }

  /** Flushes all records below an offset on this thread. No replica may be serving the log. */
  public void flush(long upToOffset) {
    PendingFlush flush = prepareFlush(upToOffset);
    if (!flush.isEmpty()) {
      flush.run();
      completeFlush(flush).run();
    }
  }

  // ---- retention and truncation

  /**
   * Deletes the oldest segments that exceed the topic's retention limits or are below the log start
   * offset. A segment that extends past the high watermark is never deleted. If the active segment
   * is eligible, it is rolled first.
   *
   * @param expiryMs the time at which the age of segments is measured; see {@link
   *     Clock#expiryTimeMs}
   * @return the number of segments deleted
   */
  public LogStep<Integer> enforceRetention(long nowMs, long expiryMs, long highWatermark) {
    deleteExpiredFiles(nowMs);
    return LogExpiry.enforce(log, this::appender, false, nowMs, expiryMs, highWatermark);
  }

  /**
   * Like {@link #enforceRetention}, with the local limits of a tiered topic.
   *
   * @param endOffset the exclusive end of the records that are both committed and in the bucket
   */
  public LogStep<Integer> enforceLocalRetention(long nowMs, long expiryMs, long endOffset) {
    deleteExpiredFiles(nowMs);
    return LogExpiry.enforce(log, this::appender, true, nowMs, expiryMs, endOffset);
  }

  /**
   * Returns whether the disk is full, and the first segment has records that were explicitly
   * deleted.
   */
  public boolean keepsDeletedRecordsOnFullDisk() {
    return log.segments.get(0).baseOffset() < log.view.deletedOffset()
        && log.view.sizeBytes() > 0
        && log.reserve.isFull();
  }

  /**
   * Advances the log start offset and the {@linkplain LogView#deletedOffset deleted offset}, unless
   * they are higher already. The change survives a crash of the process, and with {@code
   * durability=fsync} also a power failure.
   *
   * @param offset at most the log end offset; the caller must keep it at or below the high
   *     watermark
   */
  @Override
  public LogStep<Void> advanceLogStartOffset(long offset) {
    return LogExpiry.advanceStart(log, offset, true);
  }

  @Override
  public LogStep<Void> expireBelow(long offset) {
    return LogExpiry.advanceStart(log, offset, false);
  }

  @Override
  public boolean isExpiredBelow(long offset, long nowMs) {
    return Retention.allows(log.view, log.config, offset, nowMs);
  }

  /**
   * Removes all records at and after an offset, and forgets a reported loss that begins there or
   * later.
   *
   * @param offset the new log end offset. If it is inside a batch, the whole batch is removed, but
   *     the log end offset never drops below the log start offset.
   * @return the resulting log end offset
   */
  @Override
  public LogStep<Long> truncateTo(long offset) {
    return LogTruncation.truncateTo(log, offset);
  }

  /**
   * Durably saves the records at and after an offset in a quarantined directory beside the log, for
   * the operator. The log is unchanged, and the caller must truncate it next.
   *
   * @throws LogFailedException if the records cannot be saved
   */
  @Override
  public void quarantineFrom(long offset) {
    LogQuarantine.save(log, offset);
  }

  /**
   * Quarantines and removes the records at and after an offset, including damaged ones before the
   * log start offset if no record remains.
   *
   * @return the quarantined directory, or empty if there were no such records
   */
  public LogStep<Optional<Path>> quarantineAndTruncate(long offset) {
    Optional<Path> quarantined = LogQuarantine.save(log, offset);
    return truncateOrRestartAt(offset).thenReturn(() -> quarantined);
  }

  /** Deletes all records and restarts the empty log at an offset. */
  @Override
  public LogStep<Void> truncateFullyAndStartAt(long offset) {
    return LogTruncation.truncateFully(log, offset);
  }

  /**
   * Records that this log is a prefix of the log of the leader of an epoch. The record is as
   * durable as an acknowledged batch. If the disk has no space even for it, it is written later.
   *
   * @throws LogFailedException if the disk has failed
   */
  @Override
  public LogStep<Void> confirmEpoch(int leaderEpoch) {
    ManifestWrite write = ManifestWrite.postponable(new EpochConfirmed(leaderEpoch));
    boolean isDurable = log.config.durability() == LogConfig.Durability.FSYNC;
    return log.operation(
        "recording a leader epoch",
        () ->
            LogState.unlessShortage(() -> log.manifest.persist(isDurable ? write.synced() : write))
                .thenRun(log::publish));
  }

  // ---- compaction

  /**
   * Durably replaces the record of what compaction has removed from this log.
   *
   * @throws LogFailedException if the state cannot be written; the log is unchanged
   */
  @Override
  public LogStep<Void> updateCompaction(CompactionState state) {
    if (state.equals(log.compaction())) {
      return LogStep.done();
    }
    List<ManifestEvent> events = new ArrayList<>(LogLosses.recordHiddenBy(log, state));
    events.add(new Compacted(state));
    ManifestWrite write = ManifestWrite.required(events).synced();
    return log.operation(
        "recording a compaction", () -> log.manifest.persist(write).thenRun(log::publish));
  }

  /** Makes compaction keep the tombstones and transaction markers at and after an offset. */
  public void limitPurges(long offset) {
    purgeLimit = offset;
  }

  long purgeLimit() {
    return purgeLimit;
  }

  /** Returns false while the log is being moved, or is a partial copy of a compacted log. */
  boolean isCompactable() {
    return !moving && !log.compaction().isPartial(log.logEndOffset);
  }

  /**
   * Returns whether the last stable offset accounts for all markers that a truncation could still
   * remove. Compaction must not rely on the outcome of such a transaction.
   */
  boolean knowsUnreplicatedMarkers(long highWatermark) {
    return highWatermark >= Math.min(log.reloadedOffset, log.logEndOffset);
  }

  /** Returns the segments for compaction planning, with the active segment last. */
  List<CompactionSource> compactionSources() {
    return SegmentReplacement.sources(log);
  }

  /** Returns the last batch of every producer, which compaction must retain. */
  Map<Long, ProducerStates.LastBatch> lastBatches() {
    return log.producers.lastBatches();
  }

  /**
   * Replaces segments with their compacted version, which must be complete as {@code .cleaned}
   * files. This is crash-safe: opening the log completes or rolls back the replacement.
   *
   * @param baseOffsets the ascending base offsets of the old, sealed segments; the new segment has
   *     the first
   * @param endOffset the exclusive end of the range that the new segment covers
   * @return false if the log no longer has exactly these segments or the disk is full, in which
   *     case it is unchanged
   */
  LogStep<Boolean> replaceSegments(List<Long> baseOffsets, long endOffset, SegmentSummary summary) {
    return SegmentReplacement.replace(log, baseOffsets, endOffset, summary);
  }

  /**
   * Deletes the files that were removed from the log more than {@code file.delete.delay.ms} ago.
   */
  public void deleteExpiredFiles(long nowMs) {
    takeExpiredFiles(nowMs).run();
  }

  /**
   * Hands over the files that were removed from the log more than {@code file.delete.delay.ms} ago.
   * There is no delay on a full disk, where a compaction needs their space for its next segment.
   *
   * @return a task that deletes them; it may run on another thread, as deleting large files is slow
   */
  public Runnable takeExpiredFiles(long nowMs) {
    List<Segment> taken = log.segments.takeExpired(mustFreeSpace() ? Long.MAX_VALUE : nowMs);
    Path path = log.directory;
    return () -> {
      try {
        for (Segment segment : taken) {
          segment.dispose();
        }
      } catch (IOException e) {
        throw LogFailedException.of(path, "deleting files of old segments", e);
      }
    };
  }

  /**
   * Returns the wall-clock time at which the next files can be deleted, or empty if there are none.
   */
  public OptionalLong nextExpiryMs() {
    return mustFreeSpace() ? OptionalLong.of(0) : log.segments.nextExpiryMs();
  }

  private boolean mustFreeSpace() {
    return log.segments.nextExpiryMs().isPresent() && log.reserve.isFull();
  }

  // ---- moving to another directory

  /** Suspends or resumes compaction for a move. Any thread may call this method. */
  void setMoving(boolean isMoving) {
    moving = isMoving;
  }

  /** Returns the number of truncations since the log was opened. This method is thread-safe. */
  int truncations() {
    return log.truncations;
  }

  /**
   * Adopts the producer state of another log with the same end offset. That state also covers
   * producers whose batches have been deleted, and more than the last batch of each producer.
   */
  void adoptProducers(PartitionLog other) {
    try {
      log.snapshots.delete(log.logEndOffset);
      log.producers = other.log.producers;
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "replacing a producer snapshot", e);
    }
  }

  /** Prepares this copy to replace a log, whose checkpoint must not make it appear outdated. */
  void continueManifestOf(PartitionLog other) {
    try {
      log.manifest.renumberLike(other.log.manifest);
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "writing its manifest", e);
    }
  }

  /**
   * Switches to the files of another log, which must have the same content and no other owner. The
   * old files are no longer written.
   *
   * @param highWatermark the high watermark (exclusive)
   * @return the old files, which remain readable through older views until they are deleted
   */
  OldFiles switchTo(PartitionLog other, long highWatermark) {
    LogState old = log;
    other.updateConfig(old.config);
    other.log.manifest.writeWith(old.manifest.writer());
    other.log.producers = old.producers;
    other.onHighWatermark(highWatermark);
    for (Segment segment : old.segments.array()) {
      segment.retire();
    }
    appender = other.appender;
    log = other.log;
    return new OldFiles(old);
  }

  // ---- closing and deletion

  /** Flushes the log and closes its files. The log cannot be used afterwards. */
  public void close() {
    if (appender != null) {
      appender.discardPartialWrite();
    }
    LogClosing.close(this, log);
  }

  /** Stops writing to the files and leaves them unchanged, so that the log can be reopened. */
  public void abandon() {
    for (Segment segment : log.segments.array()) {
      segment.retire();
    }
  }

  /** Closes the files without flushing. The log must not have been read or written. */
  public void discard() {
    try {
      log.segments.closeQuietly();
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "closing it", e);
    }
  }

  /**
   * Renames the directory to mark it for deletion, so that a process crash cannot restore it. A
   * machine crash can until {@link LogDirectory#force} is called. Appends are no longer possible,
   * but reads continue to work until {@link #delete()}.
   */
  public void renameForDeletion() {
    LogClosing.rename(log);
  }

  /** Closes the files and deletes the directory recursively. */
  public void delete() {
    LogClosing.delete(log);
  }
}
