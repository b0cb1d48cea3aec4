package io.milena.replication.actor.replica;

import io.milena.storage.PartitionLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Briefly holds batches that arrive too early, which is common right after a leader change.
 * Rejecting them would make the client wait for its retry backoff. There are two cases:
 *
 * <ul>
 *   <li>A client reaches the new leader before that node knows that it is the leader, because nodes
 *       learn of a change at slightly different times.
 *   <li>A client sends new batches to the new leader while the old leader is still rejecting
 *       earlier ones, which are retried within milliseconds.
 * </ul>
 *
 * <p>This class is confined to a {@link ReplicaActor}.
 */
final class EarlyBatches {

  /** How long after a leader change out-of-order batches may be held. */
  private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The default {@code retry.backoff.ms} of clients. Holding a batch for longer gains nothing. */
  private static final long HELD_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The maximum out-of-order batches per producer. An idempotent client has at most five requests
   * in flight, and needs free slots to send the missing batches.
   */
  private static final int OF_PRODUCER_MAX = 3;

  private static final int HELD_MAX = 256;

  /**
   * A held batch.
   *
   * @param arrivalNanos the monotonic time of its arrival
   */
  record Held(ReplicaCommand.Append append, long producerId, long arrivalNanos) {

    private long nanosToDeadline(long nowNanos) {
      return arrivalNanos + HELD_NANOS_MAX - nowNanos;
    }

    /** Returns whether the batch has been held for the maximum time. */
    boolean isLate(long nowNanos) {
      return nanosToDeadline(nowNanos) <= 0;
    }
  }

  /** One more attempt for each held batch of a producer, in the order of their arrival. */
  static final class Retry {
    private final ArrayDeque<Held> batches = new ArrayDeque<>();
    private boolean isAnyAppended;
    private boolean isAnyLate;

    boolean hasNext() {
      return !batches.isEmpty();
    }

    /** Returns the same batch until {@link #onAttempted} is called. */
    ReplicaCommand.Append next() {
      return batches.getFirst().append();
    }

    /**
     * Returns the next batch, which was rejected again, or null if it must not be held any longer.
     * That includes the batches after an expired one, because they would overtake it.
     */
    @Nullable Held keepWaiting(long nowNanos) {
      isAnyLate |= batches.getFirst().isLate(nowNanos);
      return isAnyLate ? null : batches.getFirst();
    }

    void onAttempted(boolean isAppended) {
      batches.removeFirst();
      isAnyAppended |= isAppended;
    }

    boolean isAnyAppended() {
      return isAnyAppended;
    }

    void rejectRemaining(TopicPartition partition) {
      batches.forEach(batch -> batch.append().reject(partition));
    }
  }

  private final List<Held> held = new ArrayList<>();
  private long sinceNanos;

  /** Records that this replica has become the leader. */
  void begin(long nowNanos) {
    sinceNanos = nowNanos;
  }

  boolean isEmpty() {
    return held.isEmpty();
  }

  /** Wraps a batch that has just arrived. */
  static Held arrived(ReplicaCommand.Append append, long nowNanos) {
    return new Held(append, producerId(append), nowNanos);
  }

  /** Holds a batch that arrived before its predecessor. Returns false if it must be rejected. */
  boolean holdForOthers(Held batch) {
    return batch.arrivalNanos() - sinceNanos < FIRST_NANOS
        && held.stream().filter(each -> each.producerId() == batch.producerId()).count()
            < OF_PRODUCER_MAX
        && holdForLeadership(batch);
  }

  /**
   * Holds a batch that arrived before this replica is the leader. Returns false if it must be
   * rejected.
   */
  boolean holdForLeadership(Held batch) {
    return held.size() < HELD_MAX && held.add(batch);
  }

  /**
   * Returns a batch's producer ID. Call this before replying, after which the buffer may be reused.
   */
  static long producerId(ReplicaCommand.Append append) {
    return PartitionLog.producerId(append.records());
  }

  /** Returns the IDs of the producers that have held batches. */
  Set<Long> producerIds() {
    return held.stream().map(Held::producerId).collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Removes a producer's batches for a retry. */
  Retry take(long producerId) {
    Retry taken = new Retry();
    held.removeIf(each -> each.producerId() == producerId && taken.batches.add(each));
    return taken;
  }

  /** Returns the time until the first batch expires. At least one batch must be held. */
  long nanosToDeadline(long nowNanos) {
    return held.stream().mapToLong(each -> each.nanosToDeadline(nowNanos)).min().orElseThrow();
  }
}
