package io.milena.link.client;

import io.milena.broker.group.assignor.EmbeddedProtocol;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.protocol.types.SchemaException;

/** Finds the topics that a group's members read, which its offsets show only after a commit. */
final class GroupSubscriptions {

  private GroupSubscriptions() {}

  /**
   * Returns the topics as far as the coordinator reveals them. It does not while a classic group
   * rebalances, or if the caller may not describe all topics of another group.
   */
  static Stream<String> topics(Brokers cluster, int coordinator, ListedGroup group) {
    List<String> ids = List.of(group.groupId());
    return switch (group.protocolType()) {
      case ConsumerProtocol.PROTOCOL_TYPE -> ofClassicOrConsumerGroup(cluster, coordinator, ids);
      case "streams" -> ofStreamsGroup(cluster, coordinator, ids);
      default -> Stream.empty();
    };
  }

  private static Stream<String> ofClassicOrConsumerGroup(
      Brokers cluster, int coordinator, List<String> ids) {
    var group =
        cluster
            .call(
                coordinator,
                new DescribeGroupsRequestData().setGroups(ids),
                5,
                DescribeGroupsResponseData.class)
            .groups()
            .getFirst();
    Brokers.check(group.errorCode(), "describe the group " + group.groupId());
    return group.members().isEmpty()
        ? ofConsumerGroup(cluster, coordinator, ids)
        : group.members().stream().flatMap(member -> subscription(member.memberMetadata()));
  }

  private static Stream<String> subscription(byte[] metadata) {
    try {
      return EmbeddedProtocol.deserializeSubscription(ByteBuffer.wrap(metadata)).topics().stream();
    } catch (SchemaException emptyOrInvalid) {
      return Stream.empty();
    }
  }

  private static Stream<String> ofConsumerGroup(
      Brokers cluster, int coordinator, List<String> ids) {
    try {
      return cluster
          .call(
              coordinator,
              new ConsumerGroupDescribeRequestData().setGroupIds(ids),
              0,
              ConsumerGroupDescribeResponseData.class)
          .groups()
          .getFirst()
          .members()
          .stream()
          .flatMap(member -> member.targetAssignment().topicPartitions().stream())
          .map(ConsumerGroupDescribeResponseData.TopicPartitions::topicName);
    } catch (UnsupportedVersionException beforeKafka4) {
      return Stream.empty();
    }
  }

  private static Stream<String> ofStreamsGroup(Brokers cluster, int coordinator, List<String> ids) {
    var topology =
        cluster
            .call(
                coordinator,
                new StreamsGroupDescribeRequestData().setGroupIds(ids),
                0,
                StreamsGroupDescribeResponseData.class)
            .groups()
            .getFirst()
            .topology();
    return topology == null || topology.subtopologies() == null
        ? Stream.empty()
        : topology.subtopologies().stream()
            .flatMap(each ->
                Stream.concat(
                    each.sourceTopics().stream(),
                    each.repartitionSourceTopics().stream().map(topic -> topic.name())));
  }
}
