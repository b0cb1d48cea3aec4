package io.milena.broker.group.assignor;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.apache.kafka.common.Uuid;

/** Assigns each partition of the subscribed topics to exactly one of its subscribers. */
@FunctionalInterface
public interface Assignor {

  /** The assignors by the names that {@code group.remote.assignor} accepts. */
  Map<String, Assignor> BY_NAME =
      Map.of("uniform", UniformAssignor::assign, "range", RangeAssignor::assign);

  /**
   * Returns the partitions of every member, by member ID. The result is deterministic.
   *
   * @param members the members. If it does not matter which of them gives up a partition, the
   *     earlier one does.
   * @param partitionCounts the number of partitions of each subscribed topic
   */
  Map<String, Set<PartitionId>> assign(
      List<Subscriber> members, SortedMap<Uuid, Integer> partitionCounts);
}
