package io.milena.wire.login;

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
 * How this node logs in to the listeners of others: {@code sasl.mechanism.inter.broker.protocol},
 * with the user that {@code sasl.jaas.config} names for it. Immutable.
 */
public final class PeerLogin {

  /** Largest answer to a login, without its size field. */
  public static final int ANSWER_BYTES_MAX = 64 * 1024;

  private static final short VERSION = 1;

  private final String mechanism;
  private final @Nullable String user;
  private final @Nullable String password;
  private final String setting;
  private final @Nullable OAuthLogin oauth;

  /**
   * @param mechanism PLAIN or one of SCRAM
   * @param user null where none is configured: then logging in fails, with what to do
   * @param setting where it would be
   */
  PeerLogin(String mechanism, @Nullable String user, @Nullable String password, String setting) {
    this.mechanism = mechanism;
    this.user = user;
    this.password = password;
    this.setting = setting;
    this.oauth = null;
  }

  /** Creates a login with OAUTHBEARER. */
  PeerLogin(OAuthLogin oauth) {
    this.mechanism = OAuthBearerLoginModule.OAUTHBEARER_MECHANISM;
    this.user = "its OAuth token";
    this.password = "";
    this.setting = SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS;
    this.oauth = oauth;
  }

  /** For one connection. */
  public Attempt begin() throws IOException {
    return new Attempt();
  }

  /** One login: requests out, answers in. Used by one thread at a time. */
  public final class Attempt {

    private final SaslClient client;
    private boolean isAgreed;

    private Attempt() throws IOException {
      if (user == null || password == null) {
        throw new IOException(
            "it wants a login, and this node has none for it: add username=\"...\" and"
                + " password=\"...\" to "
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
            new String[] {mechanism}, null, "kafka", "", Map.of(), answers());
      }
      try {
        return new ScramSaslClient(ScramMechanism.forMechanismName(mechanism), answers());
      } catch (NoSuchAlgorithmException impossible) {
        throw new IllegalStateException(impossible);
      }
    }

    private CallbackHandler answers() {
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

    /** The first request, as a frame with its size. */
    public byte[] first() {
      return frame(ApiKeys.SASL_HANDSHAKE, new SaslHandshakeRequestData().setMechanism(mechanism));
    }

    /**
     * Takes an answer.
     *
     * @param answer a frame's bytes behind the correlation id
     * @return the next request, or null when this node is logged in
     * @throws IOException when it is not let in, with why
     */
    public byte @Nullable [] next(ByteBuffer answer) throws IOException {
      byte[] token;
      try {
        token = isAgreed ? answered(answer) : agreed(answer);
      } catch (RuntimeException unreadable) {
        throw new IOException("it answered a login with something else", unreadable);
      }
      return token == null
          ? null
          : frame(ApiKeys.SASL_AUTHENTICATE, new SaslAuthenticateRequestData().setAuthBytes(token));
    }

    private byte[] agreed(ByteBuffer answer) throws IOException {
      SaslHandshakeResponseData agreed =
          new SaslHandshakeResponseData(new ByteBufferAccessor(answer), VERSION);
      if (agreed.errorCode() != Errors.NONE.code()) {
        throw new IOException(
            "it does not take logins by %s, but by %s: change sasl.mechanism.inter.broker.protocol"
                .formatted(mechanism, String.join(" or ", agreed.mechanisms())));
      }
      isAgreed = true;
      return client.hasInitialResponse() ? client.evaluateChallenge(new byte[0]) : new byte[0];
    }

    private byte @Nullable [] answered(ByteBuffer answer) throws IOException {
      SaslAuthenticateResponseData answered =
          new SaslAuthenticateResponseData(new ByteBufferAccessor(answer), VERSION);
      if (answered.errorCode() != Errors.NONE.code()) {
        throw new IOException(
            "it does not let in %s, of %s: %s"
                .formatted(
                    SaslExchange.shown(String.valueOf(user)), setting, answered.errorMessage()));
      }
      // The last answer of SCRAM proves that the other node knows the password, too.
      byte[] next = client.isComplete() ? null : client.evaluateChallenge(answered.authBytes());
      return client.isComplete() ? null : next;
    }
  }

  private static byte[] frame(ApiKeys api, ApiMessage request) {
    RequestHeader header = new RequestHeader(api, VERSION, "", 0);
    return frame(header.data(), header.headerVersion(), request, VERSION);
  }

  /** A whole frame, with its size field. */
  static byte[] frame(Message header, short headerVersion, ApiMessage body, short version) {
    ByteBuffer bytes = RequestUtils.serialize(header, headerVersion, body, version);
    return ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
        .putInt(bytes.remaining())
        .put(bytes)
        .array();
  }
}
