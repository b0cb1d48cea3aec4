package io.milena.sql.engine;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;

/** Measures how long transactions have kept a query from reading. This class is thread-safe. */
final class OpenTransactions {
  private record Blocker(TopicPartition partition, long firstOffset) {}

  private Map<Blocker, Long> sinceNanos = Map.of();

  /**
   * Returns the time since the first call that has seen the oldest open transaction, or 0 if there
   * is none. The timestamps of its records would make a brief one look old during a replay.
   *
   * @param stable the last stable offsets, which must be newer than the high watermarks
   */
  synchronized long waitMs(
      Map<TopicPartition, Long> stable, Map<TopicPartition, Long> highWatermarks, long nowNanos) {
    Map<Blocker, Long> open = new HashMap<>();
    stable.forEach((partition, offset) -> {
      if (offset < highWatermarks.getOrDefault(partition, 0L)) {
        Blocker blocker = new Blocker(partition, offset);
        open.put(blocker, sinceNanos.getOrDefault(blocker, nowNanos));
      }
    });
    sinceNanos = open;
    return TimeUnit.NANOSECONDS.toMillis(
        open.values().stream().mapToLong(since -> nowNanos - since).max().orElse(0));
  }
}
