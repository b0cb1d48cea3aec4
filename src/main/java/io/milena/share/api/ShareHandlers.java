package io.milena.share.api;

import io.milena.broker.LeaderLookup;
import io.milena.common.Clock;
import io.milena.common.budget.SharedBudget;
import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.network.handler.ApiHandler;
import io.milena.share.actor.SharePartitions;
import java.util.List;

/** Creates the handlers of ShareFetch and ShareAcknowledge, which share the node's sessions. */
public final class ShareHandlers {

  private ShareHandlers() {}

  /**
   * Returns the handlers.
   *
   * @param sessionsMax the node's {@code group.share.max.share.sessions}
   * @param fetchBytesMax the node's {@code fetch.max.bytes}
   * @param sessionBytes the heap for the partitions of share sessions
   */
  public static List<ApiHandler> all(
      LeaderLookup lookup,
      SharePartitions partitions,
      ExpiredMembers expiredMembers,
      GroupConfigLookup configs,
      int sessionsMax,
      int fetchBytesMax,
      SharedBudget sessionBytes,
      Clock clock) {
    ShareSessions sessions = new ShareSessions(partitions, sessionsMax, sessionBytes, clock);
    expiredMembers.onExpiry(sessions::expire);
    ShareAccess access = new ShareAccess(lookup, partitions, sessions, configs);
    return List.of(
        new ShareFetchHandler(access, fetchBytesMax), new ShareAcknowledgeHandler(access));
  }
}
