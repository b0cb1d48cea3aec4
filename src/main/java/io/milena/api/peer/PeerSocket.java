package io.milena.api.peer;

import io.milena.network.peer.PrivateClient;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/** A blocking connection to a node's Kafka listener that carries one request at a time. */
final class PeerSocket implements AutoCloseable {

  private static final int RESPONSE_BYTES_MAX = 128 * 1024 * 1024;

  private final Socket socket;

  /** The {@link System#nanoTime()} of the last use. */
  volatile long usedNanos;

  /** The last frame sent that identifies the principal on whose behalf requests are made. */
  private byte[] identityFrame;

  /**
   * Wraps a connected socket.
   *
   * @param identityFrame the connection's initial identity; see {@link
   *     io.milena.network.peer.PrivateClient#identityFrame}
   */
  PeerSocket(Socket socket, byte[] identityFrame) {
    this.socket = socket;
    this.identityFrame = identityFrame;
  }

  /**
   * Sends a request and waits for the response.
   *
   * @param requester the frame that identifies the caller
   * @throws IOException if the connection closes or the deadline passes. The request's outcome is
   *     then unknown, and the connection is unusable.
   */
  ApiMessage call(byte[] requester, RequestHeader header, ApiMessage request, long deadlineNanos)
      throws IOException {
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
    byte[] first = Arrays.equals(requester, identityFrame) ? new byte[0] : requester;
    byte[] frame = new byte[first.length + Integer.BYTES + body.remaining()];
    ByteBuffer.wrap(frame).put(first).putInt(body.remaining()).put(body);
    identityFrame = requester;
    socket.getOutputStream().write(frame);
    ByteBuffer response = receive(deadlineNanos);
    usedNanos = System.nanoTime();
    ResponseHeader received =
        ResponseHeader.parse(response, header.apiKey().responseHeaderVersion(header.apiVersion()));
    if (received.correlationId() != header.correlationId()) {
      throw new IOException("the response has an unexpected correlation ID");
    }
    ApiMessage message = ApiMessageType.fromApiKey(header.apiKey().id).newResponse();
    message.read(new ByteBufferAccessor(response), header.apiVersion());
    return message;
  }

  /** Calls an inter-node API, with the same outcomes as a Kafka request. */
  ByteBuffer call(byte[] requester, short key, short version, ByteBuffer body, long deadlineNanos)
      throws IOException {
    if (!Arrays.equals(requester, identityFrame)) {
      socket.getOutputStream().write(requester);
      identityFrame = requester;
    }
    long leftMs = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
    ByteBuffer response =
        PrivateClient.call(socket, key, version, body, Math.clamp(leftMs, 1, Integer.MAX_VALUE));
    usedNanos = System.nanoTime();
    return response;
  }

  private ByteBuffer receive(long deadlineNanos) throws IOException {
    byte[] size = new byte[Integer.BYTES];
    readFully(size, deadlineNanos);
    int sizeBytes = ByteBuffer.wrap(size).getInt();
    if (sizeBytes < Integer.BYTES || sizeBytes > RESPONSE_BYTES_MAX) {
      throw new IOException("invalid response size of " + sizeBytes + " bytes");
    }
    byte[] body = new byte[sizeBytes];
    readFully(body, deadlineNanos);
    return ByteBuffer.wrap(body);
  }

  /**
   * Fills an array before a deadline. The socket timeout alone would apply to each read separately.
   */
  private void readFully(byte[] target, long deadlineNanos) throws IOException {
    InputStream in = socket.getInputStream();
    int count = 0;
    while (count < target.length) {
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
      if (leftMs <= 0) {
        throw new SocketTimeoutException("the request timed out");
      }
      socket.setSoTimeout((int) Math.min(leftMs, Integer.MAX_VALUE));
      int read = in.read(target, count, target.length - count);
      if (read < 0) {
        throw new EOFException("the node closed the connection");
      }
      count += read;
    }
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException ignored) {
      // The peer has already disconnected, and there is nothing else to release.
    }
  }
}
