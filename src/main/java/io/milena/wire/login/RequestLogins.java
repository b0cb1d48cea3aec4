package io.milena.wire.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.security.PrincipalPlugin;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;
import org.jspecify.annotations.Nullable;

/**
 * Logins by what one request says, as HTTP has them: a password or a token, of the users that the
 * Kafka listeners know. Thread-safe.
 */
public final class RequestLogins {

  /** How a client of the SASL mechanism takes note of a refusal (RFC 7628). */
  private static final byte[] NOTED = {1};

  private final Logins logins;

  RequestLogins(Logins logins) {
    this.logins = logins;
  }

  /**
   * What became of a login.
   *
   * @param principal who has logged in; null for nobody
   * @param expiresMs until when that is good, since 1970; {@link Long#MAX_VALUE} for ever
   * @param refusal why nobody has, for the log: who tried, what was wrong and how to mend it
   */
  public record Verdict(@Nullable KafkaPrincipal principal, long expiresMs, String refusal) {}

  /** Whether there are tokens to log in by. */
  public boolean takesTokens() {
    return logins.rules().mechanisms().contains(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM);
  }

  /**
   * {@code connections.max.reauth.ms}, the least of all mechanisms; {@link Long#MAX_VALUE} for
   * none.
   */
  public long sessionMaxMs() {
    return logins.rules().sessionMaxMs().values().stream()
        .filter(ms -> ms > 0)
        .reduce(Long.MAX_VALUE, Math::min);
  }

  /** How long who could not log in waits to hear of it. */
  public long failureDelayMs() {
    return logins.rules().failureDelayMs();
  }

  /**
   * Checks a password.
   *
   * @return the verdict, on a thread for logins
   * @throws java.util.concurrent.RejectedExecutionException when too many wait for theirs
   */
  public CompletionStage<Verdict> byPassword(ClientEndpoint client, String user, String password) {
    return evaluate(client, PlainSaslServer.PLAIN_MECHANISM, "\0" + user + "\0" + password);
  }

  /** Checks an OAuth token, as {@link #byPassword} does a password. */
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
    PrincipalPlugin principals = logins.principals();
    return principals == null ? certified : principals.build(client.address(), client.session());
  }

  private CompletionStage<Verdict> evaluate(
      ClientEndpoint client, String mechanism, String message) {
    return CompletableFuture.supplyAsync(
        () -> {
          SaslExchange exchange = logins.exchange(mechanism, client);
          Outcome outcome = exchange.evaluate(message.getBytes(UTF_8));
          if (outcome instanceof Outcome.Challenge) {
            outcome = exchange.evaluate(NOTED);
          }
          return switch (outcome) {
            case Outcome.Accepted(_, KafkaPrincipal principal, Long expiresMs) ->
                new Verdict(principal, expiresMs == null ? Long.MAX_VALUE : expiresMs, "");
            case Outcome.Refused(_, String reason) -> new Verdict(null, 0, reason);
            case Outcome.Challenge _ -> new Verdict(null, 0, "it did not say all at once");
          };
        },
        logins.threads());
  }
}
