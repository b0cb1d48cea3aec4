package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.cluster.LeaderlessPartitions;
import io.milena.common.notation.StartOffset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Selects the partitions that a command reads and determines whether it has reached their end
 * offsets.
 */
public final class ReadPlan {

  private ReadPlan() {}

  /**
   * Returns the partitions of a topic in order, after checking that each has a leader.
   *
   * @param only the partitions to read; empty for all
   * @param hasOptionForOthers whether the command has an option to select only the partitions with
   *     a leader
   * @throws UnknownTopicOrPartitionException if the topic does not exist
   * @throws CliException if a partition does not exist or has no leader
   */
  public static List<TopicPartition> partitions(
      Consumer<?, ?> consumer,
      Connection connection,
      String topic,
      Collection<Integer> only,
      boolean hasOptionForOthers) {
    List<PartitionInfo> known = partitionsOf(consumer, connection, topic, only);
    if (LeaderlessPartitions.isAny(known)) {
      LeaderlessPartitions without =
          LeaderlessPartitions.await(
              connection, topic, known.stream().map(PartitionInfo::partition).toList());
      without.throwIfAny(
          "read topic '" + topic + "'",
          hasOptionForOthers && known.size() > without.partitions().size());
    }
    return known.stream().map(info -> new TopicPartition(topic, info.partition())).toList();
  }

  /**
   * Returns the client's metadata for partitions of a topic in order, including those without a
   * leader.
   *
   * @param only the partitions to read; empty for all
   */
  static List<PartitionInfo> partitionsOf(
      Consumer<?, ?> consumer, Connection connection, String topic, Collection<Integer> only) {
    List<PartitionInfo> known = consumer.partitionsFor(topic, connection.timeout());
    if (known == null || known.isEmpty()) {
      throw new UnknownTopicOrPartitionException(topic);
    }
    Set<Integer> ids = known.stream().map(PartitionInfo::partition).collect(Collectors.toSet());
    for (int partition : only) {
      if (!ids.contains(partition)) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "topic '%s' has no partition %d: it has 0 to %d"
                .formatted(topic, partition, ids.size() - 1));
      }
    }
    return known.stream()
        .filter(info -> only.isEmpty() || only.contains(info.partition()))
        .sorted(Comparator.comparingInt(PartitionInfo::partition))
        .toList();
  }

  /**
   * Returns whether the consumer's position has reached the given end offset in every partition.
   */
  public static boolean isAtEnd(
      Consumer<?, ?> consumer, Map<TopicPartition, Long> ends, Duration timeout) {
    for (var end : ends.entrySet()) {
      if (consumer.position(end.getKey(), timeout) < end.getValue()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Checks that an explicitly requested offset is in range.
   *
   * @param starts the first offset of each partition, inclusive
   * @param ends the end offset of each partition, exclusive; reading from it waits for the next
   *     record
   * @return a warning for each partition in which the offset is out of range
   * @throws CliException if the offset is out of range in all partitions
   */
  static List<String> checkInRange(
      StartOffset.At start, Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends) {
    start.rejectBeyondEnd(ends.values(), StartOffset.TIMESTAMP_MIN_MS);
    List<String> outside = new ArrayList<>();
    ends.forEach((partition, end) -> {
      long first = starts.getOrDefault(partition, 0L);
      if (start.offset() < first || start.offset() > end) {
        outside.add(
            "%s has no offset %d: %s"
                .formatted(partition, start.offset(), describeRange(first, end)));
      }
    });
    outside.sort(null);
    if (outside.size() == ends.size()) {
      throw new CliException(ExitCode.NOT_FOUND, String.join("; ", outside));
    }
    return outside;
  }

  /** Describes a partition's offset range for use in a message. */
  public static String describeRange(long start, long end) {
    return start == end
        ? "it is empty and its next offset is " + end
        : "it holds %d to %d".formatted(start, end - 1);
  }
}
