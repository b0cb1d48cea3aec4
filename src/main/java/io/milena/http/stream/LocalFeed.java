package io.milena.http.stream;

import io.milena.common.Clock;
import io.milena.common.files.OsError;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.util.List;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** A feed that reads the published views of a local replica directly. */
record LocalFeed(Replica replica, ViewHub hub, Clock clock) implements Feed {

  static ToLongFunction<ReplicaView> bound(boolean committedOnly) {
    return committedOnly ? ReplicaView::lastStableOffset : ReplicaView::highWatermark;
  }

  @Override
  public TopicPartition partition() {
    return replica.partition();
  }

  @Override
  public Uuid topicId() {
    return replica.topicId();
  }

  @Override
  public long end(boolean committedOnly) {
    return bound(committedOnly).applyAsLong(replica.view());
  }

  @Override
  public void watch(Runnable waker) {
    hub.add(replica, waker);
  }

  @Override
  public void unwatch(Runnable waker) {
    hub.remove(replica, waker);
  }

  /**
   * Reads the chunk that starts at an offset.
   *
   * @param bytes the approximate size to read; at least one batch is read
   * @return null if there is nothing to read now
   */
  @Nullable Chunk read(long offset, int bytes, boolean committedOnly) throws IOException {
    ReplicaView view = replica.clientView();
    LogView log = view.log();
    long bound = bound(committedOnly).applyAsLong(view);
    if (view.role() == ReplicaRole.OFFLINE || view.role() == ReplicaRole.IDLE) {
      return null;
    }
    long from = Math.max(offset, log.logStartOffset());
    if (from >= bound) {
      // Retention may have deleted all records that the reader had not read yet.
      return from > offset ? new Chunk(from, from, List.of(), List.of()) : null;
    }
    FileRegion region;
    try {
      region = log.readVerified(from, bytes, bound, true, new CheckBudget(clock.monotonicNanos()));
    } catch (IOException e) {
      if (e instanceof CorruptSegmentException || OsError.EIO.hasCaused(e)) {
        var _ = replica.onCorruptRead(from);
      }
      throw e;
    }
    if (region.isEmpty()) {
      // Compaction has removed all records up to the bound.
      return new Chunk(from, bound, List.of(), List.of());
    }
    List<Aborted> aborted =
        committedOnly
            ? log.abortedTransactions(from, Math.min(bound, log.offsetBoundOf(region))).stream()
                .map(each -> new Aborted(each.producerId(), each.firstOffset()))
                .toList()
            : List.of();
    return new Chunk(from, from, RegionReader.read(region).batches(), aborted);
  }
}
