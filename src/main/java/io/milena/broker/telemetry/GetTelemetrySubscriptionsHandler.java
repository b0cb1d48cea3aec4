package io.milena.broker.telemetry;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsRequestData;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Handles GetTelemetrySubscriptions, which returns the metrics that a client must push, and the
 * interval (KIP-714). It keeps no state. No compression is offered, so a push cannot expand beyond
 * its size.
 *
 * @param bytesMax the node's {@code telemetry.max.bytes}
 */
public record GetTelemetrySubscriptionsHandler(Subscriptions subscriptions, int bytesMax)
    implements ApiHandler {

  @Override
  public ApiKeys api() {
    return ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS;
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
    Uuid given = ((GetTelemetrySubscriptionsRequestData) message).clientInstanceId();
    Uuid instance = given.equals(Uuid.ZERO_UUID) ? Uuid.randomUuid() : given;
    Subscriptions.Requested requested = subscriptions.of(context, instance);
    return CompletableFuture.completedFuture(
        new GetTelemetrySubscriptionsResponseData()
            .setClientInstanceId(instance)
            .setSubscriptionId(requested.id(instance))
            .setRequestedMetrics(requested.metrics())
            .setPushIntervalMs(requested.intervalMs())
            .setTelemetryMaxBytes(bytesMax)
            .setDeltaTemporality(false));
  }
}
