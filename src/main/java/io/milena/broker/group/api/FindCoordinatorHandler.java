package io.milena.broker.group.api;

import io.milena.broker.coordinator.actor.CoordinatorTopic;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeImage.Endpoint;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles FindCoordinator, which returns the coordinator of a group or transactional ID, or of
 * several from version 4 (KIP-699). The first request creates the coordinator's internal topic and
 * waits for it. The key type SHARE returns INVALID_REQUEST, because only Kafka's brokers use it.
 * Clients find the coordinator of a share group with the key type GROUP.
 */
public final class FindCoordinatorHandler implements ApiHandler {

  private static final short FIRST_VERSION_WITH_KEYS = 4;
  private static final byte GROUP = 0;
  private static final byte TRANSACTION = 1;
  private static final int NO_NODE = -1;

  /** The coordinator topics, by key type. */
  private final Map<Byte, CoordinatorTopic> topics;

  private final BiPredicate<String, Integer> isLeaderOutdated;

  /**
   * Creates the handler.
   *
   * @param isLeaderOutdated whether this node may not know the current leader of a topic's
   *     partition
   */
  public FindCoordinatorHandler(
      CoordinatorTopic groups,
      CoordinatorTopic transactions,
      BiPredicate<String, Integer> isLeaderOutdated) {
    this.isLeaderOutdated = isLeaderOutdated;
    this.topics = Map.of(GROUP, groups, TRANSACTION, transactions);
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.FIND_COORDINATOR;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 6;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    FindCoordinatorRequestData data = (FindCoordinatorRequestData) message;
    CoordinatorTopic topic = topics.get(data.keyType());
    CompletionStage<Boolean> ready =
        topic == null || !mayFindAny(context, data)
            ? CompletableFuture.completedFuture(true)
            : topic.create();
    return ready.thenApply(_ -> buildResponse(context, data));
  }

  private FindCoordinatorResponseData buildResponse(
      RequestContext context, FindCoordinatorRequestData data) {
    if (context.apiVersion() < FIRST_VERSION_WITH_KEYS) {
      Coordinator found = find(context, data.keyType(), data.key());
      return new FindCoordinatorResponseData()
          .setErrorCode(found.errorCode())
          .setErrorMessage(found.errorMessage())
          .setNodeId(found.nodeId())
          .setHost(found.host())
          .setPort(found.port());
    }
    List<Coordinator> coordinators = new ArrayList<>(data.coordinatorKeys().size());
    for (String key : data.coordinatorKeys()) {
      coordinators.add(find(context, data.keyType(), key));
    }
    return new FindCoordinatorResponseData().setCoordinators(coordinators);
  }

  private Coordinator find(RequestContext context, byte keyType, String key) {
    CoordinatorTopic topic = topics.get(keyType);
    if (topic == null) {
      return errorResult(key, Errors.INVALID_REQUEST)
          .setErrorMessage("Unsupported coordinator key type " + keyType + ".");
    }
    Errors error = check(context, keyType, key);
    if (error != Errors.NONE) {
      return errorResult(key, error);
    }
    Optional<NodeImage> node = topic.coordinatorOf(key);
    Optional<Endpoint> endpoint =
        node.flatMap(it -> Optional.ofNullable(it.endpoint(context.listenerName())));
    if (node.isEmpty() || endpoint.isEmpty()) {
      return errorResult(key, Errors.COORDINATOR_NOT_AVAILABLE);
    }
    if (isLeaderOutdated.test(topic.name(), topic.partitionOf(key))) {
      // After an error response, the client would send its next request to this node again.
      context.closeConnection(
          "this node is isolated from the cluster, and another node may be the coordinator");
      return errorResult(key, Errors.COORDINATOR_NOT_AVAILABLE);
    }
    return new Coordinator()
        .setKey(key)
        .setNodeId(node.get().id())
        .setHost(endpoint.get().host())
        .setPort(endpoint.get().port())
        .setErrorCode(Errors.NONE.code());
  }

  private static boolean mayFindAny(RequestContext context, FindCoordinatorRequestData data) {
    List<String> keys =
        context.apiVersion() < FIRST_VERSION_WITH_KEYS
            ? List.of(data.key())
            : data.coordinatorKeys();
    return keys.stream().anyMatch(key -> check(context, data.keyType(), key) == Errors.NONE);
  }

  private static Errors check(RequestContext context, byte keyType, String key) {
    return context.check(
        AclOperation.DESCRIBE,
        keyType == GROUP ? ResourceType.GROUP : ResourceType.TRANSACTIONAL_ID,
        key);
  }

  private static Coordinator errorResult(String key, Errors error) {
    return new Coordinator()
        .setKey(key)
        .setNodeId(NO_NODE)
        .setHost("")
        .setPort(NO_NODE)
        .setErrorCode(error.code())
        .setErrorMessage(error.message());
  }
}
