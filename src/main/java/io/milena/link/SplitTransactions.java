package io.milena.link;

import io.milena.storage.producer.ActiveProducer;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the mirrors that may have committed a part of a transaction. Partitions are copied
 * independently, and a marker does not name the other partitions of its transaction. Its records
 * precede all of its markers, so it is whole if every copy is complete up to a later time, and its
 * producer has nothing open.
 */
public final class SplitTransactions {

  /** Markers have the time of the source's clock. */
  static final long CLOCK_SKEW_MS = 60_000;

  /**
   * The mirror of one partition.
   *
   * @param completeAtMs the time up to which it has all records of the source, or 0 if unknown
   */
  public record Copy(String topic, long completeAtMs, List<ActiveProducer> producers) {}

  private SplitTransactions() {}

  /** Returns the topics with a marker whose transaction may be incomplete in another copy. */
  public static SortedSet<String> topics(List<Copy> copies) {
    if (copies.size() < 2) {
      return new TreeSet<>();
    }
    long wholeBeforeMs =
        copies.stream().mapToLong(Copy::completeAtMs).min().orElseThrow() - CLOCK_SKEW_MS;
    Set<Long> open =
        copies.stream()
            .flatMap(copy -> copy.producers().stream())
            .filter(producer -> producer.openTransactionFirstOffset() >= 0)
            .map(ActiveProducer::producerId)
            .collect(Collectors.toSet());
    return copies.stream()
        .filter(copy ->
            copy.producers().stream()
                .filter(each ->
                    each.coordinatorEpoch() >= 0
                        && each.producerId() < ReturnPlan.RECORD_PRODUCER_ID)
                .anyMatch(each ->
                    open.contains(each.producerId()) || each.lastTimestampMs() >= wholeBeforeMs))
        .map(Copy::topic)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
