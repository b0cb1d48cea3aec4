package io.milena.broker.nodes;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.ClientSoftware;
import io.milena.network.handler.RequestContext;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKeyCollection;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKeyCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/**
 * Handles ApiVersions (KIP-35, KIP-511, KIP-584, KIP-1242). It lists the APIs, versions and
 * features that this node supports, and checks that the client reached the intended cluster and
 * node.
 */
public final class ApiVersionsHandler implements ApiHandler {
  private final List<ApiVersion> served;
  private final Predicate<Short> isAdvertised;
  private final Supplier<Features> features;
  private final String clusterId;
  private final int nodeId;

  /**
   * Creates the handler.
   *
   * @param others the handlers of all other APIs
   * @param isAdvertised decides by API key whether an API is listed; called for each response
   * @param features supplies the implemented features; called for each response
   * @param clusterId the ID of this cluster
   * @param nodeId the ID of this node
   */
  public ApiVersionsHandler(
      Collection<? extends ApiHandler> others,
      Predicate<Short> isAdvertised,
      Supplier<Features> features,
      String clusterId,
      int nodeId) {
    this.served =
        Stream.concat(others.stream(), Stream.of(this))
            .map(ApiVersionsHandler::advertised)
            .sorted(Comparator.comparingInt(ApiVersion::apiKey))
            .toList();
    this.isAdvertised = isAdvertised;
    this.features = features;
    this.clusterId = clusterId;
    this.nodeId = nodeId;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.API_VERSIONS;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 5;
  }

  @Override
  public CompletionStage<ApiMessage> handle(RequestContext context, ApiMessage request) {
    ApiVersionsRequestData data = (ApiVersionsRequestData) request;
    if (!new ApiVersionsRequest(data, context.apiVersion()).isValid()) {
      return CompletableFuture.completedFuture(failure(Errors.INVALID_REQUEST));
    }
    if (data.clusterId() != null && !isThisNode(data)) {
      return CompletableFuture.completedFuture(failure(Errors.REBOOTSTRAP_REQUIRED));
    }
    if (!data.clientSoftwareName().isEmpty()) {
      context.clientSoftware(
          new ClientSoftware(data.clientSoftwareName(), data.clientSoftwareVersion()));
    }
    return CompletableFuture.completedFuture(buildResponse(features.get(), context.apiVersion()));
  }

  /** As in Kafka, the response lists only the versions of ApiVersions itself (KIP-511). */
  @Override
  public ApiMessage unsupportedVersionResponse() {
    return failure(Errors.UNSUPPORTED_VERSION).setApiKeys(keys(List.of(advertised(this))));
  }

  private boolean isThisNode(ApiVersionsRequestData data) {
    return data.clusterId().equals(clusterId) && data.nodeId() == nodeId;
  }

  private ApiVersionsResponseData buildResponse(Features current, short version) {
    List<ApiVersion> listed =
        served.stream().filter(api -> isAdvertised.test(api.apiKey())).toList();
    ApiVersionsResponseData response = new ApiVersionsResponseData().setApiKeys(keys(listed));
    SupportedFeatureKeyCollection supported = new SupportedFeatureKeyCollection();
    FinalizedFeatureKeyCollection finalized = new FinalizedFeatureKeyCollection();
    for (Feature feature : current.features()) {
      // Clients before version 4 reject a response with a minimum version of 0 (KAFKA-17011).
      if (feature.minVersion() > 0 || version >= 4) {
        supported.add(
            new SupportedFeatureKey()
                .setName(feature.name())
                .setMinVersion(feature.minVersion())
                .setMaxVersion(feature.maxVersion()));
      }
      if (feature.finalizedLevel() > 0) {
        finalized.add(
            new FinalizedFeatureKey()
                .setName(feature.name())
                .setMinVersionLevel(feature.finalizedLevel())
                .setMaxVersionLevel(feature.finalizedLevel()));
      }
    }
    return response
        .setSupportedFeatures(supported)
        .setFinalizedFeatures(finalized)
        .setFinalizedFeaturesEpoch(current.epoch());
  }

  private static ApiVersionsResponseData failure(Errors error) {
    return new ApiVersionsResponseData().setErrorCode(error.code());
  }

  /**
   * Copies the versions, because the collection links its elements and cannot share them between
   * responses.
   */
  private static ApiVersionCollection keys(List<ApiVersion> versions) {
    ApiVersionCollection keys = new ApiVersionCollection(versions.size());
    versions.forEach(version -> keys.add(version.duplicate()));
    return keys;
  }

  /**
   * Returns the advertised version range. Produce is advertised from version 0, which librdkafka
   * requires (KAFKA-18659).
   */
  private static ApiVersion advertised(ApiHandler handler) {
    short min =
        handler.api() == ApiKeys.PRODUCE
            ? ApiKeys.PRODUCE_API_VERSIONS_RESPONSE_MIN_VERSION
            : handler.minVersion();
    return new ApiVersion()
        .setApiKey(handler.api().id)
        .setMinVersion(min)
        .setMaxVersion(handler.maxVersion());
  }

  /**
   * The features of the cluster (KIP-584).
   *
   * @param epoch increases with each change, or -1 if unknown
   * @param features the features, by name
   */
  public record Features(long epoch, List<Feature> features) {
    public static final Features NONE = new Features(-1, List.of());
  }

  /**
   * A versioned feature.
   *
   * @param name the feature name, such as {@code group.version}
   * @param minVersion the lowest level that this node supports
   * @param maxVersion the highest level that this node supports, inclusive
   * @param finalizedLevel the cluster's finalized level, or 0 if the feature is disabled
   */
  public record Feature(String name, short minVersion, short maxVersion, short finalizedLevel) {}
}
