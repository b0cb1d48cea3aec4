package io.milena.network;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** A handler whose behavior the test supplies. */
record ScriptedHandler(
    ApiKeys api,
    short minVersion,
    short maxVersion,
    BiFunction<RequestContext, ApiMessage, CompletionStage<? extends ApiMessage>> behaviour)
    implements ApiHandler {

  /** Returns a handler that supports all stable versions. */
  static ScriptedHandler of(
      ApiKeys api,
      BiFunction<RequestContext, ApiMessage, CompletionStage<? extends ApiMessage>> behaviour) {
    return new ScriptedHandler(api, api.oldestVersion(), api.latestVersion(false), behaviour);
  }

  /** Returns a handler that responds immediately. */
  static ScriptedHandler responding(
      ApiKeys api, BiFunction<RequestContext, ApiMessage, ApiMessage> responder) {
    return of(
        api,
        (context, request) -> CompletableFuture.completedFuture(responder.apply(context, request)));
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage request) {
    return behaviour.apply(context, request);
  }
}
