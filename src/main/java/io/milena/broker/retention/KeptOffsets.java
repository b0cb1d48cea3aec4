package io.milena.broker.retention;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.monitor.GroupLag;
import io.milena.broker.retention.RetentionApi.Report;
import io.milena.broker.retention.RetentionApi.Request;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;

/**
 * Keeps a committed offset after its retention period while its record exists, or has yet to be
 * written. A group that returns late then continues where it stopped. This class is thread-safe.
 */
public final class KeptOffsets {

  private final RetentionNode node;
  private final BooleanSupplier hasRoom;

  /** The log start offsets that the leaders have reported. An unknown one keeps every offset. */
  private volatile Map<TopicPartition, Long> starts = Map.of();

  /**
   * @param hasRoom whether the heap has room for the groups that are kept
   */
  public KeptOffsets(RetentionNode node, BooleanSupplier hasRoom) {
    this.node = node;
    this.hasRoom = hasRoom;
  }

  /** Returns whether an offset whose retention period has ended remains. This never blocks. */
  public boolean keeps(TopicPartition partition, CommittedOffset committed) {
    return committed.offset() >= starts.getOrDefault(partition, 0L)
        && partition.partition() < GroupLag.partitionCount(node.image(), partition.topic())
        && hasRoom.getAsBoolean();
  }

  /** Requests the log start offsets of the partitions that have old commits, and waits for them. */
  public void refresh() {
    long cutoffMs = node.clock().wallClockMs() - BuiltInRetention.PERIOD_MS;
    Set<TopicPartition> partitions = new HashSet<>();
    node.groups()
        .forEach(group ->
            group
                .offsets()
                .forEach((topic, offsets) ->
                    offsets.forEach((partition, committed) -> {
                      if (committed.commitTimestampMs() <= cutoffMs) {
                        partitions.add(new TopicPartition(topic, partition));
                      }
                    })));
    starts =
        partitions.isEmpty()
            ? Map.of()
            : Survey.take(node, new Request(List.of(), List.copyOf(partitions), cutoffMs))
                .highest(Report::starts);
  }
}
