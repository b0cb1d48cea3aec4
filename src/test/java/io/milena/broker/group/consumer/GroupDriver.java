package io.milena.broker.group.consumer;

import io.milena.broker.group.VirtualGroup;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.classic.ClassicRequest;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.utils.Utils;

/** Runs one consumer group in virtual time, and creates its requests. */
final class GroupDriver extends VirtualGroup {

  static ConsumerRequest.Heartbeat request(ConsumerGroupHeartbeatRequestData data) {
    return new ConsumerRequest.Heartbeat(
        data, data.memberId(), "/10.0.0.1", topic -> !topic.endsWith("secret"));
  }

  /** Returns a heartbeat that reports the owned partitions unless they are null. */
  static ConsumerGroupHeartbeatRequestData heartbeat(
      String memberId, int epoch, Set<PartitionId> owned) {
    return new ConsumerGroupHeartbeatRequestData()
        .setGroupId(GROUP)
        .setMemberId(memberId)
        .setMemberEpoch(epoch)
        .setTopicPartitions(
            owned == null
                ? null
                : PartitionId.byTopic(owned).entrySet().stream()
                    .map(it ->
                        new TopicPartitions().setTopicId(it.getKey()).setPartitions(it.getValue()))
                    .toList());
  }

  static Set<PartitionId> assigned(ConsumerGroupHeartbeatResponseData response) {
    return response.assignment().topicPartitions().stream()
        .flatMap(
            topic -> topic.partitions().stream().map(it -> new PartitionId(topic.topicId(), it)))
        .collect(Collectors.toSet());
  }

  static ClassicRequest.Join classicJoin(
      String memberId, String idIfNew, Subscription subscription) {
    JoinGroupRequestData data =
        new JoinGroupRequestData()
            .setGroupId(GROUP)
            .setMemberId(memberId)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
            .setSessionTimeoutMs(SESSION_MS)
            .setRebalanceTimeoutMs(REBALANCE_MS);
    byte[] metadata = Utils.toArray(ConsumerProtocol.serializeSubscription(subscription));
    data.protocols().add(new JoinGroupRequestProtocol().setName("range").setMetadata(metadata));
    return new ClassicRequest.Join(data, (short) 9, "classic", "/10.0.0.2", idIfNew);
  }
}
