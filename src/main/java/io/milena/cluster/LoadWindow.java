package io.milena.cluster;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The moving average of the load of the replica sets that a node leads. */
final class LoadWindow {

  /** The window size, which covers one minute at one sample every ten seconds. */
  static final int SAMPLES_MAX = 6;

  /** The minimum reported load. A set that uses less than 0.01% of a core counts as idle. */
  static final long REPORTED_LOAD_MIN = 100;

  /**
   * Only this many of the busiest sets are reported, so that the report fits in a small message.
   */
  static final int SETS_MAX = 2_000;

  private record Sample(
      long elapsedNanos, Map<Integer, Long> nanosBySet, Set<Integer> withLongLocks) {}

  private final ArrayDeque<Sample> samples = new ArrayDeque<>();
  private long sampledNanos;

  LoadWindow(long nowNanos) {
    sampledNanos = nowNanos;
  }

  /**
   * Collects the CPU time that the replicas have counted since the previous sample.
   *
   * @return the load of each non-idle set, in CPU microseconds per second
   */
  Map<Integer, Long> sample(
      MetadataImage image, Collection<? extends Replica> replicas, long nowNanos) {
    Map<Integer, Long> nanosBySet = new HashMap<>();
    Set<Integer> withLongLocks = new HashSet<>();
    for (Replica replica : replicas) {
      long nanos = replica.served().takeNanos();
      boolean hasLongLock = replica.served().takeLongLock();
      TopicImage topic = nanos == 0 && !hasLongLock ? null : image.topic(replica.topicId());
      int partition = replica.partition().partition();
      if (topic != null && partition < topic.partitions().size()) {
        int setId = topic.partitions().get(partition).replicaSetId();
        nanosBySet.merge(setId, nanos, Long::sum);
        if (hasLongLock) {
          withLongLocks.add(setId);
        }
      }
    }
    samples.addLast(new Sample(Math.max(1, nowNanos - sampledNanos), nanosBySet, withLongLocks));
    sampledNanos = nowNanos;
    if (samples.size() > SAMPLES_MAX) {
      samples.removeFirst();
    }
    return rates();
  }

  /** Returns the sets in which a share group has run a long job during the window. */
  Set<Integer> withLongLocks() {
    return samples.stream()
        .flatMap(sample -> sample.withLongLocks().stream())
        .distinct()
        .limit(SETS_MAX)
        .collect(Collectors.toSet());
  }

  private Map<Integer, Long> rates() {
    double elapsedNanos = samples.stream().mapToLong(Sample::elapsedNanos).sum();
    Map<Integer, Long> nanosBySet = new HashMap<>();
    samples.forEach(sample ->
        sample.nanosBySet().forEach((set, nanos) -> nanosBySet.merge(set, nanos, Long::sum)));
    return nanosBySet.entrySet().stream()
        .map(set -> Map.entry(set.getKey(), Math.round(set.getValue() / elapsedNanos * 1e6)))
        .filter(set -> set.getValue() >= REPORTED_LOAD_MIN)
        .sorted(Map.Entry.<Integer, Long>comparingByValue(Comparator.reverseOrder()))
        .limit(SETS_MAX)
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}
