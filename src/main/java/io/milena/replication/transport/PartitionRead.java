package io.milena.replication.transport;

import io.milena.replication.ReplicaView;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of one partition for a follower. Each partition has its own disk task, so that
 * a slow log does not delay the response for the others.
 */
final class PartitionRead implements Runnable {
  /** Records up to this size are copied to memory, so that one write can send many partitions. */
  static final int COPIED_BYTES_MAX = 8 * 1024;

  /** The most that is read from one partition while a disk is slow, apart from a larger batch. */
  private static final int SLOW_DISK_BYTES_MAX = 256 * 1024;

  final ReplicaView view;
  final long offset;
  private final int maxBytes;
  private final boolean isDiskSlow;
  private final FailedSends failedSends;
  private final FailedSends.Key key;
  private final Runnable onDone;

  private CompactionState compaction;
  private @Nullable BaseRecords records;
  private @Nullable Exception failure;

  /** Publishes the three fields above. */
  private volatile boolean isDone;

  /**
   * @param isDiskSlow whether to copy all records to memory. Sending them from a slow file would
   *     block the connection for all partitions.
   * @param onDone runs on the thread of the task when the result is available
   */
  PartitionRead(
      ReplicaView view,
      long offset,
      int maxBytes,
      boolean isDiskSlow,
      FailedSends failedSends,
      FailedSends.Key key,
      Runnable onDone) {
    this.view = view;
    this.compaction = view.log().compaction();
    this.offset = offset;
    this.maxBytes = isDiskSlow ? Math.min(maxBytes, SLOW_DISK_BYTES_MAX) : maxBytes;
    this.isDiskSlow = isDiskSlow;
    this.failedSends = failedSends;
    this.key = key;
    this.onDone = onDone;
  }

  @Override
  public void run() {
    try {
      FileRegion region =
          offset < view.highWatermark()
              ? view.log().readForCatchUp(offset, maxBytes)
              : view.log().read(offset, maxBytes, Long.MAX_VALUE, true);
      compaction = view.log().compactionFor(offset, region);
      if (!region.isEmpty()) {
        boolean isCopied =
            isDiskSlow || region.sizeInBytes() <= COPIED_BYTES_MAX || failedSends.contains(key);
        records = isCopied ? copy(region) : failedSends.watch(key, region);
      }
    } catch (IOException | RuntimeException e) {
      failure = e;
    } finally {
      isDone = true;
      onDone.run();
    }
  }

  /**
   * Reads a region into memory. If that fails, only its first batch is read, so that the follower
   * advances to the unreadable batch, which is then reported and repaired.
   */
  private BaseRecords copy(FileRegion region) throws IOException {
    try {
      BaseRecords all = RegionReader.read(region);
      failedSends.remove(key);
      return all;
    } catch (IOException e) {
      return RegionReader.read(view.log().read(offset, 1, Long.MAX_VALUE, true));
    }
  }

  /** Returns the compaction state that describes the records. */
  CompactionState compaction() {
    return compaction;
  }

  boolean isDone() {
    return isDone;
  }

  /** Returns the records, in memory or as a file region; null if there are none. */
  @Nullable BaseRecords records() {
    return records;
  }

  /** Returns why the read failed, or null if it succeeded. */
  @Nullable Exception failure() {
    return failure;
  }
}
