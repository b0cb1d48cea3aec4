package io.milena.share.http;

import io.milena.http.stream.Cursor;
import io.milena.http.stream.Feed;
import io.milena.http.stream.Feeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition of a reply topic for all requests that wait at this node, and passes each
 * committed reply to the request with its correlation ID. This class is thread-safe.
 */
final class ReplyReader {

  /** The interval at which the reader notices that the partition's replicas have moved. */
  private static final long CHECK_MS = 1_000;

  private final TopicIdPartition partition;
  private final Feeds feeds;
  private final Executor executor;
  private final Map<ByteBuffer, CompletableFuture<Record>> waiting = new ConcurrentHashMap<>();
  private final AtomicBoolean isReadQueued = new AtomicBoolean();
  private final Runnable waker = this::wake;
  private volatile boolean isClosed;

  // Guarded by the lock of this object.
  private @Nullable Cursor cursor;
  private long nextOffset;

  /**
   * @param firstOffset an offset at or before those of all replies
   */
  ReplyReader(TopicIdPartition partition, long firstOffset, Feeds feeds, Executor executor) {
    this.partition = partition;
    this.nextOffset = firstOffset;
    this.feeds = feeds;
    this.executor = executor;
  }

  /** Starts reading. */
  void start() {
    wake();
    if (!isClosed) {
      CompletableFuture.delayedExecutor(CHECK_MS, TimeUnit.MILLISECONDS, executor)
          .execute(this::start);
    }
  }

  void add(ByteBuffer correlationId, CompletableFuture<Record> reply) {
    waiting.put(correlationId, reply);
  }

  /** Removes a request. If it was the last one, closes this reader and returns true. */
  boolean remove(ByteBuffer correlationId) {
    waiting.remove(correlationId);
    if (waiting.isEmpty()) {
      isClosed = true;
      wake();
    }
    return isClosed;
  }

  private void wake() {
    if (isReadQueued.compareAndSet(false, true)) {
      executor.execute(this::read);
    }
  }

  /** Reads one chunk at a time, so that a busy topic does not occupy a thread. */
  private synchronized void read() {
    isReadQueued.set(false);
    Cursor current = follow(isClosed ? null : feeds.find(partition.topicPartition()));
    try {
      if (current != null && current.fill()) {
        for (Record record = current.poll(); record != null; record = current.poll()) {
          deliver(record);
        }
        wake();
      }
    } catch (IOException | RuntimeException failure) {
      waiting.values().forEach(reply -> reply.completeExceptionally(failure));
    }
  }

  /** Returns a cursor on the partition's current feed, or null if there is nothing to read. */
  private @Nullable Cursor follow(@Nullable Feed feed) {
    if (cursor != null && !cursor.feed().equals(feed)) {
      nextOffset = cursor.next();
      cursor.feed().unwatch(waker);
      cursor.close();
      cursor = null;
    }
    if (cursor == null && feed != null && feed.topicId().equals(partition.topicId())) {
      cursor = new Cursor(feed, nextOffset, true, waker);
      feed.watch(waker);
    }
    return cursor;
  }

  private void deliver(Record record) {
    ByteBuffer correlationId = ReplyAddress.last(record.headers(), ReplyAddress.CORRELATION_ID);
    CompletableFuture<Record> reply = correlationId == null ? null : waiting.get(correlationId);
    if (reply != null) {
      reply.complete(record);
    }
  }
}
