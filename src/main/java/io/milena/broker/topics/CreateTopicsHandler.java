package io.milena.broker.topics;

import io.milena.broker.AuditLog;
import io.milena.broker.NodeIdentity;
import io.milena.broker.Stages;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataReply.TopicCreated;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.EffectiveConfig;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.pcollections.TreePMap;

/**
 * Handles CreateTopics (KIP-4, KIP-525). The metadata quorum accepts or rejects each topic
 * independently.
 */
public final class CreateTopicsHandler implements ApiHandler {

  private static final int STRICT_QUOTAS_SINCE = 6;

  private final MetadataService metadata;
  private final NodeIdentity node;

  public CreateTopicsHandler(MetadataService metadata, NodeIdentity node) {
    this.metadata = metadata;
    this.node = node;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.CREATE_TOPICS;
  }

  @Override
  public short minVersion() {
    return 2;
  }

  @Override
  public short maxVersion() {
    return 7;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    CreateTopicsRequestData request = (CreateTopicsRequestData) message;
    Map<String, CreatableTopicResult> results = new LinkedHashMap<>();
    List<NewTopic> requested = translate(context, request, results);
    if (requested.isEmpty()) {
      return CompletableFuture.completedStage(response(results));
    }
    BiFunction<Errors, String, CreateTopicsResponseData> allRejected =
        (error, reason) -> {
          Map<String, CreatableTopicResult> rejected = new LinkedHashMap<>(results);
          requested.forEach(
              topic -> rejected.put(topic.name(), errorResult(topic.name(), error, reason)));
          return response(rejected);
        };
    if (request.timeoutMs() <= 0) {
      // As in Kafka, a request without a positive timeout fails and changes nothing.
      return CompletableFuture.completedStage(
          allRejected.apply(
              Errors.REQUEST_TIMED_OUT,
              "The request timeout of "
                  + request.timeoutMs()
                  + " ms is not positive, so nothing was created."));
    }
    CompletionStage<CreateTopicsResponseData> decided =
        metadata
            .submit(
                context.tenant(),
                new MetadataCommand.CreateTopics(requested, request.validateOnly()))
            .handle((reply, failure) -> {
              if (failure != null) {
                return allRejected.apply(Stages.errorOf(failure), Stages.reasonOf(failure));
              }
              AuditLog.created(context, "created topics", reply.topics());
              Map<String, CreatableTopicResult> all = new LinkedHashMap<>(results);
              for (int i = 0; i < requested.size(); i++) {
                TopicCreated created = reply.topics().get(i);
                all.put(created.name(), result(context, requested.get(i), created));
              }
              return response(all);
            });
    return Stages.within(
        context,
        request.timeoutMs(),
        decided,
        () -> allRejected.apply(Errors.REQUEST_TIMED_OUT, Stages.TIMED_OUT));
  }

  /**
   * Returns the topics to submit to the metadata quorum, and adds an error result for each topic
   * that is rejected locally.
   */
  private List<NewTopic> translate(
      RequestContext context,
      CreateTopicsRequestData request,
      Map<String, CreatableTopicResult> rejected) {
    Set<String> seen = new HashSet<>();
    Set<String> repeated = new HashSet<>();
    for (CreatableTopic topic : request.topics()) {
      if (!seen.add(topic.name())) {
        repeated.add(topic.name());
      }
    }
    boolean mayCreateAny = context.allowsOnCluster(AclOperation.CREATE);
    List<NewTopic> requested = new ArrayList<>();
    for (CreatableTopic topic : request.topics()) {
      String name = topic.name();
      if (repeated.contains(name)) {
        rejected.put(name, errorResult(name, Errors.INVALID_REQUEST, "Duplicate topic name."));
        continue;
      }
      if (!mayCreateAny
          && context.check(AclOperation.CREATE, ResourceType.TOPIC, name) != Errors.NONE) {
        rejected.put(
            name, errorResult(name, Errors.TOPIC_AUTHORIZATION_FAILED, "Authorization failed."));
        continue;
      }
      Map<Integer, List<Integer>> assignments = new HashMap<>();
      Map<String, String> configs = new HashMap<>();
      Optional<CreatableTopicResult> rejection =
          translateAssignments(topic, assignments).or(() -> translateConfigs(topic, configs));
      if (rejection.isPresent()) {
        rejected.put(name, rejection.get());
      } else if (metadata.image().topic(name) == null
          && context.countMutations(partitionCount(topic), STRICT_QUOTAS_SINCE) != Errors.NONE) {
        rejected.put(
            name,
            errorResult(
                name,
                Errors.THROTTLING_QUOTA_EXCEEDED,
                Errors.THROTTLING_QUOTA_EXCEEDED.message()));
      } else {
        requested.add(
            new NewTopic(
                name,
                topic.numPartitions(),
                topic.replicationFactor(),
                assignments,
                configs,
                Topic.isInternal(name)));
      }
    }
    return requested;
  }

  private int partitionCount(CreatableTopic topic) {
    if (!topic.assignments().isEmpty()) {
      return topic.assignments().size();
    }
    return topic.numPartitions() > 0
        ? topic.numPartitions()
        : Integer.parseInt(node.config(metadata.image(), "num.partitions"));
  }

  private static Optional<CreatableTopicResult> translateAssignments(
      CreatableTopic topic, Map<Integer, List<Integer>> assignments) {
    for (CreatableReplicaAssignment assignment : topic.assignments()) {
      int partition = assignment.partitionIndex();
      if (assignments.put(partition, List.copyOf(assignment.brokerIds())) != null) {
        return Optional.of(
            errorResult(
                topic.name(),
                Errors.INVALID_REPLICA_ASSIGNMENT,
                "Found multiple manual partition assignments for partition " + partition));
      }
    }
    return Optional.empty();
  }

  private static Optional<CreatableTopicResult> translateConfigs(
      CreatableTopic topic, Map<String, String> configs) {
    for (CreatableTopicConfig config : topic.configs()) {
      if (config.value() == null) {
        return Optional.of(
            errorResult(
                topic.name(),
                Errors.INVALID_CONFIG,
                "Null value not supported for topic configs: " + config.name()));
      }
      configs.put(config.name(), config.value());
    }
    return Optional.empty();
  }

  private static CreateTopicsResponseData response(Map<String, CreatableTopicResult> results) {
    CreateTopicsResponseData response = new CreateTopicsResponseData();
    KeyedLists.addAll(response.topics(), results.values());
    return response;
  }

  private static CreatableTopicResult errorResult(String name, Errors error, String reason) {
    return new CreatableTopicResult()
        .setName(name)
        .setErrorCode(error.code())
        .setErrorMessage(Stages.messageOf(error, reason));
  }

  private CreatableTopicResult result(
      RequestContext context, NewTopic requested, TopicCreated created) {
    if (created.error() != Errors.NONE) {
      return errorResult(created.name(), created.error(), created.message());
    }
    CreatableTopicResult result =
        new CreatableTopicResult()
            .setName(created.name())
            .setErrorMessage(null)
            .setTopicId(created.topicId().orElse(Uuid.ZERO_UUID));
    Errors error = context.check(AclOperation.DESCRIBE_CONFIGS, ResourceType.TOPIC, created.name());
    if (error != Errors.NONE) {
      return result.setTopicConfigErrorCode(error.code());
    }
    return result
        .setNumPartitions(created.partitionCount())
        .setReplicationFactor((short) created.replicationFactor())
        .setConfigs(configs(requested));
  }

  /**
   * Returns the effective configuration of a requested topic. With {@code validateOnly}, the topic
   * is not in the image.
   */
  private List<CreatableTopicConfigs> configs(NewTopic requested) {
    MetadataImage image = metadata.image();
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, requested.name());
    MetadataImage withTopic =
        image.withConfigs(image.configs().plus(resource, TreePMap.from(requested.configs())));
    List<CreatableTopicConfigs> configs = new ArrayList<>();
    for (EffectiveConfig config :
        EffectiveConfigs.describeTopic(withTopic, node.staticConfig(), requested.name())) {
      configs.add(
          new CreatableTopicConfigs()
              .setName(config.name())
              .setValue(config.value())
              .setReadOnly(config.readOnly())
              .setConfigSource(config.source().id())
              .setIsSensitive(config.sensitive()));
    }
    return configs;
  }
}
