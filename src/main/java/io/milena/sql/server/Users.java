package io.milena.sql.server;

import io.milena.network.peer.PrivateClient;
import io.milena.security.oidc.OidcSettings;
import io.milena.sql.engine.User;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.RegistrySchemas;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TokenSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates requests, and provides the clients that have a user's permissions. The operator
 * presents the server's token and has the server's own permissions. In a cluster with SASL, a user
 * can present a SCRAM password instead, and then acts through a {@link DelegatedLogin}. This class
 * is thread-safe.
 */
final class Users {

  private static final int TIMEOUT_MS = 15_000;

  /** A password is verified again after this time, and so is the existence of its user. */
  private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(10);

  private static final int USERS_MAX = 200;
  private static final List<ScramMechanism> MECHANISMS =
      List.of(ScramMechanism.SCRAM_SHA_512, ScramMechanism.SCRAM_SHA_256);

  private record Verified(ByteBuffer passwordHash, long timeNanos) {}

  private final ServerSettings settings;
  private final byte[] token;
  private final User operator;
  private @Nullable TokenSource operatorTokens;
  private final Map<String, User> users = new HashMap<>();
  private final Map<String, Verified> verified = new ConcurrentHashMap<>();

  Users(ServerSettings settings, String token) {
    this.settings = settings;
    this.token = Utils.utf8("Bearer " + token);
    this.operator =
        new User(
            User.OPERATOR,
            cluster(settings.client(), settings::client),
            () -> true,
            this::operatorToken);
  }

  private static Cluster cluster(
      Map<String, String> properties, Supplier<Map<String, String>> currentCredentials) {
    return new Cluster(properties, () -> Credentials.privateClient(currentCredentials.get()));
  }

  /** Only jobs on a Flink cluster need this token, so that the server's password stays here. */
  private synchronized Credentials.Token operatorToken() {
    if (operatorTokens == null) {
      operatorTokens = new TokenSource(operator.cluster().admin(), User.OPERATOR);
    }
    return operatorTokens.current();
  }

  User operator() {
    return operator;
  }

  /** Returns the user that an {@code Authorization} header proves, if any. */
  Optional<User> authenticate(@Nullable String authorization) {
    if (authorization == null) {
      return Optional.empty();
    }
    if (MessageDigest.isEqual(token, Utils.utf8(authorization))) {
      return Optional.of(operator);
    }
    String[] credentials = basicCredentials(authorization);
    boolean isValid =
        credentials.length == 2
            && !credentials[0].isEmpty()
            && Credentials.protocol(settings.client()).startsWith("SASL")
            && verify(credentials[0], credentials[1]);
    return isValid ? Optional.of(named(credentials[0])) : Optional.empty();
  }

  /** Returns a client for the private APIs that has the server's own credentials. */
  PrivateClient operatorClient() {
    return Credentials.privateClient(settings.client());
  }

  /**
   * Returns the user for a principal that a node has authenticated. It is empty unless that is a
   * SCRAM user, because the server could not detect that any other user has been deleted.
   */
  Optional<User> attested(KafkaPrincipal principal) {
    boolean canDelegate =
        Credentials.protocol(settings.client()).startsWith("SASL")
            && principal.getPrincipalType().equals(KafkaPrincipal.USER_TYPE)
            && !OidcSettings.isOfProvider(principal)
            && !principal.getName().equals(User.OPERATOR);
    return canDelegate
        ? Optional.of(named(principal.getName())).filter(user -> user.exists().getAsBoolean())
        : Optional.empty();
  }

  private static String[] basicCredentials(String authorization) {
    String prefix = "Basic ";
    try {
      return authorization.startsWith(prefix)
          ? Utils.utf8(Base64.getDecoder().decode(authorization.substring(prefix.length())))
              .split(":", 2)
          : new String[0];
    } catch (IllegalArgumentException _) {
      return new String[0];
    }
  }

  /** Verifies a password by authenticating with it, because only the nodes have the credentials. */
  private boolean verify(String name, String password) {
    ByteBuffer hash = hash(password);
    Verified last = verified.get(name);
    if (last != null
        && last.passwordHash().equals(hash)
        && System.nanoTime() - last.timeNanos() < RECHECK_INTERVAL.toNanos()) {
      return true;
    }
    for (ScramMechanism mechanism : MECHANISMS) {
      PrivateClient client =
          Credentials.privateClient(
              Credentials.withPassword(settings.client(), mechanism, name, password));
      for (InetSocketAddress node : RegistrySchemas.addresses(settings.bootstrap())) {
        try {
          client.connect(node, TIMEOUT_MS).close();
          verified.put(name, new Verified(hash, System.nanoTime()));
          return true;
        } catch (IOException _) {
          // The node is down, or it has rejected the password and logged that.
        }
      }
    }
    return false;
  }

  private ByteBuffer hash(String password) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(token);
      return ByteBuffer.wrap(digest.digest(Utils.utf8(password)));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * Returns a user who has authenticated before, possibly with an earlier process.
   *
   * @throws StatementException if the server may not act for the user
   */
  synchronized User named(String name) {
    if (name.equals(User.OPERATOR)) {
      return operator;
    }
    if (users.size() == USERS_MAX && !users.containsKey(name)) {
      throw new StatementException(
          "The SQL server has had its maximum of %d users since it started. Restart it."
              .formatted(USERS_MAX));
    }
    return users.computeIfAbsent(
        name,
        _ -> {
          DelegatedLogin login =
              DelegatedLogin.create(
                  operator.cluster().admin(), settings.client(), name, RECHECK_INTERVAL);
          return new User(
              name,
              cluster(login.clientProperties(), login::currentCredentials),
              login::userExists,
              login::token);
        });
  }
}
