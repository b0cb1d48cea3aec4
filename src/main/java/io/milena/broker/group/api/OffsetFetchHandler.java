package io.milena.broker.group.api;

import io.milena.broker.Stages;
import io.milena.broker.TopicLists;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles OffsetFetch for one group or, from version 8, several (KIP-709). Topics are identified by
 * name or, from version 10, by ID (KIP-848).
 */
public final class OffsetFetchHandler implements ApiHandler {

  private static final short FIRST_VERSION_WITH_GROUP_ERROR = 2;
  private static final short FIRST_VERSION_WITH_GROUPS = 8;
  private static final short FIRST_VERSION_WITH_TOPIC_IDS = 10;
  private static final long NO_OFFSET = -1;

  private final GroupCoordinator coordinator;
  private final MetadataService metadata;

  public OffsetFetchHandler(GroupCoordinator coordinator, MetadataService metadata) {
    this.coordinator = coordinator;
    this.metadata = metadata;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.OFFSET_FETCH;
  }

  @Override
  public short minVersion() {
    return 1;
  }

  @Override
  public short maxVersion() {
    return 10;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    OffsetFetchRequestData data = (OffsetFetchRequestData) message;
    short version = context.apiVersion();
    if (version < FIRST_VERSION_WITH_GROUPS) {
      return fetch(context, singleGroup(data, version), data.requireStable(), false)
          .thenApply(group -> ofSingleGroup(data, group, version));
    }
    boolean byId = version >= FIRST_VERSION_WITH_TOPIC_IDS;
    data.groups().forEach(group -> mergeDuplicateTopics(group, byId));
    List<CompletableFuture<OffsetFetchResponseGroup>> responses = new ArrayList<>();
    for (OffsetFetchRequestGroup group : data.groups()) {
      responses.add(fetch(context, group, data.requireStable(), byId).toCompletableFuture());
    }
    return Stages.all(responses)
        .thenApply(groups -> new OffsetFetchResponseData().setGroups(groups));
  }

  private static void mergeDuplicateTopics(OffsetFetchRequestGroup group, boolean byId) {
    if (group.topics() != null) {
      group.setTopics(
          TopicLists.once(
              group.topics(),
              topic -> byId ? topic.topicId() : topic.name(),
              topic -> topic.partitionIndexes(),
              (topic, all) -> topic.setPartitionIndexes(all)));
    }
  }

  /** Returns a group's committed offsets for the topics that the client may describe. */
  private CompletionStage<OffsetFetchResponseGroup> fetch(
      RequestContext context, OffsetFetchRequestGroup group, boolean requireStable, boolean byId) {
    MetadataImage image = metadata.image();
    GroupRequest.FetchOffsets request = new GroupRequest.FetchOffsets(group, requireStable);
    Errors rejection = context.check(AclOperation.DESCRIBE, ResourceType.GROUP, group.groupId());
    if (rejection != Errors.NONE) {
      return CompletableFuture.completedFuture(request.errorResponse(rejection));
    }
    List<OffsetFetchResponseTopics> rejected = new ArrayList<>();
    if (group.topics() != null) {
      List<OffsetFetchRequestTopics> requested = new ArrayList<>();
      for (OffsetFetchRequestTopics topic : group.topics()) {
        TopicImage found = byId ? image.topic(topic.topicId()) : null;
        if (found != null) {
          topic.setName(found.name());
        }
        Errors error =
            byId && found == null
                ? Errors.UNKNOWN_TOPIC_ID
                : context.check(AclOperation.DESCRIBE, ResourceType.TOPIC, topic.name());
        if (error == Errors.NONE) {
          requested.add(topic);
        } else {
          rejected.add(errorResult(topic, error));
        }
      }
      group.setTopics(requested);
    }
    return coordinator
        .submit(context.tenant(), request)
        .thenApply(response -> {
          if (response.errorCode() != Errors.NONE.code()) {
            return response;
          }
          List<OffsetFetchResponseTopics> reported = new ArrayList<>();
          for (OffsetFetchResponseTopics topic : response.topics()) {
            if (!context.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic.name())) {
              continue;
            }
            TopicImage found = byId ? image.topic(topic.name()) : null;
            if (found != null) {
              reported.add(topic.setTopicId(found.id()));
            } else if (!byId || !topic.topicId().equals(Uuid.ZERO_UUID)) {
              reported.add(topic);
            } // A deleted topic has no ID to report its offsets under.
          }
          reported.addAll(rejected);
          return response.setTopics(reported);
        });
  }

  private static OffsetFetchResponseTopics errorResult(
      OffsetFetchRequestTopics topic, Errors error) {
    OffsetFetchResponseTopics response =
        new OffsetFetchResponseTopics().setName(topic.name()).setTopicId(topic.topicId());
    for (int partition : topic.partitionIndexes()) {
      response
          .partitions()
          .add(
              new OffsetFetchResponsePartitions()
                  .setPartitionIndex(partition)
                  .setCommittedOffset(NO_OFFSET)
                  .setMetadata("")
                  .setErrorCode(error.code()));
    }
    return response;
  }

  /**
   * Converts a single-group request. From version 2, a null topic list requests all topics; before
   * that, it is treated as empty.
   */
  private static OffsetFetchRequestGroup singleGroup(OffsetFetchRequestData data, short version) {
    OffsetFetchRequestGroup group = new OffsetFetchRequestGroup().setGroupId(data.groupId());
    if (data.topics() == null && version >= FIRST_VERSION_WITH_GROUP_ERROR) {
      return group.setTopics(null);
    }
    List<OffsetFetchRequestTopics> topics = new ArrayList<>();
    if (data.topics() != null) {
      data.topics()
          .forEach(topic ->
              topics.add(
                  new OffsetFetchRequestTopics()
                      .setName(topic.name())
                      .setPartitionIndexes(topic.partitionIndexes())));
    }
    group.setTopics(topics);
    mergeDuplicateTopics(group, false);
    return group;
  }

  /**
   * Builds a single-group response. Version 1 has no group-level error, so each requested partition
   * carries it.
   */
  private static OffsetFetchResponseData ofSingleGroup(
      OffsetFetchRequestData request, OffsetFetchResponseGroup group, short version) {
    OffsetFetchResponseData response = new OffsetFetchResponseData();
    if (group.errorCode() != Errors.NONE.code()) {
      if (version >= FIRST_VERSION_WITH_GROUP_ERROR) {
        return response.setErrorCode(group.errorCode());
      }
      request
          .topics()
          .forEach(topic -> {
            OffsetFetchResponseTopic result = new OffsetFetchResponseTopic().setName(topic.name());
            for (int partition : topic.partitionIndexes()) {
              result
                  .partitions()
                  .add(
                      new OffsetFetchResponsePartition()
                          .setPartitionIndex(partition)
                          .setCommittedOffset(NO_OFFSET)
                          .setMetadata("")
                          .setErrorCode(group.errorCode()));
            }
            response.topics().add(result);
          });
      return response;
    }
    for (OffsetFetchResponseTopics topic : group.topics()) {
      OffsetFetchResponseTopic result = new OffsetFetchResponseTopic().setName(topic.name());
      for (OffsetFetchResponsePartitions partition : topic.partitions()) {
        result
            .partitions()
            .add(
                new OffsetFetchResponsePartition()
                    .setPartitionIndex(partition.partitionIndex())
                    .setCommittedOffset(partition.committedOffset())
                    .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                    .setMetadata(partition.metadata())
                    .setErrorCode(partition.errorCode()));
      }
      response.topics().add(result);
    }
    return response;
  }
}
