package io.milena.broker.monitor;

import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.Backlog.Position;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * Tracks how long each stable group has been at a committed offset that has lag. The commit
 * timestamp does not show this, because clients commit the same offset repeatedly, so the time is
 * carried over from one cluster snapshot to the next. Instances are immutable.
 */
public final class StalledGroupTracker {

  public static final StalledGroupTracker NONE = new StalledGroupTracker(Map.of());

  private final Map<String, Map<Position, Long>> byGroup;

  private StalledGroupTracker(Map<String, Map<Position, Long>> byGroup) {
    this.byGroup = byGroup;
  }

  /** Returns the state updated with a newer cluster snapshot. */
  public StalledGroupTracker next(ClusterSnapshot snapshot) {
    Map<String, Map<Position, Long>> next = new HashMap<>();
    snapshot
        .groups()
        .filter(group -> group.state() == GroupState.STABLE)
        .forEach(group -> next.put(group.groupId(), next(snapshot, group)));
    return new StalledGroupTracker(next);
  }

  private Map<Position, Long> next(ClusterSnapshot snapshot, GroupStatus group) {
    Map<Position, Long> known = of(group.groupId());
    Map<Position, Long> since = new HashMap<>();
    group
        .offsets()
        .forEach((topic, offsets) ->
            offsets.forEach((partition, committed) -> {
              NodeReport.Partition led = snapshot.partition(topic, partition);
              if (led != null && led.lag(committed.offset()) > 0) {
                Position position =
                    new Position(new TopicPartition(topic, partition), committed.offset());
                since.put(position, known.getOrDefault(position, committed.commitTimestampMs()));
              }
            }));
    return since;
  }

  /** Returns when a group reached each position, in milliseconds since the epoch. */
  Map<Position, Long> of(String group) {
    return byGroup.getOrDefault(group, Map.of());
  }
}
