package io.milena.broker.group.classic;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.group.assignor.EmbeddedProtocol;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The membership of a group: its members, the IDs issued to members that have yet to join, the
 * leader, and the protocols that the members support. This class is independent of group states and
 * timers.
 */
final class Membership {

  /** The heap of a member or a pending ID, whose IDs can each have a kilobyte. */
  private static final long MEMBER_BYTES = 2048;

  private static final long PROTOCOL_BYTES = 128;

  static final String CONSUMER_PROTOCOL_TYPE = "consumer";
  static final String UNKNOWN_MEMBER_ID = "";

  private final Map<String, Member> members = new LinkedHashMap<>();
  private final Map<String, String> memberIdByInstanceId = new HashMap<>();

  /** The IDs issued with MEMBER_ID_REQUIRED, each with the monotonic time at which it expires. */
  private final Map<String, Long> pendingDeadlineMs = new LinkedHashMap<>();

  private final Map<String, Integer> offeredBy = new HashMap<>();
  private int awaitingJoinCount;
  private long changes;
  private long memberBytes;
  private @Nullable String leaderId;
  private @Nullable String protocolType;

  Collection<Member> all() {
    return members.values();
  }

  int size() {
    return members.size();
  }

  boolean isEmpty() {
    return members.isEmpty();
  }

  @Nullable Member find(String memberId) {
    return members.get(memberId);
  }

  @Nullable Member findStatic(String groupInstanceId) {
    String memberId = memberIdByInstanceId.get(groupInstanceId);
    return memberId == null ? null : members.get(memberId);
  }

  @Nullable String leaderId() {
    return leaderId;
  }

  boolean isLeader(String memberId) {
    return memberId.equals(leaderId);
  }

  @Nullable String protocolType() {
    return protocolType;
  }

  boolean isConsumerGroup() {
    return CONSUMER_PROTOCOL_TYPE.equals(protocolType);
  }

  /** Restores the protocol type and leader from a stored generation after the group is loaded. */
  void restore(@Nullable String storedProtocolType, @Nullable String storedLeaderId) {
    protocolType = storedProtocolType;
    leaderId = storedLeaderId;
  }

  /** Adds a new member. The first member becomes the leader. */
  void add(Member member, String memberProtocolType) {
    if (members.isEmpty()) {
      protocolType = memberProtocolType;
    }
    if (leaderId == null) {
      leaderId = member.memberId;
    }
    if (members.put(member.memberId, member) != null) {
      throw new IllegalStateException("member " + member.memberId + " is already in the group");
    }
    if (member.groupInstanceId != null) {
      memberIdByInstanceId.put(member.groupInstanceId, member.memberId);
    }
    count(member, 1);
    pendingDeadlineMs.remove(member.memberId);
  }

  /** Removes a member. If it was the leader, the oldest remaining member becomes the leader. */
  void remove(Member member) {
    if (members.remove(member.memberId) == null) {
      return;
    }
    count(member, -1);
    if (member.groupInstanceId != null) {
      memberIdByInstanceId.remove(member.groupInstanceId, member.memberId);
    }
    if (isLeader(member.memberId)) {
      leaderId = members.isEmpty() ? null : members.keySet().iterator().next();
    }
  }

  /** Replaces a static member with its new incarnation, which inherits the leadership. */
  void replace(Member old, Member replacement) {
    boolean led = isLeader(old.memberId);
    members.remove(old.memberId);
    count(old, -1);
    members.put(replacement.memberId, replacement);
    count(replacement, 1);
    if (replacement.groupInstanceId != null) {
      memberIdByInstanceId.put(replacement.groupInstanceId, replacement.memberId);
    }
    if (led) {
      leaderId = replacement.memberId;
    }
  }

  /** Updates a member's protocols, timeouts and pending JoinGroup request. */
  void update(
      Member member,
      List<Member.Protocol> protocols,
      int rebalanceTimeoutMs,
      int sessionTimeoutMs,
      long joinRequestId) {
    count(member, -1);
    member.protocols = protocols;
    member.rebalanceTimeoutMs = rebalanceTimeoutMs;
    member.sessionTimeoutMs = sessionTimeoutMs;
    member.joinRequestId = joinRequestId;
    count(member, 1);
  }

  /**
   * Clears a member's pending JoinGroup request and returns its ID, or {@link Effects#NO_REQUEST}
   * if there is none.
   */
  long takeJoinRequest(Member member) {
    long requestId = member.joinRequestId;
    if (requestId != Effects.NO_REQUEST && members.get(member.memberId) == member) {
      awaitingJoinCount--;
    }
    member.joinRequestId = Effects.NO_REQUEST;
    return requestId;
  }

  /** Returns a counter that increases whenever a member joins, leaves or rejoins. */
  long changes() {
    return changes;
  }

  private void count(Member member, int sign) {
    changes++;
    memberBytes += sign * MEMBER_BYTES;
    for (Member.Protocol offered : member.protocols) {
      memberBytes +=
          sign * (PROTOCOL_BYTES + 2L * offered.name().length() + offered.metadata().length);
      offeredBy.merge(offered.name(), sign, (count, _) -> count + sign == 0 ? null : count + sign);
    }
    if (member.isAwaitingJoin()) {
      awaitingJoinCount += sign;
    }
  }

  /** Returns the estimated heap of the members with their protocols, and of the pending IDs. */
  long heapBytes() {
    return memberBytes + pendingDeadlineMs.size() * MEMBER_BYTES;
  }

  int awaitingJoinCount() {
    return awaitingJoinCount;
  }

  boolean allJoined() {
    return awaitingJoinCount == members.size() && pendingDeadlineMs.isEmpty();
  }

  Map<String, Long> pending() {
    return pendingDeadlineMs;
  }

  /**
   * Returns whether a member may join with these protocols. The protocol type must match the
   * group's, and all members must support at least one of the protocols.
   */
  boolean supports(@Nullable String type, List<Member.Protocol> protocols) {
    if (type == null || type.isEmpty() || protocols.isEmpty()) {
      return false;
    }
    return members.isEmpty()
        || (type.equals(protocolType)
            && protocols.stream()
                .anyMatch(offered -> offeredBy.getOrDefault(offered.name(), 0) == members.size()));
  }

  /** Returns the protocol with the most votes among those that every member supports. */
  String selectProtocol() {
    Set<String> candidates = new HashSet<>();
    offeredBy.forEach((name, count) -> {
      if (count == members.size()) {
        candidates.add(name);
      }
    });
    Map<String, Integer> votes = new LinkedHashMap<>();
    for (Member member : members.values()) {
      String vote = member.vote(candidates);
      if (vote == null) {
        throw new IllegalStateException(
            "member " + member.memberId + " supports no common protocol");
      }
      votes.merge(vote, 1, Integer::sum);
    }
    String chosen = "";
    int most = 0;
    for (Map.Entry<String, Integer> entry : votes.entrySet()) {
      if (entry.getValue() > most) {
        chosen = entry.getKey();
        most = entry.getValue();
      }
    }
    return chosen;
  }

  /**
   * Ensures that the leader is a member that has joined the current rebalance.
   *
   * @return false if no member has joined
   */
  boolean electJoinedLeader() {
    if (leaderId == null) {
      return false;
    }
    Member leader = members.get(leaderId);
    if (leader != null && leader.isAwaitingJoin()) {
      return true;
    }
    for (Member member : members.values()) {
      if (member.isAwaitingJoin()) {
        leaderId = member.memberId;
        return true;
      }
    }
    return false;
  }

  /** Returns the maximum rebalance timeout of all members, or 0 if there are none. */
  int rebalanceTimeoutMs() {
    int longest = 0;
    for (Member member : members.values()) {
      longest = Math.max(longest, member.rebalanceTimeoutMs);
    }
    return longest;
  }

  /**
   * Returns NONE for a valid member, FENCED_INSTANCE_ID for a static member that has been replaced,
   * and otherwise UNKNOWN_MEMBER_ID.
   */
  Errors validate(String memberId, @Nullable String groupInstanceId) {
    if (groupInstanceId != null) {
      String current = memberIdByInstanceId.get(groupInstanceId);
      if (current == null) {
        return Errors.UNKNOWN_MEMBER_ID;
      }
      if (!current.equals(memberId)) {
        return Errors.FENCED_INSTANCE_ID;
      }
    }
    return members.containsKey(memberId) ? Errors.NONE : Errors.UNKNOWN_MEMBER_ID;
  }

  /**
   * Returns the topics that the members subscribe to under the selected protocol, or empty if this
   * is not a consumer group or a subscription cannot be parsed.
   */
  Optional<Set<String>> subscribedTopics(@Nullable String protocol) {
    if (!isConsumerGroup()) {
      return Optional.empty();
    }
    if (members.isEmpty()) {
      return Optional.of(Set.of());
    }
    if (protocol == null) {
      return Optional.empty();
    }
    Set<String> topics = new LinkedHashSet<>();
    try {
      for (Member member : members.values()) {
        ByteBuffer metadata = ByteBuffer.wrap(member.metadataOf(protocol));
        ConsumerProtocol.deserializeVersion(metadata);
        metadata.rewind();
        topics.addAll(EmbeddedProtocol.deserializeSubscription(metadata).topics());
      }
      return Optional.of(topics);
    } catch (RuntimeException unreadable) {
      return Optional.empty();
    }
  }

  /** Checks the invariants that must hold after every step. For tests. */
  void checkInvariants() {
    long awaiting = members.values().stream().filter(Member::isAwaitingJoin).count();
    if (awaiting != awaitingJoinCount) {
      throw new IllegalStateException(
          "counted " + awaitingJoinCount + " pending joins, but there are " + awaiting);
    }
    if (!members.isEmpty() && (leaderId == null || !members.containsKey(leaderId))) {
      throw new IllegalStateException("leader " + leaderId + " is not a member");
    }
    memberIdByInstanceId.forEach((instanceId, memberId) -> {
      Member member = members.get(memberId);
      if (member == null || !instanceId.equals(member.groupInstanceId)) {
        throw new IllegalStateException(
            "instance " + instanceId + " maps to the wrong member " + memberId);
      }
    });
    for (String pendingId : pendingDeadlineMs.keySet()) {
      if (members.containsKey(pendingId)) {
        throw new IllegalStateException("member " + pendingId + " is also a pending member");
      }
    }
  }
}
