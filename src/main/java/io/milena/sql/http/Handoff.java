package io.milena.sql.http;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A queue with one asynchronous consumer. Its users limit its size. This class is thread-safe, and
 * completes futures outside its lock.
 */
final class Handoff<T> {

  private final Queue<T> items = new ArrayDeque<>();
  private @Nullable CompletableFuture<T> consumer;

  /** Passes an item to the waiting consumer, or else queues it. */
  void put(T item) {
    CompletableFuture<T> waiting;
    do {
      synchronized (this) {
        waiting = consumer;
        consumer = null;
        if (waiting == null) {
          items.add(item);
          return;
        }
      }
    } while (!waiting.complete(item));
  }

  /** Returns the next item. To stop waiting, the consumer completes the future itself. */
  synchronized CompletableFuture<T> take() {
    T item = items.poll();
    if (item != null) {
      return CompletableFuture.completedFuture(item);
    }
    consumer = new CompletableFuture<>();
    return consumer;
  }

  /** Removes an item, and returns whether it was still queued. */
  synchronized boolean remove(T item) {
    return items.remove(item);
  }
}
