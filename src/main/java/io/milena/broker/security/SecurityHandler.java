package io.milena.broker.security;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Adapts a function to a handler that supports all of Kafka's versions of an API.
 *
 * @param handler implements {@link ApiHandler#handle}
 */
record SecurityHandler(
    ApiKeys api,
    BiFunction<RequestContext, ApiMessage, CompletionStage<? extends ApiMessage>> handler)
    implements ApiHandler {

  @Override
  public short minVersion() {
    return api.oldestVersion();
  }

  @Override
  public short maxVersion() {
    return api.latestVersion(false);
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage request) {
    return handler.apply(context, request);
  }
}
