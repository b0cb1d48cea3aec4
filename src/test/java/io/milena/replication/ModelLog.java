package io.milena.replication;

import io.milena.storage.ReplicatedLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * An in-memory log that follows the rules of {@link io.milena.storage.PartitionLog}. It tracks
 * which data is flushed and can lose the rest. It serves as its own view, which is always current.
 */
final class ModelLog implements ReplicatedLog, LogView {

  /** The argument of the last call of {@link #quarantineFrom}, or -1. */
  long quarantinedFrom = -1;

  /** One batch as it is stored. */
  record Batch(long baseOffset, long lastOffset, int epoch, byte[] bytes) {
    static Batch of(MutableRecordBatch batch) {
      ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
      batch.writeTo(bytes);
      return new Batch(
          batch.baseOffset(), batch.lastOffset(), batch.partitionLeaderEpoch(), bytes.array());
    }

    MemoryRecords records() {
      return MemoryRecords.readableRecords(ByteBuffer.wrap(bytes));
    }

    MutableRecordBatch decoded() {
      return records().batches().iterator().next();
    }
  }

  private final List<Batch> batches = new ArrayList<>();
  private LeaderEpochHistory epochs = LeaderEpochHistory.EMPTY;
  private long logStartOffset;
  private long logEndOffset;
  private long recoveryPoint;
  private long replicatedBelow;
  private int confirmedEpoch = -1;
  private BooleanSupplier failing = () -> false;
  private CompactionState compaction = CompactionState.NONE;
  private final ReplicationFault fault;

  ModelLog() {
    this(ReplicationFault.NONE);
  }

  ModelLog(ReplicationFault fault) {
    this.fault = fault;
  }

  /**
   * Sets the condition, checked before each batch from a leader is appended, that simulates a full
   * disk.
   */
  void failWhen(BooleanSupplier isFailing) {
    failing = isFailing;
  }

  /** Appends a batch with one record per value, and returns its base offset. */
  long appendAsLeader(int epoch, byte[]... values) {
    SimpleRecord[] records =
        Arrays.stream(values)
            .map(value -> new SimpleRecord(0, null, value))
            .toArray(SimpleRecord[]::new);
    return appendAsLeader(
        MemoryRecords.withRecords(logEndOffset, Compression.NONE, epoch, records));
  }

  /** Appends one batch that was built for the log end offset, and returns its base offset. */
  long appendAsLeader(MemoryRecords batch) {
    long base = logEndOffset;
    add(batch.batches().iterator().next());
    return base;
  }

  private void add(MutableRecordBatch batch) {
    int epoch = batch.partitionLeaderEpoch();
    batches.add(Batch.of(batch));
    if (epoch > epochs.latestEpoch()) {
      epochs = epochs.with(epoch, batch.baseOffset());
    }
    logEndOffset = batch.lastOffset() + 1;
  }

  /**
   * Returns up to {@code batchesMax} batches from an offset. The first may begin before the offset.
   */
  MemoryRecords records(long fromOffset, int batchesMax) {
    List<byte[]> chosen =
        batches.stream()
            .filter(batch -> batch.lastOffset() >= fromOffset)
            .limit(batchesMax)
            .map(Batch::bytes)
            .toList();
    ByteBuffer bytes = ByteBuffer.allocate(chosen.stream().mapToInt(each -> each.length).sum());
    chosen.forEach(bytes::put);
    return MemoryRecords.readableRecords(bytes.flip());
  }

  List<Batch> batches() {
    return batches;
  }

  /** Marks everything below an offset as flushed. */
  void flush(long upToOffset) {
    recoveryPoint = Math.max(recoveryPoint, Math.min(upToOffset, logEndOffset));
  }

  /** Simulates a machine crash, which loses a random number of the newest unflushed batches. */
  void loseTail(RandomGenerator random) {
    List<Long> ends = new ArrayList<>(List.of(Math.max(recoveryPoint, logStartOffset)));
    for (Batch batch : batches) {
      if (batch.lastOffset() >= recoveryPoint) {
        ends.add(batch.lastOffset() + 1);
      }
    }
    truncateTo(ends.get(random.nextInt(ends.size()))).run();
  }

  @Override
  public LogView view() {
    return this;
  }

  @Override
  public long logStartOffset() {
    return logStartOffset;
  }

  @Override
  public long logEndOffset() {
    return logEndOffset;
  }

  @Override
  public long recoveryPoint() {
    return recoveryPoint;
  }

  /** Treats each record as a transaction that becomes stable once it is known to be replicated. */
  @Override
  public OptionalLong firstUnstableOffset() {
    return replicatedBelow < logEndOffset ? OptionalLong.of(replicatedBelow) : OptionalLong.empty();
  }

  @Override
  public void onHighWatermark(long highWatermark) {
    if (highWatermark > logEndOffset) {
      throw new IllegalStateException(
          "high watermark " + highWatermark + " past the log end " + logEndOffset);
    }
    replicatedBelow = highWatermark;
  }

  @Override
  public LogStep<AppendOutcome> appendAsFollower(MemoryRecords records, long nowMs) {
    long base = logEndOffset;
    for (MutableRecordBatch batch : records.batches()) {
      if (!batch.isValid()) {
        return LogStep.of(new AppendOutcome.Rejected(Errors.CORRUPT_MESSAGE, "corrupt"));
      }
      if (batch.baseOffset() < logEndOffset) {
        return LogStep.of(
            new AppendOutcome.Rejected(
                Errors.OFFSET_OUT_OF_RANGE, batch.baseOffset() + " is below the log end"));
      }
      // An empty batch may be a new leader's. Its failure would take the replica offline instead.
      if (batch.countOrNull() > 0 && failing.getAsBoolean()) {
        // Earlier batches remain in the log, but no part of this one does.
        throw new UncheckedIOException(new IOException("the disk is full"));
      }
      add(batch);
    }
    return LogStep.of(new AppendOutcome.Appended(base, logEndOffset - 1, -1));
  }

  @Override
  public LogStep<Long> truncateTo(long offset) {
    if (offset >= logEndOffset) {
      return LogStep.of(logEndOffset);
    }
    if (offset < logStartOffset) {
      truncateFullyAndStartAt(offset).run();
      return LogStep.of(offset);
    }
    long end = offset;
    while (!batches.isEmpty() && batches.getLast().lastOffset() >= end) {
      end = Math.min(end, batches.removeLast().baseOffset());
    }
    if (end < logStartOffset) {
      truncateFullyAndStartAt(logStartOffset).run();
      return LogStep.of(logStartOffset);
    }
    logEndOffset = end;
    recoveryPoint = Math.min(recoveryPoint, end);
    epochs = epochs.truncatedToEnd(end);
    return LogStep.of(end);
  }

  @Override
  public LogStep<Void> truncateFullyAndStartAt(long offset) {
    confirmedEpoch = -1;
    batches.clear();
    compaction = CompactionState.NONE;
    epochs = LeaderEpochHistory.EMPTY;
    logStartOffset = offset;
    logEndOffset = offset;
    recoveryPoint = offset;
    return LogStep.done();
  }

  @Override
  public LogStep<Void> expireBelow(long offset) {
    advanceLogStartOffset(offset).run();
    return LogStep.done();
  }

  @Override
  public boolean isExpiredBelow(long offset, long nowMs) {
    return false;
  }

  @Override
  public LogStep<Void> advanceLogStartOffset(long offset) {
    if (offset > logEndOffset) {
      throw new IllegalArgumentException("log start " + offset + " past " + logEndOffset);
    }
    if (offset > logStartOffset) {
      logStartOffset = offset;
      epochs = epochs.truncatedFromStart(offset);
      batches.removeIf(batch -> batch.lastOffset() < offset);
    }
    return LogStep.done();
  }

  @Override
  public CompactionState compaction() {
    return compaction;
  }

  @Override
  public LogStep<Void> updateCompaction(CompactionState state) {
    compaction = state;
    return LogStep.done();
  }

  /** Returns the state that this log reports to followers when it leads. */
  CompactionState reportedCompaction() {
    return switch (fault) {
      case PURGES_NOT_REPORTED -> CompactionState.NONE;
      case PURGE_DURING_REBUILD_IGNORED ->
          CompactionState.of(compaction.compactedOffset(), compaction.purgedOffset(), 0);
      default -> CompactedCopy.reported(compaction, this);
    };
  }

  @Override
  public FileRegion read(
      long startOffset, int maxBytes, long upperBoundOffset, boolean wholeFirstBatch) {
    throw new UnsupportedOperationException("records() instead");
  }

  @Override
  public long availableBytes(long startOffset, long upperBoundOffset) {
    return Math.max(0, Math.min(upperBoundOffset, logEndOffset) - startOffset);
  }

  @Override
  public Optional<TimestampedOffset> offsetForTimestamp(long timestampMs, long upperBoundOffset) {
    return Optional.empty();
  }

  @Override
  public Optional<TimestampedOffset> maxTimestamp(long upperBoundOffset) {
    return Optional.empty();
  }

  @Override
  public int latestLeaderEpoch() {
    return epochs.latestEpoch();
  }

  @Override
  public LogStep<Void> confirmEpoch(int leaderEpoch) {
    confirmedEpoch = leaderEpoch;
    return LogStep.done();
  }

  @Override
  public int confirmedEpoch() {
    return confirmedEpoch;
  }

  @Override
  public int epochAt(long offset) {
    return epochs.epochAt(offset);
  }

  @Override
  public EpochEnd endOffsetForEpoch(int leaderEpoch) {
    return epochs.endOf(leaderEpoch, logEndOffset);
  }

  @Override
  public long sizeBytes() {
    return 0;
  }

  @Override
  public List<AbortedTransaction> abortedTransactions(long startOffset, long upperBoundOffset) {
    return List.of();
  }

  @Override
  public void quarantineFrom(long offset) {
    quarantinedFrom = offset;
  }
}
