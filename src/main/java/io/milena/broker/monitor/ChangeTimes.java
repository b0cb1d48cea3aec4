package io.milena.broker.monitor;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The times at which this node observed changes to the fencing of nodes, and to the leaders and
 * ISRs of replica sets. The metadata itself has no timestamps, so state that predates this node is
 * dated to its start. Times are in milliseconds since the epoch. Instances are immutable.
 */
public record ChangeTimes(
    MetadataImage image, Map<Integer, Long> byNode, Map<Integer, Long> byReplicaSet) {

  public static final ChangeTimes NONE = new ChangeTimes(MetadataImage.EMPTY, Map.of(), Map.of());

  /** Returns the times updated with the changes in a newer image. */
  public ChangeTimes next(MetadataImage next, long nowMs) {
    return new ChangeTimes(
        next,
        times(byNode, image.members(), next.members(), NodeImage::fenced, nowMs),
        times(
            byReplicaSet,
            image.replicaSets(),
            next.replicaSets(),
            set -> List.of(set.leader(), set.isr()),
            nowMs));
  }

  @SuppressWarnings("ReferenceEquality") // Images share what has not changed.
  private static <T> Map<Integer, Long> times(
      Map<Integer, Long> known,
      Map<Integer, T> before,
      Map<Integer, T> after,
      Function<T, Object> state,
      long nowMs) {
    if (before == after) {
      return known;
    }
    Map<Integer, Long> times = HashMap.newHashMap(after.size());
    after.forEach((id, now) -> {
      T was = before.get(id);
      boolean isSame = was == now || (was != null && state.apply(was).equals(state.apply(now)));
      times.put(id, isSame ? known.getOrDefault(id, nowMs) : nowMs);
    });
    return Collections.unmodifiableMap(times);
  }
}
