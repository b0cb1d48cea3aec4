package io.milena.broker.group.api;

import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ApiHandler;
import java.util.List;

/** Creates the handlers of the group APIs. */
public final class GroupHandlers {

  private GroupHandlers() {}

  /** Returns the handlers of classic and consumer groups, except FindCoordinator. */
  public static List<ApiHandler> all(GroupCoordinator coordinator, MetadataService metadata) {
    return List.of(
        new JoinGroupHandler(coordinator),
        new SyncGroupHandler(coordinator),
        new HeartbeatHandler(coordinator),
        new LeaveGroupHandler(coordinator),
        new ConsumerGroupHeartbeatHandler(coordinator, metadata),
        new ConsumerGroupDescribeHandler(coordinator, metadata),
        new OffsetCommitHandler(coordinator, new OffsetCommits(metadata)),
        new OffsetFetchHandler(coordinator, metadata),
        new OffsetDeleteHandler(coordinator, metadata),
        new DescribeGroupsHandler(coordinator),
        new ListGroupsHandler(coordinator),
        new DeleteGroupsHandler(coordinator));
  }

  /**
   * Returns the handlers of streams groups.
   *
   * @param createTopics the handler of CreateTopics, which creates the groups' internal topics
   */
  public static List<ApiHandler> streams(
      GroupCoordinator coordinator, MetadataService metadata, ApiHandler createTopics) {
    return List.of(
        new StreamsGroupHeartbeatHandler(coordinator, metadata, createTopics),
        new StreamsGroupDescribeHandler(coordinator, metadata));
  }
}
