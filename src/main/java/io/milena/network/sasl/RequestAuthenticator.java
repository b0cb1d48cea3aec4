package io.milena.network.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.security.PrincipalPlugin;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a single HTTP request by its password or bearer token, against the same users as
 * the Kafka listeners. This class is thread-safe.
 */
public final class RequestAuthenticator {

  /** The message with which an OAUTHBEARER client acknowledges an error (RFC 7628). */
  private static final byte[] ERROR_ACKNOWLEDGEMENT = {1};

  private final ListenerAuthenticator authenticator;

  RequestAuthenticator(ListenerAuthenticator authenticator) {
    this.authenticator = authenticator;
  }

  /**
   * The result of an authentication attempt.
   *
   * @param principal the authenticated principal, or null if authentication failed
   * @param expiresMs when the result expires, in milliseconds since the epoch, or {@link
   *     Long#MAX_VALUE} if it never does
   * @param failureReason the log message for a failure, which names the user, the problem and the
   *     remedy
   */
  public record Verdict(
      @Nullable KafkaPrincipal principal,
      long expiresMs,
      Revocation revocation,
      String failureReason) {

    /** Returns the result of a failed attempt. */
    public static Verdict rejected(String failureReason) {
      return new Verdict(null, 0, Revocation.NEVER, failureReason);
    }
  }

  /** Returns whether OAuth bearer tokens are accepted. */
  public boolean takesTokens() {
    return authenticator
        .rules()
        .mechanisms()
        .contains(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM);
  }

  /**
   * Returns the lowest {@code connections.max.reauth.ms} of all mechanisms, or {@link
   * Long#MAX_VALUE} if none is set.
   */
  public long sessionMaxMs() {
    return authenticator.rules().sessionMaxMs().values().stream()
        .filter(ms -> ms > 0)
        .reduce(Long.MAX_VALUE, Math::min);
  }

  /** Returns the delay in milliseconds before an authentication failure is reported. */
  public long failureDelayMs() {
    return authenticator.rules().failureDelayMs();
  }

  /**
   * Checks a password.
   *
   * @return the result, completed on an authentication thread
   * @throws java.util.concurrent.RejectedExecutionException if too many attempts are queued
   */
  public CompletionStage<Verdict> byPassword(ClientEndpoint client, String user, String password) {
    return evaluate(client, PlainSaslServer.PLAIN_MECHANISM, "\0" + user + "\0" + password);
  }

  /** Checks an OAuth token, with the same contract as {@link #byPassword}. */
  public CompletionStage<Verdict> byToken(ClientEndpoint client, String token) {
    return evaluate(
        client, OAuthBearerLoginModule.OAUTHBEARER_MECHANISM, "n,,\1auth=Bearer " + token + "\1\1");
  }

  /**
   * Returns the principal of a request without credentials.
   *
   * @param certified the principal of the client's certificate, or {@code User:ANONYMOUS}
   * @throws org.apache.kafka.common.KafkaException if a custom principal builder rejects the client
   */
  public KafkaPrincipal withoutCredentials(ClientEndpoint client, KafkaPrincipal certified) {
    PrincipalPlugin principals = authenticator.principals();
    return principals == null ? certified : principals.build(client.address(), client.session());
  }

  private CompletionStage<Verdict> evaluate(
      ClientEndpoint client, String mechanism, String message) {
    return CompletableFuture.supplyAsync(
        () -> {
          SaslExchange exchange = authenticator.exchange(mechanism, client);
          Outcome outcome = exchange.evaluate(message.getBytes(UTF_8));
          if (outcome instanceof Outcome.Challenge) {
            outcome = exchange.evaluate(ERROR_ACKNOWLEDGEMENT);
          }
          return switch (outcome) {
            case Outcome.Accepted(
                    _,
                    KafkaPrincipal principal,
                    Long expiresMs,
                    Revocation revocation) ->
                new Verdict(
                    principal, expiresMs == null ? Long.MAX_VALUE : expiresMs, revocation, "");
            case Outcome.Rejected(_, String reason) -> Verdict.rejected(reason);
            case Outcome.Challenge _ ->
                Verdict.rejected("the SASL exchange did not complete in one step");
          };
        },
        authenticator.threads());
  }
}
