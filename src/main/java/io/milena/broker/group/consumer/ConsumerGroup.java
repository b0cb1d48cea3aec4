package io.milena.broker.group.consumer;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupProtocol;
import io.milena.broker.group.GroupRequest.CommitOffsets;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.ProtocolRequest;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.classic.ClassicGroup;
import io.milena.broker.group.classic.ClassicRequest;
import io.milena.broker.group.heartbeat.CurrentAssignment;
import io.milena.broker.group.heartbeat.HeartbeatGroup;
import io.milena.broker.group.heartbeat.Sessions;
import io.milena.metadata.image.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The membership of a group that uses the consumer protocol (KIP-848). */
public final class ConsumerGroup extends HeartbeatGroup {

  public static final Factory FACTORY =
      new Factory() {
        @Override
        public GroupType type() {
          return GroupType.CONSUMER;
        }

        @Override
        public List<RecordType> recordTypes() {
          return ConsumerRecords.TYPES;
        }

        @Override
        public GroupProtocol create(GroupContext context) {
          return new ConsumerGroup(context, new StoredState(), new Sessions());
        }

        @Override
        public @Nullable String migrate(
            GroupProtocol from, GroupContext context, Moment now, Effects out) {
          return from instanceof ClassicGroup classic
              ? Migration.upgrade(classic, context, now, out)
              : context.wrongTypeMessage(type());
        }
      };

  private static final byte CLASSIC_MEMBER_TYPE = 0;
  private static final byte CONSUMER_MEMBER_TYPE = 1;

  private final GroupContext context;
  private final StoredState state;
  private final Rebalancer rebalancer;
  private final HeartbeatRules heartbeats;
  private final ClassicMemberRules classicMembers;

  private ConsumerGroup(GroupContext context, StoredState state, Sessions sessions) {
    Rebalancer rebalancer = new Rebalancer(context, state, sessions);
    super(context, state, rebalancer);
    this.context = context;
    this.state = state;
    this.rebalancer = rebalancer;
    heartbeats = new HeartbeatRules(context, state, sessions, rebalancer);
    classicMembers = new ClassicMemberRules(context, state, sessions, rebalancer);
  }

  @Override
  public GroupType type() {
    return GroupType.CONSUMER;
  }

  // ---- requests

  /**
   * A classic member can join a group that has members. An empty group changes its type instead.
   */
  @Override
  public boolean accepts(ProtocolRequest<?> request) {
    return switch (request) {
      case ClassicRequest.Describe _ -> false;
      case ClassicRequest.Join _ -> !isEmpty();
      default -> request instanceof ClassicRequest || request instanceof ConsumerRequest;
    };
  }

  @Override
  public boolean isRoutine(ProtocolRequest<?> request) {
    return request instanceof ConsumerRequest.Heartbeat it && heartbeats.isRoutine(it);
  }

  @Override
  public void handle(long requestId, ProtocolRequest<?> request, Moment now, Effects out) {
    switch (request) {
      case ConsumerRequest.Heartbeat it -> context.reply(requestId, it, heartbeats.handle(it, now));
      case ConsumerRequest.Describe it -> context.reply(requestId, it, describe(it));
      case ClassicRequest.Join it -> context.reply(requestId, it, classicMembers.join(it, now));
      case ClassicRequest.Sync it -> context.reply(requestId, it, classicMembers.sync(it, now));
      case ClassicRequest.Heartbeat it ->
          context.reply(requestId, it, it.errorResponse(classicMembers.heartbeat(it.data(), now)));
      case ClassicRequest.Leave it ->
          context.reply(requestId, it, rebalancer.removeAll(it.data(), now));
      default -> throw new IllegalArgumentException("A consumer group cannot handle " + request);
    }
    finishStep(now, out);
  }

  @Override
  protected void onRecordsChanged(Moment now, Effects out) {
    Migration.downgradeIfPossible(state, context, now, out);
  }

  // ---- offsets

  @Override
  public Errors validateCommit(CommitOffsets request, Moment now) {
    MemberMetadata member = state.members().get(request.data().memberId());
    return state.validateCommit(
        request,
        member != null && member.classic() != null,
        (topic, index) -> new PartitionId(topic.topicId(), index));
  }

  @Override
  public boolean isSubscribed(String topic) {
    return state.isSubscribed(topic);
  }

  // ---- descriptions

  private DescribedGroup describe(ConsumerRequest.Describe request) {
    DescribedGroup group =
        new DescribedGroup()
            .setGroupId(request.groupId())
            .setGroupState(state().protocolName())
            .setGroupEpoch(epoch())
            .setAssignmentEpoch(state.targetEpoch().epoch())
            .setAssignorName(rebalancer.assignorName());
    state.members().forEach((memberId, member) -> group.members().add(describe(memberId, member)));
    return group;
  }

  private Member describe(String memberId, MemberMetadata member) {
    CurrentAssignment<PartitionId> current = state.assignment(memberId);
    Set<PartitionId> held = new HashSet<>(current.assigned().keySet());
    held.addAll(current.revoking().keySet());
    return new Member()
        .setMemberId(memberId)
        .setInstanceId(member.instanceId())
        .setRackId(member.rackId())
        .setMemberEpoch(current.epoch())
        .setClientId(member.clientId())
        .setClientHost(member.clientHost())
        .setSubscribedTopicNames(member.topics().stream().sorted().toList())
        .setSubscribedTopicRegex(member.regex())
        .setAssignment(describe(held))
        .setTargetAssignment(describe(state.target(memberId)))
        .setMemberType(member.classic() == null ? CONSUMER_MEMBER_TYPE : CLASSIC_MEMBER_TYPE);
  }

  private Assignment describe(Set<PartitionId> partitions) {
    Assignment assignment = new Assignment();
    PartitionId.byTopic(partitions)
        .forEach((topicId, indexes) -> {
          TopicImage topic = context.metadata().topic(topicId);
          if (topic != null) {
            assignment
                .topicPartitions()
                .add(
                    new TopicPartitions()
                        .setTopicId(topicId)
                        .setTopicName(topic.name())
                        .setPartitions(indexes));
          }
        });
    return assignment;
  }

  @Override
  protected MemberStatus statusOf(String memberId) {
    MemberMetadata member = state.member(memberId);
    CurrentAssignment<PartitionId> current = state.assignment(memberId);
    return new MemberStatus(
        memberId,
        member.clientId(),
        member.clientHost(),
        state.isAwaited(memberId),
        ClassicFormats.serialize(current.assigned().keySet(), member.classic(), context.metadata()),
        current.epoch(),
        ClassicFormats.toNames(current.revoking().keySet(), context.metadata()));
  }

  @Override
  public void checkInvariants() {
    state.checkSingleHolders(_ -> true);
  }
}
