package io.milena.http.stream;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * A feed for a partition without a readable local replica. New records are fetched from the leader
 * once for all waiting readers, which share the latest chunk. Only a reader that lags further
 * fetches on its own.
 */
final class RemoteFeed implements Feed {

  private final Uuid topicId;
  private final TopicPartition partition;
  private final RemoteFeeds feeds;
  private final Set<Runnable> wakers = ConcurrentHashMap.newKeySet();
  private volatile long highWatermark = UNKNOWN;
  private volatile long lastStableOffset = UNKNOWN;
  private volatile @Nullable Newest newest;

  private record Newest(Chunk chunk, boolean hasTransactions) {}

  RemoteFeed(Uuid topicId, TopicPartition partition, RemoteFeeds feeds) {
    this.topicId = topicId;
    this.partition = partition;
    this.feeds = feeds;
  }

  @Override
  public TopicPartition partition() {
    return partition;
  }

  @Override
  public Uuid topicId() {
    return topicId;
  }

  @Override
  public long end(boolean committedOnly) {
    return committedOnly ? lastStableOffset : highWatermark;
  }

  @Override
  public void watch(Runnable waker) {
    wakers.add(waker);
    feeds.follow(this);
  }

  @Override
  public void unwatch(Runnable waker) {
    wakers.remove(waker);
    if (wakers.isEmpty()) {
      newest = null;
    }
  }

  boolean isWatched() {
    return !wakers.isEmpty();
  }

  /** Fetches from the leader; see {@link RemoteFeeds#fetch}. */
  CompletionStage<Chunk> fetch(long offset, int bytes, boolean committedOnly) {
    return feeds.fetch(this, offset, bytes, committedOnly);
  }

  /** Runs a task after the backoff for a failed request. */
  void later(Runnable task) {
    feeds.later(task);
  }

  /**
   * Returns the latest chunk if it contains the offset, otherwise null. That chunk lists no aborted
   * transactions, so it serves a committed read only if it is stable and has no transaction.
   */
  @Nullable Chunk newestWith(long offset, boolean committedOnly) {
    Newest last = newest;
    if (last == null || offset < last.chunk().from() || offset >= last.chunk().end()) {
      return null;
    }
    return committedOnly && (last.hasTransactions() || last.chunk().end() > lastStableOffset)
        ? null
        : last.chunk();
  }

  /**
   * Records the offsets that the leader reported, unless an earlier leader reported higher ones.
   */
  void learn(long newHighWatermark, long newLastStableOffset) {
    boolean hasChanged;
    boolean isFirst;
    synchronized (this) {
      isFirst = highWatermark == UNKNOWN;
      hasChanged = newHighWatermark > highWatermark || newLastStableOffset > lastStableOffset;
      highWatermark = Math.max(highWatermark, newHighWatermark);
      lastStableOffset = Math.max(lastStableOffset, newLastStableOffset);
    }
    if (isFirst) {
      feeds.follow(this);
    }
    if (hasChanged) {
      wakers.forEach(Runnable::run);
    }
  }

  /** Caches the records that were fetched since the previous high watermark. */
  void take(long from, MemoryRecords records) {
    long end = from;
    boolean hasTransactions = false;
    for (RecordBatch batch : records.batches()) {
      end = batch.nextOffset();
      hasTransactions |= batch.isTransactional();
    }
    if (end > from && isWatched()) {
      // Copy, because the response buffer also holds other partitions.
      ByteBuffer copy =
          ByteBuffer.allocate(records.sizeInBytes()).put(records.buffer().duplicate()).flip();
      Chunk chunk = new Chunk(from, end, MemoryRecords.readableRecords(copy).batches(), List.of());
      newest = new Newest(chunk, hasTransactions);
    }
  }
}
