package io.milena.network.peer;

import io.milena.network.handler.Caller;
import io.milena.network.handler.PrivateApi;
import io.milena.network.sasl.PeerAuthenticator;
import io.milena.security.ClusterSecret;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A blocking client that sends one inter-node request over a dedicated connection. It is meant for
 * infrequent requests, such as those of a node that is joining a cluster.
 */
public final class PrivateClient {
  /** The maximum response size. */
  public static final int RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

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

  /** Creates a client for a node of the cluster that has this secret. */
  public static PrivateClient ofNode(PeerSecurity security, ClusterSecret secret) {
    return new PrivateClient(security, secret, null);
  }

  /**
   * Connects to a node's Kafka listener and authenticates as this client.
   *
   * @return the connection, which the caller must close
   */
  public Socket connect(InetSocketAddress node, int timeoutMs) throws IOException {
    Socket connected = new Socket();
    try {
      connected.setTcpNoDelay(true);
      connected.connect(node, timeoutMs);
      return introduce(connected, node, timeoutMs);
    } catch (IOException e) {
      connected.close();
      throw e;
    }
  }

  /**
   * Performs the TLS handshake and authentication on a newly connected socket.
   *
   * @param node the requested address, whose host name the server's certificate must match
   * @return the socket to use from now on; closing it closes the underlying socket
   */
  public Socket introduce(Socket connected, InetSocketAddress node, int timeoutMs)
      throws IOException {
    Socket socket = security.secure(connected, node, timeoutMs);
    if (secret != null) {
      socket.getOutputStream().write(identityFrame(null));
    }
    if (authenticator != null) {
      socket.setSoTimeout(timeoutMs);
      authenticate(socket, authenticator.begin());
      socket.setSoTimeout(0);
    }
    return socket;
  }

  /**
   * Returns the frame that identifies the client on whose behalf the following requests are sent.
   * That client's permissions then apply.
   *
   * @param client the client, or null for this node itself, which is each connection's initial
   *     identity
   * @return the bytes to send, which are empty unless this is the client of a node
   */
  public byte[] identityFrame(@Nullable Caller client) {
    return secret == null
        ? new byte[0]
        : new NodeAuthentication(
                client == null
                    ? null
                    : new NodeAuthentication.Client(
                        client.principal(),
                        client.clientAddress().getAddress(),
                        client.authorizer().serialize(client.principal())))
            .frame(secret)
            .array();
  }

  private static void authenticate(Socket socket, PeerAuthenticator.Attempt attempt)
      throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    for (byte[] next = attempt.first(); next != null; ) {
      socket.getOutputStream().write(next);
      int sizeBytes = in.readInt();
      if (sizeBytes < Integer.BYTES || sizeBytes > PeerAuthenticator.RESPONSE_BYTES_MAX) {
        throw new IOException(
            "during authentication, it sent a response with the invalid size of "
                + sizeBytes
                + " bytes");
      }
      byte[] response = new byte[sizeBytes];
      in.readFully(response);
      next = attempt.next(ByteBuffer.wrap(response).position(Integer.BYTES));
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
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    try (Socket socket = connect(node, timeoutMs)) {
      socket.getOutputStream().write(frame(key, version, body));
      return receive(socket, deadlineNanos, key, version);
    } catch (SocketTimeoutException e) {
      throw new IOException(node + " did not respond within " + timeoutMs + " ms", e);
    } catch (EOFException e) {
      throw new IOException(
          node + " closed the connection without responding: is it a Milena node of this release?",
          e);
    } catch (IOException e) {
      throw new IOException(node + " cannot be queried: " + e.getMessage(), e);
    }
  }

  /**
   * Sends one request on a connection from {@link #connect}. After a failure, the connection is
   * unusable.
   */
  public static ByteBuffer call(
      Socket socket, short key, short version, ByteBuffer body, int timeoutMs) throws IOException {
    socket.getOutputStream().write(frame(key, version, body));
    return receive(
        socket, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs), key, version);
  }

  private static byte[] frame(short key, short version, ByteBuffer body) {
    int sizeBytes = PrivateApi.HEADER_BYTES + body.remaining();
    return ByteBuffer.allocate(Integer.BYTES + sizeBytes)
        .putInt(sizeBytes)
        .putShort(key)
        .putShort(version)
        .putInt(0)
        .put(body.duplicate())
        .array();
  }

  private static ByteBuffer receive(Socket socket, long deadlineNanos, short key, short version)
      throws IOException {
    InputStream in = socket.getInputStream();
    byte[] head = new byte[2 * Integer.BYTES];
    readFully(socket, in, head, deadlineNanos);
    int sizeBytes = ByteBuffer.wrap(head).getInt();
    int correlationId = ByteBuffer.wrap(head).getInt(Integer.BYTES);
    boolean isRejected = ServedVersions.isRejection(0, correlationId);
    if (sizeBytes < Integer.BYTES
        || sizeBytes > RESPONSE_BYTES_MAX
        || (correlationId != 0 && !isRejected)) {
      throw new IOException(
          "it sent an invalid response with size %d and correlation ID %d"
              .formatted(sizeBytes, correlationId));
    }
    byte[] body = new byte[sizeBytes - Integer.BYTES];
    readFully(socket, in, body, deadlineNanos);
    if (isRejected) {
      throw new IOException(
          ServedVersions.describe(
              ByteBuffer.wrap(body), "API " + (key - PrivateApi.KEY_MIN), version));
    }
    return ByteBuffer.wrap(body);
  }

  /**
   * Fills an array before a deadline. The socket timeout applies to each read, so a slow peer could
   * otherwise block the caller indefinitely.
   */
  private static void readFully(Socket socket, InputStream in, byte[] target, long deadlineNanos)
      throws IOException {
    int count = 0;
    while (count < target.length) {
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
      if (leftMs <= 0) {
        throw new SocketTimeoutException("the request timed out");
      }
      socket.setSoTimeout((int) Math.min(leftMs, Integer.MAX_VALUE));
      int read = in.read(target, count, target.length - count);
      if (read < 0) {
        throw new EOFException();
      }
      count += read;
    }
  }
}
