package io.milena.network.sasl;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslClient;
import org.apache.kafka.common.security.scram.ScramExtensionsCallback;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.jspecify.annotations.Nullable;

/**
 * The SASL client with which this node authenticates to other nodes' listeners. It uses {@code
 * sasl.mechanism.inter.broker.protocol} and the user from that mechanism's {@code
 * sasl.jaas.config}. This class is immutable.
 */
public final class PeerAuthenticator {

  /** The maximum size of a response during authentication, excluding the size field. */
  public static final int RESPONSE_BYTES_MAX = 64 * 1024;

  private static final short VERSION = 1;

  private final String mechanism;
  private final @Nullable String user;
  private final @Nullable String password;
  private final String setting;
  private final @Nullable OAuthLogin oauth;

  /**
   * Creates an authenticator that uses a password.
   *
   * @param mechanism PLAIN or a SCRAM mechanism
   * @param user the user name, or null if none is configured, in which case authentication fails
   *     with instructions
   * @param setting the name of the setting that holds the credentials
   */
  PeerAuthenticator(
      String mechanism, @Nullable String user, @Nullable String password, String setting) {
    this.mechanism = mechanism;
    this.user = user;
    this.password = password;
    this.setting = setting;
    this.oauth = null;
  }

  /** Creates an authenticator that uses OAUTHBEARER. */
  PeerAuthenticator(OAuthLogin oauth) {
    this.mechanism = OAuthBearerLoginModule.OAUTHBEARER_MECHANISM;
    this.user = "the OAuth token";
    this.password = "";
    this.setting = SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS;
    this.oauth = oauth;
  }

  /** Starts authenticating one connection. */
  public Attempt begin() throws IOException {
    return new Attempt();
  }

  /**
   * One authentication attempt, which produces requests and consumes responses. It is not
   * thread-safe.
   */
  public final class Attempt {

    private final SaslClient client;
    private boolean isAgreed;

    private Attempt() throws IOException {
      if (user == null || password == null) {
        throw new IOException(
            "the listener requires authentication, but no credentials are configured: add"
                + " username=\"...\" and password=\"...\" to "
                + setting);
      }
      this.client = client();
    }

    private SaslClient client() throws IOException {
      if (oauth != null) {
        oauth.refresh();
        return new OAuthBearerSaslClient(oauth);
      }
      if (!ScramMechanism.isScram(mechanism)) {
        return Sasl.createSaslClient(
            new String[] {mechanism}, null, "kafka", "", Map.of(), callbackHandler());
      }
      try {
        return new ScramSaslClient(ScramMechanism.forMechanismName(mechanism), callbackHandler());
      } catch (NoSuchAlgorithmException impossible) {
        throw new IllegalStateException(impossible);
      }
    }

    private CallbackHandler callbackHandler() {
      return callbacks -> {
        for (Callback callback : callbacks) {
          switch (callback) {
            case NameCallback name -> name.setName(user);
            case PasswordCallback secret ->
                secret.setPassword(String.valueOf(password).toCharArray());
            case ScramExtensionsCallback _ -> {}
            default -> throw new UnsupportedCallbackException(callback);
          }
        }
      };
    }

    /** Returns the first request as a size-prefixed frame. */
    public byte[] first() {
      return frame(ApiKeys.SASL_HANDSHAKE, new SaslHandshakeRequestData().setMechanism(mechanism));
    }

    /**
     * Processes a response.
     *
     * @param response the bytes of the frame after the correlation ID
     * @return the next request, or null once authentication is complete
     * @throws IOException with the reason, if authentication fails
     */
    public byte @Nullable [] next(ByteBuffer response) throws IOException {
      byte[] token;
      try {
        token = isAgreed ? onAuthenticateResponse(response) : onHandshakeResponse(response);
      } catch (RuntimeException unreadable) {
        throw new IOException(
            "the node sent a malformed response during authentication", unreadable);
      }
      return token == null
          ? null
          : frame(ApiKeys.SASL_AUTHENTICATE, new SaslAuthenticateRequestData().setAuthBytes(token));
    }

    private byte[] onHandshakeResponse(ByteBuffer response) throws IOException {
      SaslHandshakeResponseData agreed =
          new SaslHandshakeResponseData(new ByteBufferAccessor(response), VERSION);
      if (agreed.errorCode() != Errors.NONE.code()) {
        throw new IOException(
            "the node does not support SASL mechanism %s, only %s: change sasl.mechanism.inter.broker.protocol"
                .formatted(mechanism, String.join(" or ", agreed.mechanisms())));
      }
      isAgreed = true;
      return client.hasInitialResponse() ? client.evaluateChallenge(new byte[0]) : new byte[0];
    }

    private byte @Nullable [] onAuthenticateResponse(ByteBuffer response) throws IOException {
      SaslAuthenticateResponseData responded =
          new SaslAuthenticateResponseData(new ByteBufferAccessor(response), VERSION);
      if (responded.errorCode() != Errors.NONE.code()) {
        throw new IOException(
            "authentication failed for %s from %s: %s"
                .formatted(
                    SaslExchange.sanitize(String.valueOf(user)),
                    setting,
                    responded.errorMessage()));
      }
      // SCRAM's final message proves that the other node also has the credential.
      byte[] next = client.isComplete() ? null : client.evaluateChallenge(responded.authBytes());
      return client.isComplete() ? null : next;
    }
  }

  private static byte[] frame(ApiKeys api, ApiMessage request) {
    RequestHeader header = new RequestHeader(api, VERSION, "", 0);
    return frame(header.data(), header.headerVersion(), request, VERSION);
  }

  /** Serializes a message as a size-prefixed frame. */
  static byte[] frame(Message header, short headerVersion, ApiMessage body, short version) {
    ByteBuffer bytes = RequestUtils.serialize(header, headerVersion, body, version);
    return ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
        .putInt(bytes.remaining())
        .put(bytes)
        .array();
  }
}
