package io.milena.broker.group.consumer;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.consumer.ConsumerRequest.Heartbeat;
import io.milena.broker.group.heartbeat.CurrentAssignment;
import io.milena.broker.group.heartbeat.Sessions;
import io.milena.common.protocol.ClientKeys;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Handles ConsumerGroupHeartbeat. A rejected request changes nothing. */
final class HeartbeatRules {

  private final GroupContext context;
  private final StoredState state;
  private final Sessions sessions;
  private final Rebalancer rebalancer;

  HeartbeatRules(
      GroupContext context, StoredState state, Sessions sessions, Rebalancer rebalancer) {
    this.context = context;
    this.state = state;
    this.sessions = sessions;
    this.rebalancer = rebalancer;
  }

  ConsumerGroupHeartbeatResponseData handle(Heartbeat request, Moment now) {
    try {
      return request.data().memberEpoch() < 0
          ? leave(request.data(), now)
          : heartbeat(request, now);
    } catch (ApiException e) {
      return request.errorResponse(Errors.forException(e), e.getMessage());
    }
  }

  /** Returns whether a heartbeat would change no record, and receive no assignment. */
  boolean isRoutine(Heartbeat request) {
    ConsumerGroupHeartbeatRequestData data = request.data();
    MemberMetadata member = state.members().get(data.memberId());
    return member != null
        && rebalancer.isSettled()
        && member.regex().isEmpty() // A pattern may have to be matched against all topics.
        && data.memberEpoch() > 0
        && data.memberEpoch() == state.assignment(data.memberId()).epoch()
        && data.topicPartitions() == null
        && data.subscribedTopicNames() == null
        && sessions.hasConfirmedAssignment(data.memberId())
        && updated(member, request).equals(member);
  }

  private ConsumerGroupHeartbeatResponseData heartbeat(Heartbeat request, Moment now) {
    ConsumerGroupHeartbeatRequestData data = request.data();
    String memberId = data.memberId();
    Set<PartitionId> owned = request.owned();
    checkAssignor(data.serverAssignor());
    boolean isJoin = request.createsGroup();
    if (!isJoin) {
      checkMember(data);
      state.checkEpoch(memberId, data.memberEpoch(), owned);
    }
    MemberMetadata member = updated(isJoin ? null : state.member(memberId), request);
    rebalancer.checkCapacity(memberId, member);
    if (isJoin) {
      rebalancer.takeOverInstance(memberId, data.instanceId(), now);
    }
    CurrentAssignment<PartitionId> before = state.assignment(memberId);
    rebalancer.put(memberId, member);
    rebalancer.renewSession(memberId, now);
    boolean isNewPattern = !member.regex().isEmpty() && !state.isResolved(member.regex());
    rebalancer.resolve(member.regex(), request.mayDescribe(), now);
    // As in Kafka, a new member with a new pattern gets its partitions with its second heartbeat.
    if (!isNewPattern || state.hasTarget(memberId)) {
      rebalancer.updateTarget(now);
    }
    // A member that missed a response gets it again. If it advanced instead and missed that
    // response too, it would be two epochs behind and be fenced.
    boolean isRetry = !isJoin && data.memberEpoch() != before.epoch();
    if (!isRetry) {
      rebalancer.reconcile(memberId, owned, now);
    }

    CurrentAssignment<PartitionId> after = state.assignment(memberId);
    Set<PartitionId> assigned = after.assigned().keySet();
    // The assignment is repeated until the member confirms it. The response that carried it first
    // may have gone to a request that the client had already abandoned.
    if (owned != null && !isRetry) {
      sessions.setConfirmedAssignment(memberId, owned.equals(assigned));
    } else if (!assigned.equals(before.assigned().keySet())) {
      sessions.setConfirmedAssignment(memberId, false);
    }
    boolean needsAssignment =
        isRetry || request.isFull() || !sessions.hasConfirmedAssignment(memberId);
    if (after.epoch() != before.epoch()) {
      sessions.setConfirmedAssignment(memberId, true); // Its next epoch reveals a lost response.
    }
    boolean isWaiting =
        after.state() == CurrentAssignment.State.WAITING || !state.hasTarget(memberId);
    return new ConsumerGroupHeartbeatResponseData()
        .setMemberId(memberId)
        .setMemberEpoch(after.epoch())
        .setHeartbeatIntervalMs(
            sessions.scheduleHeartbeat(
                memberId, isWaiting, context.config().consumer().membership(), now))
        .setAssignment(needsAssignment ? toResponse(assigned) : null);
  }

  private void checkAssignor(@Nullable String assignor) {
    List<String> enabled = context.config().consumer().assignors();
    if (assignor != null && !enabled.contains(assignor)) {
      throw Errors.UNSUPPORTED_ASSIGNOR.exception(
          "ServerAssignor %s is not supported. Supported assignors: %s."
              .formatted(GroupStatus.truncate(assignor), String.join(", ", enabled)));
    }
  }

  private void checkMember(ConsumerGroupHeartbeatRequestData data) {
    state.checkMember(data.groupId(), data.memberId(), data.instanceId());
    if (state.member(data.memberId()).classic() != null) {
      throw Errors.UNKNOWN_MEMBER_ID.exception("The member uses the classic protocol.");
    }
  }

  /** Applies the fields that the request contains. A join replaces all previous metadata. */
  private static MemberMetadata updated(@Nullable MemberMetadata stored, Heartbeat request) {
    ConsumerGroupHeartbeatRequestData data = request.data();
    MemberMetadata base =
        stored != null
            ? stored
            : new MemberMetadata(data.instanceId(), null, "", "", Set.of(), "", -1, null, null);
    return new MemberMetadata(
        base.instanceId(),
        data.rackId() == null ? base.rackId() : data.rackId(),
        request.clientId(),
        request.clientHost(),
        data.subscribedTopicNames() == null
            ? base.topics()
            : ClientKeys.setOf(data.subscribedTopicNames()),
        Objects.requireNonNullElse(data.subscribedTopicRegex(), base.regex()),
        data.rebalanceTimeoutMs() < 0 ? base.rebalanceTimeoutMs() : data.rebalanceTimeoutMs(),
        data.serverAssignor() == null ? base.assignor() : data.serverAssignor(),
        null);
  }

  private ConsumerGroupHeartbeatResponseData leave(
      ConsumerGroupHeartbeatRequestData data, Moment now) {
    checkMember(data);
    rebalancer.leave(data.memberId(), data.memberEpoch(), now);
    return new ConsumerGroupHeartbeatResponseData()
        .setMemberId(data.memberId())
        .setMemberEpoch(data.memberEpoch());
  }

  private static Assignment toResponse(Set<PartitionId> partitions) {
    Assignment assignment = new Assignment();
    PartitionId.byTopic(partitions)
        .forEach((topicId, indexes) ->
            assignment
                .topicPartitions()
                .add(new TopicPartitions().setTopicId(topicId).setPartitions(indexes)));
    return assignment;
  }
}
