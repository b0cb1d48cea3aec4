package io.milena.storage;

import io.milena.common.files.ResourceShortage;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.BatchValidation;
import io.milena.storage.batch.BatchValidation.Valid;
import io.milena.storage.batch.BatchValidator;
import io.milena.storage.batch.Fillers;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestEvent.EpochStarted;
import io.milena.storage.manifest.ManifestEvent.SegmentIdentified;
import io.milena.storage.manifest.ManifestEvent.Truncated;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.producer.ProducerReplay;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Appends batches to a log and rolls the active segment when required. */
public final class LogAppender {

  /**
   * How often an append verifies that the active segment file still exists. If the file is deleted
   * externally and nothing is flushed, writes can be acknowledged and lost for this long.
   */
  static final long CHECK_INTERVAL_MS = 1_000;

  private final LogState log;
  private BatchValidator validator;
  private long rollJitterMs;

  /** Whether a failed write may have left bytes after the end of the active segment. */
  private boolean partialWrite;

  /** The size of the active segment before the last write. */
  private int sizeBeforeWrite;

  private long checkedMs;

  /**
   * Creates an appender.
   *
   * @param random the seed for the jitter of {@code segment.jitter.ms}
   */
  LogAppender(LogState log, long random) {
    this.log = log;
    this.validator = new BatchValidator(log.config);
    this.rollJitterMs = jitter(log.config, random);
  }

  private static long jitter(LogConfig config, long seed) {
    return config.segmentJitterMs() == 0
        ? 0
        : new Random(seed).nextLong(Math.min(config.segmentJitterMs(), config.segmentMs()));
  }

  /** Applies a change of the log's configuration. */
  void onConfig() {
    validator = new BatchValidator(log.config);
    rollJitterMs =
        Math.min(rollJitterMs, Math.min(log.config.segmentJitterMs(), log.config.rollMs()));
  }

  /** See {@link PartitionLog#appendAsLeader}. */
  LogStep<AppendOutcome> appendAsLeader(
      MemoryRecords records, int leaderEpoch, AppendOrigin origin, long nowMs) {
    return switch (validator.validate(records, origin, nowMs)) {
      case BatchValidation.Invalid(AppendOutcome.Rejected rejection) -> LogStep.of(rejection);
      case Valid valid -> appendValid(valid, leaderEpoch, origin, nowMs);
    };
  }

  private LogStep<AppendOutcome> appendValid(
      Valid valid, int leaderEpoch, AppendOrigin origin, long nowMs) {
    ByteBuffer bytes = valid.records().buffer();
    int start = bytes.position();
    int end = bytes.limit();
    if (end - start > log.config.segmentBytes()) {
      return LogStep.of(
          new AppendOutcome.Rejected(
              Errors.RECORD_LIST_TOO_LARGE,
              "the batches total "
                  + (end - start)
                  + " bytes, which exceeds segment.bytes ("
                  + log.config.segmentBytes()
                  + ")"));
    }
    long baseOffset = log.logEndOffset;
    long next = baseOffset;
    // Metadata that was restored from a backup can have an older epoch, which readers would reject.
    int batchEpoch = Math.max(leaderEpoch, log.epochs().latestEpoch());
    for (int at = start; at < end; at += BatchLayout.sizeBytes(bytes, at)) {
      AppendOutcome rejection = log.producers.check(bytes, at, origin);
      if (rejection != null) {
        return LogStep.of(rejection);
      }
      bytes.putLong(at, next);
      bytes.putInt(at + BatchLayout.LEADER_EPOCH, batchEpoch);
      next += BatchLayout.lastOffsetDelta(bytes, at) + 1L;
    }
    AppendOutcome.Rejected rejected = origin.rejection();
    if (rejected != null) {
      if (rejected.error().exception() instanceof RetriableException) {
        log.producers.expectRetry(bytes, start, nowMs);
      }
      return LogStep.of(rejected);
    }
    Batches batches = new Batches(bytes, start, end, next - 1, valid.maxTimestampMs());
    return LogStep.catching(
            LogFailedException.class,
            () -> append(batches, nowMs),
            failure -> {
              if (failure.kind() == LogFailedException.Kind.SHORTAGE) {
                log.producers.expectRetry(bytes, start, nowMs);
              }
              throw failure;
            })
        .thenReturn(() -> {
          log.publish();
          return new AppendOutcome.Appended(
              baseOffset, batches.lastOffset(), valid.logAppendTimeMs());
        });
  }

  /** See {@link PartitionLog#appendAsFollower}. */
  LogStep<AppendOutcome> appendAsFollower(MemoryRecords records, long nowMs) {
    long baseOffset = log.logEndOffset;
    FollowerAppend append = new FollowerAppend(records.buffer(), nowMs);
    // The batches that were appended before a failure are part of the log.
    return LogStep.withFinally(
            () -> LogStep.repeat(() -> !append.isAtEnd, append::appendNext), log::publish)
        .thenReturn(() ->
            append.rejection != null
                ? append.rejection
                : new AppendOutcome.Appended(baseOffset, log.logEndOffset - 1, -1));
  }

  /** Appends the valid batches of a leader, with one write for each segment. */
  private final class FollowerAppend {
    private final ByteBuffer bytes;
    private final long nowMs;
    private int at;
    boolean isAtEnd;
    private @Nullable BatchHeader gap;
    AppendOutcome.@Nullable Rejected rejection;

    FollowerAppend(ByteBuffer bytes, long nowMs) {
      this.bytes = bytes;
      this.nowMs = nowMs;
      this.at = bytes.position();
    }

    LogStep<Void> appendNext() {
      Batches batches = nextBatches();
      if (batches.sizeBytes() == 0) {
        return gap == null ? LogStep.done() : leaveGap(gap);
      }
      return append(batches, nowMs)
          .thenRun(() ->
              log.producers.removeExpiredIfGrown(
                  batches.maxTimestampMs(), nowMs, log.config.producerExpirationMs()));
    }

    private Batches nextBatches() {
      int start = at;
      long last = log.logEndOffset - 1;
      int epoch = log.epochs().latestEpoch();
      long maxTimestamp = Long.MIN_VALUE;
      isAtEnd = true;
      while (bytes.limit() - at >= BatchLayout.HEADER_BYTES) {
        BatchHeader batch = BatchHeader.read(bytes, at);
        if (batch.sizeBytes() > bytes.limit() - at) {
          break;
        }
        rejection = validateFollowerBatch(bytes, at, batch, last + 1, epoch);
        if (rejection != null) {
          break;
        }
        if (Fillers.isGap(batch)) {
          gap = batch; // It is sent alone.
          break;
        }
        if (at > start
            && (log.segments.active().sizeBytes() + (at - start)
                    > log.config.segmentBytes() - batch.sizeBytes()
                || !fitsSegment(BatchLayout.baseOffset(bytes, start), batch.lastOffset()))) {
          isAtEnd = false;
          break;
        }
        last = batch.lastOffset();
        epoch = batch.leaderEpoch();
        maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp());
        at += batch.sizeBytes();
      }
      return new Batches(bytes, start, at, last, maxTimestamp);
    }
  }

  private AppendOutcome.@Nullable Rejected validateFollowerBatch(
      ByteBuffer bytes, int at, BatchHeader batch, long expectedOffset, int latestEpoch) {
    if (batch.sizeBytes() < BatchLayout.HEADER_BYTES
        || batch.magic() != BatchLayout.CURRENT_MAGIC
        || batch.lastOffsetDelta() < 0
        || BatchLayout.computedCrc(bytes, at, batch.sizeBytes()) != batch.crc()) {
      return new AppendOutcome.Rejected(
          Errors.CORRUPT_MESSAGE,
          "the batch received for "
              + log.partition
              + " at offset "
              + expectedOffset
              + " is corrupt");
    }
    if (batch.baseOffset() < expectedOffset) {
      return new AppendOutcome.Rejected(
          Errors.OFFSET_OUT_OF_RANGE,
          "the batch received for "
              + log.partition
              + " starts at offset "
              + batch.baseOffset()
              + ", but the log ends at "
              + expectedOffset);
    }
    if (batch.baseOffset() > Math.max(expectedOffset, log.compaction().compactedOffset())) {
      // The checksum does not cover the base offset.
      return new AppendOutcome.Rejected(
          Errors.CORRUPT_MESSAGE,
          "the batch received for %s starts at offset %d instead of %d, and compaction does not explain the gap"
              .formatted(log.partition, batch.baseOffset(), expectedOffset));
    }
    if (batch.leaderEpoch() < latestEpoch) {
      return new AppendOutcome.Rejected(
          Errors.CORRUPT_MESSAGE,
          "the batch received for %s at offset %d has leader epoch %d, but follows epoch %d"
              .formatted(log.partition, batch.baseOffset(), batch.leaderEpoch(), latestEpoch));
    }
    return null;
  }

  /**
   * Complete batches whose offsets are assigned.
   *
   * @param end the exclusive end of their bytes
   */
  private record Batches(
      ByteBuffer bytes, int start, int end, long lastOffset, long maxTimestampMs) {
    int sizeBytes() {
      return end - start;
    }
  }

  /**
   * Writes batches, and updates the leader epochs, the indexes and the producer state. Only the
   * first batch of an epoch or of a segment has an event. Does not publish a new view.
   */
  private LogStep<Void> append(Batches batches, long nowMs) {
    log.reserve.admit(log.directory, batches.sizeBytes());
    return LogStep.catching(
            IOException.class,
            () ->
                rollIfRequired(batches, nowMs)
                    .then(() -> startEpochs(batches, nowMs))
                    .thenRun(() -> write(batches)),
            e -> {
              log.reserve.onWriteFailed();
              discardPartialWrite();
              return fail("appending " + batches.sizeBytes() + " bytes", e);
            })
        .then(() -> index(batches));
  }

  private LogStep<Void> rollIfRequired(Batches batches, long nowMs) throws IOException {
    if (partialWrite) {
      log.segments.active().discardPartialWrite();
      partialWrite = false;
    }
    if (!mustRoll(batches.sizeBytes(), batches.lastOffset(), batches.maxTimestampMs(), nowMs)) {
      return LogStep.done();
    }
    // A gap before the batches becomes part of the new segment, so that the roll needs no sync.
    return rollAt(
        fitsSegment(log.logEndOffset, batches.lastOffset())
            ? log.logEndOffset
            : batches.bytes().getLong(batches.start()),
        nowMs);
  }

  private LogStep<Void> startEpochs(Batches batches, long nowMs) throws IOException {
    if (Math.abs(nowMs - checkedMs) >= CHECK_INTERVAL_MS) {
      log.segments.active().checkFileExists();
      checkedMs = nowMs;
    }
    return log.manifest.persist(
        ManifestWrite.required(epochsStartedIn(batches.bytes(), batches.start(), batches.end())));
  }

  private void write(Batches batches) throws IOException {
    sizeBeforeWrite = log.segments.active().sizeBytes();
    partialWrite = true;
    log.segments
        .active()
        .write(batches.bytes().duplicate().limit(batches.end()).position(batches.start()));
    partialWrite = false;
  }

  private LogStep<Void> index(Batches batches) {
    return LogStep.catching(
        IOException.class,
        () -> {
          Segment active = log.segments.active();
          for (int at = batches.start(); at < batches.end(); ) {
            BatchHeader batch = BatchHeader.read(batches.bytes(), at);
            active.indexBatch(batch, log.config.indexIntervalBytes());
            ProducerReplay.applyBatch(log.producers, active, batches.bytes(), at);
            if (batch.requiresSync()
                || batch.nextOffset() - log.recoveryPoint >= log.config.flushMessages()) {
              log.requireSync(batch.baseOffset(), batch.nextOffset());
            }
            at += batch.sizeBytes();
          }
          SegmentIdentified identity = log.newIdentity(log.manifest.state());
          return (identity == null ? LogStep.done() : log.record(identity))
              .thenRun(() ->
                  log.onAppended(
                      batches.bytes().slice(batches.start(), batches.sizeBytes()),
                      batches.lastOffset() + 1));
        },
        e -> {
          undoWrite();
          return fail("indexing appended batches", e);
        });
  }

  /** Returns the leader epochs that begin in the given batches, of which there are usually none. */
  private List<EpochStarted> epochsStartedIn(ByteBuffer bytes, int start, int end) {
    List<EpochStarted> started = List.of();
    int latest = log.epochs().latestEpoch();
    for (int at = start; at < end; at += BatchLayout.sizeBytes(bytes, at)) {
      int epoch = bytes.getInt(at + BatchLayout.LEADER_EPOCH);
      if (epoch > latest) {
        started = started.isEmpty() ? new ArrayList<>() : started;
        started.add(new EpochStarted(epoch, BatchLayout.baseOffset(bytes, at)));
        latest = epoch;
      }
    }
    return started;
  }

  /** Removes the leader epochs that a failed append has started, and reports its failure. */
  private LogStep<Void> fail(String operation, IOException cause) {
    boolean hasUnusedEpochs = !log.epochs().truncatedToEnd(log.logEndOffset).equals(log.epochs());
    return LogStep.catching(
            IOException.class,
            () -> hasUnusedEpochs ? log.record(new Truncated(log.logEndOffset)) : LogStep.done(),
            _ -> LogStep.done()) // The first failure is the cause.
        .thenRun(() -> {
          throw LogFailedException.of(log.directory, operation, cause);
        });
  }

  /** Tries to truncate the bytes that a failed write left behind. */
  void discardPartialWrite() {
    try {
      if (partialWrite) {
        log.segments.active().discardPartialWrite();
        partialWrite = false;
      }
    } catch (IOException e) {
      // The next append retries this. Until then, no reader reads past the end of the segment.
    }
  }

  private void undoWrite() {
    try {
      log.segments
          .active()
          .truncate(sizeBeforeWrite, log.logEndOffset, log.config.indexIntervalBytes());
      log.truncateProducers();
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "undoing a failed append", e);
    }
  }

  private boolean mustRoll(int appendBytes, long lastOffset, long maxTimestamp, long nowMs)
      throws IOException {
    Segment active = log.segments.active();
    int size = active.sizeBytes();
    if (!fitsSegment(active.baseOffset(), lastOffset)) {
      return true;
    }
    if (size == 0) {
      return false;
    }
    if (size > log.config.segmentBytes() - appendBytes
        || full(active.currentIndex(SegmentIndex.Kind.OFFSET))
        || full(active.currentIndex(SegmentIndex.Kind.TIME))) {
      return true;
    }
    long first = active.firstTimestamp();
    long waited =
        first >= 0 && maxTimestamp >= 0 ? maxTimestamp - first : nowMs - active.createdMs();
    return waited > log.config.rollMs() - rollJitterMs;
  }

  /**
   * Reserves two entries: one for this append, and one for the final time index entry at a roll.
   */
  private boolean full(SegmentIndex index) {
    return index.sizeBytes() + 2 * index.kind().entryBytes
        > Math.max(log.config.segmentIndexBytes(), 4 * index.kind().entryBytes);
  }

  /** See {@link PartitionLog#roll}. */
  LogStep<Void> roll(long nowMs) {
    return log.segments.active().sizeBytes() == 0
        ? LogStep.done()
        : log.operation(
            "rolling to a new segment",
            () -> rollAt(log.logEndOffset, nowMs).thenRun(log::publish));
  }

  /**
   * Rolls an active segment that is about to be deleted, even if the disk has no space for the
   * producer snapshot. The caller must take that snapshot once it has freed the space.
   *
   * @return whether the snapshot was written
   */
  LogStep<Boolean> rollForDeletion(long nowMs) throws IOException {
    boolean hasSnapshot = snapshotUnlessFull();
    return startSegment(log.logEndOffset, nowMs)
        .thenRun(log::publish)
        .thenReturn(() -> hasSnapshot);
  }

  private boolean snapshotUnlessFull() throws IOException {
    try {
      log.snapshots.take(log.producers, false);
      return true;
    } catch (IOException e) {
      if (ResourceShortage.of(e) != ResourceShortage.SPACE) {
        throw e;
      }
      return false;
    }
  }

  /** The epoch of the lost records lets this log detect where another one diverges. */
  private LogStep<Void> leaveGap(BatchHeader gap) {
    List<EpochStarted> epoch =
        gap.leaderEpoch() > log.epochs().latestEpoch()
            ? List.of(new EpochStarted(gap.leaderEpoch(), gap.baseOffset()))
            : List.of();
    return log.operation(
            "recording a leader epoch", () -> log.manifest.persist(ManifestWrite.required(epoch)))
        .then(() -> skipTo(gap.nextOffset()));
  }

  /** See {@link PartitionLog#skipTo}. */
  LogStep<Void> skipTo(long offset) {
    LostRange lost =
        new LostRange(
            LostRange.Kind.MISSING,
            log.logEndOffset,
            offset,
            log.producers.firstUndecidedOffset().orElse(offset));
    log.producers.skipTo(offset);
    return log.operation(
            "continuing at offset " + offset,
            () -> rollAt(offset, log.segments.active().createdMs()))
        .thenRun(() -> {
          log.logEndOffset = offset;
          log.losses = Stream.concat(log.losses.stream(), Stream.of(lost)).toList();
          log.publish();
        });
  }

  /** An index stores an offset as a 32-bit distance from the base offset of its segment. */
  private static boolean fitsSegment(long baseOffset, long lastOffset) {
    return lastOffset - baseOffset <= Integer.MAX_VALUE;
  }

  private LogStep<Void> rollAt(long baseOffset, long nowMs) throws IOException {
    log.snapshots.take(log.producers, false);
    return startSegment(baseOffset, nowMs);
  }

  private LogStep<Void> startSegment(long baseOffset, long nowMs) throws IOException {
    boolean leavesGap = baseOffset > log.segments.active().nextOffset();
    Segment next = Segment.create(log.directory, baseOffset, nowMs);
    log.directoryChanges++;
    log.segments.roll(next);
    log.hasNewSummary = true;
    // Recovery takes an unlisted gap between segments for a loss.
    return leavesGap ? log.listSegments() : LogStep.done();
  }
}
