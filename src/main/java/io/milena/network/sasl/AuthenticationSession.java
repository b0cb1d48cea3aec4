package io.milena.network.sasl;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.SaslAuthentication;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.jspecify.annotations.Nullable;

/**
 * Runs the authentication and re-authentication of one connection. It is used on the connection's
 * network thread. SASL tokens are evaluated on the threads of {@link ListenerAuthenticator}, and
 * the next request waits for the result.
 */
public final class AuthenticationSession implements SaslAuthentication {

  /**
   * The maximum size of a PLAIN or SCRAM message. The SASL server retains its contents while it
   * waits for the next one.
   */
  private static final int MESSAGE_BYTES_MAX = 4 * 1024;

  /** The maximum size of an OAUTHBEARER or GSSAPI message, whose token may list many groups. */
  private static final int TOKEN_BYTES_MAX = 64 * 1024;

  private final ListenerAuthenticator authenticator;
  private final Supplier<ClientEndpoint> client;
  private final AuthenticationState authentication;
  private @Nullable SaslExchange exchange;

  AuthenticationSession(ListenerAuthenticator authenticator, Supplier<ClientEndpoint> client) {
    this.client = client;
    this.authenticator = authenticator;
    this.authentication = new AuthenticationState(authenticator.rules());
  }

  /** Returns the maximum frame size before authentication, excluding the size field. */
  public int frameMaxBytes() {
    return authenticator.rules().frameMaxBytes();
  }

  /** Returns whether SaslAuthenticate is the only request that is allowed now. */
  public boolean expectsSaslAuthenticate() {
    return authentication.phase() == AuthenticationState.Phase.TOKENS;
  }

  /** Returns whether the next frame is a raw SASL token rather than a request. */
  public boolean expectsRawToken() {
    return authentication.phase() == AuthenticationState.Phase.BARE_TOKENS;
  }

  /**
   * Returns whether the client expects a response to its last raw token. GSSAPI ends without one.
   */
  public boolean respondsToRawToken() {
    return !(isDone() && isKerberos());
  }

  private boolean isKerberos() {
    return authentication.mechanism().equals(SaslConfigs.GSSAPI_MECHANISM);
  }

  /** Returns whether the client is authenticated and is not re-authenticating. */
  public boolean isDone() {
    return authentication.phase() == AuthenticationState.Phase.DONE;
  }

  /**
   * Marks the connection as authenticated, because the peer has proved that it is a node of this
   * cluster.
   */
  public void authenticateAsNode() {
    authentication.authenticateAsNode();
  }

  /** Returns the authenticated principal, or null before authentication. */
  public @Nullable KafkaPrincipal principal() {
    return authentication.principal();
  }

  /** Returns why authentication failed, as a clause for the log, or null if it has not failed. */
  public @Nullable String failure() {
    return authentication.phase() == AuthenticationState.Phase.FAILED
        ? authentication.failure()
        : null;
  }

  /**
   * Checks whether a request is allowed now.
   *
   * @return null if it is, otherwise the reason for closing the connection, as a clause for the log
   */
  public @Nullable String rejectionReason(short apiKey) {
    return authentication.rejectionReason(apiKey, authenticator.clock().monotonicNanos());
  }

  /** Returns why the session must end, as a clause for the log, if its credential was revoked. */
  public @Nullable String revocationReason() {
    return authentication.revocationReason();
  }

  @Override
  public CompletionStage<SaslHandshakeResponseData> handshake(
      ConnectionContext connection, SaslHandshakeRequestData request, short version) {
    SaslHandshakeResponseData response = authentication.handshake(request.mechanism(), version);
    exchange = null;
    CompletableFuture<SaslHandshakeResponseData> responded = new CompletableFuture<>();
    respond(connection, responded, response);
    return responded;
  }

  @Override
  public CompletionStage<SaslAuthenticateResponseData> authenticate(
      ConnectionContext connection, SaslAuthenticateRequestData request) {
    if (isDone()) {
      return CompletableFuture.completedFuture(
          new SaslAuthenticateResponseData()
              .setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
              .setErrorMessage(
                  "SaslAuthenticate request received after successful authentication"));
    }
    byte[] message = request.authBytes();
    int bytesMax =
        authentication.mechanism().equals(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM)
                || isKerberos()
            ? TOKEN_BYTES_MAX
            : MESSAGE_BYTES_MAX;
    if (message.length > bytesMax) {
      connection.closeConnection(
          "the client sent a SASL message of %d bytes, but the limit for %s is %d"
              .formatted(message.length, authentication.mechanism(), bytesMax));
      return CompletableFuture.completedFuture(new SaslAuthenticateResponseData());
    }
    CompletableFuture<SaslAuthenticateResponseData> response = new CompletableFuture<>();
    SaslExchange current =
        exchange != null
            ? exchange
            : authenticator.exchange(authentication.mechanism(), client.get());
    exchange = current;
    try {
      authenticator
          .threads()
          .execute(() -> {
            Outcome outcome = current.evaluate(message);
            connection.execute(() -> {
              exchange = isOver(outcome) ? null : current;
              respond(
                  connection,
                  response,
                  authentication.respond(
                      outcome,
                      authenticator.clock().wallClockMs(),
                      authenticator.clock().monotonicNanos()));
            });
          });
    } catch (RejectedExecutionException full) {
      // Clients retry after a disconnect, but treat an authentication error as fatal.
      connection.closeConnection(
          "%d authentication attempts are already queued; the client can retry"
              .formatted(ListenerAuthenticator.WAITING_MAX));
      response.complete(new SaslAuthenticateResponseData());
    }
    return response;
  }

  private static boolean isOver(Outcome outcome) {
    return !(outcome instanceof Outcome.Challenge);
  }

  /** Completes a response. Failures are delayed to slow down password guessing. */
  private <T> void respond(
      ConnectionContext connection, CompletableFuture<T> responded, T response) {
    long delayMs = authenticator.rules().failureDelayMs();
    if (failure() != null && delayMs > 0) {
      connection.schedule(delayMs, () -> responded.complete(response));
    } else {
      responded.complete(response);
    }
  }
}
