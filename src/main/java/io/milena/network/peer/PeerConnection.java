package io.milena.network.peer;

import io.milena.network.handler.Caller;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.transport.Awaited;
import io.milena.network.transport.BufferPool;
import io.milena.network.transport.FrameReader;
import io.milena.network.transport.OutputPart;
import io.milena.network.transport.OutputQueue;
import io.milena.network.transport.PlainTransport;
import io.milena.network.transport.PooledBuffer;
import io.milena.network.transport.TlsBuffers;
import io.milena.network.transport.TlsContext;
import io.milena.network.transport.TlsFailure;
import io.milena.network.transport.TlsTransport;
import io.milena.network.transport.Transport;
import io.milena.security.ClusterSecret;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client side of a connection to a node's Kafka listener: connecting, TLS, node authentication,
 * framing and correlation. It carries Kafka requests and inter-node requests ({@link PrivateApi}).
 * At most one request awaits a response, but one-way requests can be sent at any time.
 *
 * <p>This class has no thread and no timer. Its owner decides how to wait for the socket: {@code
 * AsyncPeerConnection} uses an event loop, and {@link BlockingPeerConnection} puts the socket in
 * blocking mode. It is not thread-safe, and must be closed after any exception.
 */
public final class PeerConnection {

  /**
   * A response, which has not been copied since it was read from the socket.
   *
   * @param body the bytes after the correlation ID, from position to limit
   * @param memory the buffer that holds the body, which the receiver must release
   * @param isVersionRejected whether the body is a {@link ServedVersions}
   */
  public record Response(ByteBuffer body, PooledBuffer memory, boolean isVersionRejected) {}

  private static final Logger log = LoggerFactory.getLogger(PeerConnection.class);

  private final SocketChannel channel;
  private final InetSocketAddress address;
  private final @Nullable ClusterSecret secret;
  private final BufferPool pool;
  private final Transport transport;
  private final FrameReader frames;
  private final OutputQueue output = new OutputQueue();

  /** The body of the last {@link NodeAuthentication} request, or null if none has been sent. */
  private @Nullable ByteBuffer identity;

  /** The correlation ID of the latest request that has a response. */
  private int correlationId = -1;

  private boolean isResponsePending;
  private boolean isStreaming;
  private boolean closed;

  /** See {@link PrivateClient#newConnection}. */
  PeerConnection(
      SocketChannel channel,
      InetSocketAddress address,
      @Nullable TlsContext tls,
      @Nullable ClusterSecret secret,
      BufferPool pool,
      Supplier<TlsBuffers> tlsBuffers,
      int responseBytesMax)
      throws IOException {
    if (address.isUnresolved()) {
      throw new UnknownHostException(
          "the host name " + address.getHostString() + " cannot be resolved");
    }
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    this.channel = channel;
    this.address = address;
    this.secret = secret;
    this.pool = pool;
    this.transport =
        tls == null
            ? new PlainTransport(channel)
            : TlsTransport.connecting(channel, address, tls, pool, tlsBuffers);
    this.frames = FrameReader.ofResponses(pool, responseBytesMax);
  }

  /**
   * Advances connecting and the TLS handshake. Call it again after the returned event, until that
   * is {@link Awaited#NOTHING}. A node's proof of membership is then queued for {@link #write}.
   */
  public Awaited establish() throws IOException {
    if (!channel.isConnected()
        && !(channel.isConnectionPending() ? channel.finishConnect() : channel.connect(address))) {
      return Awaited.CONNECT;
    }
    Awaited awaited;
    try {
      awaited = transport instanceof TlsTransport tls ? tls.handshake() : Awaited.NOTHING;
    } catch (IOException rejected) {
      throw new IOException(TlsFailure.ofNode(rejected), rejected);
    }
    if (awaited == Awaited.NOTHING) {
      actFor(null);
    }
    return awaited;
  }

  /** Runs the computation that {@link Awaited#TASK} requests. May be called from any thread. */
  public void compute() {
    ((TlsTransport) transport).compute();
  }

  /**
   * Sets the identity whose permissions apply to the following requests. It has no effect unless
   * this is a connection of a node.
   *
   * @param client the client whose requests are forwarded, or null for this node itself
   */
  void actFor(@Nullable Caller client) {
    if (secret != null) {
      ByteBuffer wanted = NodeAuthentication.of(client).encode(secret);
      if (!wanted.equals(identity)) {
        identity = wanted;
        sendOneWay(PrivateApi.NODE_PROOF, NodeAuthentication.VERSION, wanted);
      }
    }
  }

  /** Queues a Kafka request for {@link #write}. */
  void send(ApiKeys api, short version, String clientId, ApiMessage request) {
    RequestHeader header = new RequestHeader(api, version, clientId, nextCorrelationId());
    ByteBuffer bytes =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, version);
    queue(newFrame(bytes.remaining()), bytes);
  }

  /** Queues an inter-node request for {@link #write}. The body is copied. */
  public void send(short key, short version, ByteBuffer body) {
    send(key, version, nextCorrelationId(), body);
  }

  /** Accepts any number of responses to the pending request, unless its version is rejected. */
  public void expectStream() {
    isStreaming = true;
  }

  /** Queues an inter-node request that has no response. The body is copied. */
  public void sendOneWay(short key, short version, ByteBuffer body) {
    send(key, version, 0, body);
  }

  private void send(short key, short version, int id, ByteBuffer body) {
    PooledBuffer frame = newFrame(PrivateApi.HEADER_BYTES + body.remaining());
    frame.bytes.putShort(key).putShort(version).putInt(id);
    queue(frame, body.duplicate());
  }

  private int nextCorrelationId() {
    if (isResponsePending) {
      throw new IllegalStateException("The previous request has not received its response");
    }
    isResponsePending = true;
    return ++correlationId;
  }

  private PooledBuffer newFrame(int sizeBytes) {
    PooledBuffer frame = pool.acquire(FrameReader.SIZE_FIELD_BYTES + sizeBytes);
    frame.bytes.clear().putInt(sizeBytes);
    return frame;
  }

  private void queue(PooledBuffer frame, ByteBuffer rest) {
    output.add(new OutputPart.Bytes(frame.bytes.put(rest).flip(), frame, false));
  }

  /** Writes as much of the queued requests as the socket accepts, and returns the byte count. */
  public long write() throws IOException {
    return transport.flush() ? output.writeTo(transport) : 0;
  }

  /** Returns whether {@link #write} has more to write. */
  public boolean hasUnsent() {
    return !output.isEmpty() || transport.hasPendingWrites();
  }

  /**
   * Performs one read, which must be followed by {@link #poll}. During a stream, the caller must
   * poll until the result is null.
   *
   * @param shared a scratch buffer, which a small response may remain in
   * @return the number of bytes read
   * @throws EOFException if the node has closed the connection
   */
  public long read(PooledBuffer shared) throws IOException {
    long count = frames.read(transport, shared, shared.bytes.capacity(), true);
    if (count < 0) {
      throw new EOFException("the other node closed the connection");
    }
    return count;
  }

  /** Returns whether {@link #read} has buffered bytes, which a selector does not report. */
  public boolean hasPendingReads() {
    return transport.hasPendingReads();
  }

  /**
   * Returns the response if it is complete, otherwise null.
   *
   * @throws IOException if the node sent anything but the response to the pending request
   */
  public @Nullable Response poll() throws IOException {
    try {
      if (!frames.hasNext()) {
        frames.keep();
        return null;
      }
    } catch (MalformedFrameException e) {
      throw new IOException("it sent " + e.getMessage(), e);
    }
    int from = frames.frameFrom();
    int sizeBytes = frames.frameBytes();
    if (sizeBytes < Integer.BYTES) {
      throw new IOException("it sent a response of only " + sizeBytes + " bytes");
    }
    PooledBuffer memory = frames.memory();
    ByteBuffer body = memory.bytes.duplicate().clear().limit(from + sizeBytes).position(from);
    int id = body.getInt();
    if (!isResponsePending || (id != correlationId && id != ~correlationId)) {
      throw new IOException("it sent a response with the unexpected correlation ID " + id);
    }
    isStreaming &= id == correlationId;
    isResponsePending = isStreaming;
    memory.retain();
    frames.advance();
    if (!isStreaming && !frames.isEmpty()) {
      memory.release();
      throw new IOException("it sent more than the response to the pending request");
    }
    return new Response(body, memory, id != correlationId);
  }

  /** Closes the socket and releases all buffers. This method is idempotent. */
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    try {
      transport.close();
    } catch (IOException e) {
      log.debug("Failed to close the connection to {}", address, e);
    }
    output.clear();
    frames.drop();
  }
}
