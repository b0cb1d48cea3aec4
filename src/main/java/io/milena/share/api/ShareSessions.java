package io.milena.share.api;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.budget.SharedBudget;
import io.milena.common.protocol.ClientKeys;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.RequestContext;
import io.milena.share.FailureCause;
import io.milena.share.actor.SharePartitions;
import io.milena.share.group.ReleaseLocks;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * The share sessions of a node. A session ends when its member closes or replaces it, when the
 * connection that opened it closes, or when the member's heartbeats stop. Sessions are never
 * evicted. This class is thread-safe.
 */
final class ShareSessions {

  private static final int MEMBER_ID_LENGTH_MAX = 255;

  private final SharePartitions service;
  private final SharedBudget count;
  private final Clock clock;
  private final SharedBudget partitionBytes;

  /** Changed only under the lock of this object. */
  private final Map<ShareSession.Id, Entry> sessions = new ConcurrentHashMap<>();

  private record Entry(ShareSession session, OfConnection connection) {}

  ShareSessions(
      SharePartitions service, int sessionsMax, SharedBudget partitionBytes, Clock clock) {
    this.partitionBytes = partitionBytes;
    this.service = service;
    this.count = new SharedBudget(sessionsMax, "share sessions");
    this.clock = clock;
  }

  /** Authorizes and validates the IDs in a request. */
  static ShareSession.Id idOf(
      RequestContext context, @Nullable String groupId, @Nullable String memberId) {
    if (groupId == null || groupId.isEmpty()) {
      throw Errors.INVALID_REQUEST.exception("The group ID must not be empty.");
    }
    context.require(AclOperation.READ, ResourceType.GROUP, groupId);
    if (memberId == null || memberId.isEmpty() || memberId.length() > MEMBER_ID_LENGTH_MAX) {
      throw Errors.INVALID_REQUEST.exception(
          "The member ID must have 1 to %d characters.".formatted(MEMBER_ID_LENGTH_MAX));
    }
    return new ShareSession.Id(groupId, memberId, context.principal());
  }

  /**
   * Opens or replaces a session, or returns null if the tenant has too many. Must be called on the
   * network thread.
   */
  synchronized @Nullable ShareSession open(RequestContext context, ShareSession.Id id) {
    Entry previous = sessions.get(id);
    String tenant = previous == null ? context.tenant() : previous.session().tenant;
    if (previous == null && !count.tryAcquire(tenant, 1)) {
      return null;
    }
    OfConnection connection =
        context.attachment() instanceof OfConnection present ? present : new OfConnection();
    context.attach(connection);
    ShareSession session =
        new ShareSession(
            id, tenant, context.clientId(), service, partitionBytes, clock.monotonicNanos());
    if (previous != null) {
      previous.connection().opened.remove(previous.session());
      if (previous.connection().equals(connection)) {
        previous.session().handOverTo(session);
      } else {
        // The client has given up its old connection, and with it any response that it missed.
        previous.session().close(FailureCause.DISCONNECTED);
      }
    }
    connection.opened.add(session);
    sessions.put(id, new Entry(session, connection));
    return session;
  }

  /** Returns why {@link #open} has rejected a client. */
  String rejection(RequestContext context) {
    return "The session cannot be opened: %s. Raise group.share.max.share.sessions."
        .formatted(count.rejection(context.tenant()));
  }

  /** Returns the session of a request that does not open one, and consumes the request's epoch. */
  ShareSession resume(ShareSession.Id id, int epoch) {
    Entry entry = sessions.get(id);
    if (entry == null) {
      throw Errors.SHARE_SESSION_NOT_FOUND.exception();
    }
    if (epoch != ShareSession.FINAL_EPOCH) {
      entry.session().advance(epoch);
    }
    return entry.session();
  }

  /** Ends a session; see {@link ShareSession#close}. */
  synchronized void close(ShareSession session, @Nullable FailureCause cause) {
    Entry entry = sessions.get(session.id);
    if (entry != null && entry.session().equals(session)) {
      sessions.remove(session.id);
      count.release(session.tenant, 1);
      entry.connection().opened.remove(session);
      session.close(cause);
    }
  }

  /** Ends the sessions of members that the group coordinator has removed as unresponsive. */
  void expire(ReleaseLocks expiry) {
    Set<String> memberIds = ClientKeys.setOf(expiry.memberIds());
    sessions.forEach((id, entry) -> {
      if (id.groupId().equals(expiry.groupId()) && memberIds.contains(id.memberId())) {
        close(entry.session(), FailureCause.TIMED_OUT);
      }
    });
  }

  /**
   * Keeps the connection of a session open for the duration of the locks that it has just taken.
   */
  void onLocked(ShareSession session, int lockDurationMs) {
    session.onLocked(clock.monotonicNanos() + Durations.toNanos(lockDurationMs));
  }

  /** The sessions that one connection has opened. */
  private final class OfConnection implements ConnectionContext.Attachment {

    final Set<ShareSession> opened = ConcurrentHashMap.newKeySet();

    @Override
    public void connectionClosed() {
      opened.forEach(session -> close(session, FailureCause.DISCONNECTED));
    }

    @Override
    public boolean preventsIdleTimeout() {
      return opened.stream().anyMatch(session -> session.mayHoldLocks(clock.monotonicNanos()));
    }
  }
}
