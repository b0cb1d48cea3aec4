package io.milena.broker.configs;

import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles ListConfigResources, which lists the resources that DescribeConfigs can describe
 * (KIP-1142). Version 0 lists only client metrics subscriptions (KIP-714).
 */
public final class ListConfigResourcesHandler implements ApiHandler {

  private static final short FIRST_VERSION_WITH_TYPES = 1;
  private static final Set<ConfigResource.Type> TYPES =
      EnumSet.of(
          ConfigResource.Type.TOPIC,
          ConfigResource.Type.BROKER,
          ConfigResource.Type.BROKER_LOGGER,
          ConfigResource.Type.CLIENT_METRICS,
          ConfigResource.Type.GROUP);

  private final MetadataService metadata;

  public ListConfigResourcesHandler(MetadataService metadata) {
    this.metadata = metadata;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.LIST_CONFIG_RESOURCES;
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
    context.requireOnCluster(AclOperation.DESCRIBE_CONFIGS);
    ListConfigResourcesRequestData request = (ListConfigResourcesRequestData) message;
    ListConfigResourcesResponseData response = new ListConfigResourcesResponseData();
    Set<ConfigResource.Type> requested = EnumSet.noneOf(ConfigResource.Type.class);
    request.resourceTypes().forEach(id -> requested.add(ConfigResource.Type.forId(id)));
    if (!TYPES.containsAll(requested)) {
      response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
    } else {
      if (context.apiVersion() < FIRST_VERSION_WITH_TYPES) {
        requested.add(ConfigResource.Type.CLIENT_METRICS);
      }
      MetadataImage image = metadata.image();
      for (ConfigResource.Type type : requested.isEmpty() ? TYPES : requested) {
        names(image, type)
            .map(name ->
                new ListConfigResourcesResponseData.ConfigResource()
                    .setResourceName(name)
                    .setResourceType(type.id()))
            .forEach(response.configResources()::add);
      }
    }
    return CompletableFuture.completedFuture(response);
  }

  private static Stream<String> names(MetadataImage image, ConfigResource.Type type) {
    return switch (type) {
      case TOPIC -> image.topicsByName().keySet().stream();
      case BROKER, BROKER_LOGGER -> image.nodes().keySet().stream().map(String::valueOf);
      case GROUP, CLIENT_METRICS ->
          image.configs().keySet().stream()
              .filter(resource -> resource.type() == type)
              .map(ConfigResource::name);
      case UNKNOWN -> Stream.empty();
    };
  }
}
