package io.milena.network;

import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.peer.NodeAuthentication;
import io.milena.network.transport.FrameReader;
import io.milena.network.transport.OutputPart;
import io.milena.network.transport.OutputQueue;
import io.milena.network.transport.PlainTransport;
import io.milena.network.transport.PooledBuffer;
import io.milena.network.transport.ReceivedBytes;
import io.milena.network.transport.TlsContext;
import io.milena.network.transport.TlsFailure;
import io.milena.network.transport.TlsHandshake;
import io.milena.network.transport.TlsTransport;
import io.milena.network.transport.Transport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An outgoing connection to another node for inter-node requests (see {@link
 * io.milena.network.handler.PrivateApi}). Responses arrive in request order. It is confined to one
 * event loop, and every method runs on that loop's thread. It cannot be reopened; to retry, create
 * a new one.
 *
 * <p>Responses are passed to the listener without copying; see {@link FrameReader}. Requests that
 * the socket does not accept are queued without a bound, so the sender must check {@link
 * #hasUnsent} first.
 */
public final class PeerConnection implements Runnable {

  /** Receives the connection's events. All methods are called on the loop's thread. */
  public interface Listener {
    /** Called when requests can be sent. */
    void connected();

    /**
     * Called for each response.
     *
     * @param body the response body, from position to limit
     * @param memory the buffer that holds the body, which must be retained if it is needed after
     *     this call
     */
    void onResponse(int correlationId, ByteBuffer body, ReceivedBytes memory);

    /** Called when all queued requests have been written; see {@link PeerConnection#hasUnsent}. */
    void drained();

    /**
     * Called when the connection has closed or could not be opened. No other call follows.
     *
     * @param reason a clause for the log
     */
    void closed(String reason);
  }

  private static final int RESPONSE_HEADER_BYTES = 4;

  private static final Logger log = LoggerFactory.getLogger(PeerConnection.class);

  private final NetworkLoop loop;
  private final InetSocketAddress address;
  private final Listener listener;
  private final SocketChannel channel;
  private final Transport transport;
  private final FrameReader frames;
  private final OutputQueue output = new OutputQueue();
  private @Nullable SelectionKey key;

  private boolean connected;
  private boolean closed;
  private long lastReadNanos;

  private PeerConnection(
      NetworkLoop loop,
      InetSocketAddress address,
      int responseMaxBytes,
      Listener listener,
      SocketChannel channel)
      throws IOException {
    this.loop = loop;
    this.address = address;
    this.listener = listener;
    this.channel = channel;
    TlsContext tls = loop.peerSecurity.tls();
    this.transport =
        tls == null
            ? new PlainTransport(channel)
            : TlsTransport.connecting(channel, address, tls, loop.pool, loop::tlsBuffers);
    this.frames = FrameReader.ofResponses(loop.pool, responseMaxBytes);
    this.lastReadNanos = loop.nowNanos();
  }

  /**
   * Starts connecting.
   *
   * @param address the resolved address of the other node's Kafka listener, including its host name
   * @param responseMaxBytes the maximum response size, including the header
   * @throws IOException if the attempt cannot be started, in which case the listener is not called
   */
  public static PeerConnection connect(
      NetworkLoop loop, InetSocketAddress address, int responseMaxBytes, Listener listener)
      throws IOException {
    if (loop.isDraining()) {
      throw new IOException("this node is shutting down");
    }
    SocketChannel channel = SocketChannel.open();
    try {
      channel.configureBlocking(false);
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      PeerConnection connection =
          new PeerConnection(loop, address, responseMaxBytes, listener, channel);
      boolean atOnce = channel.connect(address);
      connection.key =
          channel.register(
              loop.selector(), atOnce ? SelectionKey.OP_READ : SelectionKey.OP_CONNECT, connection);
      loop.peerOpened(connection);
      if (atOnce) {
        loop.execute(connection::onConnected);
      }
      return connection;
    } catch (UnresolvedAddressException e) {
      channel.close();
      throw new IOException("the host name " + address.getHostString() + " cannot be resolved", e);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** Returns whether requests are queued because the socket has not accepted them. */
  public boolean hasUnsent() {
    return !output.isEmpty();
  }

  /**
   * Returns the monotonic time of the last read from the peer or, before that, of the connection's
   * creation.
   */
  public long lastReadNanos() {
    return lastReadNanos;
  }

  /**
   * Sends a request, or does nothing if the connection is not open.
   *
   * @param body the request body, which is copied
   */
  public void send(short apiKey, short version, int correlationId, ByteBuffer body) {
    if (closed || !connected) {
      return;
    }
    int sizeBytes = PrivateApi.HEADER_BYTES + body.remaining();
    PooledBuffer frame = loop.pool.acquire(FrameReader.SIZE_FIELD_BYTES + sizeBytes);
    frame
        .bytes
        .clear()
        .putInt(sizeBytes)
        .putShort(apiKey)
        .putShort(version)
        .putInt(correlationId)
        .put(body)
        .flip();
    send(new OutputPart.Bytes(frame.bytes, frame, false));
  }

  private void send(OutputPart part) {
    output.add(part);
    try {
      write();
    } catch (IOException e) {
      // Close later, because the caller does not expect a reentrant callback.
      loop.execute(() -> close(reason(e)));
    }
  }

  @Override
  public void run() {
    try {
      SelectionKey ready = key;
      if (closed || ready == null) {
        return;
      }
      if (!ready.isValid()) {
        close("its channel was closed");
        return;
      }
      int operations = ready.readyOps();
      if ((operations & SelectionKey.OP_CONNECT) != 0 && channel.finishConnect()) {
        ready.interestOps(SelectionKey.OP_READ);
        onConnected();
        return;
      }
      if ((operations & SelectionKey.OP_WRITE) != 0 && !closed) {
        write();
        if (output.isEmpty()) {
          listener.drained();
        }
      }
      if ((operations & SelectionKey.OP_READ) != 0 && !closed) {
        read();
        while (!closed && transport.hasPendingReads()) {
          read();
        }
      }
    } catch (IOException e) {
      close(reason(e));
    } catch (RuntimeException | Error e) {
      log.error("Closing the connection to {} after an unexpected error", address, e);
      close("an unexpected error occurred");
    }
  }

  private void onConnected() {
    SelectionKey registered = key;
    if (closed || registered == null) {
      return;
    }
    if (transport instanceof TlsTransport tls) {
      TlsHandshake.begin(
          tls,
          registered,
          loop,
          loop.handshakes,
          failure -> {
            if (failure == null) {
              registered.interestOps(SelectionKey.OP_READ);
              onSecured();
            } else {
              close(TlsFailure.ofNode(failure));
            }
          });
    } else {
      onSecured();
    }
  }

  private void onSecured() {
    connected = true;
    lastReadNanos = loop.nowNanos();
    send(
        new OutputPart.Bytes(new NodeAuthentication(null).frame(loop.guard.secret()), null, false));
    listener.connected();
  }

  private void write() throws IOException {
    if (transport.flush()) {
      loop.metrics.bytesOut.add(output.writeTo(transport));
    }
    SelectionKey registered = key;
    if (registered != null && registered.isValid()) {
      boolean isDone = output.isEmpty() && !transport.hasPendingWrites();
      int wanted = SelectionKey.OP_READ | (isDone ? 0 : SelectionKey.OP_WRITE);
      if (registered.interestOps() != wanted) {
        registered.interestOps(wanted);
      }
    }
  }

  private void read() throws IOException {
    long count = frames.read(transport, loop.readBuffer(), NetworkLoop.READ_BUFFER_BYTES, true);
    if (count < 0) {
      close("the other node closed the connection");
      return;
    }
    loop.metrics.bytesIn.add(count);
    lastReadNanos = loop.nowNanos();
    take();
  }

  /** Passes the complete responses to the listener. */
  private void take() throws IOException {
    try {
      while (frames.hasNext()) {
        int from = frames.frameFrom();
        int sizeBytes = frames.frameBytes();
        if (sizeBytes < RESPONSE_HEADER_BYTES) {
          throw new MalformedFrameException("a response of only " + sizeBytes + " bytes");
        }
        PooledBuffer memory = frames.memory();
        ByteBuffer response =
            memory.bytes.duplicate().clear().limit(from + sizeBytes).position(from);
        listener.onResponse(response.getInt(), response, memory);
        if (closed) {
          return;
        }
        frames.advance();
      }
    } catch (MalformedFrameException e) {
      throw new IOException("it sent " + e.getMessage(), e);
    }
    frames.keep();
  }

  /** Closes the connection and passes the reason to the listener. This method is idempotent. */
  public void close(String reason) {
    if (closed) {
      return;
    }
    closed = true;
    loop.peerClosed(this);
    if (key != null) {
      key.cancel();
    }
    try {
      transport.close();
    } catch (IOException e) {
      log.debug("Failed to close the connection to {}", address, e);
    }
    output.clear();
    frames.drop();
    listener.closed(reason);
  }

  private static String reason(IOException e) {
    return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
  }
}
