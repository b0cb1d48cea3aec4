package io.milena.network.sasl;

import java.io.IOException;
import java.net.InetAddress;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslClient;
import org.apache.kafka.common.security.scram.ScramExtensionsCallback;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.jspecify.annotations.Nullable;

/**
 * The SASL client with which this node authenticates to other nodes' listeners. It uses {@code
 * sasl.mechanism.inter.broker.protocol} and the user from that mechanism's {@code
 * sasl.jaas.config}. This class is immutable.
 */
public final class PeerAuthenticator {

  /** Sends a request on the connection that is being authenticated, and waits for the response. */
  public interface Requests {
    ApiMessage call(ApiKeys api, short version, ApiMessage request) throws IOException;
  }

  private static final short VERSION = 1;

  private final String mechanism;
  private final @Nullable String user;
  private final @Nullable String password;
  private final String setting;
  private final @Nullable OAuthLogin oauth;
  private final @Nullable Kerberos kerberos;
  private final CallbackHandler credentials;

  private record Kerberos(KerberosLogin login, String serviceName) {}

  /**
   * Creates an authenticator that uses a password.
   *
   * @param mechanism PLAIN or a SCRAM mechanism
   * @param user the user name, or null if none is configured, in which case authentication fails
   *     with instructions
   * @param isToken whether the user and the password are the ID and the HMAC of a delegation token
   * @param setting the name of the setting that holds the credentials
   */
  PeerAuthenticator(
      String mechanism,
      @Nullable String user,
      @Nullable String password,
      boolean isToken,
      String setting) {
    this.mechanism = mechanism;
    this.user = user;
    this.password = password;
    this.setting = setting;
    this.oauth = null;
    this.kerberos = null;
    this.credentials = passwordHandler(user, password, isToken);
  }

  /** Creates an authenticator that uses PLAIN or SCRAM with the credentials from a plugin. */
  PeerAuthenticator(String mechanism, PasswordPlugin plugin) {
    this.mechanism = mechanism;
    this.user = "the user";
    this.password = "";
    this.setting = PasswordPlugin.CONFIG;
    this.oauth = null;
    this.kerberos = null;
    this.credentials = plugin;
  }

  /** Creates an authenticator that uses OAUTHBEARER. */
  PeerAuthenticator(OAuthLogin oauth) {
    this.mechanism = OAuthBearerLoginModule.OAUTHBEARER_MECHANISM;
    this.user = "the OAuth token";
    this.password = "";
    this.setting = SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS;
    this.oauth = oauth;
    this.kerberos = null;
    this.credentials = _ -> {};
  }

  /**
   * Creates an authenticator that uses GSSAPI.
   *
   * @throws ConfigException if the service name is not configured
   */
  PeerAuthenticator(KerberosLogin login, Map<String, String> settings) {
    this.mechanism = SaslConfigs.GSSAPI_MECHANISM;
    this.user = "the Kerberos principal";
    this.password = "";
    this.setting = "the JAAS configuration";
    this.oauth = null;
    this.kerberos = new Kerberos(login, login.serviceName(settings));
    this.credentials = _ -> {};
  }

  /**
   * Authenticates one connection. Blocks.
   *
   * @param host the name or address of the other node
   * @throws IOException with the reason, if authentication fails
   */
  public void authenticate(String host, Requests connection) throws IOException {
    if (kerberos == null) {
      exchange(client(), connection);
      return;
    }
    String service = kerberos.serviceName();
    // As in Kafka's clients, the principal of an IP address is found by a reverse lookup.
    String hostName = InetAddress.getByName(host).getHostName();
    var _ =
        KerberosLogin.callAs(
            kerberos.login().subject(),
            () -> {
              SaslClient client =
                  Sasl.createSaslClient(
                      new String[] {mechanism},
                      null,
                      service,
                      hostName,
                      Map.of(Sasl.SERVER_AUTH, "true"),
                      null);
              exchange(client, connection);
              return client;
            });
  }

  private void exchange(SaslClient client, Requests connection) throws IOException {
    SaslHandshakeResponseData handshake =
        (SaslHandshakeResponseData)
            connection.call(
                ApiKeys.SASL_HANDSHAKE,
                VERSION,
                new SaslHandshakeRequestData().setMechanism(mechanism));
    if (handshake.errorCode() != Errors.NONE.code()) {
      throw new IOException(
          "the node does not support SASL mechanism %s, only %s: change sasl.mechanism.inter.broker.protocol"
              .formatted(mechanism, String.join(" or ", handshake.mechanisms())));
    }
    try {
      byte[] token =
          client.hasInitialResponse() ? client.evaluateChallenge(new byte[0]) : new byte[0];
      while (token != null) {
        byte[] challenge = send(connection, token);
        // SCRAM's final message proves that the other node also has the credential.
        token = client.isComplete() ? null : client.evaluateChallenge(challenge);
      }
    } catch (RuntimeException unreadable) {
      throw new IOException("the node sent a malformed response during authentication", unreadable);
    }
  }

  /** Sends a SASL token and returns the server's. */
  private byte[] send(Requests connection, byte[] token) throws IOException {
    SaslAuthenticateResponseData response =
        (SaslAuthenticateResponseData)
            connection.call(
                ApiKeys.SASL_AUTHENTICATE,
                VERSION,
                new SaslAuthenticateRequestData().setAuthBytes(token));
    if (response.errorCode() != Errors.NONE.code()) {
      throw new SaslException(
          "authentication failed for %s from %s: %s"
              .formatted(
                  SaslExchange.sanitize(String.valueOf(user)), setting, response.errorMessage()));
    }
    return response.authBytes();
  }

  private SaslClient client() throws IOException {
    if (user == null || password == null) {
      throw new IOException(
          "the listener requires authentication, but no credentials are configured: add"
              + " username=\"...\" and password=\"...\" to "
              + setting);
    }
    if (oauth != null) {
      oauth.refresh();
      return new OAuthBearerSaslClient(oauth);
    }
    if (!ScramMechanism.isScram(mechanism)) {
      return Sasl.createSaslClient(
          new String[] {mechanism}, null, "kafka", "", Map.of(), credentials);
    }
    try {
      return new ScramSaslClient(ScramMechanism.forMechanismName(mechanism), credentials);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static CallbackHandler passwordHandler(
      @Nullable String user, @Nullable String password, boolean isToken) {
    return callbacks -> {
      for (Callback callback : callbacks) {
        switch (callback) {
          case NameCallback name -> name.setName(user);
          case PasswordCallback secret ->
              secret.setPassword(String.valueOf(password).toCharArray());
          case ScramExtensionsCallback extensions ->
              extensions.extensions(
                  isToken ? Map.of(ScramLoginModule.TOKEN_AUTH_CONFIG, "true") : Map.of());
          default -> throw new UnsupportedCallbackException(callback);
        }
      }
    };
  }
}
