package io.milena.share.api;

import io.milena.broker.LeaderLookup;
import io.milena.common.protocol.KeyedLists;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.SharePartitionKey;
import io.milena.share.actor.Delivery;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Handles ShareFetch. It applies the request's acknowledgements, and acquires records with a {@link
 * SharePoll} while they are replicated. It responds when both are complete.
 */
final class ShareFetchHandler implements ApiHandler {

  private static final byte RECORD_LIMIT_MODE = 1;

  /** The longest delay before a request is rejected because the node has too many sessions. */
  private static final int REJECTION_DELAY_MS_MAX = 5_000;

  private final ShareAccess access;
  private final int maxBytes;

  ShareFetchHandler(ShareAccess access, int maxBytes) {
    this.access = access;
    this.maxBytes = maxBytes;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.SHARE_FETCH;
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
    ShareFetchRequestData request = (ShareFetchRequestData) message;
    access.requireEnabled();
    ShareSession.Id id = ShareSessions.idOf(context, request.groupId(), request.memberId());
    Map<SharePartitionKey, List<AcknowledgementBatch>> requested = partitionsOf(id, request);
    int epoch = request.shareSessionEpoch();
    if (epoch == ShareSession.INITIAL_EPOCH
        && !requested.values().stream().allMatch(List::isEmpty)) {
      throw Errors.INVALID_REQUEST.exception(
          "A request that opens a share session cannot acknowledge records.");
    }
    ShareSession session =
        epoch == ShareSession.INITIAL_EPOCH
            ? access.sessions().open(context, id)
            : access.sessions().resume(id, epoch);
    if (session == null) {
      return rejectLater(context, request);
    }
    List<SharePartitionKey> fetched =
        epoch == ShareSession.FINAL_EPOCH
            ? List.of()
            : session.update(requested.keySet(), forgotten(id, request));
    Map<SharePartitionKey, CompletableFuture<ApiError>> acknowledged = new HashMap<>();
    requested.forEach((key, batches) -> {
      if (!batches.isEmpty()) {
        acknowledged.put(
            key, access.acknowledge(context, session, key, batches, request.isRenewAck()));
      }
    });
    if (epoch == ShareSession.FINAL_EPOCH) {
      access.sessions().close(session, session.causeOfClose());
    }
    AcquireLimits limits =
        AcquireLimits.of(
                request.isRenewAck() ? 0 : request.maxRecords(),
                Math.min(Math.min(request.maxBytes(), maxBytes), context.fetchBytesMax()),
                request.shareAcquireMode() == RECORD_LIMIT_MODE)
            .withRangeSize(request.batchSize());
    return new SharePoll(access, context, session, fetched, limits, request.minBytes())
        .start(request.maxWaitMs())
        .thenCombine(
            CompletableFuture.allOf(acknowledged.values().toArray(CompletableFuture[]::new)),
            (polled, _) -> respond(context, session, requested.keySet(), acknowledged, polled));
  }

  private static Map<SharePartitionKey, List<AcknowledgementBatch>> partitionsOf(
      ShareSession.Id id, ShareFetchRequestData request) {
    Map<SharePartitionKey, List<AcknowledgementBatch>> partitions = new LinkedHashMap<>();
    for (FetchTopic topic : request.topics()) {
      for (FetchPartition partition : topic.partitions()) {
        List<AcknowledgementBatch> batches =
            partitions.computeIfAbsent(
                new SharePartitionKey(id.groupId(), topic.topicId(), partition.partitionIndex()),
                _ -> new ArrayList<>());
        partition
            .acknowledgementBatches()
            .forEach(batch ->
                batches.add(
                    new AcknowledgementBatch(
                        batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes())));
      }
    }
    return partitions;
  }

  private static List<SharePartitionKey> forgotten(
      ShareSession.Id id, ShareFetchRequestData request) {
    List<SharePartitionKey> keys = new ArrayList<>();
    for (ForgottenTopic topic : request.forgottenTopicsData()) {
      topic
          .partitions()
          .forEach(partition ->
              keys.add(new SharePartitionKey(id.groupId(), topic.topicId(), partition)));
    }
    return keys;
  }

  /** Delays the rejection, because clients retry at once. */
  private CompletionStage<ShareFetchResponseData> rejectLater(
      RequestContext context, ShareFetchRequestData request) {
    ShareFetchResponseData response =
        new ShareFetchResponseData()
            .setErrorCode(Errors.SHARE_SESSION_LIMIT_REACHED.code())
            .setErrorMessage(access.sessions().rejection(context));
    CompletableFuture<ShareFetchResponseData> result = new CompletableFuture<>();
    context.schedule(
        Math.clamp(request.maxWaitMs(), 0, REJECTION_DELAY_MS_MAX),
        () -> result.complete(response));
    return result;
  }

  /** The response lists the partitions of the request, and those with records or an error. */
  private ShareFetchResponseData respond(
      RequestContext context,
      ShareSession session,
      Set<SharePartitionKey> requested,
      Map<SharePartitionKey, CompletableFuture<ApiError>> acknowledged,
      SharePoll.Result polled) {
    int lockDurationMs = access.lockDurationMs(session);
    if (!polled.deliveries().isEmpty()) {
      access.sessions().onLocked(session, lockDurationMs);
    }
    ShareFetchResponseData response =
        new ShareFetchResponseData().setAcquisitionLockTimeoutMs(lockDurationMs);
    Set<SharePartitionKey> keys = new LinkedHashSet<>(requested);
    keys.addAll(polled.deliveries().keySet());
    keys.addAll(polled.errors().keySet());
    Function<Uuid, ShareFetchableTopicResponse> topics =
        KeyedLists.byKey(
            response.responses(), topicId -> new ShareFetchableTopicResponse().setTopicId(topicId));
    for (SharePartitionKey key : keys) {
      ApiError error = polled.errors().getOrDefault(key, ApiError.NONE);
      CompletableFuture<ApiError> acknowledgement = acknowledged.get(key);
      ApiError acknowledgeError = acknowledgement == null ? ApiError.NONE : acknowledgement.join();
      PartitionData data =
          withRecords(polled.deliveries().get(key))
              .setPartitionIndex(key.partition())
              .setErrorCode(error.error().code())
              .setErrorMessage(error.message())
              .setAcknowledgeErrorCode(acknowledgeError.error().code())
              .setAcknowledgeErrorMessage(acknowledgeError.message());
      if (error.is(Errors.NOT_LEADER_OR_FOLLOWER)
          || acknowledgeError.is(Errors.NOT_LEADER_OR_FOLLOWER)) {
        addLeader(access.leader(context, key), data, response);
      }
      topics.apply(key.topicId()).partitions().add(data);
    }
    return response;
  }

  private static PartitionData withRecords(@Nullable Delivery delivery) {
    PartitionData data =
        new PartitionData().setRecords(delivery == null ? MemoryRecords.EMPTY : delivery.records());
    for (AcquiredRange range : delivery == null ? List.<AcquiredRange>of() : delivery.ranges()) {
      data.acquiredRecords()
          .add(
              new AcquiredRecords()
                  .setFirstOffset(range.firstOffset())
                  .setLastOffset(range.lastOffset())
                  .setDeliveryCount((short) range.deliveryCount()));
    }
    return data;
  }

  private static void addLeader(
      ShareAccess.Leader leader, PartitionData data, ShareFetchResponseData response) {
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
}
