package io.milena.share.group.api;

import io.milena.broker.AuthorizedOperations;
import io.milena.broker.Stages;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.RequestContext;
import io.milena.share.group.ShareRequest;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles ShareGroupDescribe, which returns the epochs, members and assignments of share groups.
 */
final class ShareGroupDescribeHandler extends ShareGroupHandler {

  ShareGroupDescribeHandler(GroupCoordinator coordinator, MetadataService metadata) {
    super(ApiKeys.SHARE_GROUP_DESCRIBE, 1, 1, coordinator, metadata);
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    ShareGroupDescribeRequestData data = (ShareGroupDescribeRequestData) message;
    List<CompletableFuture<DescribedGroup>> groups = new ArrayList<>();
    for (String groupId : new LinkedHashSet<>(data.groupIds())) {
      ShareRequest.Describe request = new ShareRequest.Describe(groupId);
      groups.add(
          submit(context, AclOperation.DESCRIBE, request)
              .thenApply(group -> {
                if (!mayDescribeTopics(context, group)) {
                  return request.errorResponse(
                      Errors.TOPIC_AUTHORIZATION_FAILED,
                      "The group uses topics that the client is not authorized to describe.");
                }
                return data.includeAuthorizedOperations() && group.errorCode() == Errors.NONE.code()
                    ? group.setAuthorizedOperations(AuthorizedOperations.onGroup(context, groupId))
                    : group;
              }));
    }
    return Stages.all(groups).thenApply(new ShareGroupDescribeResponseData()::setGroups);
  }

  private static boolean mayDescribeTopics(RequestContext context, DescribedGroup group) {
    return group.members().stream()
        .flatMap(member ->
            Stream.concat(
                member.subscribedTopicNames().stream(),
                member.assignment().topicPartitions().stream().map(topic -> topic.topicName())))
        .distinct()
        .allMatch(topic ->
            context.check(AclOperation.DESCRIBE, ResourceType.TOPIC, topic) == Errors.NONE);
  }
}
