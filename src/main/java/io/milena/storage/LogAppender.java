package io.milena.storage;

import io.milena.common.files.ResourceShortage;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.BatchValidation;
import io.milena.storage.batch.BatchValidation.Valid;
import io.milena.storage.batch.BatchValidator;
import io.milena.storage.batch.CopiedBatches;
import io.milena.storage.batch.Fillers;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestEvent.EpochStarted;
import io.milena.storage.manifest.ManifestEvent.SegmentIdentified;
import io.milena.storage.manifest.ManifestEvent.Truncated;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.producer.ProducerReplay;
import io.milena.storage.segment.LeaderEpochHistory;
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

/**
 * Appends batches to a log, and rolls the active segment when required. It is confined to the log's
 * owner thread.
 *
 * <p>An append first checks whether it {@linkplain #needsEvents needs events} in the manifest. Only
 * the first batch of a segment or of a leader epoch does, and takes {@link #appendWithEvents}. All
 * others take {@link #append}, which is complete when it returns.
 */
public final class LogAppender {

  /**
   * How often an append verifies that the active segment file still exists. If the file is deleted
   * externally and is not synced, writes can be acknowledged and lost for this long.
   */
  static final long CHECK_INTERVAL_MS = 1_000;

  private static final ManifestWrite NO_EVENTS = ManifestWrite.required(List.of());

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

  // ---- the leader's append

  /**
   * Like {@link PartitionLog#appendAsLeader}, for an append that needs no event.
   *
   * @return null if it needs one. Nothing has been appended, and the caller must call that method.
   * @throws LogFailedException if the write fails; the log is unchanged
   */
  public @Nullable AppendOutcome tryAppendAsLeader(
      MemoryRecords records, int leaderEpoch, AppendOrigin origin, long nowMs) {
    return switch (validator.validate(records, origin, nowMs)) {
      case BatchValidation.Invalid(AppendOutcome.Rejected rejection) -> rejection;
      case Valid valid -> tryAppendValid(valid, leaderEpoch, origin, nowMs);
    };
  }

  private @Nullable AppendOutcome tryAppendValid(
      Valid valid, int leaderEpoch, AppendOrigin origin, long nowMs) {
    Batches batches = atLogEnd(valid, leaderEpoch);
    if (needsEvents(batches, nowMs)) {
      return null;
    }
    AppendOutcome declined = assignOffsets(batches, origin, nowMs);
    if (declined != null) {
      return declined;
    }
    try {
      append(batches, nowMs);
    } catch (LogFailedException failure) {
      throw expectRetry(batches, failure, nowMs);
    }
    return publish(valid);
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
    AppendOutcome outcome = tryAppendValid(valid, leaderEpoch, origin, nowMs);
    if (outcome != null) {
      return LogStep.of(outcome);
    }
    Batches batches = atLogEnd(valid, leaderEpoch);
    AppendOutcome declined = assignOffsets(batches, origin, nowMs);
    if (declined != null) {
      return LogStep.of(declined);
    }
    return LogStep.catching(
            LogFailedException.class,
            () -> appendWithEvents(batches, nowMs),
            failure -> {
              throw expectRetry(batches, failure, nowMs);
            })
        .thenReturn(() -> publish(valid));
  }

  private Batches atLogEnd(Valid valid, int leaderEpoch) {
    ByteBuffer bytes = valid.records().buffer();
    return new Batches(
        bytes,
        bytes.position(),
        bytes.limit(),
        log.logEndOffset + valid.offsetCount() - 1,
        // Metadata that was restored from a backup can have an older epoch, which readers reject.
        Math.max(leaderEpoch, log.epochs().latestEpoch()),
        valid.maxTimestampMs());
  }

  /**
   * Checks the batches against the state of their producers, and writes their offsets and their
   * epoch into them.
   *
   * @return the outcome if they must not be appended, or else null
   */
  private @Nullable AppendOutcome assignOffsets(Batches batches, AppendOrigin origin, long nowMs) {
    if (batches.sizeBytes() > log.config.segmentBytes()) {
      return new AppendOutcome.Rejected(
          Errors.RECORD_LIST_TOO_LARGE,
          "the batches total "
              + batches.sizeBytes()
              + " bytes, which exceeds segment.bytes ("
              + log.config.segmentBytes()
              + ")");
    }
    ByteBuffer bytes = batches.bytes();
    long next = log.logEndOffset;
    for (int at = batches.start(); at < batches.end(); at += BatchLayout.sizeBytes(bytes, at)) {
      AppendOutcome declined = log.producers.check(bytes, at, origin);
      if (declined != null) {
        return declined;
      }
      bytes.putLong(at, next);
      bytes.putInt(at + BatchLayout.LEADER_EPOCH, batches.lastEpoch());
      next += BatchLayout.lastOffsetDelta(bytes, at) + 1L;
    }
    AppendOutcome.Rejected rejected = origin.rejection();
    if (rejected != null && rejected.error().exception() instanceof RetriableException) {
      log.producers.expectRetry(bytes, batches.start(), nowMs);
    }
    return rejected;
  }

  private LogFailedException expectRetry(Batches batches, LogFailedException failure, long nowMs) {
    if (failure.kind() == LogFailedException.Kind.SHORTAGE) {
      log.producers.expectRetry(batches.bytes(), batches.start(), nowMs);
    }
    return failure;
  }

  private AppendOutcome publish(Valid appended) {
    log.publish();
    return new AppendOutcome.Appended(
        log.logEndOffset - appended.offsetCount(),
        log.logEndOffset - 1,
        appended.logAppendTimeMs());
  }

  // ---- the follower's append

  /**
   * Like {@link PartitionLog#appendAsFollower}, for valid batches that need no event.
   *
   * @return false for other batches. Nothing has been appended, and the caller must call that
   *     method.
   * @throws LogFailedException if the write fails; the log is unchanged
   */
  public boolean tryAppendAsFollower(MemoryRecords records, long nowMs) {
    FollowerAppend copy = new FollowerAppend(records.buffer(), nowMs);
    Batches batches = copy.nextBatches();
    if (!copy.isAtEnd || copy.gap != null || copy.rejection != null) {
      return false;
    }
    if (batches.sizeBytes() == 0) {
      return true;
    }
    if (needsEvents(batches, nowMs)) {
      return false;
    }
    try {
      append(batches, nowMs);
      removeExpiredProducers(batches, nowMs);
    } finally {
      log.publish();
    }
    return true;
  }

  /** See {@link PartitionLog#appendAsFollower}. */
  LogStep<AppendOutcome> appendAsFollower(MemoryRecords records, long nowMs) {
    long baseOffset = log.logEndOffset;
    FollowerAppend copy = new FollowerAppend(records.buffer(), nowMs);
    // The batches that were appended before a failure are part of the log.
    return LogStep.withFinally(
            () -> LogStep.repeat(() -> !copy.isAtEnd, copy::appendNext), log::publish)
        .thenReturn(() ->
            copy.rejection != null
                ? copy.rejection
                : new AppendOutcome.Appended(baseOffset, log.logEndOffset - 1, -1));
  }

  private void removeExpiredProducers(Batches copied, long nowMs) {
    log.producers.removeExpiredIfGrown(
        copied.maxTimestampMs(), nowMs, log.config.producerExpirationMs());
  }

  /** Divides the valid batches of a leader into one write for each segment. */
  private final class FollowerAppend {
    private final ByteBuffer bytes;
    private final long nowMs;
    private int at;
    boolean isAtEnd;
    @Nullable BatchHeader gap;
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
      if (needsEvents(batches, nowMs)) {
        return appendWithEvents(batches, nowMs)
            .thenRun(() -> removeExpiredProducers(batches, nowMs));
      }
      append(batches, nowMs);
      removeExpiredProducers(batches, nowMs);
      return LogStep.done();
    }

    Batches nextBatches() {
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
        rejection =
            CopiedBatches.check(
                log.partition,
                bytes,
                at,
                batch,
                last + 1,
                epoch,
                log.compaction().compactedOffset());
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
      return new Batches(bytes, start, at, last, epoch, maxTimestamp);
    }
  }

  // ---- writing

  /**
   * Complete batches for one segment.
   *
   * @param end the exclusive end of their bytes
   * @param lastOffset the offset of their last record
   */
  private record Batches(
      ByteBuffer bytes, int start, int end, long lastOffset, int lastEpoch, long maxTimestampMs) {
    int sizeBytes() {
      return end - start;
    }
  }

  /** Returns whether batches start a segment or a leader epoch, or may identify their segment. */
  private boolean needsEvents(Batches batches, long nowMs) {
    try {
      return batches.lastEpoch() > log.epochs().latestEpoch()
          || hasUnusedEpochs()
          || !log.segments.active().identity().isFinal()
          || log.newIdentity(log.manifest.state()) != null
          || mustRoll(batches, nowMs);
    } catch (IOException _) {
      return true; // The append with events repeats the read, and handles its failure.
    }
  }

  /**
   * Writes batches that need no event, and updates the indexes and the producer state. Does not
   * publish a new view.
   */
  private void append(Batches batches, long nowMs) {
    log.reserve.admit(log.directory, batches.sizeBytes());
    try {
      truncatePartialWrite();
      checkFileExists(nowMs);
      log.manifest.prepare(NO_EVENTS).store(List.of()); // This stores any postponed events.
      write(batches);
    } catch (IOException e) {
      throw onWriteFailed(batches, e);
    }
    try {
      index(batches);
    } catch (IOException e) {
      throw onIndexFailed(e);
    }
    onAppended(batches);
  }

  /**
   * Like {@link #append}, with a roll and new epochs before the write. The identity of the segment
   * follows the write, because recovery takes a file that lacks the recorded batch for another one.
   */
  private LogStep<Void> appendWithEvents(Batches batches, long nowMs) {
    log.reserve.admit(log.directory, batches.sizeBytes());
    return LogStep.catching(
            IOException.class,
            () ->
                rollIfRequired(batches, nowMs)
                    .then(() -> startEpochs(batches, nowMs))
                    .thenRun(() -> write(batches)),
            e -> fail(onWriteFailed(batches, e)))
        .then(() ->
            LogStep.catching(
                IOException.class, () -> indexAndIdentify(batches), e -> fail(onIndexFailed(e))))
        .thenRun(() -> onAppended(batches));
  }

  private LogStep<Void> rollIfRequired(Batches batches, long nowMs) throws IOException {
    truncatePartialWrite();
    if (!mustRoll(batches, nowMs)) {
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
    checkFileExists(nowMs);
    return log.manifest.persist(
        ManifestWrite.required(epochsStartedIn(batches.bytes(), batches.start(), batches.end())));
  }

  private LogStep<Void> indexAndIdentify(Batches batches) throws IOException {
    index(batches);
    SegmentIdentified identity = log.newIdentity(log.manifest.state());
    return identity == null ? LogStep.done() : log.record(identity);
  }

  private void checkFileExists(long nowMs) throws IOException {
    if (Math.abs(nowMs - checkedMs) >= CHECK_INTERVAL_MS) {
      log.segments.active().checkFileExists();
      checkedMs = nowMs;
    }
  }

  private void write(Batches batches) throws IOException {
    sizeBeforeWrite = log.segments.active().sizeBytes();
    partialWrite = true;
    log.segments
        .active()
        .write(batches.bytes().duplicate().limit(batches.end()).position(batches.start()));
    partialWrite = false;
  }

  private void index(Batches batches) throws IOException {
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
  }

  private void onAppended(Batches batches) {
    log.onAppended(
        batches.bytes().slice(batches.start(), batches.sizeBytes()), batches.lastOffset() + 1);
  }

  /** Returns the leader epochs that begin in the given batches. */
  private List<EpochStarted> epochsStartedIn(ByteBuffer bytes, int start, int end) {
    List<EpochStarted> started = new ArrayList<>();
    int latest = log.epochs().latestEpoch();
    for (int at = start; at < end; at += BatchLayout.sizeBytes(bytes, at)) {
      int epoch = bytes.getInt(at + BatchLayout.LEADER_EPOCH);
      if (epoch > latest) {
        started.add(new EpochStarted(epoch, BatchLayout.baseOffset(bytes, at)));
        latest = epoch;
      }
    }
    return started;
  }

  // ---- failed writes

  private LogFailedException onWriteFailed(Batches batches, IOException cause) {
    log.reserve.onWriteFailed();
    discardPartialWrite();
    return LogFailedException.of(
        log.directory, "appending " + batches.sizeBytes() + " bytes", cause);
  }

  /** Undoes the write, and returns the failure to report. */
  private LogFailedException onIndexFailed(IOException cause) {
    try {
      log.segments
          .active()
          .truncate(sizeBeforeWrite, log.logEndOffset, log.config.indexIntervalBytes());
      log.truncateProducers();
    } catch (IOException e) {
      throw LogFailedException.of(log.directory, "undoing a failed append", e);
    }
    return LogFailedException.of(log.directory, "indexing appended batches", cause);
  }

  /** Removes the leader epochs that a failed append has started, and throws its failure. */
  private LogStep<Void> fail(LogFailedException failure) {
    return LogStep.catching(
            IOException.class,
            () -> hasUnusedEpochs() ? log.record(new Truncated(log.logEndOffset)) : LogStep.done(),
            _ -> LogStep.done()) // The first failure is the cause.
        .thenRun(() -> {
          throw failure;
        });
  }

  private boolean hasUnusedEpochs() {
    List<LeaderEpochHistory.Entry> epochs = log.epochs().entries();
    return !epochs.isEmpty() && epochs.getLast().startOffset() >= log.logEndOffset;
  }

  /** Tries to truncate the bytes that a failed write left behind. */
  void discardPartialWrite() {
    try {
      truncatePartialWrite();
    } catch (IOException e) {
      // The next append retries this. Until then, no reader reads past the end of the segment.
    }
  }

  private void truncatePartialWrite() throws IOException {
    if (partialWrite) {
      log.segments.active().discardPartialWrite();
      partialWrite = false;
    }
  }

  // ---- rolling

  private boolean mustRoll(Batches batches, long nowMs) throws IOException {
    Segment active = log.segments.active();
    int size = active.sizeBytes();
    if (!fitsSegment(active.baseOffset(), batches.lastOffset())) {
      return true;
    }
    if (size == 0) {
      return false;
    }
    if (size > log.config.segmentBytes() - batches.sizeBytes()
        || full(active.currentIndex(SegmentIndex.Kind.OFFSET))
        || full(active.currentIndex(SegmentIndex.Kind.TIME))) {
      return true;
    }
    long first = active.firstTimestamp();
    long last = batches.maxTimestampMs();
    long waited = first >= 0 && last >= 0 ? last - first : nowMs - active.createdMs();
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
