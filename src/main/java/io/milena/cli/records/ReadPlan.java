package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.cluster.Leaderless;
import io.milena.notation.StartOffset;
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

/** Which partitions a command reads, and whether it has read them to where they ended. */
public final class ReadPlan {

  private ReadPlan() {}

  /**
   * The partitions of a topic, in order, each of them with a leader.
   *
   * @param only those to read; empty for all
   * @param hasOptionForOthers whether the command can be told to read only those that are led
   * @throws UnknownTopicOrPartitionException when there is no such topic
   * @throws CliException when it has no such partition, or nobody leads one of them
   */
  public static List<TopicPartition> partitions(
      Consumer<?, ?> consumer,
      Connection connection,
      String topic,
      Collection<Integer> only,
      boolean hasOptionForOthers) {
    List<PartitionInfo> known = partitionsOf(consumer, connection, topic, only);
    if (Leaderless.isAny(known)) {
      Leaderless without =
          Leaderless.await(
              connection, topic, known.stream().map(PartitionInfo::partition).toList());
      without.refuse(
          "read topic '" + topic + "'",
          hasOptionForOthers && known.size() > without.partitions().size());
    }
    return known.stream().map(info -> new TopicPartition(topic, info.partition())).toList();
  }

  /**
   * What the client knows of partitions of a topic, whether they are led or not, in order.
   *
   * @param only those to read; empty for all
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

  /** Whether the consumer's next record of each partition is at its end, or beyond. */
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
   * Checks that an offset asked for by number is one that can be read from.
   *
   * @param starts the first offset of each partition, inclusive
   * @param ends the end of each partition, exclusive; reading from there waits for the next record
   * @return a sentence for each partition that does not hold the offset, if others do
   * @throws CliException when no partition holds it
   */
  static List<String> checkHeld(
      StartOffset.At start, Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends) {
    start.refuseBeyond(ends.values(), StartOffset.TIME_LEAST_MS);
    List<String> outside = new ArrayList<>();
    ends.forEach((partition, end) -> {
      long first = starts.getOrDefault(partition, 0L);
      if (start.offset() < first || start.offset() > end) {
        outside.add(
            "%s has no offset %d: %s".formatted(partition, start.offset(), held(first, end)));
      }
    });
    outside.sort(null);
    if (outside.size() == ends.size()) {
      throw new CliException(ExitCode.NOT_FOUND, String.join("; ", outside));
    }
    return outside;
  }

  /** What a partition holds, in words. */
  public static String held(long start, long end) {
    return start == end
        ? "it is empty, the next record gets " + end
        : "it holds %d to %d".formatted(start, end - 1);
  }
}
