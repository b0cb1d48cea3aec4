package io.milena.wire.handler.records;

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
final class ProducerLines<B> {

  /** Identifies the queue of one producer in one partition. */
  record Place(TopicPartition partition, long producerId) {}

  private static final class Line<B> {
    private B first;
    private final Queue<B> others;

    Line(B first, Comparator<B> order) {
      this.first = first;
      this.others = new PriorityQueue<>(order);
    }
  }

  private final Comparator<B> order;

  /** Guarded by this. */
  private final Map<Place, Line<B>> lines = new HashMap<>();

  private volatile boolean empty = true;

  /**
   * Creates the queues.
   *
   * @param order the order in which the log accepts batches. It can differ from arrival order,
   *     because a batch that was already submitted to the log when the queue was created joins it
   *     after newer ones.
   */
  ProducerLines(Comparator<B> order) {
    this.order = order;
  }

  /** Returns whether no batch is queued, which is the common case. */
  boolean isEmpty() {
    return empty;
  }

  /** Adds a new batch to its producer's queue. Returns false if there is no such queue. */
  synchronized boolean joins(Place place, B batch) {
    Line<B> line = lines.get(place);
    return line != null && line.others.add(batch);
  }

  /**
   * Queues a batch that requires verification, creating the queue if necessary.
   *
   * @return whether the batch is at the head of the queue, in which case the caller must verify it
   *     now
   */
  synchronized boolean isFirst(Place place, B batch) {
    Line<B> line = lines.computeIfAbsent(place, _ -> new Line<>(batch, order));
    empty = false;
    return line.first.equals(batch) || !line.others.add(batch);
  }

  /**
   * Removes the head of a queue after it was written or rejected, and returns the next batch, or
   * null.
   */
  synchronized @Nullable B next(Place place) {
    Line<B> line = lines.get(place);
    B next = line == null ? null : line.others.poll();
    if (line == null || next == null) {
      lines.remove(place);
      empty = lines.isEmpty();
      return null;
    }
    line.first = next;
    return next;
  }
}
