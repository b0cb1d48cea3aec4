package io.milena.http.login;

import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpRequest;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.http.HttpFailure;
import io.milena.http.transport.HttpSocket;
import io.milena.network.PeerLog;
import io.milena.network.sasl.ClientEndpoint;
import io.milena.network.sasl.RequestAuthenticator;
import io.milena.network.sasl.RequestAuthenticator.Verdict;
import io.milena.network.sasl.Revocation;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates HTTP clients by a Basic password (RFC 7617), an OAuth Bearer token (RFC 6750) or
 * one of the {@link ConsoleSessions} in each request, or otherwise by the connection's client
 * certificate. Other credentials, such as cookies, are ignored. This class is thread-safe.
 */
public final class HttpAuthenticator {

  private static final Logger LOG = LoggerFactory.getLogger(HttpAuthenticator.class);

  /** The REST Proxy's {@code error_code} for an unauthenticated request. */
  private static final int NOT_LOGGED_IN = 40101;

  /** How long verified credentials are cached per connection. */
  private static final Duration REMEMBERED = Duration.ofMinutes(1);

  private static final byte[] NO_LOGIN = {};
  private static final String BASIC = "basic ";
  private static final String BEARER = "bearer ";
  private static final String SESSION = "session ";

  private final @Nullable RequestAuthenticator users;
  private final @Nullable ConsoleSessions sessions;
  private final boolean isRequired;
  private final Clock clock;
  private final PeerLog log;
  private final Runnable onFailure;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /**
   * Creates an authenticator.
   *
   * @param users verifies credentials; null if authentication is disabled
   * @param sessions null if no identity provider is configured
   * @param isRequired whether authentication is required; otherwise clients without credentials are
   *     ANONYMOUS
   * @param onFailure called whenever credentials are rejected
   */
  public HttpAuthenticator(
      @Nullable RequestAuthenticator users,
      @Nullable ConsoleSessions sessions,
      boolean isRequired,
      Clock clock,
      PeerLog log,
      Runnable onFailure) {
    this.users = users;
    this.sessions = sessions;
    this.isRequired = isRequired;
    this.clock = clock;
    this.log = log;
    this.onFailure = onFailure;
  }

  /** Returns whether authentication is enabled. If it is not, credentials are ignored. */
  public boolean isEnabled() {
    return users != null;
  }

  /** Returns the values of the {@code WWW-Authenticate} header. */
  public List<String> challenges() {
    List<String> challenges = new ArrayList<>();
    if (users != null) {
      challenges.add("Basic realm=\"milena\", charset=\"UTF-8\"");
      if (users.takesTokens()) {
        challenges.add("Bearer realm=\"milena\"");
      }
    }
    return challenges;
  }

  /** Returns the 401 error that tells a client to authenticate. */
  public HttpFailure unauthorized(String reason) {
    return new HttpFailure(
        401,
        NOT_LOGGED_IN,
        reason
            + ": authenticate with a username and password (curl -u NAME)"
            + (users != null && users.takesTokens() ? " or with an OAuth token" : ""));
  }

  /** Creates the authentication state for a new connection. */
  public ConnectionState begin(HttpSocket socket) {
    return new ConnectionState(socket);
  }

  /** Returns whether authentication is enabled and the request has credentials or a certificate. */
  public boolean isUsed(HttpRequest request, HttpSocket socket) {
    return isEnabled()
        && (request.getHeader("Authorization").isPresent()
            || !socket.principal().equals(KafkaPrincipal.ANONYMOUS));
  }

  /** The authentication state of one connection, whose requests are handled sequentially. */
  public final class ConnectionState {

    private final HttpSocket socket;
    private final InetSocketAddress peer;

    /** The digest of the last valid credentials, followed by their principal. */
    private byte[] known = NO_LOGIN;

    private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;
    private long knownUntilNanos;
    private Revocation revocation = Revocation.NEVER;

    /** The principal of requests without credentials, once there was one. */
    private @Nullable KafkaPrincipal ofConnection;

    private ConnectionState(HttpSocket socket) {
      this.socket = socket;
      this.peer = socket.peer();
    }

    /**
     * Authenticates a request.
     *
     * @return the principal; fails with a 401 {@link HttpFailure} if required credentials are
     *     missing or, after a delay, if they are invalid
     */
    public CompletableFuture<KafkaPrincipal> of(HttpRequest request) {
      String credentials = request.getHeader("Authorization").map(HttpHeader::value).orElse("");
      KafkaPrincipal certified = socket.principal();
      if (users == null
          || (credentials.isEmpty()
              && (!isRequired || !certified.equals(KafkaPrincipal.ANONYMOUS)))) {
        known = NO_LOGIN;
        socket.authenticatedFor(Long.MAX_VALUE, Revocation.NEVER);
        socket.admitted();
        try {
          return CompletableFuture.completedFuture(
              users == null ? certified : withoutCredentials(users, certified));
        } catch (KafkaException rejected) {
          return reject(
              Objects.requireNonNull(users),
              "principal.builder.class rejected it: " + rejected.getMessage());
        }
      }
      if (credentials.isEmpty()) {
        return CompletableFuture.failedFuture(unauthorized("authentication is required"));
      }
      byte[] digest = digest(credentials);
      if (MessageDigest.isEqual(digest, known)
          && clock.monotonicNanos() - knownUntilNanos < 0
          && !revocation.isRevoked()) {
        return CompletableFuture.completedFuture(principal);
      }
      try {
        CompletableFuture<Verdict> pending = check(users, credentials);
        // A queued check would otherwise retain the whole request of an evicted connection.
        socket.onClose(() ->
            pending.completeExceptionally(HttpFailure.badRequest("the connection has closed")));
        return pending.thenCompose(verdict -> {
          if (verdict.principal() == null) {
            return reject(users, verdict.failureReason());
          }
          principal = verdict.principal();
          long goodForMs =
              Math.min(users.sessionMaxMs(), verdict.expiresMs() - clock.wallClockMs());
          revocation = verdict.revocation();
          socket.authenticatedFor(goodForMs, revocation);
          knownUntilNanos =
              clock.monotonicNanos()
                  + Durations.toNanos(Math.min(goodForMs, REMEMBERED.toMillis()));
          known = digest;
          socket.admitted();
          return CompletableFuture.completedFuture(principal);
        });
      } catch (RejectedExecutionException full) {
        return CompletableFuture.failedFuture(
            new HttpFailure(503, 503, "too many authentication requests are pending: try again"));
      }
    }

    private KafkaPrincipal withoutCredentials(
        RequestAuthenticator users, KafkaPrincipal certified) {
      if (ofConnection == null) {
        ofConnection = users.withoutCredentials(endpoint(), certified);
      }
      return ofConnection;
    }

    private ClientEndpoint endpoint() {
      return new ClientEndpoint(peer.getAddress(), socket.session());
    }

    private CompletableFuture<Verdict> check(RequestAuthenticator users, String credentials) {
      if (credentials.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
        warnOfPasswords();
        String pair = decoded(credentials.substring(BASIC.length()).trim());
        int colon = pair.indexOf(':');
        if (colon > 0) {
          return users
              .byPassword(endpoint(), pair.substring(0, colon), pair.substring(colon + 1))
              .toCompletableFuture();
        }
      } else if (users.takesTokens()
          && credentials.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
        return users
            .byToken(endpoint(), credentials.substring(BEARER.length()).trim())
            .toCompletableFuture();
      } else if (sessions != null
          && credentials.regionMatches(true, 0, SESSION, 0, SESSION.length())) {
        return sessions.authenticate(credentials.substring(SESSION.length()).trim());
      }
      return CompletableFuture.completedFuture(
          Verdict.rejected(
              "its Authorization header is neither Basic with NAME:PASSWORD"
                  + (users.takesTokens()
                      ? " nor Bearer with a token"
                      : " nor another enabled scheme: to accept tokens, add OAUTHBEARER to"
                          + " sasl.enabled.mechanisms")));
    }

    /** Fails the authentication after a delay, to slow down password guessing. */
    private CompletableFuture<KafkaPrincipal> reject(RequestAuthenticator users, String reason) {
      onFailure.run();
      log.warn(peer.getHostString(), "Rejected HTTP client at %s: %s".formatted(peer, reason));
      Executor late = clock.delayed(users.failureDelayMs());
      return CompletableFuture.supplyAsync(
          () -> {
            throw unauthorized("invalid credentials");
          },
          late);
    }

    private void warnOfPasswords() {
      if (socket.scheme().equals("http")
          && !peer.getAddress().isLoopbackAddress()
          && hasWarned.compareAndSet(false, true)) {
        LOG.warn(
            "Passwords are being sent over plain HTTP (first from {}), where they can be"
                + " intercepted: set milena.http to https://HOST:PORT, or terminate TLS in a proxy",
            peer.getHostString());
      }
    }
  }

  private static String decoded(String base64) {
    try {
      return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException _) {
      return "";
    }
  }

  private static byte[] digest(String credentials) {
    try {
      return MessageDigest.getInstance("SHA-256")
          .digest(credentials.getBytes(StandardCharsets.UTF_8));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("SHA-256 is not available", impossible);
    }
  }
}
