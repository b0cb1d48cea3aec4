package io.milena.broker.security;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import io.milena.network.handler.SaslAuthentication;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles SaslHandshake (KIP-43) and SaslAuthenticate (KIP-152, KIP-368). Every listener advertises
 * them, because clients expect them. A listener without SASL responds with ILLEGAL_SASL_STATE.
 */
public final class SaslHandlers {

  private SaslHandlers() {}

  /** Returns the handlers of both APIs. */
  public static List<ApiHandler> all() {
    return List.of(new Handshake(), new Authenticate());
  }

  private record Handshake() implements ApiHandler {
    @Override
    public ApiKeys api() {
      return ApiKeys.SASL_HANDSHAKE;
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
    public CompletionStage<? extends ApiMessage> handle(
        RequestContext context, ApiMessage request) {
      SaslAuthentication authentication = context.saslAuthentication();
      return authentication == null
          ? CompletableFuture.completedFuture(
              new SaslHandshakeResponseData().setErrorCode(Errors.ILLEGAL_SASL_STATE.code()))
          : authentication.handshake(
              context, (SaslHandshakeRequestData) request, context.apiVersion());
    }
  }

  private record Authenticate() implements ApiHandler {
    @Override
    public ApiKeys api() {
      return ApiKeys.SASL_AUTHENTICATE;
    }

    @Override
    public short minVersion() {
      return 0;
    }

    @Override
    public short maxVersion() {
      return 2;
    }

    @Override
    public CompletionStage<? extends ApiMessage> handle(
        RequestContext context, ApiMessage request) {
      SaslAuthentication authentication = context.saslAuthentication();
      return authentication == null
          ? CompletableFuture.completedFuture(
              new SaslAuthenticateResponseData()
                  .setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
                  .setErrorMessage("SASL authentication is not enabled on this listener"))
          : authentication.authenticate(context, (SaslAuthenticateRequestData) request);
    }
  }
}
