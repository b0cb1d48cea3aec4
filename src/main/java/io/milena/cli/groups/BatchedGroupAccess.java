package io.milena.cli.groups;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Measures the lag of many groups, with one request for a batch of them instead of one each. */
final class BatchedGroupAccess extends AdminGroupAccess implements AutoCloseable {

  private record Position(TopicPartition partition, long offset) {}

  private final Admin admin;
  private final TransactionMarkers markers;

  /** The offsets of the partitions by timestamp. They are newer than the batch's commits. */
  private final Map<Long, Map<TopicPartition, Long>> offsets = new HashMap<>();

  private final Map<Position, Boolean> isDrained = new HashMap<>();
  private Map<String, KafkaFuture<ConsumerGroupDescription>> descriptions = Map.of();
  private @Nullable ListConsumerGroupOffsetsResult commits;

  BatchedGroupAccess(Connection connection, Admin admin, Output output) {
    super(connection, admin, output);
    this.admin = admin;
    this.markers = new TransactionMarkers(connection);
  }

  /**
   * Begins a batch.
   *
   * @param groups the groups for which {@link #committed} may be called
   * @param described those for which {@link #describe} may be called
   */
  void load(List<String> groups, List<String> described) {
    offsets.clear();
    isDrained.clear();
    descriptions = admin.describeConsumerGroups(described).describedGroups();
    commits =
        admin.listConsumerGroupOffsets(
            groups.stream()
                .collect(
                    Collectors.toMap(
                        id -> id, _ -> new ListConsumerGroupOffsetsSpec(), (a, _) -> a)));
    try {
      var _ = Failures.await(commits.all(), "read the offsets of the groups");
    } catch (CliException _) {
      // Each group reports its own failure.
    }
  }

  KafkaFuture<ConsumerGroupDescription> describe(String group) {
    return Objects.requireNonNull(descriptions.get(group));
  }

  @Override
  public Map<TopicPartition, Long> committed(String group) {
    return committed(group, Objects.requireNonNull(commits));
  }

  @Override
  public Map<TopicPartition, Long> onlineOffsets(
      Collection<TopicPartition> partitions, long timestampMs) {
    Map<TopicPartition, Long> known = offsets.computeIfAbsent(timestampMs, _ -> new HashMap<>());
    List<TopicPartition> unknown =
        partitions.stream().filter(it -> !known.containsKey(it)).toList();
    if (!unknown.isEmpty()) {
      known.putAll(super.onlineOffsets(unknown, timestampMs));
    }
    return partitions.stream()
        .filter(known::containsKey)
        .collect(Collectors.toMap(it -> it, known::get));
  }

  @Override
  public Set<TopicPartition> drained(
      Map<TopicPartition, Long> positions, Map<TopicPartition, Long> ends) {
    Map<TopicPartition, Long> unknown = new HashMap<>(positions);
    unknown
        .entrySet()
        .removeIf(it -> isDrained.containsKey(new Position(it.getKey(), it.getValue())));
    Set<TopicPartition> found = markers.withoutRecords(unknown, ends);
    Set<TopicPartition> drained = new HashSet<>();
    positions.forEach((partition, offset) -> {
      if (isDrained.computeIfAbsent(
          new Position(partition, offset), _ -> found.contains(partition))) {
        drained.add(partition);
      }
    });
    return drained;
  }

  @Override
  public void close() {
    markers.close();
  }
}
