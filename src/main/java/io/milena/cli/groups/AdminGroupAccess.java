package io.milena.cli.groups;

import io.milena.broker.operations.GroupAccess;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.PartitionOffsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.ClassicGroupState;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Gives operations access to the groups of any Kafka-compatible server, through its standard APIs.
 */
public sealed class AdminGroupAccess implements GroupAccess permits BatchedGroupAccess {
  private final Connection connection;
  private final Admin admin;
  private final Output output;
  private final Map<String, Integer> partitionCounts = new HashMap<>();

  /**
   * Each lookup of an offline partition takes seconds, so it is not repeated for further groups.
   */
  private final Set<TopicPartition> offline = new HashSet<>();

  /**
   * @param output receives a warning for each partition that is offline
   */
  public AdminGroupAccess(Connection connection, Admin admin, Output output) {
    this.connection = connection;
    this.admin = admin;
    this.output = output;
  }

  @Override
  public int partitionCount(String topic) {
    return partitionCounts.computeIfAbsent(
        topic,
        _ -> {
          try {
            var description = admin.describeTopics(List.of(topic)).topicNameValues().get(topic);
            return Failures.await(description, "describe topic '" + topic + "'")
                .partitions()
                .size();
          } catch (CliException e) {
            if (Failures.isNotFound(e)) {
              return 0;
            }
            throw e;
          }
        });
  }

  /** Tries each type of group in turn, because each has its own API. */
  @Override
  public List<String> members(String group) {
    List<String> ids = List.of(group);
    return ShareGroups.ifFound(admin.describeClassicGroups(ids).describedGroups().get(group), group)
        .filter(classic -> classic.state() != ClassicGroupState.DEAD)
        .map(classic ->
            classic.members().stream()
                .map(it -> GroupAccess.memberName(it.clientId(), it.host()))
                .toList())
        .or(() ->
            ShareGroups.ifFound(
                    admin.describeConsumerGroups(ids).describedGroups().get(group), group)
                .map(consumers ->
                    consumers.members().stream()
                        .map(it -> GroupAccess.memberName(it.clientId(), it.host()))
                        .toList()))
        .or(() ->
            StreamsGroups.find(admin, group)
                .map(streams ->
                    streams.members().stream()
                        .map(it -> GroupAccess.memberName(it.clientId(), it.clientHost()))
                        .toList()))
        .orElse(List.of());
  }

  @Override
  public Optional<List<String>> shareMembers(String group) {
    return ShareGroups.find(admin, group)
        .map(each ->
            each.members().stream()
                .map(it -> GroupAccess.memberName(it.clientId(), it.host()))
                .toList());
  }

  /** Returns no names if the caller may not describe the settings. */
  @Override
  public Set<String> settingNames(String group) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
    try {
      return Failures.await(
              admin.describeConfigs(List.of(resource)).values().get(resource),
              "describe the settings of group '" + group + "'")
          .entries()
          .stream()
          .filter(entry -> entry.source() == ConfigSource.DYNAMIC_GROUP_CONFIG)
          .map(ConfigEntry::name)
          .collect(Collectors.toSet());
    } catch (CliException e) {
      // A broker before Kafka 4.0 has no settings for groups, and rejects the resource type.
      if (e.getCause() instanceof AuthorizationException
          || e.getCause() instanceof InvalidRequestException) {
        return Set.of();
      }
      throw e;
    }
  }

  @Override
  public Map<TopicPartition, Long> committed(String group) {
    return committed(group, admin.listConsumerGroupOffsets(group));
  }

  static Map<TopicPartition, Long> committed(String group, ListConsumerGroupOffsetsResult result) {
    return awaitOffsets(
        result.partitionsToOffsetAndMetadata(group),
        OffsetAndMetadata::offset,
        "read the offsets of group '" + group + "'");
  }

  @Override
  public void commit(String group, Map<TopicPartition, Long> offsets) {
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
    offsets.forEach((partition, offset) -> commits.put(partition, new OffsetAndMetadata(offset)));
    awaitReset(admin.alterConsumerGroupOffsets(group, commits).all(), group);
  }

  @Override
  public Map<TopicPartition, Long> startOffsets(String group) {
    return awaitOffsets(
        admin
            .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
            .partitionsToOffsetInfo(group),
        info -> info.startOffset(),
        "read the offsets of group '" + group + "'");
  }

  @Override
  public void setStartOffsets(String group, Map<TopicPartition, Long> offsets) {
    awaitReset(admin.alterShareGroupOffsets(group, offsets).all(), group);
  }

  private static void awaitReset(KafkaFuture<Void> result, String group) {
    Failures.await(result, "reset the offsets of group '" + group + "' (it must have no members)");
  }

  @Override
  public Map<TopicPartition, Long> offsets(
      Collection<TopicPartition> partitions, long timestampMs) {
    Map<TopicPartition, OffsetSpec> query = new HashMap<>();
    partitions.forEach(partition -> query.put(partition, spec(timestampMs)));
    return awaitOffsets(
        admin.listOffsets(query).all(), info -> info.offset(), "read the partitions' offsets");
  }

  @Override
  public Map<TopicPartition, Long> onlineOffsets(
      Collection<TopicPartition> partitions, long timestampMs) {
    PartitionOffsets offsets =
        PartitionOffsets.fetch(
            admin,
            partitions.stream().filter(each -> !offline.contains(each)).toList(),
            spec(timestampMs));
    offline.addAll(offsets.missing().keySet());
    offsets.warnAboutMissing(output);
    return offsets.known();
  }

  private static OffsetSpec spec(long timestampMs) {
    if (timestampMs == ListOffsetsRequest.EARLIEST_TIMESTAMP) {
      return OffsetSpec.earliest();
    }
    return timestampMs == ListOffsetsRequest.LATEST_TIMESTAMP
        ? OffsetSpec.latest()
        : OffsetSpec.forTimestamp(timestampMs);
  }

  @Override
  public Set<TopicPartition> drained(
      Map<TopicPartition, Long> positions, Map<TopicPartition, Long> ends) {
    try (TransactionMarkers markers = new TransactionMarkers(connection)) {
      return markers.withoutRecords(positions, ends);
    }
  }

  /** Waits for a result in which null means that a partition has no offset. */
  private static <V> Map<TopicPartition, Long> awaitOffsets(
      KafkaFuture<Map<TopicPartition, V>> result, ToLongFunction<V> offset, String operation) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    Failures.await(result, operation)
        .forEach((partition, value) -> {
          if (value != null) {
            offsets.put(partition, offset.applyAsLong(value));
          }
        });
    return offsets;
  }
}
