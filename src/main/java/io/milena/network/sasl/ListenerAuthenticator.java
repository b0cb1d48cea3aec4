package io.milena.network.sasl;

import io.milena.common.Clock;
import io.milena.common.threads.PoolSize;
import io.milena.common.threads.Threads;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.protocol.MessageCodec;
import io.milena.security.PrincipalPlugin;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.jspecify.annotations.Nullable;

/** Authenticates the clients of one listener. This class is thread-safe. */
public final class ListenerAuthenticator {

  /**
   * The maximum number of SASL tokens that wait for a thread, one per connection. Further
   * connections are closed.
   */
  static final int WAITING_MAX = 5_000;

  private final AuthenticationSettings rules;
  private final Map<String, Users> users;
  private final Credentials credentials;
  private final @Nullable PrincipalPlugin principals;
  private final BearerPrincipals bearers;
  private final Clock clock;
  private final ThreadPoolExecutor threads;

  /**
   * Creates an authenticator.
   *
   * @param users the credential source for each enabled mechanism
   */
  ListenerAuthenticator(
      AuthenticationSettings rules,
      Map<String, Users> users,
      Credentials credentials,
      @Nullable PrincipalPlugin principals,
      BearerPrincipals bearers,
      Clock clock) {
    this.bearers = bearers;
    this.principals = principals;
    this.rules = rules;
    this.credentials = credentials;
    this.users = Map.copyOf(users);
    this.clock = clock;
    // Use at most half of the cores, so that authenticated clients are still served.
    this.threads =
        Threads.pool(
            "login", PoolSize.AUTHENTICATION.threads(), new LinkedBlockingQueue<>(WAITING_MAX));
  }

  /** Starts a session for a newly accepted connection. */
  public AuthenticationSession begin(Supplier<ClientEndpoint> client) {
    return new AuthenticationSession(this, client);
  }

  /**
   * Authenticates a client on a connection that has a dedicated thread. Blocks.
   *
   * @throws IOException with the reason, if authentication fails
   */
  public void await(ClientEndpoint client, DataInputStream in, OutputStream out)
      throws IOException {
    AuthenticationState authentication = new AuthenticationState(rules);
    SaslExchange exchange = null;
    while (authentication.phase() != AuthenticationState.Phase.DONE) {
      int sizeBytes = in.readInt();
      if (sizeBytes < Short.BYTES || sizeBytes > rules.frameMaxBytes()) {
        throw new IOException(
            "invalid frame size of " + sizeBytes + " bytes during authentication");
      }
      ByteBuffer frame = ByteBuffer.allocate(sizeBytes);
      in.readFully(frame.array());
      String rejectionReason =
          authentication.rejectionReason(frame.getShort(0), clock.monotonicNanos());
      if (rejectionReason != null) {
        throw new IOException(rejectionReason);
      }
      RequestHeader header;
      ApiMessage response;
      try {
        header = MessageCodec.header(frame);
        ApiMessage request = MessageCodec.body(header, frame).body();
        if (request instanceof SaslHandshakeRequestData wanted && header.apiVersion() > 0) {
          response = authentication.handshake(wanted.mechanism(), header.apiVersion());
        } else if (request instanceof SaslAuthenticateRequestData next) {
          exchange = exchange == null ? exchange(authentication.mechanism(), client) : exchange;
          response =
              authentication.respond(
                  exchange.evaluate(next.authBytes()), clock.wallClockMs(), clock.monotonicNanos());
        } else {
          throw new IOException(header.apiKey().name + " is not allowed during authentication");
        }
      } catch (MalformedFrameException | RuntimeException unreadable) {
        throw new IOException("malformed request during authentication", unreadable);
      }
      ByteBuffer bytes =
          RequestUtils.serialize(
              new ResponseHeaderData().setCorrelationId(header.correlationId()),
              header.apiKey().responseHeaderVersion(header.apiVersion()),
              response,
              header.apiVersion());
      out.write(
          ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
              .putInt(bytes.remaining())
              .put(bytes)
              .array());
      if (authentication.phase() == AuthenticationState.Phase.FAILED) {
        throw new IOException(authentication.failure());
      }
    }
  }

  AuthenticationSettings rules() {
    return rules;
  }

  Clock clock() {
    return clock;
  }

  Executor threads() {
    return threads;
  }

  @Nullable PrincipalPlugin principals() {
    return principals;
  }

  SaslExchange exchange(String mechanism, ClientEndpoint client) {
    Users known = users.get(mechanism);
    if (known == null) {
      throw new IllegalStateException("No credential source for mechanism " + mechanism);
    }
    PrincipalPlugin custom = principals;
    if (custom == null && mechanism.equals(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM)) {
      return new SaslExchange(mechanism, known, credentials, bearers);
    }
    return custom == null
        ? new SaslExchange(mechanism, known, credentials)
        : new SaslExchange(
            mechanism,
            known,
            credentials,
            server -> custom.build(client.address(), client.session(), server));
  }
}
