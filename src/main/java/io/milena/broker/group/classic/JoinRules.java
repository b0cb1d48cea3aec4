package io.milena.broker.group.classic;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.broker.group.GroupConfig;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.classic.ClassicRequest.Join;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles JoinGroup requests. It decides whether a member may join, which ID it gets, and whether a
 * rebalance starts (KIP-62, KIP-345, KIP-394, KIP-814).
 */
final class JoinRules {

  private final GroupConfig config;
  private final Membership members;
  private final Rebalance rebalance;

  /**
   * A static member that rejoined with a new member ID and retains its assignment.
   *
   * @param previous the previous state of the member, which is restored if the write fails
   * @param previousLeader the ID of the previous leader
   */
  private record StaticReturn(
      int generation,
      Member previous,
      Member current,
      String previousLeader,
      Join request,
      long requestId) {}

  JoinRules(GroupConfig config, Membership members, Rebalance rebalance) {
    this.config = config;
    this.members = members;
    this.rebalance = rebalance;
  }

  void join(long requestId, Join request, Moment now, Effects out) {
    String memberId = request.data().memberId();
    List<Member.Protocol> protocols = protocols(request);
    if (request.data().sessionTimeoutMs() < config.minSessionTimeoutMs()
        || request.data().sessionTimeoutMs() > config.maxSessionTimeoutMs()) {
      out.reply(requestId, request.errorResponse(Errors.INVALID_SESSION_TIMEOUT));
    } else if (!hasCapacityFor(memberId)) {
      removeOverLimit(memberId, now, out);
      out.reply(
          requestId,
          request.errorResponse(Errors.GROUP_MAX_SIZE_REACHED, Membership.UNKNOWN_MEMBER_ID));
    } else if (!members.supports(request.data().protocolType(), protocols)) {
      out.reply(requestId, request.errorResponse(Errors.INCONSISTENT_GROUP_PROTOCOL));
    } else if (memberId.isEmpty()) {
      joinNew(requestId, request, protocols, now, out);
    } else if (members.pending().containsKey(memberId)) {
      add(requestId, request, memberId, protocols, now, out);
    } else {
      rejoin(requestId, request, protocols, now, out);
    }
  }

  private void removeOverLimit(String memberId, Moment now, Effects out) {
    Member member = members.find(memberId);
    boolean pendingWent = members.pending().remove(memberId) != null;
    if (member != null) {
      rebalance.remove(member, out);
    }
    if (member != null || pendingWent) {
      rebalance.afterRemoval(
          member == null
              ? null
              : member.name() + " was removed because the group reached group.max.size",
          now,
          out);
    }
  }

  private boolean hasCapacityFor(String memberId) {
    Member member = members.find(memberId);
    return switch (rebalance.state()) {
      case PREPARING_REBALANCE ->
          (member != null && member.isAwaitingJoin())
              || members.awaitingJoinCount() < config.maxSize();
      case COMPLETING_REBALANCE, STABLE -> member != null || members.size() < config.maxSize();
      default -> true;
    };
  }

  private void joinNew(
      long requestId, Join request, List<Member.Protocol> protocols, Moment now, Effects out) {
    String instanceId = request.data().groupInstanceId();
    String memberId = request.memberIdIfNew();
    if (instanceId != null) {
      Member previous = members.findStatic(instanceId);
      if (previous == null) {
        add(requestId, request, memberId, protocols, now, out);
      } else {
        replaceStatic(requestId, request, previous, protocols, now, out);
      }
    } else if (request.requiresKnownMemberId()) {
      rebalance.addPending(memberId, request.data().sessionTimeoutMs(), now);
      out.reply(requestId, request.errorResponse(Errors.MEMBER_ID_REQUIRED, memberId));
    } else {
      add(requestId, request, memberId, protocols, now, out);
    }
  }

  private void add(
      long requestId,
      Join request,
      String memberId,
      List<Member.Protocol> protocols,
      Moment now,
      Effects out) {
    Member member =
        new Member(
            memberId,
            request.data().groupInstanceId(),
            request.clientId(),
            request.clientHost(),
            request.rebalanceTimeoutMs(),
            request.data().sessionTimeoutMs(),
            protocols);
    member.isNew = true;
    member.joinRequestId = requestId;
    rebalance.noteNewMember();
    members.add(member, request.data().protocolType());
    rebalance.keepAlive(member, now, config.newMemberJoinTimeoutMs());
    rebalance.prepareOrComplete(member.name() + " joined", now, out);
  }

  private void rejoin(
      long requestId, Join request, List<Member.Protocol> protocols, Moment now, Effects out) {
    String memberId = request.data().memberId();
    Errors error = members.validate(memberId, request.data().groupInstanceId());
    Member member = members.find(memberId);
    if (error != Errors.NONE || member == null) {
      out.reply(requestId, request.errorResponse(error));
      return;
    }
    boolean unchanged = member.offersExactly(protocols);
    boolean respondImmediately =
        switch (rebalance.state()) {
          // The response to the member's earlier request was lost, so send it again.
          case COMPLETING_REBALANCE -> unchanged;
          // A leader rejoins to trigger a rebalance, because subscriptions or partitions have
          // changed.
          case STABLE -> unchanged && !members.isLeader(memberId);
          default -> false;
        };
    if (respondImmediately) {
      out.reply(requestId, rebalance.joinResponseFor(member));
      return;
    }
    // Fail any older request from this member; its client has abandoned that connection.
    rebalance.completeJoin(
        member, Rebalance.error(Errors.REBALANCE_IN_PROGRESS, member.memberId), out);
    members.update(
        member,
        protocols,
        request.rebalanceTimeoutMs(),
        request.data().sessionTimeoutMs(),
        requestId);
    rebalance.prepareOrComplete(
        member.describeAction("joined again", request.data().reason()), now, out);
  }

  private void replaceStatic(
      long requestId,
      Join request,
      Member previous,
      List<Member.Protocol> protocols,
      Moment now,
      Effects out) {
    String previousLeader = members.leaderId() == null ? "" : members.leaderId();
    rebalance.completeJoin(
        previous, Rebalance.error(Errors.FENCED_INSTANCE_ID, previous.memberId), out);
    rebalance.completeSync(previous, Rebalance.syncError(Errors.FENCED_INSTANCE_ID), out);
    rebalance.syncArrived(previous.memberId); // The replaced member will never sync.
    Member current =
        new Member(
            request.memberIdIfNew(),
            previous.groupInstanceId,
            request.clientId(),
            request.clientHost(),
            request.rebalanceTimeoutMs(),
            request.data().sessionTimeoutMs(),
            protocols);
    current.assignment = previous.assignment;
    current.joinRequestId = requestId;
    members.replace(previous, current);
    rebalance.keepAlive(current, now);
    switch (rebalance.state()) {
      case STABLE -> {
        if (members.selectProtocol().equals(rebalance.protocol())) {
          keepAssignment(requestId, request, previous, current, previousLeader, out);
        } else {
          rebalance.prepare(current.name() + " rejoined with different assignors", now, out);
        }
      }
      // The leader may be computing an assignment for the old member ID right now.
      case COMPLETING_REBALANCE ->
          rebalance.prepare(current.name() + " rejoined during a rebalance", now, out);
      case PREPARING_REBALANCE -> rebalance.maybeComplete(now, out);
      default ->
          throw new IllegalStateException(
              "an empty or dead group has the member " + previous.memberId);
    }
  }

  private void keepAssignment(
      long requestId,
      Join request,
      Member previous,
      Member current,
      String previousLeader,
      Effects out) {
    StaticReturn append =
        new StaticReturn(
            rebalance.generation(), previous, current, previousLeader, request, requestId);
    rebalance.store(
        rebalance.assignments(),
        (error, now, effects) -> staticMemberReturned(append, error, now, effects),
        out);
  }

  /**
   * Completes the join of a returning static member after the write, or rolls it back if the write
   * failed.
   */
  private void staticMemberReturned(StaticReturn append, Errors error, Moment now, Effects out) {
    Member current = append.current();
    boolean overtaken =
        rebalance.state() != GroupState.STABLE
            || rebalance.generation() != append.generation()
            || members.find(current.memberId) != current
            || current.joinRequestId != append.requestId();
    if (overtaken) {
      return; // A rebalance or a newer incarnation has completed the request, or will.
    }
    if (error != Errors.NONE) {
      rebalance.completeJoin(
          current,
          append.request().errorResponse(WriteErrors.toClient(error), Membership.UNKNOWN_MEMBER_ID),
          out);
      members.replace(current, append.previous());
      rebalance.keepAlive(append.previous(), now);
      return;
    }
    JoinGroupResponseData response = rebalance.joinResponseFor(current);
    if (append.request().supportsSkippingAssignment()) {
      response.setSkipAssignment(members.isLeader(current.memberId));
    } else {
      // An older client must not consider itself the leader, or it would compute an assignment that
      // is never used. Returning the previous leader's ID makes it act as a follower.
      response.setLeader(append.previousLeader()).setMembers(List.of());
    }
    rebalance.completeJoin(current, response, out);
    rebalance.keepAlive(current, now);
  }

  private static List<Member.Protocol> protocols(Join request) {
    Map<String, Member.Protocol> byName = new LinkedHashMap<>();
    for (JoinGroupRequestProtocol offered : request.data().protocols()) {
      byName.putIfAbsent(offered.name(), new Member.Protocol(offered.name(), offered.metadata()));
    }
    return List.copyOf(new ArrayList<>(byName.values()));
  }
}
