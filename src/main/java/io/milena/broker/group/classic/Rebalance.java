package io.milena.broker.group.classic;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.GroupConfig;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.RebalanceHistory;
import io.milena.common.protocol.ClientIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The rebalance state machine of a classic group. It tracks the members that the group is waiting
 * for and their deadlines, and starts new generations. Only this class changes the group's state
 * and generation.
 *
 * <pre>
 * EMPTY ──join──▶ PREPARING_REBALANCE ──all joined, or time is up──▶ COMPLETING_REBALANCE
 *   ▲                ▲     │                                           │  leader's assignment
 *   └──no members────┼─────┘                                           ▼  is stored
 *                    └────────join, leave, session expired───────── STABLE
 * </pre>
 */
final class Rebalance {

  private final GroupContext context;
  private final GroupConfig config;
  private final Membership members;
  private final RebalanceHistory history = new RebalanceHistory();

  private GroupState state = GroupState.EMPTY;
  private GroupState previousState = GroupState.EMPTY;
  private int generation;
  private @Nullable String protocol;
  private long stateTimestampMs = -1;
  private Optional<Set<String>> subscribedTopics = Optional.empty();

  private long joinDeadlineMs = Member.NEVER;

  /**
   * The time by which the delay of the first rebalance can still be extended; 0 in later
   * rebalances.
   */
  private int initialRemainingMs;

  private boolean newMemberAdded;
  private final Set<String> awaitedSync = new LinkedHashSet<>();
  private long syncDeadlineMs = Member.NEVER;

  /**
   * The next time to check deadlines. Invariant: it is at or before every deadline of the group.
   */
  private long wakeAtMs = Member.NEVER;

  Rebalance(GroupContext context, Membership members) {
    this.context = context;
    this.config = context.coordinatorConfig();
    this.members = members;
  }

  GroupState state() {
    return state;
  }

  int generation() {
    return generation;
  }

  @Nullable String protocol() {
    return protocol;
  }

  long stateTimestampMs() {
    return stateTimestampMs;
  }

  Optional<Set<String>> subscribedTopics() {
    return subscribedTopics;
  }

  long wakeAtMs() {
    return wakeAtMs;
  }

  /** Returns the causes of the most recent rebalances, newest first. */
  List<GroupStatus.Cause> causes() {
    return history.causes();
  }

  /** Returns whether the rebalance in progress cannot complete without this member. */
  boolean awaits(Member member) {
    return switch (state) {
      case PREPARING_REBALANCE -> !member.isAwaitingJoin();
      case COMPLETING_REBALANCE -> members.isLeader(member.memberId);
      default -> false;
    };
  }

  /** Restores a stored generation after the group is loaded. */
  void restore(GroupMetadata stored, Moment now, Effects out) {
    generation = stored.generation();
    protocol = stored.protocol();
    stateTimestampMs = stored.stateTimestampMs();
    String storedProtocol = stored.protocol() == null ? "" : stored.protocol();
    for (GroupMetadata.StoredMember storedMember : stored.members()) {
      Member member = Member.fromStored(storedMember, storedProtocol);
      members.add(member, stored.protocolType());
      keepAlive(member, now);
    }
    String leader = stored.leader();
    members.restore(
        stored.protocolType().isEmpty() ? null : stored.protocolType(),
        leader != null && members.find(leader) != null ? leader : members.leaderId());
    subscribedTopics = members.subscribedTopics(protocol);
    state = members.isEmpty() ? GroupState.EMPTY : GroupState.STABLE;
    if (members.size() > config.maxSize()) {
      prepare("it had more members than group.max.size", now, out);
    } else if (leader == null && !members.isEmpty()) {
      prepare("its last member with the consumer protocol left", now, out);
    }
  }

  /** Marks the group as dead because this instance is being discarded. */
  void stop() {
    previousState = state;
    state = GroupState.DEAD;
    joinDeadlineMs = Member.NEVER;
    syncDeadlineMs = Member.NEVER;
    wakeAtMs = Member.NEVER;
  }

  private void moveTo(GroupState next, Moment now) {
    previousState = state;
    state = next;
    stateTimestampMs = now.wallClockMs();
  }

  // ---- sessions

  /** Restarts a member's session timeout. */
  void keepAlive(Member member, Moment now) {
    keepAlive(member, now, member.sessionTimeoutMs);
  }

  void keepAlive(Member member, Moment now, int timeoutMs) {
    member.sessionDeadlineMs = now.monotonicMs() + timeoutMs;
    wakeBy(member.sessionDeadlineMs);
  }

  void addPending(String memberId, int sessionTimeoutMs, Moment now) {
    long deadlineMs = now.monotonicMs() + sessionTimeoutMs;
    members.pending().put(memberId, deadlineMs);
    wakeBy(deadlineMs);
  }

  private void wakeBy(long deadlineMs) {
    wakeAtMs = Math.min(wakeAtMs, deadlineMs);
  }

  /**
   * Handles the deadlines that have passed. Call it at or after {@link #wakeAtMs()}; an early call
   * is harmless.
   */
  void onTimer(Moment now, Effects out) {
    if (state == GroupState.DEAD) {
      return;
    }
    if (joinDeadlineMs <= now.monotonicMs()) {
      onJoinDeadline(now, out);
    }
    if (syncDeadlineMs <= now.monotonicMs()) {
      onSyncDeadline(now, out);
    }
    expireSessions(now, out);
    wakeAtMs = Math.min(joinDeadlineMs, syncDeadlineMs);
    members.pending().values().forEach(this::wakeBy);
    for (Member member : members.all()) {
      wakeBy(member.sessionDeadlineMs);
    }
  }

  private void expireSessions(Moment now, Effects out) {
    boolean pendingExpired =
        members.pending().values().removeIf(deadlineMs -> deadlineMs <= now.monotonicMs());
    List<Member> expired = new ArrayList<>();
    for (Member member : members.all()) {
      if (member.isExpired(now.monotonicMs())) {
        expired.add(member);
      } else if (member.sessionDeadlineMs <= now.monotonicMs()) {
        // A pending request keeps the member alive. Its session timeout restarts when the request
        // completes.
        member.sessionDeadlineMs = Member.NEVER;
      }
    }
    for (Member member : expired) {
      remove(member, out);
    }
    if (pendingExpired || !expired.isEmpty()) {
      afterRemoval(
          expired.isEmpty()
              ? null
              : expired.getFirst().name() + " sent no heartbeat within session.timeout.ms",
          now,
          out);
    }
  }

  /** Removes a member and fails its pending requests with UNKNOWN_MEMBER_ID. */
  void remove(Member member, Effects out) {
    completeJoin(member, error(Errors.UNKNOWN_MEMBER_ID, Membership.UNKNOWN_MEMBER_ID), out);
    completeSync(member, syncError(Errors.UNKNOWN_MEMBER_ID), out);
    members.remove(member);
    syncArrived(member.memberId);
  }

  /**
   * Starts or advances a rebalance after members were removed.
   *
   * @param cause a description of which member was removed and why, or null if only pending members
   *     were removed
   */
  void afterRemoval(@Nullable String cause, Moment now, Effects out) {
    switch (state) {
      case STABLE, COMPLETING_REBALANCE -> {
        if (cause != null) {
          prepare(cause, now, out);
        }
      }
      case PREPARING_REBALANCE -> maybeComplete(now, out);
      default -> {}
    }
  }

  // ---- joining

  /**
   * Starts a rebalance after a member was added or updated, or completes the one in progress if
   * possible.
   */
  void prepareOrComplete(String cause, Moment now, Effects out) {
    switch (state) {
      case EMPTY, STABLE, COMPLETING_REBALANCE -> prepare(cause, now, out);
      case PREPARING_REBALANCE -> maybeComplete(now, out);
      default -> {}
    }
  }

  /** Records that a member was added, which may extend the delay of the first rebalance. */
  void noteNewMember() {
    if (state == GroupState.PREPARING_REBALANCE && previousState == GroupState.EMPTY) {
      newMemberAdded = true;
    }
  }

  /** Starts a rebalance, which requires all members to rejoin. */
  void prepare(String cause, Moment now, Effects out) {
    history.add(context, cause, now);
    if (state == GroupState.COMPLETING_REBALANCE) {
      resetAssignments(Errors.REBALANCE_IN_PROGRESS, now, out);
    }
    stopAwaitingSync();
    boolean initial = state == GroupState.EMPTY;
    moveTo(GroupState.PREPARING_REBALANCE, now);
    if (initial) {
      newMemberAdded = false;
      // The delay lets the instances of an application start together, but a command starts alone.
      boolean isCommand = members.all().stream().anyMatch(it -> it.clientId.equals(ClientIds.CLI));
      int delayMs = isCommand ? 0 : config.initialRebalanceDelayMs();
      initialRemainingMs = Math.max(members.rebalanceTimeoutMs() - delayMs, 0);
      joinBy(now.monotonicMs() + delayMs);
    } else if (members.allJoined()) {
      complete(now, out);
    } else {
      joinBy(now.monotonicMs() + members.rebalanceTimeoutMs());
    }
  }

  private void joinBy(long deadlineMs) {
    joinDeadlineMs = deadlineMs;
    wakeBy(deadlineMs);
  }

  private void onJoinDeadline(Moment now, Effects out) {
    if (previousState == GroupState.EMPTY && newMemberAdded && initialRemainingMs > 0) {
      newMemberAdded = false;
      int delayMs = Math.min(config.initialRebalanceDelayMs(), initialRemainingMs);
      initialRemainingMs = Math.max(initialRemainingMs - delayMs, 0);
      joinBy(now.monotonicMs() + delayMs);
    } else {
      complete(now, out);
    }
  }

  /**
   * Completes the join phase if all members have joined. The first rebalance of an empty group
   * always waits for its full delay.
   */
  void maybeComplete(Moment now, Effects out) {
    if (state == GroupState.PREPARING_REBALANCE
        && previousState != GroupState.EMPTY
        && members.allJoined()) {
      complete(now, out);
    }
  }

  private void complete(Moment now, Effects out) {
    joinDeadlineMs = Member.NEVER;
    List<Member> missing =
        members.all().stream()
            .filter(member -> !member.isAwaitingJoin() && !member.isStatic())
            .toList();
    for (Member member : missing) {
      remove(member, out);
    }
    if (!members.isEmpty() && !members.electJoinedLeader()) {
      // Only static members remain and none has rejoined. Wait until they rejoin or their sessions
      // expire.
      joinBy(now.monotonicMs() + members.rebalanceTimeoutMs());
      return;
    }
    generation++;
    if (members.isEmpty()) {
      protocol = null;
      subscribedTopics = members.subscribedTopics(null);
      moveTo(GroupState.EMPTY, now);
      store(Map.of(), (_, _, _) -> {}, out);
      return;
    }
    protocol = members.selectProtocol();
    subscribedTopics = members.subscribedTopics(protocol);
    moveTo(GroupState.COMPLETING_REBALANCE, now);
    for (Member member : members.all()) {
      awaitedSync.add(member.memberId);
      completeJoin(member, joinResponseFor(member), out);
      member.isNew = false;
      keepAlive(member, now);
    }
    syncDeadlineMs = now.monotonicMs() + members.rebalanceTimeoutMs();
    wakeBy(syncDeadlineMs);
  }

  /** Returns the JoinGroup response for a member. Only the leader's response lists all members. */
  JoinGroupResponseData joinResponseFor(Member member) {
    JoinGroupResponseData response =
        new JoinGroupResponseData()
            .setMemberId(member.memberId)
            .setGenerationId(generation)
            .setProtocolType(members.protocolType())
            .setProtocolName(protocol)
            .setLeader(members.leaderId() == null ? "" : members.leaderId());
    if (members.isLeader(member.memberId)) {
      List<JoinGroupResponseMember> everyone = new ArrayList<>(members.size());
      for (Member other : members.all()) {
        everyone.add(
            new JoinGroupResponseMember()
                .setMemberId(other.memberId)
                .setGroupInstanceId(other.groupInstanceId)
                .setMetadata(other.metadataOf(protocol)));
      }
      response.setMembers(everyone);
    }
    return response;
  }

  // ---- assignments

  /** Stops waiting for a member's SyncGroup request in this generation. */
  void syncArrived(String memberId) {
    awaitedSync.remove(memberId);
    if (awaitedSync.isEmpty()) {
      syncDeadlineMs = Member.NEVER;
    }
  }

  private void stopAwaitingSync() {
    awaitedSync.clear();
    syncDeadlineMs = Member.NEVER;
  }

  private void onSyncDeadline(Moment now, Effects out) {
    syncDeadlineMs = Member.NEVER;
    List<String> unresponsive = List.copyOf(awaitedSync);
    for (String memberId : unresponsive) {
      Member member = members.find(memberId);
      if (member != null) {
        remove(member, out);
      }
    }
    awaitedSync.clear();
    if (!unresponsive.isEmpty()) {
      prepare("a member did not send its SyncGroup request in time", now, out);
    }
  }

  /** Sends the stored assignment to the waiting members and makes the group stable. */
  void settle(Map<String, byte[]> assignments, Moment now, Effects out) {
    for (Member member : members.all()) {
      member.assignment = assignments.getOrDefault(member.memberId, Member.NO_BYTES);
      if (completeSync(member, assignmentOf(member), out)) {
        keepAlive(member, now);
      }
    }
    moveTo(GroupState.STABLE, now);
  }

  /** Clears all assignments and fails the pending SyncGroup requests with the error. */
  void resetAssignments(Errors error, Moment now, Effects out) {
    for (Member member : members.all()) {
      member.assignment = Member.NO_BYTES;
      if (completeSync(member, syncError(error), out)) {
        keepAlive(member, now);
      }
    }
  }

  SyncGroupResponseData assignmentOf(Member member) {
    return new SyncGroupResponseData()
        .setProtocolType(members.protocolType())
        .setProtocolName(protocol)
        .setAssignment(member.assignment);
  }

  /** Writes the current generation with the given assignments. */
  void store(Map<String, byte[]> assignments, GroupContext.Completion completion, Effects out) {
    context.writeSnapshot(GroupMetadata.TYPE.key(), snapshot(assignments), completion, out);
  }

  /** Returns the assignment that each member currently has. */
  Map<String, byte[]> assignments() {
    Map<String, byte[]> assignments = HashMap.newHashMap(members.size());
    for (Member member : members.all()) {
      assignments.put(member.memberId, member.assignment);
    }
    return assignments;
  }

  GroupMetadata snapshot(Map<String, byte[]> assignments) {
    List<GroupMetadata.StoredMember> stored = new ArrayList<>(members.size());
    for (Member member : members.all()) {
      stored.add(
          member.toStored(protocol, assignments.getOrDefault(member.memberId, Member.NO_BYTES)));
    }
    String type = members.protocolType();
    return new GroupMetadata(
        type == null ? "" : type,
        generation,
        protocol,
        members.leaderId(),
        stateTimestampMs,
        stored);
  }

  // ---- pending requests

  void completeJoin(Member member, JoinGroupResponseData response, Effects out) {
    out.reply(members.takeJoinRequest(member), response);
  }

  boolean completeSync(Member member, SyncGroupResponseData response, Effects out) {
    boolean waited = member.isAwaitingSync();
    out.reply(member.syncRequestId, response);
    member.syncRequestId = Effects.NO_REQUEST;
    return waited;
  }

  static JoinGroupResponseData error(Errors error, String memberId) {
    return new JoinGroupResponseData()
        .setErrorCode(error.code())
        .setMemberId(memberId)
        .setGenerationId(-1)
        .setProtocolName("")
        .setLeader("");
  }

  static SyncGroupResponseData syncError(Errors error) {
    return new SyncGroupResponseData().setErrorCode(error.code());
  }
}
