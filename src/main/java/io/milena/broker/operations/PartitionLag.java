package io.milena.broker.operations;

import static org.apache.kafka.common.requests.ListOffsetsRequest.EARLIEST_TIMESTAMP;
import static org.apache.kafka.common.requests.ListOffsetsRequest.LATEST_TIMESTAMP;

import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.GroupLag;
import io.milena.common.PartitionOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The lag of a consumer or streams group in one partition.
 *
 * @param committed the committed offset, or null if the group has none
 * @param end the high watermark, or null if the partition is offline
 * @param lag the lag in offsets, or null if it is {@linkplain GroupLag unknown}
 */
public record PartitionLag(
    TopicPartition partition, @Nullable Long committed, @Nullable Long end, @Nullable Long lag) {
  /**
   * Measures the lag in each partition that {@linkplain GroupLag#partitions counts} for a group.
   *
   * @param assigned the partitions that are assigned to its members
   * @return the lags, ordered by partition
   */
  public static List<PartitionLag> measure(
      GroupAccess access, String group, String protocolType, Set<TopicPartition> assigned) {
    Map<TopicPartition, Long> committed = access.withoutDeletedTopics(access.committed(group));
    Set<TopicPartition> partitions = new TreeSet<>(PartitionOrder.BY_TOPIC);
    partitions.addAll(
        GroupLag.partitions(protocolType, assigned, committed.keySet(), access::partitionCount));
    Map<TopicPartition, Long> ends = access.onlineOffsets(partitions, LATEST_TIMESTAMP);
    Map<TopicPartition, Long> starts = access.onlineOffsets(ends.keySet(), EARLIEST_TIMESTAMP);
    Map<TopicPartition, Long> doubtful = new HashMap<>();
    ends.forEach((partition, end) -> {
      long position =
          Math.max(committed.getOrDefault(partition, 0L), starts.getOrDefault(partition, 0L));
      if (position > end || Backlog.mayBeOnlyMarkers(end - position)) {
        doubtful.put(partition, position);
      }
    });
    Set<TopicPartition> drained = doubtful.isEmpty() ? Set.of() : access.drained(doubtful, ends);
    List<PartitionLag> lags = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      Long offset = committed.get(partition);
      Long start = starts.get(partition);
      Long end = ends.get(partition);
      Backlog backlog = drained.contains(partition) ? Backlog.EMPTY : null;
      Long lag = start == null || end == null ? null : GroupLag.of(offset, start, end, backlog);
      lags.add(new PartitionLag(partition, offset, end, lag));
    }
    return lags;
  }

  /** Returns the lag of a group over all its partitions. */
  public static GroupLag total(List<PartitionLag> lags) {
    GroupLag total = GroupLag.ZERO;
    for (PartitionLag each : lags) {
      total = total.plus(each.lag());
    }
    return total;
  }
}
