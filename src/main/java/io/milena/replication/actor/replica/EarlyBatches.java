package io.milena.replication.actor.replica;

import io.milena.log.PartitionLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Batches that came too early, which is usual where leadership has just moved. Refused, the client
 * would wait for its retry backoff; so they wait here for a while instead.
 *
 * <ul>
 *   <li>A client that was sent to the next leader is there before that one knows that it leads:
 *       nodes learn of a change at about the same time, not at the same.
 *   <li>A client sends the next leader new batches while the last one still refuses older ones,
 *       which follow within milliseconds.
 * </ul>
 *
 * Confined to a {@link ReplicaActor}.
 */
final class EarlyBatches {

  /** For so long after a leader has begun batches may wait for others. */
  private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The clients' usual {@code retry.backoff.ms}: to hold them for longer gains nothing. */
  private static final long HELD_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Of one producer, waiting for others. A client has five requests on their way at most (to be
   * idempotent), and what is missing must be able to come behind those that wait.
   */
  private static final int OF_PRODUCER_MAX = 3;

  private static final int HELD_MAX = 256;

  /**
   * @param cameNanos when it came
   */
  record Held(ReplicaCommand.Append append, long producerId, long cameNanos) {

    private long nanosToDeadline(long nowNanos) {
      return cameNanos + HELD_NANOS_MAX - nowNanos;
    }

    /** Whether it waits no longer. */
    boolean isLate(long nowNanos) {
      return nanosToDeadline(nowNanos) <= 0;
    }
  }

  private final List<Held> held = new ArrayList<>();
  private long sinceNanos;

  /** This replica leads from now on. */
  void begin(long nowNanos) {
    sinceNanos = nowNanos;
  }

  boolean isEmpty() {
    return held.isEmpty();
  }

  /** A batch that comes now. */
  static Held came(ReplicaCommand.Append append, long nowNanos) {
    return new Held(append, producerId(append), nowNanos);
  }

  /** Takes a batch that came before one that it follows; false when it is to be refused. */
  boolean holdForOthers(Held batch) {
    return batch.cameNanos() - sinceNanos < FIRST_NANOS
        && held.stream().filter(each -> each.producerId() == batch.producerId()).count()
            < OF_PRODUCER_MAX
        && holdForLeadership(batch);
  }

  /** Takes a batch that came before this replica leads; false when it is to be refused. */
  boolean holdForLeadership(Held batch) {
    return held.size() < HELD_MAX && held.add(batch);
  }

  /** Who sent a batch; to be read before it is answered, as its bytes may be another's then. */
  static long producerId(ReplicaCommand.Append append) {
    return PartitionLog.producerId(append.records());
  }

  /** Whose batches are held. */
  Set<Long> producerIds() {
    return held.stream().map(Held::producerId).collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Those of a producer, in the order in which they came; they are held no longer. */
  ArrayDeque<Held> take(long producerId) {
    ArrayDeque<Held> taken = new ArrayDeque<>();
    held.removeIf(each -> each.producerId() == producerId && taken.add(each));
    return taken;
  }

  /** Time until the first is refused. Only while there is one. */
  long nanosToDeadline(long nowNanos) {
    return held.stream().mapToLong(each -> each.nanosToDeadline(nowNanos)).min().orElseThrow();
  }
}
