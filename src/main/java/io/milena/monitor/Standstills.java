package io.milena.monitor;

import io.milena.group.GroupState;
import io.milena.group.GroupStatus;
import io.milena.monitor.Backlog.Place;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * Tracks how long each stable group has been at a committed offset that has lag. The commit
 * timestamp does not show this, because clients commit the same offset repeatedly, so the time is
 * carried over from one cluster snapshot to the next. Instances are immutable.
 */
public final class Standstills {

  public static final Standstills NONE = new Standstills(Map.of());

  private final Map<String, Map<Place, Long>> byGroup;

  private Standstills(Map<String, Map<Place, Long>> byGroup) {
    this.byGroup = byGroup;
  }

  /** Returns the state updated with a newer cluster snapshot. */
  public Standstills next(Survey survey) {
    Map<String, Map<Place, Long>> next = new HashMap<>();
    survey
        .groups()
        .filter(group -> group.state() == GroupState.STABLE)
        .forEach(group -> next.put(group.groupId(), next(survey, group)));
    return new Standstills(next);
  }

  private Map<Place, Long> next(Survey survey, GroupStatus group) {
    Map<Place, Long> known = of(group.groupId());
    Map<Place, Long> since = new HashMap<>();
    group
        .offsets()
        .forEach((topic, offsets) ->
            offsets.forEach((partition, committed) -> {
              NodeReport.Partition led = survey.partition(topic, partition);
              if (led != null && led.lag(committed.offset()) > 0) {
                Place place = new Place(new TopicPartition(topic, partition), committed.offset());
                since.put(place, known.getOrDefault(place, committed.commitTimestampMs()));
              }
            }));
    return since;
  }

  /** Returns when a group reached each position, in milliseconds since the epoch. */
  Map<Place, Long> of(String group) {
    return byGroup.getOrDefault(group, Map.of());
  }
}
