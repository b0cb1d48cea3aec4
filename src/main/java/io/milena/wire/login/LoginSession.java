package io.milena.wire.login;

import io.milena.wire.handler.ConnectionContext;
import io.milena.wire.handler.SaslLogin;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.jspecify.annotations.Nullable;

/**
 * The logins of one connection. On its network thread, but for the mechanisms' work, which is done
 * on the threads of {@link Logins}: the next request waits until it is.
 */
public final class LoginSession implements SaslLogin {

  /**
   * Of a message of PLAIN or SCRAM, whose server keeps what it is told while it waits for the next.
   */
  private static final int MESSAGE_BYTES_MAX = 4 * 1024;

  /** Of one with an OAuth token, which may list many groups. */
  private static final int OAUTH_BYTES_MAX = 64 * 1024;

  private final Logins logins;
  private final Supplier<ClientEndpoint> client;
  private final Login login;
  private @Nullable SaslExchange exchange;

  LoginSession(Logins logins, Supplier<ClientEndpoint> client) {
    this.client = client;
    this.logins = logins;
    this.login = new Login(logins.rules());
  }

  /** Largest frame before the login, without its size field. */
  public int frameMaxBytes() {
    return logins.rules().frameMaxBytes();
  }

  /** Whether the next frame is a bare token, and no request. */
  public boolean takesBareToken() {
    return login.phase() == Login.Phase.BARE_TOKENS;
  }

  /** Whether a client has logged in, and is not doing so again. */
  public boolean isDone() {
    return login.phase() == Login.Phase.DONE;
  }

  /** The peer has shown that it is a node of this cluster, which is as good as a login. */
  public void proved() {
    login.proved();
  }

  /** Who has logged in; null before. */
  public @Nullable KafkaPrincipal principal() {
    return login.principal();
  }

  /** Why the client was not let in and is to go, one clause for the log; null unless it is. */
  public @Nullable String failure() {
    return login.phase() == Login.Phase.FAILED ? login.failure() : null;
  }

  /**
   * Whether a request may be served now.
   *
   * @return null if it may, else why the connection is closed, one clause for the log
   */
  public @Nullable String refusal(short apiKey) {
    return login.refusal(apiKey, logins.clock().monotonicNanos());
  }

  @Override
  public CompletionStage<SaslHandshakeResponseData> handshake(
      ConnectionContext connection, SaslHandshakeRequestData request, short version) {
    SaslHandshakeResponseData answer = login.handshake(request.mechanism(), version);
    exchange = null;
    CompletableFuture<SaslHandshakeResponseData> answered = new CompletableFuture<>();
    answer(connection, answered, answer);
    return answered;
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
        login.mechanism().equals(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM)
            ? OAUTH_BYTES_MAX
            : MESSAGE_BYTES_MAX;
    if (message.length > bytesMax) {
      connection.closeConnection(
          "it sent %d bytes to log in, where %s takes %d"
              .formatted(message.length, login.mechanism(), bytesMax));
      return CompletableFuture.completedFuture(new SaslAuthenticateResponseData());
    }
    CompletableFuture<SaslAuthenticateResponseData> answered = new CompletableFuture<>();
    SaslExchange current =
        exchange != null ? exchange : logins.exchange(login.mechanism(), client.get());
    exchange = current;
    try {
      logins
          .threads()
          .execute(() -> {
            Outcome outcome = current.evaluate(message);
            connection.execute(() -> {
              exchange = isOver(outcome) ? null : current;
              answer(
                  connection,
                  answered,
                  login.answer(
                      outcome, logins.clock().wallClockMs(), logins.clock().monotonicNanos()));
            });
          });
    } catch (RejectedExecutionException full) {
      // Without an answer its client tries again, which it would not after a refusal.
      connection.closeConnection(
          "%d logins wait already; it may try again".formatted(Logins.WAITING_MAX));
      answered.complete(new SaslAuthenticateResponseData());
    }
    return answered;
  }

  private static boolean isOver(Outcome outcome) {
    return !(outcome instanceof Outcome.Challenge);
  }

  /** A refusal is told late, so that guessing takes time. */
  private <T> void answer(ConnectionContext connection, CompletableFuture<T> answered, T answer) {
    long delayMs = logins.rules().failureDelayMs();
    if (failure() != null && delayMs > 0) {
      connection.schedule(delayMs, () -> answered.complete(answer));
    } else {
      answered.complete(answer);
    }
  }
}
