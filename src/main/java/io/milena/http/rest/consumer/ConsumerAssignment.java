package io.milena.http.rest.consumer;

import io.milena.http.HttpFailure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The partitions assigned to a consumer and its position in each. A partition becomes readable as
 * soon as its start offset is known. The lookup is retried while a partition has no leader or has a
 * pending transactional offset, without delaying the others. If a topic is deleted and recreated,
 * it is read from its first record.
 */
final class ConsumerAssignment {

  /** Looks up the start offsets of partitions. */
  @FunctionalInterface
  interface StartOffsetLookup {

    /**
     * Makes one lookup attempt.
     *
     * @param found receives offsets as they become known, on any thread; partitions whose offsets
     *     are currently unavailable are omitted
     * @return a stage that completes after the last call of {@code found}
     */
    CompletionStage<Void> find(
        List<TopicPartition> partitions, Consumer<Map<TopicPartition, Long>> found);
  }

  /** The position of a partition whose start offset is not known yet. */
  private static final long UNKNOWN = -1;

  private final Function<String, @Nullable Uuid> topicIds;
  private final StartOffsetLookup beginnings;
  private final Executor later;
  private final Map<TopicPartition, Long> positions = new LinkedHashMap<>();

  /** The ID of the topic that each position refers to. */
  private final Map<TopicPartition, Uuid> topics = new HashMap<>();

  private final Set<TopicPartition> sought = new HashSet<>();

  /** The sequence number of the current assignment, used to ignore stale lookup results. */
  private int number;

  private boolean suspended;
  private @Nullable HttpFailure failure;

  /** Completes when there are partitions to read, or it is known that there are currently none. */
  private CompletableFuture<Void> settled = CompletableFuture.completedFuture(null);

  private CompletableFuture<Void> changed = new CompletableFuture<>();

  /**
   * Creates an empty assignment.
   *
   * @param topicIds returns the current ID of a topic, or null if the topic does not exist
   * @param later runs a task after a backoff
   */
  ConsumerAssignment(
      Function<String, @Nullable Uuid> topicIds, StartOffsetLookup beginnings, Executor later) {
    this.topicIds = topicIds;
    this.beginnings = beginnings;
    this.later = later;
  }

  /** Clears the assignment when no new one is expected. */
  void clear() {
    clear(CompletableFuture.completedFuture(null));
  }

  /** Clears the assignment until the group provides a new one. */
  void await() {
    clear(new CompletableFuture<>());
  }

  private void clear(CompletableFuture<Void> next) {
    CompletableFuture<Void> waiting;
    synchronized (this) {
      number++;
      positions.clear();
      topics.clear();
      sought.clear();
      suspended = false;
      failure = null;
      waiting = settled;
      settled = next;
    }
    waiting.complete(null);
    wake();
  }

  /**
   * Replaces the assigned partitions. Partitions that were already assigned keep their positions.
   *
   * @return a stage that completes when the available start offsets are known; it fails if the
   *     lookup fails, although the lookup is still retried
   */
  CompletionStage<Void> assign(Collection<TopicPartition> partitions) {
    int present;
    synchronized (this) {
      present = ++number;
      suspended = false;
      positions.keySet().retainAll(partitions);
      topics.keySet().retainAll(partitions);
      sought.retainAll(partitions);
      partitions.forEach(partition -> positions.putIfAbsent(partition, UNKNOWN));
      resetRecreatedTopics();
    }
    return begin(present).whenComplete((_, _) -> settle(present));
  }

  private CompletionStage<Void> begin(int requested) {
    List<TopicPartition> open = open(requested);
    return open.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : beginnings
            .find(open, found -> begun(requested, found))
            .whenComplete((_, _) -> {
              if (!open(requested).isEmpty()) {
                later.execute(() -> {
                  var _ = begin(requested); // Retries automatically on failure.
                });
              }
            });
  }

  /** Returns the partitions without a start offset, or none if the assignment is stale. */
  private synchronized List<TopicPartition> open(int requested) {
    List<TopicPartition> open = new ArrayList<>();
    if (requested == number) {
      positions.forEach((partition, next) -> {
        if (next == UNKNOWN) {
          open.add(partition);
        }
      });
    }
    return open;
  }

  private void begun(int requested, Map<TopicPartition, Long> found) {
    synchronized (this) {
      if (requested != number) {
        return;
      }
      // Keep any position that the client has set in the meantime.
      found.forEach((partition, first) -> positions.replace(partition, UNKNOWN, first));
    }
    wake();
  }

  private void settle(int requested) {
    CompletableFuture<Void> waiting;
    synchronized (this) {
      if (requested != number) {
        return;
      }
      waiting = settled;
    }
    waiting.complete(null);
    wake();
  }

  /**
   * Suspends reading until the next assignment, which may contain the same partitions.
   *
   * @return the position in each partition
   */
  synchronized Map<TopicPartition, Long> suspend() {
    number++;
    suspended = true;
    return positions();
  }

  /** Makes subsequent reads fail with the given error. */
  void fail(HttpFailure reason) {
    CompletableFuture<Void> waiting;
    synchronized (this) {
      failure = reason;
      waiting = settled;
    }
    waiting.complete(null);
    wake();
  }

  /** Returns a future that completes when there are partitions to read, or currently none. */
  synchronized CompletableFuture<Void> settled() {
    return settled.copy();
  }

  /**
   * Returns a future that completes when more data may be readable than at the time of this call.
   */
  synchronized CompletableFuture<Void> changed() {
    return changed;
  }

  /** Signals that new data may be readable. */
  void wake() {
    CompletableFuture<Void> waiting;
    synchronized (this) {
      waiting = changed;
      changed = new CompletableFuture<>();
    }
    waiting.complete(null);
  }

  synchronized List<TopicPartition> partitions() {
    return List.copyOf(positions.keySet());
  }

  /** Resets to offset 0 the partitions whose topic has been recreated. */
  private void resetRecreatedTopics() {
    positions.replaceAll((partition, next) -> {
      Uuid present = topicIds.apply(partition.topic());
      Uuid before = present == null ? null : topics.put(partition, present);
      return before == null || before.equals(present) ? next : Long.valueOf(0);
    });
  }

  /** Returns the next offset to read in each partition whose position is known. */
  synchronized Map<TopicPartition, Long> positions() {
    resetRecreatedTopics();
    Map<TopicPartition, Long> started = new LinkedHashMap<>(positions);
    started.values().removeIf(next -> next == UNKNOWN);
    return started;
  }

  /**
   * Returns the readable partitions and their positions, in the order in which to read them.
   *
   * @throws HttpFailure if the group has rejected the consumer
   */
  synchronized Map<TopicPartition, Long> readable() {
    if (failure != null) {
      throw failure;
    }
    return suspended ? Map.of() : positions();
  }

  /**
   * Advances the position after a read.
   *
   * @param topicId the ID of the topic that was read
   * @return false if the partition was repositioned or revoked in the meantime, in which case the
   *     records must be discarded
   */
  synchronized boolean move(TopicPartition partition, Uuid topicId, long from, long to) {
    boolean isMoved =
        !suspended
            && topicId.equals(topics.get(partition))
            && positions.replace(partition, from, to);
    if (isMoved && from != to) {
      putLast(partition);
    }
    return isMoved;
  }

  /** Moves the partition to the end of the read order. */
  synchronized void putLast(TopicPartition partition) {
    Long next = positions.remove(partition);
    if (next != null) {
      positions.put(partition, next);
    }
  }

  void seek(Map<TopicPartition, Long> offsets) {
    synchronized (this) {
      check(offsets.keySet());
      resetRecreatedTopics();
      positions.putAll(offsets);
      sought.addAll(offsets.keySet());
    }
    wake();
  }

  /** Returns whether the client has set the position, in which case 0 means the log start. */
  synchronized boolean wasSought(TopicPartition partition) {
    return sought.contains(partition);
  }

  /**
   * Checks that the partitions are assigned.
   *
   * @throws HttpFailure 409 if one is not
   */
  synchronized void check(Collection<TopicPartition> partitions) {
    for (TopicPartition partition : partitions) {
      if (!positions.containsKey(partition)) {
        throw new HttpFailure(
            409, 40903, "the consumer is not assigned " + partition + ": assign it first");
      }
    }
  }
}
