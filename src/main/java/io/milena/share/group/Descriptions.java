package io.milena.share.group;

import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.share.group.ShareRecords.Current;
import io.milena.share.group.StateTopics.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.utils.Utils;

/** Converts the state of a share group to responses and to its published status. */
final class Descriptions {

  private Descriptions() {}

  static ShareGroupHeartbeatResponseData.Assignment assignment(Assignment assignment) {
    var result = new ShareGroupHeartbeatResponseData.Assignment();
    assignment
        .partitions()
        .forEach((id, partitions) ->
            result
                .topicPartitions()
                .add(
                    new ShareGroupHeartbeatResponseData.TopicPartitions()
                        .setTopicId(id)
                        .setPartitions(partitions)));
    return result;
  }

  static DescribedGroup group(GroupContext context, Roster roster, GroupState state) {
    DescribedGroup group =
        new DescribedGroup()
            .setGroupId(context.groupId())
            .setGroupState(state.protocolName())
            .setGroupEpoch(roster.epoch().value())
            .setAssignmentEpoch(roster.targetEpoch().epoch())
            .setAssignorName(SimpleAssignor.NAME);
    roster
        .members()
        .forEach((id, member) -> {
          Current current = roster.current(id);
          var assignment = new ShareGroupDescribeResponseData.Assignment();
          forEachTopic(
              roster,
              current.assignment(),
              (topic, partitions) ->
                  assignment
                      .topicPartitions()
                      .add(
                          new ShareGroupDescribeResponseData.TopicPartitions()
                              .setTopicId(topic.id())
                              .setTopicName(topic.name())
                              .setPartitions(partitions)));
          group
              .members()
              .add(
                  new ShareGroupDescribeResponseData.Member()
                      .setMemberId(id)
                      .setRackId(member.rackId())
                      .setMemberEpoch(current.epoch())
                      .setClientId(member.clientId())
                      .setClientHost(member.clientHost())
                      .setSubscribedTopicNames(member.topics())
                      .setAssignment(assignment));
        });
    return group;
  }

  static DescribeShareGroupOffsetsResponseGroup partitions(GroupContext context, Roster roster) {
    var group = new DescribeShareGroupOffsetsResponseGroup().setGroupId(context.groupId());
    for (Entry entry : roster.topics().matching(it -> !it.initialized().isEmpty())) {
      if (context.metadata().topic(entry.id()) != null) {
        var topic =
            new DescribeShareGroupOffsetsResponseTopic()
                .setTopicId(entry.id())
                .setTopicName(entry.name());
        for (int index : entry.initialized()) {
          topic
              .partitions()
              .add(new DescribeShareGroupOffsetsResponsePartition().setPartitionIndex(index));
        }
        group.topics().add(topic);
      }
    }
    return group;
  }

  static List<MemberStatus> members(Roster roster) {
    List<MemberStatus> members = new ArrayList<>();
    roster
        .members()
        .forEach((id, member) -> {
          Current current = roster.current(id);
          List<TopicPartition> assigned = new ArrayList<>();
          forEachTopic(
              roster,
              current.assignment(),
              (topic, partitions) ->
                  partitions.forEach(
                      index -> assigned.add(new TopicPartition(topic.name(), index))));
          byte[] assignment =
              Utils.toArray(
                  ConsumerProtocol.serializeAssignment(
                      new ConsumerPartitionAssignor.Assignment(assigned)));
          members.add(
              new MemberStatus(
                  id,
                  member.clientId(),
                  member.clientHost(),
                  false,
                  assignment,
                  current.epoch(),
                  List.of()));
        });
    return List.copyOf(members);
  }

  /** Visits the topics of an assignment, except those that have been deleted since. */
  private static void forEachTopic(
      Roster roster, Assignment assignment, BiConsumer<Entry, List<Integer>> action) {
    assignment
        .partitions()
        .forEach((id, partitions) -> {
          Entry topic = roster.topics().byId().get(id);
          if (topic != null) {
            action.accept(topic, partitions);
          }
        });
  }
}
