package io.milena.wire;

import io.milena.security.ClusterSecret;
import io.milena.wire.handler.Caller;
import io.milena.wire.handler.PrivateApi;
import io.milena.wire.login.PeerLogin;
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
 * Asks another node one private request over a connection of its own, and waits for the answer: for
 * what is asked rarely, such as by a node that joins a cluster. Blocks the caller.
 */
public final class PrivateClient {
  /** Largest answer taken. */
  public static final int ANSWER_BYTES_MAX = 16 * 1024 * 1024;

  /** For who is no node of the cluster: a command, or a node that is to join. */
  public static final PrivateClient STRANGER = ofStranger(PeerSecurity.NONE, null);

  private final PeerSecurity security;
  private final @Nullable ClusterSecret secret;
  private final @Nullable PeerLogin login;

  private PrivateClient(
      PeerSecurity security, @Nullable ClusterSecret secret, @Nullable PeerLogin login) {
    this.security = security;
    this.secret = secret;
    this.login = login;
  }

  /**
   * For a node that is to join a cluster, or a command.
   *
   * @param login null where nobody has to log in
   */
  public static PrivateClient ofStranger(PeerSecurity security, @Nullable PeerLogin login) {
    return new PrivateClient(security, null, login);
  }

  /** For a node of the cluster that has this secret. */
  public static PrivateClient ofNode(PeerSecurity security, ClusterSecret secret) {
    return new PrivateClient(security, secret, null);
  }

  /**
   * Connects to a node's Kafka listener, for requests in this node's own name.
   *
   * @return the connection, the caller's to close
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
   * Says who this node is on a socket that has just been connected, as the listener asks for it.
   *
   * @param node as it was asked for: its certificate must be for that name
   * @return what to speak by from then on; closing it closes the socket
   */
  public Socket introduce(Socket connected, InetSocketAddress node, int timeoutMs)
      throws IOException {
    Socket socket = security.secure(connected, node, timeoutMs);
    if (secret != null) {
      socket.getOutputStream().write(speakingFor(null));
    }
    if (login != null) {
      socket.setSoTimeout(timeoutMs);
      logIn(socket, login.begin());
      socket.setSoTimeout(0);
    }
    return socket;
  }

  /**
   * What says on such a connection, before a request, for whom it is: that client's rights count
   * from then on.
   *
   * @param client null for this node itself, as whom each connection begins
   * @return to be sent as it is; no bytes for who is no node
   */
  public byte[] speakingFor(@Nullable Caller client) {
    return secret == null
        ? new byte[0]
        : new NodeProof(
                client == null
                    ? null
                    : new NodeProof.Client(
                        client.principal(),
                        client.clientAddress().getAddress(),
                        client.authorizer().serialize(client.principal())))
            .frame(secret)
            .array();
  }

  private static void logIn(Socket socket, PeerLogin.Attempt attempt) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    for (byte[] next = attempt.first(); next != null; ) {
      socket.getOutputStream().write(next);
      int sizeBytes = in.readInt();
      if (sizeBytes < Integer.BYTES || sizeBytes > PeerLogin.ANSWER_BYTES_MAX) {
        throw new IOException("it answered a login with a frame of " + sizeBytes + " bytes");
      }
      byte[] answer = new byte[sizeBytes];
      in.readFully(answer);
      next = attempt.next(ByteBuffer.wrap(answer).position(Integer.BYTES));
    }
  }

  /**
   * Connects, asks, and closes.
   *
   * @param node a Kafka listener of the node to ask
   * @param key of the API, see {@link PrivateApi}
   * @param body the request's body; its position does not move
   * @param timeoutMs for all of it, more than 0
   * @return the answer's body
   * @throws IOException when the node cannot be reached, closes the connection (it does not serve
   *     the API or did not understand the body), answers with something else or too late; the
   *     message says which, and names the node
   */
  public ByteBuffer ask(
      InetSocketAddress node, short key, short version, ByteBuffer body, int timeoutMs)
      throws IOException {
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    try (Socket socket = connect(node, timeoutMs)) {
      socket.getOutputStream().write(frame(key, version, body));
      return receive(socket, deadlineNanos, key, version);
    } catch (SocketTimeoutException e) {
      throw new IOException(node + " did not answer within " + timeoutMs + " ms", e);
    } catch (EOFException e) {
      throw new IOException(
          node
              + " closed the connection instead of answering: is it a Milena node of this release?",
          e);
    } catch (IOException e) {
      throw new IOException(node + " cannot be asked: " + e.getMessage(), e);
    }
  }

  /**
   * The same on a connection that {@link #connect} made, which is of no more use once this fails.
   */
  public static ByteBuffer ask(
      Socket socket, short key, short version, ByteBuffer body, int timeoutMs) throws IOException {
    socket.getOutputStream().write(frame(key, version, body));
    return receive(
        socket, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs), key, version);
  }

  private static byte[] frame(short key, short version, ByteBuffer body) {
    int sizeBytes = PrivateRequest.HEADER_BYTES + body.remaining();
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
    boolean isRefused = ServedVersions.isRefusal(0, correlationId);
    if (sizeBytes < Integer.BYTES
        || sizeBytes > ANSWER_BYTES_MAX
        || (correlationId != 0 && !isRefused)) {
      throw new IOException(
          "it answered with a frame of %d bytes to request %d".formatted(sizeBytes, correlationId));
    }
    byte[] body = new byte[sizeBytes - Integer.BYTES];
    readFully(socket, in, body, deadlineNanos);
    if (isRefused) {
      throw new IOException(
          ServedVersions.describe(
              ByteBuffer.wrap(body), "API " + (key - PrivateApi.KEY_MIN), version));
    }
    return ByteBuffer.wrap(body);
  }

  /** The socket's own limit is for one read: a peer that dribbles must not keep the caller. */
  private static void readFully(Socket socket, InputStream in, byte[] target, long deadlineNanos)
      throws IOException {
    int count = 0;
    while (count < target.length) {
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
      if (leftMs <= 0) {
        throw new SocketTimeoutException("out of time");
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
