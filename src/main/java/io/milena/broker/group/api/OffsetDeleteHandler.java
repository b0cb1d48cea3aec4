package io.milena.broker.group.api;

import io.milena.broker.AuditLog;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.common.notation.Excerpts;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopicCollection;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles OffsetDelete, which deletes committed offsets of topics that the group is not subscribed
 * to (KIP-496).
 */
public final class OffsetDeleteHandler implements ApiHandler {

  private final GroupCoordinator coordinator;
  private final MetadataService metadata;

  public OffsetDeleteHandler(GroupCoordinator coordinator, MetadataService metadata) {
    this.coordinator = coordinator;
    this.metadata = metadata;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.OFFSET_DELETE;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 0;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    OffsetDeleteRequestData data = (OffsetDeleteRequestData) message;
    context.require(AclOperation.DELETE, ResourceType.GROUP, data.groupId());
    if (data.groupId().isEmpty()) {
      throw Errors.INVALID_GROUP_ID.exception();
    }
    MetadataImage image = metadata.image();
    OffsetDeleteRequestTopicCollection known = new OffsetDeleteRequestTopicCollection();
    Function<String, OffsetDeleteRequestTopic> topics =
        KeyedLists.byKey(known, name -> new OffsetDeleteRequestTopic().setName(name));
    for (OffsetDeleteRequestTopic topic : data.topics()) {
      for (OffsetDeleteRequestPartition partition : topic.partitions()) {
        if (check(context, image, topic, partition) == Errors.NONE) {
          topics.apply(topic.name()).partitions().add(partition);
        }
      }
    }
    OffsetDeleteRequestData checked =
        new OffsetDeleteRequestData().setGroupId(data.groupId()).setTopics(known);
    return coordinator
        .submit(context.tenant(), new GroupRequest.DeleteOffsets(checked))
        .thenApply(response -> {
          if (response.errorCode() == Errors.NONE.code()) {
            AuditLog.changed(
                context,
                "deleted offsets of group " + Excerpts.quote(data.groupId()),
                deleted(response));
            addRejected(context, image, data, response);
          }
          return response;
        });
  }

  private static List<TopicPartition> deleted(OffsetDeleteResponseData response) {
    return response.topics().stream()
        .flatMap(topic ->
            topic.partitions().stream()
                .filter(partition -> partition.errorCode() == Errors.NONE.code())
                .map(partition -> new TopicPartition(topic.name(), partition.partitionIndex())))
        .toList();
  }

  private static Errors check(
      RequestContext context,
      MetadataImage image,
      OffsetDeleteRequestTopic topic,
      OffsetDeleteRequestPartition partition) {
    Errors error = context.check(AclOperation.READ, ResourceType.TOPIC, topic.name());
    TopicImage found = image.topic(topic.name());
    return error != Errors.NONE || (found != null && found.has(partition.partitionIndex()))
        ? error
        : Errors.UNKNOWN_TOPIC_OR_PARTITION;
  }

  private static void addRejected(
      RequestContext context,
      MetadataImage image,
      OffsetDeleteRequestData request,
      OffsetDeleteResponseData response) {
    Map<String, OffsetDeleteResponseTopic> results = new HashMap<>();
    response.topics().forEach(topic -> results.put(topic.name(), topic));
    for (OffsetDeleteRequestTopic topic : request.topics()) {
      for (OffsetDeleteRequestPartition partition : topic.partitions()) {
        Errors error = check(context, image, topic, partition);
        if (error == Errors.NONE) {
          continue;
        }
        OffsetDeleteResponseTopic result =
            results.computeIfAbsent(
                topic.name(),
                name ->
                    KeyedLists.add(
                        response.topics(), new OffsetDeleteResponseTopic().setName(name)));
        KeyedLists.add(
            result.partitions(),
            new OffsetDeleteResponsePartition()
                .setPartitionIndex(partition.partitionIndex())
                .setErrorCode(error.code()));
      }
    }
  }
}
