package io.milena.broker.group.classic;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.classic.ClassicRequest.Heartbeat;
import io.milena.broker.group.classic.ClassicRequest.Leave;
import io.milena.broker.group.classic.ClassicRequest.Sync;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Handles the SyncGroup, Heartbeat and LeaveGroup requests of members that have joined. */
final class MemberRules {

  private final Membership members;
  private final Rebalance rebalance;

  /** The generation whose assignment is being written, or -1. */
  private int generationBeingStored = -1;

  MemberRules(Membership members, Rebalance rebalance) {
    this.members = members;
    this.rebalance = rebalance;
  }

  void sync(long requestId, Sync request, Moment now, Effects out) {
    Errors error = validateSync(request);
    Member member = members.find(request.data().memberId());
    if (error != Errors.NONE || member == null) {
      out.reply(requestId, request.errorResponse(error));
      return;
    }
    switch (rebalance.state()) {
      case PREPARING_REBALANCE ->
          out.reply(requestId, request.errorResponse(Errors.REBALANCE_IN_PROGRESS));
      case COMPLETING_REBALANCE -> {
        // Fail any older request from this member; its client has abandoned that connection.
        rebalance.completeSync(member, Rebalance.syncError(Errors.REBALANCE_IN_PROGRESS), out);
        member.syncRequestId = requestId;
        rebalance.syncArrived(member.memberId);
        if (members.isLeader(member.memberId) && generationBeingStored != rebalance.generation()) {
          storeAssignment(request, out);
        }
      }
      case STABLE -> {
        rebalance.syncArrived(member.memberId);
        rebalance.keepAlive(member, now);
        out.reply(requestId, rebalance.assignmentOf(member));
      }
      default -> out.reply(requestId, request.errorResponse(Errors.UNKNOWN_MEMBER_ID));
    }
  }

  private Errors validateSync(Sync request) {
    Errors error = members.validate(request.data().memberId(), request.data().groupInstanceId());
    if (error != Errors.NONE) {
      return error;
    }
    if (request.data().generationId() != rebalance.generation()) {
      return Errors.ILLEGAL_GENERATION;
    }
    return contradicts(request.data().protocolType(), members.protocolType())
            || contradicts(request.data().protocolName(), rebalance.protocol())
        ? Errors.INCONSISTENT_GROUP_PROTOCOL
        : Errors.NONE;
  }

  private static boolean contradicts(@Nullable String requested, @Nullable String chosen) {
    return requested != null && chosen != null && !requested.equals(chosen);
  }

  private void storeAssignment(Sync request, Effects out) {
    Map<String, byte[]> assignments = new HashMap<>();
    for (SyncGroupRequestAssignment assignment : request.data().assignments()) {
      assignments.put(assignment.memberId(), assignment.assignment());
    }
    int generation = rebalance.generation();
    generationBeingStored = generation;
    rebalance.store(
        assignments,
        (error, now, effects) -> assignmentStored(generation, assignments, error, now, effects),
        out);
  }

  /**
   * Handles the outcome of writing an assignment. It is ignored if another rebalance has started in
   * the meantime.
   */
  private void assignmentStored(
      int generation, Map<String, byte[]> assignments, Errors error, Moment now, Effects out) {
    if (rebalance.state() != GroupState.COMPLETING_REBALANCE
        || rebalance.generation() != generation) {
      return;
    }
    if (error == Errors.NONE) {
      rebalance.settle(assignments, now, out);
    } else {
      rebalance.resetAssignments(WriteErrors.toClient(error), now, out);
      rebalance.prepare("its assignment could not be stored: " + error, now, out);
    }
  }

  /**
   * Handles a heartbeat. This is by far the most frequent request, so it only looks up the member
   * and updates its deadline.
   */
  Errors heartbeat(Heartbeat request, Moment now) {
    Errors error = members.validate(request.data().memberId(), request.data().groupInstanceId());
    Member member = members.find(request.data().memberId());
    if (error != Errors.NONE || member == null) {
      return error;
    }
    if (request.data().generationId() != rebalance.generation()) {
      return Errors.ILLEGAL_GENERATION;
    }
    return switch (rebalance.state()) {
      case PREPARING_REBALANCE -> {
        rebalance.keepAlive(member, now);
        yield Errors.REBALANCE_IN_PROGRESS;
      }
      // Clients start sending heartbeats as soon as they have joined.
      case COMPLETING_REBALANCE, STABLE -> {
        rebalance.keepAlive(member, now);
        yield Errors.NONE;
      }
      default -> Errors.UNKNOWN_MEMBER_ID;
    };
  }

  void leave(long requestId, Leave request, Moment now, Effects out) {
    List<MemberResponse> responses = new ArrayList<>();
    String cause = null;
    boolean anyWent = false;
    for (MemberIdentity identity : request.data().members()) {
      Errors error;
      if (members.pending().remove(identity.memberId()) != null) {
        error = Errors.NONE;
        anyWent = true;
      } else {
        error = validateLeave(identity);
        Member member = find(identity);
        if (error == Errors.NONE && member != null) {
          rebalance.remove(member, out);
          cause = member.describeAction("left", identity.reason());
          anyWent = true;
        }
      }
      responses.add(
          new MemberResponse()
              .setMemberId(identity.memberId())
              .setGroupInstanceId(identity.groupInstanceId())
              .setErrorCode(error.code()));
    }
    out.reply(requestId, new LeaveGroupResponseData().setMembers(responses));
    if (anyWent) {
      rebalance.afterRemoval(cause, now, out);
    }
  }

  /**
   * Validates a member that is leaving. An administrator can remove a static member by its instance
   * ID alone (KIP-345).
   */
  private Errors validateLeave(MemberIdentity identity) {
    if (identity.memberId().isEmpty()) {
      return find(identity) == null ? Errors.UNKNOWN_MEMBER_ID : Errors.NONE;
    }
    return members.validate(identity.memberId(), identity.groupInstanceId());
  }

  private @Nullable Member find(MemberIdentity identity) {
    if (!identity.memberId().isEmpty()) {
      return members.find(identity.memberId());
    }
    return identity.groupInstanceId() == null
        ? null
        : members.findStatic(identity.groupInstanceId());
  }
}
