package io.milena.link;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the copied offsets of a group from getting ahead of its output, which may be in any topic.
 * A snapshot of the offsets is released when every mirror is stable up to the end that its source
 * had after that snapshot. This class is not thread-safe.
 */
public final class OffsetBarrier {

  private record Snapshot(Map<String, GroupPositions> groups, Map<TopicPartition, Long> ends) {}

  private Map<String, GroupPositions> released = Map.of();

  /** The oldest unreleased snapshot, which even a mirror that always lags will reach. */
  private @Nullable Snapshot waiting;

  /**
   * Adds a snapshot.
   *
   * @param ends the end offsets in the source, read after the groups
   * @param stable the last stable offsets of the mirrors
   * @return a partition that still holds back an earlier snapshot, if there is one
   */
  public Optional<TopicPartition> advance(
      Map<String, GroupPositions> groups,
      Map<TopicPartition, Long> ends,
      Map<TopicPartition, Long> stable) {
    Snapshot latest = new Snapshot(groups, ends);
    released = Map.of();
    for (Snapshot snapshot : waiting == null ? List.of(latest) : List.of(waiting, latest)) {
      Optional<TopicPartition> lagging =
          ends.entrySet().stream()
              .filter(end ->
                  stable.getOrDefault(end.getKey(), 0L)
                      < Math.min(end.getValue(), snapshot.ends().getOrDefault(end.getKey(), 0L)))
              .map(Map.Entry::getKey)
              .findFirst();
      if (lagging.isPresent()) {
        boolean isEarlier = waiting != null;
        waiting = snapshot;
        return isEarlier ? lagging : Optional.empty();
      }
      released = snapshot.groups();
      waiting = null;
    }
    return Optional.empty();
  }

  /** Returns the highest offset that a copy may have now, or -1 if none has been released. */
  public long limit(GroupCopy copy, TopicPartition partition) {
    return Stream.of(
            released.getOrDefault(copy.group(), GroupPositions.absent("")).offsets(), copy.copy())
        .flatMap(offsets -> Stream.ofNullable(offsets.get(partition)))
        .mapToLong(OffsetAndMetadata::offset)
        .max()
        .orElse(-1);
  }
}
