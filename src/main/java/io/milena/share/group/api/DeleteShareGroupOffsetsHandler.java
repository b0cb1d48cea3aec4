package io.milena.share.group.api;

import io.milena.broker.AuditLog;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.common.notation.Excerpts;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.RequestContext;
import io.milena.share.group.ShareRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles DeleteShareGroupOffsets, which deletes an empty share group's state for entire topics.
 */
final class DeleteShareGroupOffsetsHandler extends ShareGroupHandler {

  DeleteShareGroupOffsetsHandler(GroupCoordinator coordinator, MetadataService metadata) {
    super(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, 0, 0, coordinator, metadata);
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    DeleteShareGroupOffsetsRequestData data = (DeleteShareGroupOffsetsRequestData) message;
    Map<Uuid, String> valid = new LinkedHashMap<>();
    List<DeleteShareGroupOffsetsResponseTopic> rejected = new ArrayList<>();
    for (var requested : data.topics()) {
      Errors denial = context.check(AclOperation.READ, ResourceType.TOPIC, requested.topicName());
      TopicImage topic = metadata.image().topic(requested.topicName());
      if (denial == Errors.NONE && topic != null) {
        valid.put(topic.id(), topic.name());
      } else {
        Errors error = denial == Errors.NONE ? Errors.UNKNOWN_TOPIC_OR_PARTITION : denial;
        rejected.add(
            new DeleteShareGroupOffsetsResponseTopic()
                .setTopicName(requested.topicName())
                .setErrorCode(error.code())
                .setErrorMessage(error.message()));
      }
    }
    return submit(
            context, AclOperation.DELETE, new ShareRequest.DeleteOffsets(data.groupId(), valid))
        .thenApply(response -> {
          AuditLog.changed(
              context,
              "deleted offsets of share group " + Excerpts.quote(data.groupId()),
              response.responses().stream()
                  .filter(topic -> topic.errorCode() == Errors.NONE.code())
                  .map(DeleteShareGroupOffsetsResponseTopic::topicName)
                  .toList());
          if (response.errorCode() != Errors.GROUP_AUTHORIZATION_FAILED.code()) {
            response.responses().addAll(rejected);
          }
          return response;
        });
  }
}
