package io.milena.broker.records;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Queues the batches of producers whose transactions are being verified for a partition. Clients
 * have several batches in flight, and the log accepts them only in sequence order. While the
 * transaction coordinator verifies the first batch, the later ones therefore wait in a queue, whose
 * length is bounded by the client's in-flight batches. This class is thread-safe.
 *
 * @param <B> the batch type
 */
final class PendingVerificationQueues<B> {

  /** Identifies the queue of one producer in one partition. */
  record Key(TopicPartition partition, long producerId) {}

  private static final class ProducerQueue<B> {
    private B first;
    private final Queue<B> others;

    ProducerQueue(B first, Comparator<B> order) {
      this.first = first;
      this.others = new PriorityQueue<>(order);
    }
  }

  private final Comparator<B> order;

  /** Guarded by this. */
  private final Map<Key, ProducerQueue<B>> queues = new HashMap<>();

  private volatile boolean empty = true;

  /**
   * Creates the queues.
   *
   * @param order the order in which the log accepts batches. It can differ from arrival order,
   *     because a batch that was already submitted to the log when the queue was created joins it
   *     after newer ones.
   */
  PendingVerificationQueues(Comparator<B> order) {
    this.order = order;
  }

  /** Returns whether no batch is queued, which is the common case. */
  boolean isEmpty() {
    return empty;
  }

  /** Adds a new batch to its producer's queue. Returns false if there is no such queue. */
  synchronized boolean tryEnqueue(Key key, B batch) {
    ProducerQueue<B> line = queues.get(key);
    return line != null && line.others.add(batch);
  }

  /**
   * Queues a batch that requires verification, creating the queue if necessary.
   *
   * @return whether the batch is at the head of the queue, in which case the caller must verify it
   *     now
   */
  synchronized boolean isFirst(Key key, B batch) {
    ProducerQueue<B> line = queues.computeIfAbsent(key, _ -> new ProducerQueue<>(batch, order));
    empty = false;
    return line.first.equals(batch) || !line.others.add(batch);
  }

  /**
   * Removes the head of a queue after it was written or rejected, and returns the next batch, or
   * null.
   */
  synchronized @Nullable B next(Key key) {
    ProducerQueue<B> line = queues.get(key);
    B next = line == null ? null : line.others.poll();
    if (line == null || next == null) {
      queues.remove(key);
      empty = queues.isEmpty();
      return null;
    }
    line.first = next;
    return next;
  }
}
