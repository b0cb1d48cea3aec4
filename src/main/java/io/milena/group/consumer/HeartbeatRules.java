package io.milena.group.consumer;

import io.milena.coordinator.Moment;
import io.milena.group.GroupContext;
import io.milena.group.GroupStatus;
import io.milena.group.assignor.PartitionId;
import io.milena.group.consumer.ConsumerRequest.Heartbeat;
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

  private ConsumerGroupHeartbeatResponseData heartbeat(Heartbeat request, Moment now) {
    ConsumerGroupHeartbeatRequestData data = request.data();
    String memberId = data.memberId();
    Set<PartitionId> owned = request.owned();
    checkAssignor(data.serverAssignor());
    boolean isJoin = request.createsGroup();
    if (!isJoin) {
      checkMember(data);
      checkEpoch(data, owned);
    }
    MemberMetadata member = updated(isJoin ? null : state.member(memberId), request);
    rebalancer.checkCapacity(memberId, member);
    if (isJoin) {
      takeOverInstance(data, now);
    }
    CurrentAssignment before = state.assignment(memberId);
    rebalancer.put(memberId, member);
    rebalancer.renewSession(memberId, now);
    rebalancer.resolve(member.regex(), request.mayDescribe(), now);
    rebalancer.updateTarget(now);
    // A member that missed a response gets it again. If it advanced instead and missed that
    // response too, it would be two epochs behind and be fenced.
    boolean isRetry = !isJoin && data.memberEpoch() != before.epoch();
    if (!isRetry) {
      rebalancer.reconcile(memberId, owned, now);
    }

    CurrentAssignment after = state.assignment(memberId);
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
    Errors error = state.validateMember(data.memberId(), data.instanceId());
    if (error == Errors.FENCED_INSTANCE_ID) {
      throw error.exception(
          "Another member has taken over the instance ID %s."
              .formatted(GroupStatus.truncate(data.instanceId())));
    }
    if (error != Errors.NONE || state.member(data.memberId()).classic() != null) {
      throw Errors.UNKNOWN_MEMBER_ID.exception(
          "Member %s is not a member of the group."
              .formatted(GroupStatus.truncate(data.memberId())));
    }
  }

  private void checkEpoch(
      ConsumerGroupHeartbeatRequestData data, @Nullable Set<PartitionId> owned) {
    CurrentAssignment current = state.assignment(data.memberId());
    boolean hasMissedResponse =
        data.memberEpoch() == current.previousEpoch()
            && (owned == null || owned.stream().allMatch(current::holds));
    if (data.memberEpoch() != current.epoch() && !hasMissedResponse) {
      throw Errors.FENCED_MEMBER_EPOCH.exception(
          "The member has epoch %d, but the coordinator expects %d. The member must abandon all its"
                  .formatted(data.memberEpoch(), current.epoch())
              + " partitions and rejoin.");
    }
  }

  /** Gives a joining static member the partitions of its predecessor, provided that it has left. */
  private void takeOverInstance(ConsumerGroupHeartbeatRequestData data, Moment now) {
    String holder = state.memberIdOf(data.instanceId());
    if (holder == null) {
      return;
    }
    // A classic member does not announce that it leaves, so it can always be replaced.
    if (state.assignment(holder).isAway() || state.member(holder).classic() != null) {
      rebalancer.replace(holder, data.memberId());
    } else if (!holder.equals(data.memberId())) {
      throw Errors.UNRELEASED_INSTANCE_ID.exception(
          ("The instance ID %s is in use by member %s (%s). Stop that member, or if it has died,"
                  + " retry when its session expires in %d ms.")
              .formatted(
                  GroupStatus.truncate(data.instanceId()),
                  GroupStatus.truncate(holder),
                  state.member(holder).name(),
                  sessions.expiresInMs(holder, now)));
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
            : Set.copyOf(data.subscribedTopicNames()),
        Objects.requireNonNullElse(data.subscribedTopicRegex(), base.regex()),
        data.rebalanceTimeoutMs() < 0 ? base.rebalanceTimeoutMs() : data.rebalanceTimeoutMs(),
        data.serverAssignor() == null ? base.assignor() : data.serverAssignor(),
        null);
  }

  private ConsumerGroupHeartbeatResponseData leave(
      ConsumerGroupHeartbeatRequestData data, Moment now) {
    checkMember(data);
    String memberId = data.memberId();
    if (data.memberEpoch() == CurrentAssignment.AWAY_EPOCH) {
      context.write(
          CurrentAssignment.TYPE.key(memberId),
          state.assignment(memberId).handedOver(CurrentAssignment.AWAY_EPOCH));
      sessions.remove(memberId);
      rebalancer.renewSession(memberId, now);
    } else {
      rebalancer.remove(memberId, "left");
      rebalancer.updateGroupEpoch(now);
    }
    return new ConsumerGroupHeartbeatResponseData()
        .setMemberId(memberId)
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
