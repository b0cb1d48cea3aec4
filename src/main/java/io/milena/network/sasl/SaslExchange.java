package io.milena.network.sasl;

import static org.apache.kafka.common.security.authenticator.SaslInternalConfigs.CREDENTIAL_LIFETIME_MS_SASL_NEGOTIATED_PROPERTY_KEY;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.jspecify.annotations.Nullable;

/**
 * The server side of one SASL exchange, from the first token to the last. This class is not
 * thread-safe.
 */
final class SaslExchange implements AuthenticateCallbackHandler {

  static final String WRONG_PASSWORD =
      "the password is wrong: correct it in the client, or reset the user's password";

  /**
   * The message of Kafka's SCRAM server for a client that echoes the nonce incorrectly
   * (CVE-2024-56128).
   */
  private static final String WRONG_NONCE = "Invalid client nonce";

  private static final int SHOWN_CHARACTERS_MAX = 100;

  private final Users users;
  private final Credentials credentials;
  private final String mechanism;
  private final Function<SaslServer, KafkaPrincipal> principals;

  /** It is created with the first token, because the constructor runs on an event loop. */
  private @Nullable SaslServer server;

  /** The user name that the client claims. */
  private @Nullable String user;

  private @Nullable String reason;

  private Revocation revocation = Revocation.NEVER;

  /**
   * Creates an exchange.
   *
   * @param mechanism PLAIN, OAUTHBEARER, GSSAPI or a SCRAM mechanism
   * @param credentials the credentials whose revocation ends the session
   * @param principals builds the principal once the server has authenticated the client
   */
  SaslExchange(
      String mechanism,
      Users users,
      Credentials credentials,
      Function<SaslServer, KafkaPrincipal> principals) {
    this.credentials = credentials;
    this.principals = principals;
    this.users = users;
    this.mechanism = mechanism;
  }

  /** Creates an exchange whose principal is the authenticated user name. */
  SaslExchange(String mechanism, Users users, Credentials credentials) {
    this(
        mechanism,
        users,
        credentials,
        server -> new KafkaPrincipal(KafkaPrincipal.USER_TYPE, users.userName(server)));
  }

  /** Evaluates a client's token. This may take milliseconds. */
  Outcome evaluate(byte[] token) {
    try {
      if (server == null) {
        server = users.createServer(mechanism, this);
      }
      byte[] response = server.evaluateResponse(token);
      byte[] next = response == null ? new byte[0] : response;
      return server.isComplete() ? accepted(server, next) : new Outcome.Challenge(next);
    } catch (SaslAuthenticationException e) {
      return new Outcome.Rejected(e.getMessage(), reason(e));
    } catch (IOException | RuntimeException | StackOverflowError e) {
      // Only a SaslAuthenticationException has a message for the client. Malformed tokens cause the
      // unchecked exceptions.
      return new Outcome.Rejected(null, reason(e));
    }
  }

  private Outcome.Accepted accepted(SaslServer server, byte[] response) {
    boolean byToken =
        server instanceof ScramSaslServer
            && Boolean.parseBoolean(
                (String) server.getNegotiatedProperty(ScramLoginModule.TOKEN_AUTH_CONFIG));
    KafkaPrincipal principal;
    try {
      principal = principals.apply(server);
    } catch (KafkaException rejected) {
      if (!(rejected instanceof SaslAuthenticationException)) {
        reason = "principal.builder.class rejected the client: " + rejected.getMessage();
      }
      throw rejected;
    }
    if (byToken) {
      principal.tokenAuthenticated(true);
    }
    return new Outcome.Accepted(
        response,
        principal,
        (Long) server.getNegotiatedProperty(CREDENTIAL_LIFETIME_MS_SASL_NEGOTIATED_PROPERTY_KEY),
        revocation);
  }

  private String reason(Throwable rejected) {
    String message = String.valueOf(rejected.getMessage());
    String cause = reason;
    if (cause == null && rejected instanceof SaslAuthenticationException) {
      cause = message;
    } else if (cause == null && message.startsWith(WRONG_NONCE)) {
      cause =
          "the SCRAM nonce is not the one of this exchange: the client is faulty, or the message"
              + " was replayed";
    } else if (cause == null && mechanism.equals(SaslConfigs.GSSAPI_MECHANISM)) {
      cause =
          "the ticket was rejected (%s): check that this node's keytab has the current key of its principal, and that the clocks agree"
              .formatted(
                  sanitize(
                      String.valueOf(
                          Objects.requireNonNullElse(rejected.getCause(), rejected).getMessage())));
    } else if (cause == null) {
      cause = user == null ? "malformed SASL message for this mechanism" : WRONG_PASSWORD;
    }
    return "%s failed to authenticate with %s: %s"
        .formatted(user == null ? "the client" : sanitize(user), mechanism, cause);
  }

  /**
   * Sanitizes client-supplied text for the log by quoting it, replacing control characters and
   * limiting its length.
   */
  static String sanitize(String text) {
    String start =
        text.length() > SHOWN_CHARACTERS_MAX
            ? text.substring(0, SHOWN_CHARACTERS_MAX) + "..."
            : text;
    return "'" + start.replaceAll("\\p{C}", "?") + "'";
  }

  @Override
  public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
    for (Callback callback : callbacks) {
      if (callback instanceof NameCallback name) {
        user = name.getDefaultName();
        revocation = Revocation.of(credentials, String.valueOf(user));
      }
    }
    try {
      String wrong = users.handleCallbacks(user, callbacks);
      reason = wrong == null ? reason : wrong;
    } catch (IOException failure) {
      reason = failure.getMessage();
      throw failure;
    }
  }

  @Override
  public void configure(
      Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaasEntries) {}

  @Override
  public void close() {}
}
