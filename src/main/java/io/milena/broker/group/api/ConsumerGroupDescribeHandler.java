package io.milena.broker.group.api;

import io.milena.broker.AuthorizedOperations;
import io.milena.broker.Stages;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.group.consumer.ConsumerRequest;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** Handles ConsumerGroupDescribe (KIP-848). */
final class ConsumerGroupDescribeHandler implements ApiHandler {

  private final GroupCoordinator coordinator;
  private final BooleanSupplier isEnabled;

  ConsumerGroupDescribeHandler(GroupCoordinator coordinator, BooleanSupplier isEnabled) {
    this.coordinator = coordinator;
    this.isEnabled = isEnabled;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.CONSUMER_GROUP_DESCRIBE;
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
    ConsumerGroupDescribeRequestData data = (ConsumerGroupDescribeRequestData) message;
    return Stages.all(
            data.groupIds().stream()
                .distinct()
                .map(groupId ->
                    describe(context, groupId, data.includeAuthorizedOperations())
                        .toCompletableFuture())
                .toList())
        .thenApply(groups -> new ConsumerGroupDescribeResponseData().setGroups(groups));
  }

  private CompletionStage<DescribedGroup> describe(
      RequestContext context, String groupId, boolean includesOperations) {
    ConsumerRequest.Describe request = new ConsumerRequest.Describe(groupId);
    Errors error = validate(context, groupId);
    if (error != Errors.NONE) {
      return CompletableFuture.completedFuture(request.errorResponse(error));
    }
    return coordinator
        .submit(context.tenant(), request)
        .thenApply(group -> {
          if (!mayDescribeTopics(context, group)) {
            return request
                .errorResponse(Errors.TOPIC_AUTHORIZATION_FAILED)
                .setErrorMessage(
                    "The group has described topic(s) that the client is not authorized to"
                        + " describe.");
          }
          return includesOperations && group.errorCode() == Errors.NONE.code()
              ? group.setAuthorizedOperations(AuthorizedOperations.onGroup(context, groupId))
              : group;
        });
  }

  private Errors validate(RequestContext context, String groupId) {
    if (!isEnabled.getAsBoolean()) {
      return Errors.UNSUPPORTED_VERSION; // The Admin client then sends DescribeGroups.
    }
    Errors error = context.check(AclOperation.DESCRIBE, ResourceType.GROUP, groupId);
    return error == Errors.NONE && groupId.isEmpty() ? Errors.INVALID_GROUP_ID : error;
  }

  private static boolean mayDescribeTopics(RequestContext context, DescribedGroup group) {
    return group.members().stream()
        .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
        .flatMap(assignment -> assignment.topicPartitions().stream())
        .map(topic -> topic.topicName())
        .distinct()
        .allMatch(topic ->
            context.check(AclOperation.DESCRIBE, ResourceType.TOPIC, topic) == Errors.NONE);
  }
}
