package io.milena.broker.nodes;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Responds with UNSUPPORTED_VERSION to an API that is not implemented, instead of closing the
 * connection. As in Kafka, a missing permission takes precedence. ApiVersions must not list it.
 */
public record RejectedApiHandler(ApiKeys api) implements ApiHandler {

  /** Returns the handlers for Kafka's share coordinator and for topology descriptions. */
  public static List<RejectedApiHandler> all() {
    return Stream.of(
            ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE,
            ApiKeys.WRITE_SHARE_GROUP_STATE,
            ApiKeys.DELETE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY,
            ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE)
        .map(RejectedApiHandler::new)
        .toList();
  }

  @Override
  public short minVersion() {
    return api.oldestVersion();
  }

  @Override
  public short maxVersion() {
    return api.latestVersion(false);
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    if (message instanceof StreamsGroupTopologyDescriptionUpdateRequestData request) {
      context.require(AclOperation.READ, ResourceType.GROUP, request.groupId());
      return CompletableFuture.completedFuture(
          new StreamsGroupTopologyDescriptionUpdateResponseData()
              .setErrorCode(Errors.UNSUPPORTED_VERSION.code())
              .setErrorMessage(
                  "The broker has no streams group topology description plugin configured."));
    }
    context.requireOnCluster(AclOperation.CLUSTER_ACTION);
    throw Errors.UNSUPPORTED_VERSION.exception(
        "Only nodes can access share state. Use the APIs for the offsets of share groups.");
  }
}
