package io.milena.broker.group.api;

import io.milena.broker.AuthorizedOperations;
import io.milena.broker.Stages;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.group.streams.StreamsRequest;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** Handles StreamsGroupDescribe (KIP-1071), which requires the feature {@code streams.version}. */
final class StreamsGroupDescribeHandler implements ApiHandler {

  /** Kafka also returns this status unless a plugin stores topology descriptions (KIP-1331). */
  private static final byte TOPOLOGY_DESCRIPTION_NOT_STORED = 1;

  private final GroupCoordinator coordinator;
  private final BooleanSupplier isEnabled;

  StreamsGroupDescribeHandler(GroupCoordinator coordinator, BooleanSupplier isEnabled) {
    this.isEnabled = isEnabled;
    this.coordinator = coordinator;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.STREAMS_GROUP_DESCRIBE;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 1;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    StreamsGroupDescribeRequestData data = (StreamsGroupDescribeRequestData) message;
    return Stages.all(
            data.groupIds().stream()
                .distinct()
                .map(groupId -> describe(context, groupId, data).toCompletableFuture())
                .toList())
        .thenApply(groups -> new StreamsGroupDescribeResponseData().setGroups(groups));
  }

  private CompletionStage<DescribedGroup> describe(
      RequestContext context, String groupId, StreamsGroupDescribeRequestData data) {
    if (!isEnabled.getAsBoolean()) {
      return CompletableFuture.completedFuture(
          new DescribedGroup().setGroupId(groupId).setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
    }
    StreamsRequest.Describe request = new StreamsRequest.Describe(groupId);
    Errors error = context.check(AclOperation.DESCRIBE, ResourceType.GROUP, groupId);
    if (error != Errors.NONE) {
      return CompletableFuture.completedFuture(request.errorResponse(error));
    }
    return coordinator
        .submit(context.tenant(), request)
        .thenApply(group -> {
          if (group.errorCode() != Errors.NONE.code()) {
            return group;
          }
          if (!mayDescribeTopics(context, group)) {
            return request
                .errorResponse(Errors.TOPIC_AUTHORIZATION_FAILED)
                .setErrorMessage(
                    "The described group uses topics that the client is not authorized to"
                        + " describe.");
          }
          if (data.includeTopologyDescription()) {
            group.setTopologyDescriptionStatus(TOPOLOGY_DESCRIPTION_NOT_STORED);
          }
          return data.includeAuthorizedOperations()
              ? group.setAuthorizedOperations(AuthorizedOperations.onGroup(context, groupId))
              : group;
        });
  }

  private static boolean mayDescribeTopics(RequestContext context, DescribedGroup group) {
    return group.topology().subtopologies().stream()
        .flatMap(StreamsGroupDescribeHandler::topics)
        .allMatch(topic ->
            context.check(AclOperation.DESCRIBE, ResourceType.TOPIC, topic) == Errors.NONE);
  }

  private static Stream<String> topics(Subtopology it) {
    return Stream.concat(
        Stream.of(it.sourceTopics(), it.repartitionSinkTopics()).flatMap(List::stream),
        Stream.of(it.stateChangelogTopics(), it.repartitionSourceTopics())
            .flatMap(List::stream)
            .map(TopicInfo::name));
  }
}
