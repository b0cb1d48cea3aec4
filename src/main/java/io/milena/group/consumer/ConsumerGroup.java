package io.milena.group.consumer;

import io.milena.coordinator.Effects;
import io.milena.coordinator.Moment;
import io.milena.group.CommittedOffset;
import io.milena.group.GroupContext;
import io.milena.group.GroupProtocol;
import io.milena.group.GroupRequest.CommitOffsets;
import io.milena.group.GroupRequest.FetchOffsets;
import io.milena.group.GroupState;
import io.milena.group.GroupStatus;
import io.milena.group.GroupStatus.MemberStatus;
import io.milena.group.GroupType;
import io.milena.group.ProtocolRequest;
import io.milena.group.RecordKey;
import io.milena.group.RecordType;
import io.milena.group.RecordValue;
import io.milena.group.assignor.PartitionId;
import io.milena.group.classic.ClassicGroup;
import io.milena.group.classic.ClassicRequest;
import io.milena.group.heartbeat.CurrentAssignment;
import io.milena.group.heartbeat.Sessions;
import io.milena.metadata.image.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The membership of a group that uses the consumer protocol (KIP-848). Everything except deadlines
 * is durable, so a move of the coordinator causes no rebalance.
 */
public final class ConsumerGroup implements GroupProtocol {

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
          return new ConsumerGroup(context);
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
  private final StoredState state = new StoredState();
  private final Sessions sessions = new Sessions();
  private final Rebalancer rebalancer;
  private final HeartbeatRules heartbeats;
  private final ClassicMemberRules classicMembers;

  /** The cached members of the status. Offset commits are frequent and do not change them. */
  private List<MemberStatus> listedMembers = List.of();

  private long listedVersion = -1;

  private ConsumerGroup(GroupContext context) {
    this.context = context;
    rebalancer = new Rebalancer(context, state, sessions);
    heartbeats = new HeartbeatRules(context, state, sessions, rebalancer);
    classicMembers = new ClassicMemberRules(context, state, sessions, rebalancer);
  }

  @Override
  public GroupType type() {
    return GroupType.CONSUMER;
  }

  @Override
  public GroupState state() {
    return rebalancer.groupState();
  }

  @Override
  public int epoch() {
    return state.epoch();
  }

  // ---- lifecycle

  @Override
  public void replay(RecordKey key, @Nullable RecordValue value) {
    state.replay(key, value);
  }

  @Override
  public void resume(Moment now, Effects out) {
    rebalancer.resume(now);
  }

  @Override
  public boolean isEmpty() {
    return state.members().isEmpty();
  }

  // ---- requests and timers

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
  public long wakeAtMs() {
    return sessions.wakeAtMs();
  }

  /** Removes the members whose session or rebalance timeout has expired. */
  @Override
  public void onTimer(Moment now, Effects out) {
    if (rebalancer.removeExpired(now)) {
      finishStep(now, out);
    }
  }

  /** Must be the last action of a step, because a downgrade discards this instance. */
  private void finishStep(Moment now, Effects out) {
    if (rebalancer.updateGroupState(now)) {
      Migration.downgradeIfPossible(state, context, now, out);
    }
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
  public Errors validateFetch(FetchOffsets request) {
    return state.validateFetch(request);
  }

  @Override
  public boolean isSubscribed(String topic) {
    return state.isSubscribed(topic);
  }

  @Override
  public OptionalLong retainedSinceMs(CommittedOffset offset) {
    return OptionalLong.of(state.retainedSinceMs(offset));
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
  public Object statusVersion() {
    return state.changes();
  }

  @Override
  public GroupStatus status() {
    if (listedVersion != state.changes()) {
      listedVersion = state.changes();
      listedMembers = state.members().keySet().stream().map(this::statusOf).toList();
    }
    return new GroupStatus(
        context.groupId(),
        GroupType.CONSUMER,
        epoch(),
        state.targetEpoch().epoch(),
        ConsumerProtocol.PROTOCOL_TYPE,
        state(),
        rebalancer.groupStateSinceMs(),
        listedMembers,
        rebalancer.causes(),
        context.offsets());
  }

  private MemberStatus statusOf(String memberId) {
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
