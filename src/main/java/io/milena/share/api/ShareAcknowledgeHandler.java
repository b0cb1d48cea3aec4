package io.milena.share.api;

import io.milena.broker.LeaderLookup;
import io.milena.common.protocol.KeyedLists;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import io.milena.share.SharePartitionKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.PartitionData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Handles ShareAcknowledge. It responds when the acknowledgements are replicated. */
final class ShareAcknowledgeHandler implements ApiHandler {

  private final ShareAccess access;

  ShareAcknowledgeHandler(ShareAccess access) {
    this.access = access;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.SHARE_ACKNOWLEDGE;
  }

  @Override
  public short minVersion() {
    return 1;
  }

  @Override
  public short maxVersion() {
    return 2;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    ShareAcknowledgeRequestData request = (ShareAcknowledgeRequestData) message;
    access.requireEnabled();
    ShareSession.Id id = ShareSessions.idOf(context, request.groupId(), request.memberId());
    if (request.shareSessionEpoch() == ShareSession.INITIAL_EPOCH) {
      throw Errors.INVALID_SHARE_SESSION_EPOCH.exception(
          "Only ShareFetch can open a share session.");
    }
    ShareSession session = access.sessions().resume(id, request.shareSessionEpoch());
    Map<SharePartitionKey, CompletableFuture<ApiError>> results = new LinkedHashMap<>();
    for (AcknowledgeTopic topic : request.topics()) {
      for (AcknowledgePartition partition : topic.partitions()) {
        SharePartitionKey key =
            new SharePartitionKey(id.groupId(), topic.topicId(), partition.partitionIndex());
        List<AcknowledgementBatch> batches =
            partition.acknowledgementBatches().stream()
                .map(batch ->
                    new AcknowledgementBatch(
                        batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))
                .toList();
        results.put(key, access.acknowledge(context, session, key, batches, request.isRenewAck()));
      }
    }
    if (request.shareSessionEpoch() == ShareSession.FINAL_EPOCH) {
      access.sessions().close(session, session.causeOfClose());
    }
    return CompletableFuture.allOf(results.values().toArray(CompletableFuture[]::new))
        .thenApply(_ -> {
          ShareAcknowledgeResponseData response =
              new ShareAcknowledgeResponseData()
                  .setAcquisitionLockTimeoutMs(
                      context.apiVersion() >= 2 ? access.lockDurationMs(session) : 0);
          Function<Uuid, ShareAcknowledgeTopicResponse> topics =
              KeyedLists.byKey(
                  response.responses(),
                  topicId -> new ShareAcknowledgeTopicResponse().setTopicId(topicId));
          results.forEach((key, result) ->
              topics
                  .apply(key.topicId())
                  .partitions()
                  .add(toPartition(context, response, key, result.join())));
          return response;
        });
  }

  /** Returns the result of a partition, and adds the address of a new leader to the response. */
  private PartitionData toPartition(
      RequestContext context,
      ShareAcknowledgeResponseData response,
      SharePartitionKey key,
      ApiError error) {
    PartitionData data =
        new PartitionData()
            .setPartitionIndex(key.partition())
            .setErrorCode(error.error().code())
            .setErrorMessage(error.message());
    if (error.is(Errors.NOT_LEADER_OR_FOLLOWER)) {
      ShareAccess.Leader leader = access.leader(context, key);
      data.currentLeader().setLeaderId(leader.id()).setLeaderEpoch(leader.epoch());
      LeaderLookup.Address address = leader.address();
      if (address != null && response.nodeEndpoints().find(leader.id()) == null) {
        response
            .nodeEndpoints()
            .add(
                new NodeEndpoint()
                    .setNodeId(leader.id())
                    .setHost(address.host())
                    .setPort(address.port())
                    .setRack(address.rack()));
      }
    }
    return data;
  }
}
