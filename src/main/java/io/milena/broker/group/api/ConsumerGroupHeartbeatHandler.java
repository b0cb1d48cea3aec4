package io.milena.broker.group.api;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.group.consumer.ConsumerRequest;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** Handles ConsumerGroupHeartbeat (KIP-848). */
final class ConsumerGroupHeartbeatHandler implements ApiHandler {

  private final GroupCoordinator coordinator;
  private final BooleanSupplier isEnabled;

  ConsumerGroupHeartbeatHandler(GroupCoordinator coordinator, BooleanSupplier isEnabled) {
    this.coordinator = coordinator;
    this.isEnabled = isEnabled;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.CONSUMER_GROUP_HEARTBEAT;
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
    ConsumerGroupHeartbeatRequestData data = (ConsumerGroupHeartbeatRequestData) message;
    if (context.apiVersion() == 0 && data.memberEpoch() == 0 && data.memberId().isEmpty()) {
      data.setMemberId(Uuid.randomUuid().toString()); // Later clients generate it (KIP-1082).
    }
    ConsumerRequest.Heartbeat request =
        new ConsumerRequest.Heartbeat(
            data,
            context.clientId(),
            context.clientAddress().getAddress().toString(),
            topic -> context.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic));
    if (!isEnabled.getAsBoolean()) {
      return CompletableFuture.completedFuture(request.errorResponse(Errors.UNSUPPORTED_VERSION));
    }
    try {
      context.require(AclOperation.READ, ResourceType.GROUP, data.groupId());
      if (data.subscribedTopicNames() != null) {
        data.subscribedTopicNames()
            .forEach(topic -> context.require(AclOperation.DESCRIBE, ResourceType.TOPIC, topic));
      }
      request.validate();
    } catch (ApiException e) {
      return CompletableFuture.completedFuture(
          request.errorResponse(
              Errors.forException(e), GroupStatus.truncate(String.valueOf(e.getMessage()))));
    }
    return coordinator.submit(context.tenant(), request);
  }
}
