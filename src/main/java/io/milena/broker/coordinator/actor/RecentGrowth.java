package io.milena.broker.coordinator.actor;

import io.milena.broker.coordinator.CoordinatorEvent;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * The topics that have gained partitions lately. A coordinator's previous leader may have failed
 * before it reacted, and the stored state does not show that, so a new leader gets the event again.
 */
final class RecentGrowth {

  /** Far longer than a failover. A group that begins within it may read these partitions from 0. */
  private static final Duration REMEMBERED = Duration.ofMinutes(10);

  private record Growth(int previousCount, long timeNanos) {}

  /** The oldest growth comes first. */
  private final SequencedMap<Uuid, Growth> topics = new LinkedHashMap<>();

  /** Records the number of partitions that each grown topic had before. */
  void add(Map<Uuid, Integer> previousCounts, long nowNanos) {
    forgetOld(nowNanos);
    previousCounts.forEach((id, count) -> {
      Growth earlier = topics.remove(id);
      topics.put(id, new Growth(earlier == null ? count : earlier.previousCount(), nowNanos));
    });
  }

  /** Returns one event for all recent growth, if there was any. */
  Optional<CoordinatorEvent> event(long nowNanos) {
    forgetOld(nowNanos);
    Map<Uuid, Integer> counts = new TreeMap<>();
    topics.forEach((id, growth) -> counts.put(id, growth.previousCount()));
    return counts.isEmpty()
        ? Optional.empty()
        : Optional.of(new CoordinatorEvent.PartitionsAdded(counts));
  }

  private void forgetOld(long nowNanos) {
    while (!topics.isEmpty()
        && nowNanos - topics.firstEntry().getValue().timeNanos() > REMEMBERED.toNanos()) {
      var _ = topics.pollFirstEntry();
    }
  }
}
