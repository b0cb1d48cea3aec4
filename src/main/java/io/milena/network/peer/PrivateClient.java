package io.milena.network.peer;

import io.milena.network.handler.PrivateApi;
import io.milena.network.sasl.PeerAuthenticator;
import io.milena.network.sasl.SaslConfig;
import io.milena.network.transport.BufferPool;
import io.milena.network.transport.TlsBuffers;
import io.milena.network.transport.TlsContext;
import io.milena.security.ClusterSecret;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The credentials with which a node, a joining node or a CLI command connects to Kafka listeners.
 * It creates every {@link PeerConnection}, and offers blocking calls that need no running node.
 * This class is immutable.
 */
public final class PrivateClient {
  /** The maximum response size, unless the caller specifies another. */
  private static final int RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

  /** A plaintext client without credentials, for a CLI command or a joining node. */
  public static final PrivateClient ANONYMOUS = ofNonMember(PeerSecurity.NONE, null);

  private final PeerSecurity security;
  private final @Nullable ClusterSecret secret;
  private final @Nullable PeerAuthenticator authenticator;

  private PrivateClient(
      PeerSecurity security,
      @Nullable ClusterSecret secret,
      @Nullable PeerAuthenticator authenticator) {
    this.security = security;
    this.secret = secret;
    this.authenticator = authenticator;
  }

  /**
   * Creates a client for a joining node or a CLI command.
   *
   * @param authenticator the SASL authenticator, or null if the listener does not require
   *     authentication
   */
  public static PrivateClient ofNonMember(
      PeerSecurity security, @Nullable PeerAuthenticator authenticator) {
    return new PrivateClient(security, null, authenticator);
  }

  /**
   * Returns a client with the security settings of a Kafka client.
   *
   * @throws ConfigException if they are invalid
   */
  public static PrivateClient ofClientSettings(Map<String, String> settings) {
    String protocol =
        settings
            .getOrDefault(
                CommonClientConfigs.SECURITY_PROTOCOL_CONFIG,
                CommonClientConfigs.DEFAULT_SECURITY_PROTOCOL)
            .toUpperCase(Locale.ROOT);
    return ofNonMember(
        protocol.endsWith("SSL")
            ? new PeerSecurity(TlsContext.ofClient(settings))
            : PeerSecurity.NONE,
        protocol.startsWith("SASL") ? SaslConfig.ofClient(settings) : null);
  }

  /** Creates a client for a node of the cluster that has this secret. */
  public static PrivateClient ofNode(PeerSecurity security, ClusterSecret secret) {
    return new PrivateClient(security, secret, null);
  }

  /**
   * Creates a connection that the caller drives itself.
   *
   * @param channel a new or connected socket
   * @param node the resolved address, whose host name the server's certificate must match
   * @param pool provides the buffers for requests and for responses that need more than one read
   * @param responseBytesMax the maximum response size, excluding the size field
   */
  public PeerConnection newConnection(
      SocketChannel channel,
      InetSocketAddress node,
      BufferPool pool,
      Supplier<TlsBuffers> tlsBuffers,
      int responseBytesMax)
      throws IOException {
    return new PeerConnection(
        channel, node, security.tls(), secret, pool, tlsBuffers, responseBytesMax);
  }

  /**
   * Connects to a node's Kafka listener and authenticates.
   *
   * @param node the resolved address, whose host name the server's certificate must match
   * @param timeoutMs the timeout for all steps together
   * @return the connection, which the caller must close
   */
  public BlockingPeerConnection connect(InetSocketAddress node, int timeoutMs) throws IOException {
    return connect(node, timeoutMs, RESPONSE_BYTES_MAX);
  }

  /** Like {@link #connect(InetSocketAddress, int)}, with another limit for the response size. */
  public BlockingPeerConnection connect(InetSocketAddress node, int timeoutMs, int responseBytesMax)
      throws IOException {
    return establish(SocketChannel.open(), node, timeoutMs, responseBytesMax);
  }

  /**
   * Authenticates a connected socket, and then blocks until either side closes it.
   *
   * @param timeoutMs the timeout for authenticating
   * @return the reason for which the authenticated connection has ended
   */
  public IOException awaitClose(SocketChannel connected, InetSocketAddress node, int timeoutMs)
      throws IOException {
    return establish(connected, node, timeoutMs, RESPONSE_BYTES_MAX).awaitClose();
  }

  private BlockingPeerConnection establish(
      SocketChannel channel, InetSocketAddress node, int timeoutMs, int responseBytesMax)
      throws IOException {
    try {
      BlockingPeerConnection connection =
          new BlockingPeerConnection(this, channel, node, responseBytesMax);
      connection.establish(authenticator, BlockingPeerConnection.deadlineIn(timeoutMs));
      return connection;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /**
   * Connects, sends one request, waits for the response and disconnects.
   *
   * @param node the address of one of the node's Kafka listeners
   * @param key the API key; see {@link PrivateApi}
   * @param body the request body, whose position is not changed
   * @param timeoutMs the positive timeout for the entire call
   * @return the response body
   * @throws IOException if the node is unreachable, closes the connection because it does not
   *     support the API or cannot parse the body, sends an invalid response, or times out. The
   *     message names the node and the cause.
   */
  public ByteBuffer call(
      InetSocketAddress node, short key, short version, ByteBuffer body, int timeoutMs)
      throws IOException {
    long deadlineNanos = BlockingPeerConnection.deadlineIn(timeoutMs);
    try (BlockingPeerConnection connection = connect(node, timeoutMs)) {
      return connection.call(key, version, body, deadlineNanos);
    } catch (SocketTimeoutException e) {
      throw new IOException(node + " did not respond within " + timeoutMs + " ms", e);
    } catch (EOFException e) {
      throw new IOException(
          node
              + " closed the connection without responding, as a node of an older release does if"
              + " it does not support the request: if the cluster is being upgraded, finish the"
              + " upgrade first",
          e);
    } catch (IOException e) {
      throw new IOException(node + " cannot be queried: " + e.getMessage(), e);
    }
  }
}
