package io.milena.sql.server;

import static java.util.Objects.requireNonNull;

import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TokenCallbacks;
import io.milena.sql.kafka.TokenSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;

/**
 * Lets the server act as a user, through delegation tokens that it requests for that user
 * (KIP-373). The server therefore stores no password, and a query survives restarts and password
 * changes. This class is thread-safe.
 */
final class DelegatedLogin {

  /** The JAAS option through which a client's callback handler finds its login. */
  private static final String LOGIN_ID = "login";

  private static final Map<String, DelegatedLogin> LOGINS = new ConcurrentHashMap<>();

  private final String id = UUID.randomUUID().toString();
  private final Admin admin;
  private final Map<String, String> serverProperties;
  private final String user;
  private final Duration recheckInterval;
  private final TokenSource tokens;
  private boolean userExists = true;
  private long checkedNanos;

  private DelegatedLogin(
      Admin admin, Map<String, String> serverProperties, String user, Duration recheckInterval) {
    this.admin = admin;
    this.serverProperties = serverProperties;
    this.user = user;
    this.recheckInterval = recheckInterval;
    this.checkedNanos = System.nanoTime();
    this.userExists = describeUser();
    this.tokens = new TokenSource(admin, user);
  }

  /**
   * Requests the first token.
   *
   * @param admin a client with the server's own credentials
   * @param recheckInterval how long {@link #userExists} caches its result
   * @throws StatementException if the server may not describe users or create tokens for this one
   */
  static DelegatedLogin create(
      Admin admin, Map<String, String> serverProperties, String user, Duration recheckInterval) {
    DelegatedLogin login = new DelegatedLogin(admin, serverProperties, user, recheckInterval);
    LOGINS.put(login.id, login);
    return login;
  }

  /** Returns whether the user exists. While the cluster is unreachable, the last result holds. */
  synchronized boolean userExists() {
    if (System.nanoTime() - checkedNanos > recheckInterval.toNanos()) {
      try {
        userExists = describeUser();
      } catch (StatementException failure) {
        userExists &= failure.isRetriable();
      }
      checkedNanos = System.nanoTime();
    }
    return userExists;
  }

  private boolean describeUser() {
    return StatementException.await(
            admin.describeUserScramCredentials(List.of(user)).users(),
            "check user '%s', for which the SQL server needs the permission Describe on the cluster"
                .formatted(user))
        .contains(user);
  }

  /** Returns the settings of Kafka clients, which get the current token when they authenticate. */
  Map<String, String> clientProperties() {
    return Credentials.withTokenHandler(
        serverProperties, CallbackHandler.class, Map.of(LOGIN_ID, id));
  }

  Credentials.Token token() {
    return tokens.current();
  }

  /** Returns settings that contain the current token, for a connection that is opened now. */
  Map<String, String> currentCredentials() {
    return Credentials.withToken(serverProperties, tokens.current());
  }

  /** Supplies the current token to a Kafka client, which creates this class by its name. */
  public static final class CallbackHandler extends TokenCallbacks {
    @Override
    protected Credentials.Token latest(Map<String, ?> jaasOptions) {
      return requireNonNull(LOGINS.get(String.valueOf(jaasOptions.get(LOGIN_ID)))).tokens.current();
    }
  }
}
