package io.milena.share.group.api;

import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.Caller;
import io.milena.share.group.ShareRequest;
import io.milena.share.state.ShareStateStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** The base of the handlers that pass requests to a share group on its coordinator. */
public abstract class ShareGroupHandler implements ApiHandler {

  final MetadataService metadata;
  private final GroupCoordinator coordinator;
  private final ApiKeys api;
  private final short minVersion;
  private final short maxVersion;

  ShareGroupHandler(
      ApiKeys api,
      int minVersion,
      int maxVersion,
      GroupCoordinator coordinator,
      MetadataService metadata) {
    this.api = api;
    this.minVersion = (short) minVersion;
    this.maxVersion = (short) maxVersion;
    this.coordinator = coordinator;
    this.metadata = metadata;
  }

  /** Returns the handlers for the membership and the offsets of share groups. */
  public static List<ApiHandler> all(
      GroupCoordinator coordinator,
      MetadataService metadata,
      ShareStateStore store,
      LeaderOffsets offsets) {
    return List.of(
        new ShareGroupHeartbeatHandler(coordinator, metadata),
        new ShareGroupDescribeHandler(coordinator, metadata),
        new DescribeShareGroupOffsetsHandler(coordinator, metadata, store, offsets),
        new AlterShareGroupOffsetsHandler(coordinator, metadata),
        new DeleteShareGroupOffsetsHandler(coordinator, metadata));
  }

  @Override
  public final ApiKeys api() {
    return api;
  }

  @Override
  public final short minVersion() {
    return minVersion;
  }

  @Override
  public final short maxVersion() {
    return maxVersion;
  }

  /**
   * Returns the error response if share groups are disabled or the caller may not perform the
   * operation on the group, and otherwise null.
   */
  final <R extends Message> @Nullable R rejection(
      Caller caller, AclOperation operation, ShareRequest<R> request) {
    Errors error = caller.check(operation, ResourceType.GROUP, request.groupId());
    if (error != Errors.NONE) {
      return request.errorResponse(error, error.message());
    }
    if (!ClusterFeatures.isEnabled(metadata.image(), ClusterFeatures.SHARE_VERSION)) {
      return request.errorResponse(Errors.UNSUPPORTED_VERSION);
    }
    return null;
  }

  /** Passes a request to its group unless {@link #rejection} applies or the group ID is empty. */
  final <R extends Message> CompletableFuture<R> submit(
      Caller caller, AclOperation operation, ShareRequest<R> request) {
    R rejection = rejection(caller, operation, request);
    if (rejection == null && request.groupId().isEmpty()) {
      rejection = request.errorResponse(Errors.INVALID_GROUP_ID, "The group ID must not be empty.");
    }
    return rejection == null
        ? submit(caller, request)
        : CompletableFuture.completedFuture(rejection);
  }

  final <R extends Message> CompletableFuture<R> submit(Caller caller, ShareRequest<R> request) {
    return coordinator.submit(caller.tenant(), request).toCompletableFuture();
  }
}
