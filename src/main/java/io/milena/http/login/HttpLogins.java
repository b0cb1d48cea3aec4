package io.milena.http.login;

import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpRequest;
import io.milena.common.Clock;
import io.milena.http.HttpFailure;
import io.milena.http.transport.HttpSocket;
import io.milena.wire.PeerLog;
import io.milena.wire.login.ClientEndpoint;
import io.milena.wire.login.RequestLogins;
import io.milena.wire.login.RequestLogins.Verdict;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says who the clients of the port are: by Basic (RFC 7617) with a password, or by Bearer (RFC
 * 6750) with an OAuth token, in each request, or else by the certificate of the connection. Nothing
 * else counts, such as a cookie. Thread-safe.
 */
public final class HttpLogins {

  private static final Logger LOG = LoggerFactory.getLogger(HttpLogins.class);

  /** {@code error_code} of who is not logged in, as the REST Proxy has it. */
  private static final int NOT_LOGGED_IN = 40101;

  /** How long a connection need not have the same login checked again. */
  private static final Duration REMEMBERED = Duration.ofMinutes(1);

  private static final byte[] NO_LOGIN = {};
  private static final String BASIC = "basic ";
  private static final String BEARER = "bearer ";

  private final @Nullable RequestLogins users;
  private final boolean isRequired;
  private final Clock clock;
  private final PeerLog log;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /**
   * @param users who may log in; null where nobody is asked who they are
   * @param isRequired whether one has to log in; otherwise who does not is ANONYMOUS
   */
  public HttpLogins(@Nullable RequestLogins users, boolean isRequired, Clock clock, PeerLog log) {
    this.users = users;
    this.isRequired = isRequired;
    this.clock = clock;
    this.log = log;
  }

  /** Whether anybody is asked who they are; if not, what they say of it is passed over. */
  public boolean areOn() {
    return users != null;
  }

  /** How one logs in: values of {@code WWW-Authenticate}. */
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

  /** The answer to who has to log in first. */
  public HttpFailure loginFirst(String why) {
    return new HttpFailure(
        401,
        NOT_LOGGED_IN,
        why
            + ": log in with a user's name and password (curl -u NAME)"
            + (users != null && users.takesTokens() ? " or with an OAuth token" : ""));
  }

  /** For a connection that has just begun. */
  public OfConnection begin(HttpSocket socket) {
    return new OfConnection(socket);
  }

  /** Whether it matters for a request who sends it, and says who that is. */
  public boolean isUsed(HttpRequest request, HttpSocket socket) {
    return areOn()
        && (request.getHeader("Authorization").isPresent()
            || !socket.principal().equals(KafkaPrincipal.ANONYMOUS));
  }

  /** The logins of one connection, whose requests come one after the other. */
  public final class OfConnection {

    private final HttpSocket socket;
    private final InetSocketAddress peer;

    /** Digest of the last login that was right, and whose it was. */
    private byte[] known = NO_LOGIN;

    private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;
    private long knownUntilNanos;

    /** The principal of requests without credentials, once there was one. */
    private @Nullable KafkaPrincipal ofConnection;

    private OfConnection(HttpSocket socket) {
      this.socket = socket;
      this.peer = socket.peer();
    }

    /**
     * Who sends a request.
     *
     * @return fails with an {@link HttpFailure}: with 401 for a wrong login, after a while, and for
     *     none where one is needed
     */
    public CompletableFuture<KafkaPrincipal> of(HttpRequest request) {
      String login = request.getHeader("Authorization").map(HttpHeader::value).orElse("");
      KafkaPrincipal certified = socket.principal();
      if (users == null
          || (login.isEmpty() && (!isRequired || !certified.equals(KafkaPrincipal.ANONYMOUS)))) {
        known = NO_LOGIN;
        socket.loginLasts(Long.MAX_VALUE);
        socket.admitted();
        try {
          return CompletableFuture.completedFuture(
              users == null ? certified : withoutCredentials(users, certified));
        } catch (KafkaException rejected) {
          return refused(
              Objects.requireNonNull(users),
              "principal.builder.class rejected it: " + rejected.getMessage());
        }
      }
      if (login.isEmpty()) {
        return CompletableFuture.failedFuture(loginFirst("nobody is served here without a name"));
      }
      byte[] digest = digest(login);
      if (MessageDigest.isEqual(digest, known) && clock.monotonicNanos() - knownUntilNanos < 0) {
        return CompletableFuture.completedFuture(principal);
      }
      try {
        return check(users, login)
            .thenCompose(verdict -> {
              if (verdict.principal() == null) {
                return refused(users, verdict.refusal());
              }
              principal = verdict.principal();
              long goodForMs =
                  Math.min(users.sessionMaxMs(), verdict.expiresMs() - clock.wallClockMs());
              socket.loginLasts(goodForMs);
              knownUntilNanos =
                  clock.monotonicNanos()
                      + TimeUnit.MILLISECONDS.toNanos(Math.min(goodForMs, REMEMBERED.toMillis()));
              known = digest;
              socket.admitted();
              return CompletableFuture.completedFuture(principal);
            });
      } catch (RejectedExecutionException full) {
        return CompletableFuture.failedFuture(
            new HttpFailure(503, 503, "too many log in at this moment: try again"));
      }
    }

    private KafkaPrincipal withoutCredentials(RequestLogins users, KafkaPrincipal certified) {
      if (ofConnection == null) {
        ofConnection = users.withoutCredentials(endpoint(), certified);
      }
      return ofConnection;
    }

    private ClientEndpoint endpoint() {
      return new ClientEndpoint(peer.getAddress(), socket.session());
    }

    private CompletableFuture<Verdict> check(RequestLogins users, String login) {
      if (login.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
        warnOfPasswords();
        String pair = decoded(login.substring(BASIC.length()).trim());
        int colon = pair.indexOf(':');
        if (colon > 0) {
          return users
              .byPassword(endpoint(), pair.substring(0, colon), pair.substring(colon + 1))
              .toCompletableFuture();
        }
      } else if (users.takesTokens() && login.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
        return users
            .byToken(endpoint(), login.substring(BEARER.length()).trim())
            .toCompletableFuture();
      }
      return CompletableFuture.completedFuture(
          new Verdict(
              null,
              0,
              "its Authorization is neither Basic with NAME:PASSWORD"
                  + (users.takesTokens()
                      ? " nor Bearer with a token"
                      : ", nor are there tokens to log in by: add OAUTHBEARER to"
                          + " sasl.enabled.mechanisms")));
    }

    /** Told late, so that guessing takes time. */
    private CompletableFuture<KafkaPrincipal> refused(RequestLogins users, String why) {
      log.warn(peer.getHostString(), "An HTTP client at %s is refused: %s".formatted(peer, why));
      Executor late =
          CompletableFuture.delayedExecutor(users.failureDelayMs(), TimeUnit.MILLISECONDS);
      return CompletableFuture.supplyAsync(
          () -> {
            throw loginFirst("the login is wrong");
          },
          late);
    }

    private void warnOfPasswords() {
      if (socket.scheme().equals("http")
          && !peer.getAddress().isLoopbackAddress()
          && hasWarned.compareAndSet(false, true)) {
        LOG.warn(
            "Passwords come by plain HTTP (first from {}), where others may read them: set"
                + " milena.http to https://HOST:PORT, or have a proxy speak TLS",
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

  private static byte[] digest(String login) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(login.getBytes(StandardCharsets.UTF_8));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every Java has SHA-256", impossible);
    }
  }
}
