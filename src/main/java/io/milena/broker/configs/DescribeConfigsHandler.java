package io.milena.broker.configs;

import io.milena.broker.NodeIdentity;
import io.milena.common.RecordSettings;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.EffectiveConfig;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import io.milena.security.Decision;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles DescribeConfigs, which returns the effective values and their sources for topics, this
 * node, the cluster-wide node defaults and consumer groups (KIP-133, KIP-226, KIP-569).
 */
public final class DescribeConfigsHandler implements ApiHandler {

  private final MetadataService metadata;
  private final NodeIdentity node;
  private final Supplier<Map<String, String>> logLevels;

  /**
   * Creates the handler.
   *
   * @param logLevels supplies the levels of this node's loggers, by logger name
   */
  public DescribeConfigsHandler(
      MetadataService metadata, NodeIdentity node, Supplier<Map<String, String>> logLevels) {
    this.metadata = metadata;
    this.node = node;
    this.logLevels = logLevels;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.DESCRIBE_CONFIGS;
  }

  @Override
  public short minVersion() {
    return 1;
  }

  @Override
  public short maxVersion() {
    return 4;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    DescribeConfigsRequestData request = (DescribeConfigsRequestData) message;
    MetadataImage image = metadata.image();
    DescribeConfigsResponseData response = new DescribeConfigsResponseData();
    for (DescribeConfigsResource resource : request.resources()) {
      DescribeConfigsResult result =
          new DescribeConfigsResult()
              .setResourceType(resource.resourceType())
              .setResourceName(resource.resourceName())
              .setErrorMessage("");
      response.results().add(result);
      Errors error =
          isOnlyAboutOwnRecords(context, resource)
              ? Errors.NONE
              : ConfigPermissions.check(
                  context,
                  AclOperation.DESCRIBE_CONFIGS,
                  ConfigResource.Type.forId(resource.resourceType()),
                  resource.resourceName());
      if (error != Errors.NONE) {
        result.setErrorCode(error.code()).setErrorMessage(error.message());
        continue;
      }
      try {
        for (EffectiveConfig config : describe(image, resource)) {
          if (isRequested(resource, config.name())) {
            result.configs().add(translate(request, config));
          }
        }
      } catch (ApiException e) {
        result.setErrorCode(Errors.forException(e).code()).setErrorMessage(e.getMessage());
      }
    }
    return CompletableFuture.completedStage(response);
  }

  /**
   * Returns whether a reader or writer of a topic names only its {@link RecordSettings}, and
   * neither an ACL nor a custom authorizer decides about DescribeConfigs.
   */
  private static boolean isOnlyAboutOwnRecords(
      RequestContext context, DescribeConfigsResource resource) {
    List<String> keys = resource.configurationKeys();
    return resource.resourceType() == ConfigResource.Type.TOPIC.id()
        && keys != null
        && !keys.isEmpty()
        && RecordSettings.NAMES.containsAll(keys)
        && (context.allows(AclOperation.READ, ResourceType.TOPIC, resource.resourceName())
            || context.allows(AclOperation.WRITE, ResourceType.TOPIC, resource.resourceName()))
        && context
                .authorizer()
                .explain(
                    context.principal(),
                    context.clientAddress().getAddress(),
                    AclOperation.DESCRIBE_CONFIGS,
                    ResourceType.TOPIC,
                    resource.resourceName())
            instanceof Decision.WithoutRule;
  }

  private static boolean isRequested(DescribeConfigsResource resource, String name) {
    List<String> keys = resource.configurationKeys();
    return keys == null || keys.isEmpty() || keys.contains(name);
  }

  /**
   * Returns the effective configuration of a resource.
   *
   * @throws ApiException if the resource does not exist or this node cannot describe it
   */
  private List<EffectiveConfig> describe(MetadataImage image, DescribeConfigsResource resource) {
    String name = resource.resourceName();
    return switch (ConfigResource.Type.forId(resource.resourceType())) {
      case TOPIC -> {
        Topic.validate(name);
        if (image.topic(name) == null) {
          throw new UnknownTopicOrPartitionException("The topic '" + name + "' does not exist.");
        }
        yield EffectiveConfigs.describeTopic(image, node.staticConfig(), name);
      }
      case BROKER -> {
        if (name.isEmpty()) {
          yield EffectiveConfigs.describeNodeDefault(image);
        }
        checkThisNode(name);
        yield EffectiveConfigs.describeNode(image, node.staticConfig());
      }
      case GROUP -> {
        if (name.isEmpty()) {
          throw new InvalidRequestException("Group name must not be empty");
        }
        yield EffectiveConfigs.describeGroup(image, node.staticConfig(), name);
      }
      case BROKER_LOGGER -> {
        checkThisNode(name);
        yield logLevels.get().entrySet().stream()
            .map(logger ->
                config(
                    logger.getKey(),
                    logger.getValue(),
                    ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG,
                    ConfigDef.Type.STRING))
            .toList();
      }
      case CLIENT_METRICS -> {
        if (name.isEmpty()) {
          throw new InvalidRequestException("Client metrics subscription name must not be empty");
        }
        yield EffectiveConfigs.describeClientMetrics(image, name);
      }
      case UNKNOWN ->
          throw new InvalidRequestException("Unknown resource type " + resource.resourceType());
    };
  }

  private static EffectiveConfig config(
      String name, String value, ConfigSource source, ConfigDef.Type type) {
    return new EffectiveConfig(name, value, source, List.of(), false, false, type, null);
  }

  private void checkThisNode(String name) {
    int nodeId;
    try {
      nodeId = Integer.parseInt(name);
    } catch (NumberFormatException e) {
      throw new InvalidRequestException("Broker id must be an integer, but it is: " + name, e);
    }
    if (nodeId != node.nodeId()) {
      throw new InvalidRequestException(
          "Unexpected broker id, expected "
              + node.nodeId()
              + " or empty string, but received "
              + name);
    }
  }

  private static DescribeConfigsResourceResult translate(
      DescribeConfigsRequestData request, EffectiveConfig config) {
    List<DescribeConfigsSynonym> synonyms = new ArrayList<>();
    if (request.includeSynonyms()) {
      for (EffectiveConfig.Synonym synonym : config.synonyms()) {
        synonyms.add(
            new DescribeConfigsSynonym()
                .setName(synonym.name())
                .setValue(synonym.value())
                .setSource(synonym.source().id()));
      }
    }
    return new DescribeConfigsResourceResult()
        .setName(config.name())
        .setValue(config.value())
        .setReadOnly(config.readOnly())
        .setConfigSource(config.source().id())
        .setIsSensitive(config.sensitive())
        .setSynonyms(synonyms)
        .setConfigType(type(config.type()).id())
        .setDocumentation(request.includeDocumentation() ? config.documentation() : null);
  }

  private static ConfigType type(ConfigDef.Type type) {
    return switch (type) {
      case BOOLEAN -> ConfigType.BOOLEAN;
      case STRING -> ConfigType.STRING;
      case INT -> ConfigType.INT;
      case SHORT -> ConfigType.SHORT;
      case LONG -> ConfigType.LONG;
      case DOUBLE -> ConfigType.DOUBLE;
      case LIST -> ConfigType.LIST;
      case CLASS -> ConfigType.CLASS;
      case PASSWORD -> ConfigType.PASSWORD;
    };
  }
}
