package io.milena.http.group;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.utils.Utils;

/**
 * A group of either consumer protocol, in the form in which DescribeGroups returns a classic group.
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
        .setMemberAssignment(
            Utils.toArray(ConsumerProtocol.serializeAssignment(new Assignment(partitions))));
  }
}
