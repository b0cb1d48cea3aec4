package io.milena.replication.session;

import io.milena.replication.ReplicaView;
import io.milena.replication.stream.LogEnd;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.util.Objects;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of one partition for a follower. Each partition has its own disk task, so that
 * a slow log does not delay the response for the others.
 */
final class PartitionRead implements Runnable {
  /** The outcome of a read. */
  sealed interface Result {}

  /**
   * Whole batches, in memory or as a file region.
   *
   * @param compaction describes the log that they were read from
   */
  record Batches(BaseRecords records, LogEnd end, CompactionState compaction) implements Result {}

  /** No batch exists between the offset and the end of the log. */
  record Gap() implements Result {}

  record Failed(Throwable cause) implements Result {}

  /** Records up to this size are copied to memory, so that one write can send many partitions. */
  static final int COPIED_BYTES_MAX = 8 * 1024;

  /** The most that is read from one partition while a disk is slow, apart from a larger batch. */
  private static final int SLOW_DISK_BYTES_MAX = 256 * 1024;

  final ReplicaView view;
  final long offset;

  /** The estimated size of the records if they are copied to memory. */
  final long heapBytes;

  private final int maxBytes;
  private final boolean isDiskSlow;
  private final boolean sendsGaps;
  private final FailedSends failedSends;
  private final FailedSends.Key key;
  private final Runnable onDone;

  private volatile @Nullable Result result;

  /**
   * @param isDiskSlow whether to copy all records to memory. Sending them from a slow file would
   *     block the connection for all partitions.
   * @param sendsGaps whether the follower can reproduce a gap, instead of waiting at it
   * @param onDone runs on the thread of the task when the result is available
   */
  PartitionRead(
      ReplicaView view,
      long offset,
      int maxBytes,
      boolean isDiskSlow,
      boolean sendsGaps,
      FailedSends failedSends,
      FailedSends.Key key,
      Runnable onDone) {
    this.view = view;

    this.offset = offset;
    this.maxBytes = isDiskSlow ? Math.min(maxBytes, SLOW_DISK_BYTES_MAX) : maxBytes;
    this.heapBytes =
        isDiskSlow
            ? Math.min(this.maxBytes, view.log().availableBytes(offset, Long.MAX_VALUE))
            : COPIED_BYTES_MAX;
    this.isDiskSlow = isDiskSlow;
    this.sendsGaps = sendsGaps;
    this.failedSends = failedSends;
    this.key = key;
    this.onDone = onDone;
  }

  @Override
  public void run() {
    try {
      result = read();
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      result = new Failed(e);
    }
    onDone.run();
  }

  /** Returns whether the records are committed, so that no producer is waiting for them. */
  boolean isCatchingUp() {
    return offset < view.highWatermark();
  }

  private Result read() throws IOException {
    MemoryRecords gap = sendsGaps ? view.log().gapAt(offset, true) : null;
    if (gap != null) {
      return describe(gap.firstBatch().nextOffset(), gap);
    }
    LogView.WholeBatches batches = view.log().readForFollower(offset, maxBytes, isCatchingUp());
    FileRegion region = batches.region();
    if (region.isEmpty()) {
      return new Gap();
    }
    if (!isDiskSlow && region.sizeInBytes() > COPIED_BYTES_MAX && !failedSends.contains(key)) {
      return describe(batches.nextOffset(), failedSends.watch(key, region));
    }
    try {
      Result all = describe(batches.nextOffset(), RegionReader.read(region));
      failedSends.remove(key);
      return all;
    } catch (IOException e) {
      // The follower advances to the unreadable batch, which is then reported and repaired.
      LogView.WholeBatches first = view.log().readForFollower(offset, 1, isCatchingUp());
      return describe(first.nextOffset(), RegionReader.read(first.region()));
    }
  }

  private Batches describe(long nextOffset, BaseRecords records) {
    LogEnd end = new LogEnd(nextOffset, view.log().epochAt(nextOffset - 1));
    return new Batches(records, end, view.log().compaction());
  }

  boolean isDone() {
    return result != null;
  }

  /** Returns the outcome of a read that {@linkplain #isDone is done}. */
  Result result() {
    return Objects.requireNonNull(result);
  }
}
