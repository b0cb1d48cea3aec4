package io.milena.sql.server;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.milena.sql.kafka.StatementException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.scram.ScramExtensionsCallback;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.security.token.delegation.TokenInformation;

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
  private DelegationToken token;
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
    this.token = requestToken();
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

  private DelegationToken requestToken() {
    return StatementException.await(
        admin
            .createDelegationToken(
                new CreateDelegationTokenOptions()
                    .owner(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user)))
            .delegationToken(),
        "act as user '%s', for which the SQL server needs the permission CreateTokens on that user"
            .formatted(user));
  }

  /** Returns the token, which is replaced after half of its validity. */
  private synchronized DelegationToken token() {
    TokenInformation info = token.tokenInfo();
    if (System.currentTimeMillis()
        > info.issueTimestamp() + (info.expiryTimestamp() - info.issueTimestamp()) / 2) {
      token = requestToken();
    }
    return token;
  }

  /** Returns whether the user exists. While the cluster is unreachable, the last result holds. */
  synchronized boolean userExists() {
    if (System.nanoTime() - checkedNanos > recheckInterval.toNanos()) {
      try {
        userExists = describeUser();
      } catch (StatementException failure) {
        userExists &= failure.getCause() instanceof RetriableException;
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
    Map<String, String> properties = withScram(serverProperties, mechanism(), Map.of(LOGIN_ID, id));
    properties.put(SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS, CallbackHandler.class.getName());
    return properties;
  }

  /** Returns settings that contain the current token, for a connection that is opened now. */
  Map<String, String> currentCredentials() {
    DelegationToken current = token();
    return withScram(
        serverProperties,
        mechanism(),
        Map.of(
            "username",
            current.tokenInfo().tokenId(),
            "password",
            current.hmacAsBase64String(),
            ScramLoginModule.TOKEN_AUTH_CONFIG,
            "true"));
  }

  private ScramMechanism mechanism() {
    boolean isSha256 =
        ScramMechanism.SCRAM_SHA_256
            .mechanismName()
            .equals(serverProperties.get(SaslConfigs.SASL_MECHANISM));
    return isSha256 ? ScramMechanism.SCRAM_SHA_256 : ScramMechanism.SCRAM_SHA_512;
  }

  /**
   * Returns client settings in which SCRAM with the given JAAS options replaces the credentials.
   */
  static Map<String, String> withScram(
      Map<String, String> properties, ScramMechanism mechanism, Map<String, String> options) {
    Map<String, String> replaced = new HashMap<>(properties);
    replaced.keySet().removeIf(name -> name.startsWith("sasl."));
    replaced.put(SaslConfigs.SASL_MECHANISM, mechanism.mechanismName());
    replaced.put(
        SaslConfigs.SASL_JAAS_CONFIG,
        options.entrySet().stream()
            .map(option -> option.getKey() + "=\"" + escape(option.getValue()) + "\"")
            .collect(joining(" ", ScramLoginModule.class.getName() + " required ", ";")));
    return replaced;
  }

  private static String escape(String value) {
    return value
        .replace("\\", "\\\\")
        .replace("\"", "\\\"")
        .replace("\n", "\\n")
        .replace("\r", "\\r");
  }

  /** Supplies the current token to a Kafka client, which creates this class by its name. */
  public static final class CallbackHandler implements AuthenticateCallbackHandler {
    private String loginId = "";

    @Override
    public void configure(
        Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {
      loginId = String.valueOf(jaas.getFirst().getOptions().get(LOGIN_ID));
    }

    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
      DelegationToken token = requireNonNull(LOGINS.get(loginId)).token();
      for (Callback callback : callbacks) {
        switch (callback) {
          case NameCallback name -> name.setName(token.tokenInfo().tokenId());
          case PasswordCallback password ->
              password.setPassword(token.hmacAsBase64String().toCharArray());
          case ScramExtensionsCallback extensions ->
              extensions.extensions(Map.of(ScramLoginModule.TOKEN_AUTH_CONFIG, "true"));
          default -> throw new UnsupportedCallbackException(callback);
        }
      }
    }

    @Override
    public void close() {}
  }
}
