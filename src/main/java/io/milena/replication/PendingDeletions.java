package io.milena.replication;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/**
 * The DeleteRecords requests that wait until every in-sync replica has advanced its log start
 * offset. Callers enforce their own timeouts, and abandoned entries are removed by the next
 * completion.
 */
final class PendingDeletions {

  private record PendingDeletion(long offset, CompletableFuture<Long> reply) {}

  private final ArrayDeque<PendingDeletion> queue = new ArrayDeque<>(0);

  boolean isEmpty() {
    return queue.isEmpty();
  }

  void add(long offset, CompletableFuture<Long> reply) {
    queue.add(new PendingDeletion(offset, reply));
  }

  /** Completes the requests at or below the smallest log start offset of the in-sync replicas. */
  void complete(long lowWatermark) {
    queue.removeIf(waiting -> {
      if (waiting.offset() > lowWatermark) {
        return waiting.reply().isDone();
      }
      waiting.reply().complete(lowWatermark);
      return true;
    });
  }

  void fail(RuntimeException failure) {
    queue.forEach(waiting -> waiting.reply().completeExceptionally(failure));
    queue.clear();
  }
}
