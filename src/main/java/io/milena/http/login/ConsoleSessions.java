package io.milena.http.login;

import io.milena.common.Clock;
import io.milena.common.threads.Threads;
import io.milena.http.HttpFailure;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.network.sasl.RequestAuthenticator.Verdict;
import io.milena.security.ClusterSecret;
import io.milena.security.SignOuts;
import io.milena.security.oidc.OidcException;
import io.milena.security.oidc.OidcProvider;
import io.milena.security.oidc.OidcProvider.Attempt;
import io.milena.security.oidc.OidcProvider.Tokens;
import io.milena.security.oidc.OidcSettings;
import io.milena.security.oidc.Seal;
import io.milena.security.oidc.Seal.Content;
import io.milena.security.oidc.TokenClaims;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * The sessions of users who log in through the identity provider. The browser keeps all their state
 * under a {@link Seal}, so any node can serve any step, and a pending login takes no memory.
 *
 * <p>A session contains the provider's ID token, which is verified whenever it is used. It
 * therefore ends with that token, and the cluster secret alone is not enough to forge one. Only its
 * early end is stored, in {@link SignOuts}.
 *
 * <p>This class is thread-safe. Methods that return no future may block, and throw {@link
 * OidcException}.
 */
public final class ConsoleSessions {

  private static final Duration LOGIN_TIME_MAX = Duration.ofMinutes(10);

  /** Limits the renewals, and thus how long a sign-out must be remembered. */
  private static final Duration SESSION_TIME_MAX = Duration.ofHours(12);

  /** The HTTP port and common proxies reject a header of more than 8 KiB. */
  private static final int SESSION_CHARACTERS_MAX = 8_000;

  /**
   * A login that has begun.
   *
   * @param pending what {@link #complete} needs
   */
  record Login(URI url, String pending) {}

  /**
   * A session.
   *
   * @param credential what {@link #authenticate} needs
   * @param renewal what {@link #renew} needs; empty if the provider allows no renewal
   * @param validMs for how long the credential is valid from now
   */
  record Session(KafkaPrincipal user, String credential, String renewal, long validMs) {}

  /** The content of a credential, with the ID token, or of a renewal, with the refresh token. */
  private record Sealed(String id, String user, String token, long endsMs) {

    Content content() {
      return new Content(endsMs, List.of(id, user, token));
    }

    static Sealed of(Content content) {
      List<String> fields = content.fields();
      return new Sealed(fields.get(0), fields.get(1), fields.get(2), content.endsMs());
    }
  }

  private final OidcSettings settings;
  private final OidcProvider provider;
  private final Seal logins;
  private final Seal credentials;
  private final Seal renewals;
  private final MetadataService metadata;
  private final Clock clock;

  /** Waiting for the provider must not occupy the threads that check passwords. */
  private final Executor threads = Threads.perTask("single-sign-on");

  public ConsoleSessions(
      OidcSettings settings, ClusterSecret secret, MetadataService metadata, Clock clock) {
    this.settings = settings;
    this.provider = new OidcProvider(settings);
    this.logins = new Seal(secret, "logins at " + settings.issuer());
    this.credentials = new Seal(secret, "sessions from " + settings.issuer());
    this.renewals = new Seal(secret, "renewals at " + settings.issuer());
    this.metadata = metadata;
    this.clock = clock;
  }

  /** Returns the executor for the methods that block. */
  Executor threads() {
    return threads;
  }

  /** Begins a login, after which the provider sends the browser to {@code redirect}. */
  Login begin(URI redirect) {
    Attempt attempt = Attempt.returningTo(redirect);
    return new Login(
        provider.loginUrl(attempt),
        logins.close(
            new Content(
                clock.wallClockMs() + LOGIN_TIME_MAX.toMillis(),
                List.of(
                    redirect.toString(), attempt.state(), attempt.nonce(), attempt.verifier()))));
  }

  /** Completes a login with the query string of the provider's redirect. */
  Session complete(String pending, String query) {
    List<String> fields =
        logins
            .open(pending, clock.wallClockMs())
            .orElseThrow(() ->
                OidcException.rejected(
                    "the login has taken more than %d minutes, or has begun elsewhere: log in again"
                        .formatted(LOGIN_TIME_MAX.toMinutes())))
            .fields();
    Attempt attempt =
        new Attempt(URI.create(fields.get(0)), fields.get(1), fields.get(2), fields.get(3));
    return session(
        Uuid.randomUuid().toString(),
        provider.complete(attempt, query),
        clock.wallClockMs() + SESSION_TIME_MAX.toMillis());
  }

  /** Continues a session with a new ID token, and thus with the user's current groups. */
  Session renew(String renewal) {
    Sealed old = require(renewals, renewal);
    Session session = session(old.id, provider.renew(old.token), old.endsMs);
    if (!session.user.getName().equals(old.user)) {
      throw OidcException.rejected("the name of the user has changed: log in again");
    }
    return session;
  }

  private Session session(String id, Tokens tokens, long endsMs) {
    KafkaPrincipal user = userOf(tokens.idToken());
    String credential =
        credentials.close(new Sealed(id, user.getName(), tokens.idToken(), endsMs).content());
    if (credential.length() > SESSION_CHARACTERS_MAX) {
      throw OidcException.rejected(
          "the ID token is too large for an HTTP header: let the identity provider include only the"
              + " groups that this cluster uses");
    }
    return new Session(
        user,
        credential,
        tokens.refreshToken().isEmpty()
            ? ""
            : renewals.close(
                new Sealed(id, user.getName(), tokens.refreshToken(), endsMs).content()),
        requireValid(Math.min(endsMs, tokens.expiresMs())) - clock.wallClockMs());
  }

  /**
   * Verifies the credential of a request.
   *
   * @return the result; fails with 503 if this node lacks the provider's keys and cannot fetch them
   */
  CompletableFuture<Verdict> authenticate(String credential) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            Sealed session = require(credentials, credential);
            long expiresMs = requireValid(Math.min(session.endsMs, provider.verify(session.token)));
            return new Verdict(
                userOf(session.token),
                expiresMs,
                () -> clock.wallClockMs() >= expiresMs || isSignedOut(session),
                "");
          } catch (OidcException failure) {
            if (failure.isOutage()) {
              throw new HttpFailure(503, 503, String.valueOf(failure.getMessage()));
            }
            return Verdict.rejected(String.valueOf(failure.getMessage()));
          }
        },
        threads);
  }

  /**
   * The result of a sign-out.
   *
   * @param url the page that also ends the session at the provider, if it has one and is available
   */
  record Logout(String user, Optional<URI> url) {}

  /** Ends a session on all nodes. Returns empty if it has already ended. */
  Optional<Logout> end(String credential, URI redirect) {
    return open(credentials, credential)
        .map(session -> {
          var reply =
              metadata
                  .submit(
                      "user " + session.user,
                      new MetadataCommand.CreateDelegationToken(
                          SignOuts.of(
                              session.id, session.user, clock.wallClockMs(), session.endsMs)))
                  .toCompletableFuture()
                  .join();
          HttpFailure.check(reply.error().code(), reply.message());
          try {
            return new Logout(session.user, provider.logoutUrl(session.token, redirect));
          } catch (OidcException _) {
            return new Logout(session.user, Optional.empty());
          }
        });
  }

  private KafkaPrincipal userOf(String idToken) {
    TokenClaims claims = TokenClaims.of(idToken);
    return claims.principal(settings.userName(claims), settings.groupsClaim());
  }

  /** The library tolerates a token that has expired within the last minute. */
  private long requireValid(long expiresMs) {
    if (clock.wallClockMs() >= expiresMs) {
      throw OidcException.rejected(
          "the ID token has expired: log in again, and check the node's clock if that fails too");
    }
    return expiresMs;
  }

  private Sealed require(Seal seal, String text) {
    return open(seal, text)
        .orElseThrow(() -> OidcException.rejected("the session has ended: log in again"));
  }

  private Optional<Sealed> open(Seal seal, String text) {
    return seal.open(text, clock.wallClockMs())
        .map(Sealed::of)
        .filter(session -> !isSignedOut(session));
  }

  private boolean isSignedOut(Sealed session) {
    return SignOuts.contains(metadata.image(), session.id);
  }
}
