package io.milena.share.group.api;

import io.milena.broker.AuditLog;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.common.notation.Excerpts;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.RequestContext;
import io.milena.share.group.ShareRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles AlterShareGroupOffsets, which sets the start offsets of an empty share group and discards
 * the delivery state of those partitions. It creates the group if necessary.
 */
final class AlterShareGroupOffsetsHandler extends ShareGroupHandler {

  AlterShareGroupOffsetsHandler(GroupCoordinator coordinator, MetadataService metadata) {
    super(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, 0, 0, coordinator, metadata);
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    AlterShareGroupOffsetsRequestData data = (AlterShareGroupOffsetsRequestData) message;
    Map<TopicIdPartition, Long> valid = new LinkedHashMap<>();
    List<AlterShareGroupOffsetsResponseTopic> results = new ArrayList<>();
    data.topics().forEach(topic -> results.add(validate(context, topic, valid)));
    return submit(context, AclOperation.READ, new ShareRequest.ResetOffsets(data.groupId(), valid))
        .thenApply(response -> {
          // A request without valid partitions does not create the group, so it may not find it.
          if (response.errorCode() == Errors.NONE.code()
              || (valid.isEmpty() && response.errorCode() == Errors.GROUP_ID_NOT_FOUND.code())) {
            response.setErrorCode(Errors.NONE.code()).setErrorMessage(null);
            KeyedLists.addAll(response.responses(), results);
            AuditLog.changed(
                context,
                "reset offsets of share group " + Excerpts.quote(data.groupId()),
                valid.entrySet().stream()
                    .map(it -> it.getKey().topicPartition() + " to " + it.getValue())
                    .toList());
          }
          return response;
        });
  }

  /** Adds a topic's valid partitions to a map, and returns its result if the reset succeeds. */
  private AlterShareGroupOffsetsResponseTopic validate(
      RequestContext context,
      AlterShareGroupOffsetsRequestTopic requested,
      Map<TopicIdPartition, Long> valid) {
    var result = new AlterShareGroupOffsetsResponseTopic().setTopicName(requested.topicName());
    Errors denial = context.check(AclOperation.READ, ResourceType.TOPIC, requested.topicName());
    TopicImage topic = denial == Errors.NONE ? metadata.image().topic(requested.topicName()) : null;
    if (topic != null) {
      result.setTopicId(topic.id());
    }
    for (var partition : requested.partitions()) {
      int index = partition.partitionIndex();
      var entry = new AlterShareGroupOffsetsResponsePartition().setPartitionIndex(index);
      result.partitions().add(entry);
      if (topic == null || !topic.has(index)) {
        Errors error = denial == Errors.NONE ? Errors.UNKNOWN_TOPIC_OR_PARTITION : denial;
        entry.setErrorCode(error.code()).setErrorMessage(error.message());
      } else if (partition.startOffset() < 0) {
        entry
            .setErrorCode(Errors.INVALID_REQUEST.code())
            .setErrorMessage("The start offset must not be negative.");
      } else {
        valid.put(new TopicIdPartition(topic.id(), index, topic.name()), partition.startOffset());
      }
    }
    return result;
  }
}
