package io.milena.broker.group.classic;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.classic.GroupMetadata.StoredMember;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The in-memory state of a group member on the current coordinator. */
final class Member {

  /** The deadline of something that cannot currently expire. */
  static final long NEVER = Long.MAX_VALUE;

  static final byte[] NO_BYTES = {};

  final String memberId;
  final @Nullable String groupInstanceId;
  final String clientId;
  final String clientHost;
  int rebalanceTimeoutMs;
  int sessionTimeoutMs;
  List<Protocol> protocols;
  byte[] assignment = NO_BYTES;

  /** The ID of this member's pending JoinGroup request, or {@link Effects#NO_REQUEST}. */
  long joinRequestId = Effects.NO_REQUEST;

  /** The ID of this member's pending SyncGroup request, or {@link Effects#NO_REQUEST}. */
  long syncRequestId = Effects.NO_REQUEST;

  /**
   * True until the member's first generation starts. A member cannot send heartbeats before it
   * knows its ID.
   */
  boolean isNew;

  /** The monotonic time at which the session expires unless it is renewed. */
  long sessionDeadlineMs = NEVER;

  /**
   * A protocol that the member supports.
   *
   * @param metadata the client's subscription, which must not be modified
   */
  @SuppressWarnings("ArrayRecordComponent") // opaque client bytes, compared only by sameAs
  record Protocol(String name, byte[] metadata) {
    boolean sameAs(Protocol other) {
      return name.equals(other.name) && Arrays.equals(metadata, other.metadata);
    }
  }

  Member(
      String memberId,
      @Nullable String groupInstanceId,
      String clientId,
      String clientHost,
      int rebalanceTimeoutMs,
      int sessionTimeoutMs,
      List<Protocol> protocols) {
    this.memberId = memberId;
    this.groupInstanceId = groupInstanceId;
    this.clientId = clientId;
    this.clientHost = clientHost;
    this.rebalanceTimeoutMs = rebalanceTimeoutMs;
    this.sessionTimeoutMs = sessionTimeoutMs;
    this.protocols = protocols;
  }

  static Member fromStored(StoredMember stored, String protocol) {
    Member member =
        new Member(
            stored.memberId(),
            stored.groupInstanceId(),
            stored.clientId(),
            stored.clientHost(),
            stored.rebalanceTimeoutMs(),
            stored.sessionTimeoutMs(),
            List.of(new Protocol(protocol, stored.subscription())));
    member.assignment = stored.assignment();
    return member;
  }

  StoredMember toStored(@Nullable String protocol, byte[] storedAssignment) {
    return new StoredMember(
        memberId,
        groupInstanceId,
        clientId,
        clientHost,
        rebalanceTimeoutMs,
        sessionTimeoutMs,
        metadataOf(protocol),
        storedAssignment);
  }

  /** Returns a human-readable name. */
  String name() {
    return GroupStatus.memberName(clientId, clientHost);
  }

  /**
   * Returns a human-readable description of this member's action, including the client's reason if
   * it gave one.
   */
  String describeAction(String description, @Nullable String reason) {
    return name()
        + " "
        + description
        + (reason == null || reason.isEmpty() ? "" : " (" + GroupStatus.truncate(reason) + ")");
  }

  boolean isStatic() {
    return groupInstanceId != null;
  }

  boolean isAwaitingJoin() {
    return joinRequestId != Effects.NO_REQUEST;
  }

  boolean isAwaitingSync() {
    return syncRequestId != Effects.NO_REQUEST;
  }

  /**
   * Returns whether the session has expired. A pending request keeps a member alive, except for a
   * new member, whose client may have disconnected long ago.
   */
  boolean isExpired(long nowMs) {
    return nowMs >= sessionDeadlineMs && (isNew || !(isAwaitingJoin() || isAwaitingSync()));
  }

  boolean offersExactly(List<Protocol> others) {
    if (protocols.size() != others.size()) {
      return false;
    }
    for (int i = 0; i < others.size(); i++) {
      if (!protocols.get(i).sameAs(others.get(i))) {
        return false;
      }
    }
    return true;
  }

  boolean offers(String protocol) {
    return protocols.stream().anyMatch(offered -> offered.name().equals(protocol));
  }

  byte[] metadataOf(@Nullable String protocol) {
    for (Protocol offered : protocols) {
      if (offered.name().equals(protocol)) {
        return offered.metadata();
      }
    }
    return NO_BYTES;
  }

  /** Returns the candidate that this member prefers most, or null if it supports none. */
  @Nullable String vote(java.util.Set<String> candidates) {
    for (Protocol offered : protocols) {
      if (candidates.contains(offered.name())) {
        return offered.name();
      }
    }
    return null;
  }
}
