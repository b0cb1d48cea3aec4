package io.milena.http.group;

import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Topology;
import org.apache.kafka.common.utils.Utils;

/**
 * A classic, consumer or streams group, in the form in which DescribeGroups returns a classic
 * group.
 *
 * @param isMixed whether a consumer group (KIP-848) has members that use the classic protocol
 */
public record GroupDescription(DescribedGroup group, GroupType type, boolean isMixed) {

  private static final byte CLASSIC_MEMBER_TYPE = 0;

  static GroupDescription ofClassic(DescribedGroup group) {
    return new GroupDescription(group, GroupType.CLASSIC, false);
  }

  static GroupDescription ofConsumer(ConsumerGroupDescribeResponseData.DescribedGroup group) {
    return new GroupDescription(
        new DescribedGroup()
            .setErrorCode(group.errorCode())
            .setErrorMessage(group.errorMessage())
            .setGroupId(group.groupId())
            .setGroupState(group.groupState())
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
            .setProtocolData(group.assignorName())
            .setMembers(group.members().stream().map(GroupDescription::toClassic).toList()),
        GroupType.CONSUMER,
        group.members().stream().anyMatch(member -> member.memberType() == CLASSIC_MEMBER_TYPE));
  }

  private static DescribedGroupMember toClassic(ConsumerGroupDescribeResponseData.Member member) {
    List<TopicPartition> partitions =
        member.assignment().topicPartitions().stream()
            .flatMap(topic ->
                topic.partitions().stream().map(it -> new TopicPartition(topic.topicName(), it)))
            .toList();
    return new DescribedGroupMember()
        .setMemberId(member.memberId())
        .setGroupInstanceId(member.instanceId())
        .setClientId(member.clientId())
        .setClientHost(member.clientHost())
        .setMemberAssignment(serialize(partitions));
  }

  /**
   * Returns a streams group, whose members are assigned the partitions that their active tasks
   * read.
   *
   * @param exists whether a partition exists, since the inputs of a task may differ in size
   */
  static GroupDescription ofStreams(
      StreamsGroupDescribeResponseData.DescribedGroup group, Predicate<TopicPartition> exists) {
    DescribedGroup described =
        new DescribedGroup()
            .setErrorCode(group.errorCode())
            .setErrorMessage(group.errorMessage())
            .setGroupId(group.groupId())
            .setGroupState(group.groupState())
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
            .setProtocolData(Objects.requireNonNullElse(group.assignorName(), ""));
    for (StreamsGroupDescribeResponseData.Member member : group.members()) {
      List<TopicPartition> partitions =
          member.assignment().activeTasks().stream()
              .flatMap(tasks -> inputs(group.topology(), tasks))
              .filter(exists)
              .toList();
      described
          .members()
          .add(
              new DescribedGroupMember()
                  .setMemberId(member.memberId())
                  .setGroupInstanceId(member.instanceId())
                  .setClientId(member.clientId())
                  .setClientHost(member.clientHost())
                  .setMemberAssignment(serialize(partitions)));
    }
    return new GroupDescription(described, GroupType.STREAMS, false);
  }

  private static Stream<TopicPartition> inputs(Topology topology, TaskIds tasks) {
    return topology.subtopologies().stream()
        .filter(it -> it.subtopologyId().equals(tasks.subtopologyId()))
        .flatMap(it ->
            Stream.concat(
                it.sourceTopics().stream(),
                it.repartitionSourceTopics().stream().map(TopicInfo::name)))
        .flatMap(topic -> tasks.partitions().stream().map(it -> new TopicPartition(topic, it)));
  }

  private static byte[] serialize(List<TopicPartition> partitions) {
    return Utils.toArray(ConsumerProtocol.serializeAssignment(new Assignment(partitions)));
  }
}
