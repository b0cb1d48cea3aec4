package io.milena.broker.topics;

import io.milena.broker.AuditLog;
import io.milena.broker.Stages;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.TopicReference;
import io.milena.metadata.command.MetadataReply.TopicDeleted;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Handles DeleteTopics, by name or by ID (KIP-516). The metadata quorum accepts or rejects each
 * topic independently.
 */
public final class DeleteTopicsHandler implements ApiHandler {

  private static final short FIRST_VERSION_WITH_DELETION_DISABLED = 3;
  private static final short FIRST_VERSION_WITH_TOPIC_IDS = 6;
  private static final int STRICT_QUOTAS_SINCE = 5;

  private final MetadataService metadata;

  public DeleteTopicsHandler(MetadataService metadata) {
    this.metadata = metadata;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.DELETE_TOPICS;
  }

  @Override
  public short minVersion() {
    return 1;
  }

  @Override
  public short maxVersion() {
    return 6;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    DeleteTopicsRequestData request = (DeleteTopicsRequestData) message;
    boolean mayDeleteAny = context.allowsOnCluster(AclOperation.DELETE);
    List<TopicReference> requested = new ArrayList<>();
    List<DeletableTopicResult> rejected = new ArrayList<>();
    for (TopicReference topic : references(context.apiVersion(), request)) {
      DeletableTopicResult rejection = mayDeleteAny ? null : errorResult(context, topic);
      if (rejection == null) {
        rejection = quotaErrorResult(context, topic);
      }
      if (rejection == null) {
        requested.add(topic);
      } else {
        rejected.add(rejection);
      }
    }
    return delete(context, request, requested)
        .thenApply(response -> {
          KeyedLists.addAll(response.responses(), rejected);
          return response;
        });
  }

  /**
   * Returns the error for a topic that the client may not delete, revealing only what the client
   * may describe. Returns null if deletion is authorized or the metadata quorum will reject it
   * anyway.
   */
  private @Nullable DeletableTopicResult errorResult(RequestContext context, TopicReference topic) {
    if (topic.name().isPresent() == topic.id().isPresent()) {
      return null;
    }
    TopicImage found = find(topic);
    if (found == null && topic.name().isEmpty()) {
      // The metadata leader may already know this ID, under a name that the client is not
      // authorized for.
      return errorResult(topic.name(), topic.id(), Errors.UNKNOWN_TOPIC_ID);
    }
    String name = found == null ? topic.name().orElseThrow() : found.name();
    if (context.check(AclOperation.DELETE, ResourceType.TOPIC, name) == Errors.NONE) {
      return null;
    }
    if (!context.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, name)) {
      return errorResult(topic.name(), topic.id(), Errors.TOPIC_AUTHORIZATION_FAILED);
    }
    return errorResult(
        Optional.of(name),
        topic.id(),
        found == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.TOPIC_AUTHORIZATION_FAILED);
  }

  private @Nullable DeletableTopicResult quotaErrorResult(
      RequestContext context, TopicReference topic) {
    TopicImage found = topic.name().isPresent() == topic.id().isPresent() ? null : find(topic);
    return found == null
            || context.countMutations(found.partitions().size(), STRICT_QUOTAS_SINCE) == Errors.NONE
        ? null
        : errorResult(Optional.of(found.name()), topic.id(), Errors.THROTTLING_QUOTA_EXCEEDED);
  }

  private @Nullable TopicImage find(TopicReference topic) {
    MetadataImage image = metadata.image();
    return topic.name().isPresent()
        ? image.topic(topic.name().get())
        : image.topic(topic.id().orElseThrow());
  }

  private static DeletableTopicResult errorResult(
      Optional<String> name, Optional<Uuid> id, Errors error) {
    return result(name, id, error, error.message());
  }

  private CompletionStage<DeleteTopicsResponseData> delete(
      RequestContext context, DeleteTopicsRequestData request, List<TopicReference> requested) {
    short version = context.apiVersion();
    if (requested.isEmpty()) {
      return CompletableFuture.completedStage(new DeleteTopicsResponseData());
    }
    if (request.timeoutMs() <= 0) {
      // As in Kafka, a request without a positive timeout fails and changes nothing.
      return CompletableFuture.completedStage(
          rejectAll(
              requested,
              Errors.REQUEST_TIMED_OUT,
              "The request timeout of "
                  + request.timeoutMs()
                  + " ms is not positive, so nothing was deleted."));
    }
    CompletionStage<DeleteTopicsResponseData> decided =
        metadata
            .submit(context.tenant(), new MetadataCommand.DeleteTopics(requested))
            .handle((reply, failure) -> {
              if (failure != null) {
                return rejectAll(requested, Stages.errorOf(failure), Stages.reasonOf(failure));
              }
              AuditLog.changed(
                  context,
                  "deleted topics",
                  reply.topics().stream()
                      .filter(topic -> topic.error() == Errors.NONE)
                      .flatMap(topic -> topic.name().stream())
                      .toList());
              return response(version, reply.topics());
            });
    return Stages.within(
        context,
        request.timeoutMs(),
        decided,
        () -> rejectAll(requested, Errors.REQUEST_TIMED_OUT, Stages.TIMED_OUT));
  }

  private static List<TopicReference> references(short version, DeleteTopicsRequestData request) {
    List<TopicReference> references = new ArrayList<>();
    if (version < FIRST_VERSION_WITH_TOPIC_IDS) {
      for (String name : request.topicNames()) {
        references.add(new TopicReference(Optional.of(name), Optional.empty()));
      }
      return references;
    }
    for (DeleteTopicState topic : request.topics()) {
      Optional<Uuid> id = Optional.of(topic.topicId()).filter(each -> !each.equals(Uuid.ZERO_UUID));
      references.add(new TopicReference(Optional.ofNullable(topic.name()), id));
    }
    return references;
  }

  private static DeleteTopicsResponseData response(short version, List<TopicDeleted> topics) {
    DeleteTopicsResponseData response = new DeleteTopicsResponseData();
    Set<TopicDeleted> reported =
        new TreeSet<>(
            Comparator.comparing((TopicDeleted it) -> new TopicReference(it.name(), it.topicId()))
                .thenComparing(TopicDeleted::error)
                .thenComparing(TopicDeleted::message));
    for (TopicDeleted topic : topics) {
      // A topic that appears twice in the request appears once in the response.
      if (reported.add(topic)) {
        Errors error =
            topic.error() == Errors.TOPIC_DELETION_DISABLED
                    && version < FIRST_VERSION_WITH_DELETION_DISABLED
                ? Errors.INVALID_REQUEST
                : topic.error();
        KeyedLists.add(
            response.responses(), result(topic.name(), topic.topicId(), error, topic.message()));
      }
    }
    return response;
  }

  private static DeleteTopicsResponseData rejectAll(
      List<TopicReference> requested, Errors error, String reason) {
    DeleteTopicsResponseData response = new DeleteTopicsResponseData();
    for (TopicReference topic : requested) {
      KeyedLists.add(response.responses(), result(topic.name(), topic.id(), error, reason));
    }
    return response;
  }

  private static DeletableTopicResult result(
      Optional<String> name, Optional<Uuid> id, Errors error, String message) {
    return new DeletableTopicResult()
        .setName(name.orElse(null))
        .setTopicId(id.orElse(Uuid.ZERO_UUID))
        .setErrorCode(error.code())
        .setErrorMessage(Stages.messageOf(error, message));
  }
}
